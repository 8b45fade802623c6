import Glibc

/// An image or a snapshot that a client process has opened for reading.
struct RBDImage {
    /// Takes the extents of a comparison. A disk can have millions, so those in the same piece or the next one are joined.
    private final class Differences {
        private(set) var extents: [CephImages.Extent] = []
        private(set) var dataBytes: Int64 = 0

        func add(offset: Int64, length: Int64, hasData: Bool) {
            guard length > 0 else { return }
            if hasData { dataBytes += length }
            if let last: CephImages.Extent = extents.last, offset >= last.offset {
                let end: Int64 = last.offset + last.length
                if Int(offset / PieceSet.pieceBytes) <= PieceSet.count(in: end) {
                    extents[extents.count - 1] = CephImages.Extent(offset: last.offset, length: max(end, offset + length) - last.offset)
                    return
                }
            }
            extents.append(CephImages.Extent(offset: offset, length: length))
        }
    }

    /// `RBD_SNAP_NAMESPACE_TYPE_USER`. The others include deleted snapshots that still have clones.
    private static let usualSnapshot: Int32 = 0

    let library: CephLibrary
    let handle: OpaquePointer?

    func close() { _ = library.closeImage(handle) }

    func size() throws -> UInt64 {
        var bytes: UInt64 = 0
        try CephFault.check(library.size(handle, &bytes))
        return bytes
    }

    func describe() throws -> CephImages.Image {
        var text: [CChar] = [CChar](repeating: 0, count: 256)
        try CephFault.check(library.id(handle, &text, 256), [EINVAL: "the image has the old format 1"])
        let id: String = String(decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
        return CephImages.Image(id: id, size: Int64(clamping: try size()), parent: try parent())
    }

    private func parent() throws -> CephImages.Image.Parent? {
        // `rbd_linked_image_spec_t`: pool_id, pool_name, pool_namespace, image_id, image_name, trash.
        var image: [UInt] = [UInt](repeating: 0, count: 6)
        var snapshot: [UInt] = [UInt](repeating: 0, count: 3)
        let result: Int32 = library.parent(handle, &image, &snapshot)
        if result == -ENOENT { return nil }
        try CephFault.check(result)
        defer {
            library.freeParent(&image)
            library.freeParentSnapshot(&snapshot)
        }
        return CephImages.Image.Parent(pool: CephLibrary.text(at: image[1]), id: CephLibrary.text(at: image[3]))
    }

    func snapshots() throws -> [(name: String, size: Int64)] {
        var room: Int32 = 16
        while true {
            // `rbd_snap_info_t`: id, size, name.
            var words: [UInt] = [UInt](repeating: 0, count: 3 * Int(room))
            let count: Int32 = library.listSnapshots(handle, &words, &room)
            if count == -ERANGE { continue }
            try CephFault.check(count)
            defer { library.freeSnapshots(&words) }
            var found: [(name: String, size: Int64)] = []
            for first in stride(from: 0, to: 3 * Int(count), by: 3) {
                var kind: Int32 = 0
                try CephFault.check(library.snapshotKind(handle, UInt64(words[first]), &kind))
                guard kind == Self.usualSnapshot else { continue }
                found.append((name: CephLibrary.text(at: words[first + 2]), size: Int64(clamping: words[first + 1])))
            }
            return found
        }
    }

    func watchers() throws -> [String] {
        var count: Int = 16
        while true {
            // `rbd_image_watcher_t`: addr, id, cookie.
            var words: [UInt] = [UInt](repeating: 0, count: 3 * count)
            let result: Int32 = library.listWatchers(handle, &words, &count)
            if result == -ERANGE { continue }
            try CephFault.check(result)
            let all: [UInt] = words
            defer { library.freeWatchers(&words, count) }
            let starts: [Int] = Array(stride(from: 0, to: 3 * count, by: 3))
            let oldestFirst: [Int] = starts.sorted { (one: Int, other: Int) -> Bool in all[one + 1] < all[other + 1] }
            return oldestFirst.map { CephLibrary.text(at: all[$0]) }
        }
    }

    /// The whole objects that the image has by itself.
    func allocatedBytes() throws -> Int64 { try compare(since: nil, withParent: false, byWholeObjects: true).dataBytes }

    /// Whole objects are much faster, but users report wrong backups with them.
    func changes(since base: String?) throws -> [CephImages.Extent] {
        try compare(since: base, withParent: true, byWholeObjects: false).extents
    }

    private func compare(since base: String?, withParent: Bool, byWholeObjects: Bool) throws -> Differences {
        let differences: Differences = Differences()
        let visit: CephLibrary.Visit = { (offset: UInt64, length: Int, exists: Int32, context: UnsafeMutableRawPointer?) -> Int32 in
            guard let context else { return -EINVAL }
            let target: Differences = Unmanaged<Differences>.fromOpaque(context).takeUnretainedValue()
            target.add(offset: Int64(clamping: offset), length: Int64(length), hasData: exists != 0)
            return 0
        }
        let bytes: UInt64 = try size()
        let context: UnsafeMutableRawPointer = Unmanaged.passUnretained(differences).toOpaque()
        try CephFault.check(library.compare(handle, base, 0, bytes, withParent ? 1 : 0, byWholeObjects ? 1 : 0, visit, context))
        return differences
    }
}
