import Glibc

/// The calls of librbd for the images of one pool, in a client process.
struct RBDPool {
    /// `layering` and `deep-flatten`. No `exclusive-lock`: Ceph would blocklist a holder that is silent for 30 s, and its guest would
    /// get I/O errors.
    private static let features: UInt64 = 0x21
    /// `RBD_IMAGE_OPTION_FEATURES`.
    private static let featuresOption: Int32 = 1
    /// `RBD_SNAP_CREATE_SKIP_QUIESCE`. The guest is suspended already, and must not wait for the idle device of a lost server.
    private static let skipQuiesce: UInt32 = 1
    private static let opensAtOnce: Int = 10

    let library: CephLibrary
    let pool: OpaquePointer?

    func perform(_ call: CephRequest.ImageCall, on path: String) throws -> [UInt8] {
        let name: String = String(path.unicodeScalars.prefix { $0 != "@" })
        let snapshot: String? = Self.snapshot(in: path)
        let noProgress: CephLibrary.Progress = { _, _, _ in 0 }
        switch call {
        case .describe: return try read(name) { try $0.describe() }
        case .allocatedBytes: return try read(name) { [try $0.allocatedBytes()] }
        case .snapshots: return try read(name) { try $0.snapshots().map(\.name) }
        case .watchers: return try read(name) { try $0.watchers() }
        case .changes(let base): return try read(name, at: snapshot) { try $0.changes(since: base) }
        case .create(let bytes): try make { library.createImage(pool, name, bytes, $0) }
        case .clone(let other): try make { library.clone(pool, name, snapshot ?? "", pool, other, $0) }
        case .flatten:
            try change(name) { (image: OpaquePointer?) -> Int32 in
                // The image has no parent any more.
                let result: Int32 = library.flatten(image)
                return result == -EINVAL ? 0 : result
            }
        case .grow(let bytes): try change(name) { library.resize($0, bytes, false, noProgress, nil) }
        case .rename(let other): try CephFault.check(library.rename(pool, name, other), [EEXIST: "that image exists"])
        case .remove:
            library.tryFullPool(pool)
            try CephFault.check(library.remove(pool, name), [ENOTEMPTY: "the image has snapshots", EMLINK: "the image is in a group"])
        case .takeSnapshot: try change(name) { library.takeSnapshot($0, snapshot ?? "", Self.skipQuiesce, noProgress, nil) }
        case .renameSnapshot(let other): try change(name) { library.renameSnapshot($0, snapshot ?? "", Self.snapshot(in: other) ?? "") }
        case .removeSnapshot:
            library.tryFullPool(pool)
            try change(name, [EBUSY: "the snapshot is protected"]) { library.removeSnapshot($0, snapshot ?? "") }
        }
        return []
    }

    private static func snapshot(in path: String) -> String? {
        guard let sign: String.Index = path.unicodeScalars.firstIndex(of: "@") else { return nil }
        return String(path.unicodeScalars[sign...].dropFirst())
    }

    /// An image of Ceph's first format has an empty id.
    func list() throws -> [(id: String, name: String)] {
        var count: Int = 4_096
        while true {
            var words: [UInt] = [UInt](repeating: 0, count: 2 * count)
            let result: Int32 = library.listImages(pool, &words, &count)
            if result == -ERANGE { continue }
            try CephFault.check(result)
            defer { library.freeImages(&words, count) }
            return (0..<count).map { (index: Int) -> (id: String, name: String) in
                (id: CephLibrary.text(at: words[2 * index]), name: CephLibrary.text(at: words[2 * index + 1]))
            }
        }
    }

    /// An image that does not open is left out, as in `rbd ls --long`. Somebody may have deleted it meanwhile.
    func rows() throws -> [CephImages.Row] {
        let all: [(id: String, name: String)] = try list()
        var rows: [CephImages.Row] = []
        for first in stride(from: 0, to: all.count, by: Self.opensAtOnce) {
            let some: [(id: String, name: String)] = Array(all.dropFirst(first).prefix(Self.opensAtOnce))
            for (entry, opened) in zip(some, openAtOnce(some.map { $0.name })) {
                guard let image: RBDImage = opened else { continue }
                defer { image.close() }
                let id: String? = entry.id.isEmpty ? nil : entry.id
                rows.append(CephImages.Row(image: entry.name, id: id, snapshot: nil, size: Int64(clamping: try image.size())))
                for snapshot in try image.snapshots() {
                    rows.append(CephImages.Row(image: entry.name, id: id, snapshot: snapshot.name, size: snapshot.size))
                }
            }
        }
        return rows
    }

    private func openAtOnce(_ names: [String]) -> [RBDImage?] {
        let handles: UnsafeMutablePointer<OpaquePointer?> = UnsafeMutablePointer<OpaquePointer?>.allocate(capacity: names.count)
        defer { handles.deallocate() }
        handles.initialize(repeating: nil, count: names.count)
        var completions: [OpaquePointer?] = []
        for (index, name) in names.enumerated() {
            var completion: OpaquePointer?
            _ = library.createCompletion(nil, nil, &completion)
            _ = library.beginOpen(pool, name, handles + index, nil, completion)
            completions.append(completion)
        }
        var images: [RBDImage?] = []
        for (index, completion) in completions.enumerated() {
            _ = library.awaitCompletion(completion)
            images.append(library.completionResult(completion) < 0 ? nil : RBDImage(library: library, handle: handles[index]))
            library.freeCompletion(completion)
        }
        return images
    }

    func describe(id: String) throws -> CephImages.Image {
        var handle: OpaquePointer?
        try CephFault.check(library.openByID(pool, id, &handle, nil))
        let image: RBDImage = RBDImage(library: library, handle: handle)
        defer { image.close() }
        return try image.describe()
    }

    private func read<Value: Encodable>(_ name: String, at snapshot: String? = nil, _ work: (RBDImage) throws -> Value) throws -> [UInt8] {
        var handle: OpaquePointer?
        try CephFault.check(library.openReadOnly(pool, name, &handle, snapshot))
        let image: RBDImage = RBDImage(library: library, handle: handle)
        defer { image.close() }
        return try SmallDocument.encode(work(image))
    }

    /// No image stays open after a call. Its watch would delay the snapshots of other servers, and prevent a deletion.
    private func change(_ name: String, _ reasons: [Int32: String] = [:], _ work: (OpaquePointer?) -> Int32) throws {
        var handle: OpaquePointer?
        try CephFault.check(library.openWritable(pool, name, &handle, nil))
        defer { _ = library.closeImage(handle) }
        try CephFault.check(work(handle), reasons)
    }

    private func make(_ work: (OpaquePointer?) -> Int32) throws {
        var options: OpaquePointer?
        library.createOptions(&options)
        defer { library.freeOptions(options) }
        try CephFault.check(library.setImageOption(options, Self.featuresOption, Self.features))
        try CephFault.check(work(options), [EEXIST: "that image exists"])
    }
}
