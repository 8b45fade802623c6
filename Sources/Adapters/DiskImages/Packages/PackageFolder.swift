import AgentPorts

/// The files around a descriptor: those of an archive, or those of a folder. It remembers which ones a reader has asked for.
final class PackageFolder {
    /// The file that describes the machine.
    let descriptor: ForeignBytes
    /// The paths of the files that were found, in order.
    private(set) var used: [String]
    private let find: (String) throws(VolumeError) -> ForeignBytes?
    /// The folder of the descriptor, with a slash at its end. It may be empty.
    private let base: String

    private var known: Set<String>
    /// Bounds the work of a reader, which cannot be cancelled.
    private var lookups = 50_000
    /// The same for the tables of split disks. These describe 8 TiB.
    private var tables = 1 << 18

    private static let mostChunks = 900

    /// - Parameter find: returns the file with a path, which has no `..`. The file's name is that path.
    init(around descriptor: ForeignBytes, find: @escaping (String) throws(VolumeError) -> ForeignBytes?) {
        self.descriptor = descriptor
        self.find = find
        (used, known) = ([descriptor.name], [descriptor.name])
        base = String(decoding: descriptor.name.utf8.dropLast(Self.lastPart(of: descriptor.name).utf8.count), as: UTF8.self)
    }

    /// The name of a file without its folders. A .vmx file from Windows has backslashes.
    static func lastPart(of path: String) -> String {
        String(decoding: path.utf8.reversed().prefix { $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: "\\") }.reversed(), as: UTF8.self)
    }

    /// Finds the file that a descriptor names. A file of another folder, datastore or web server counts if it lies beside the descriptor.
    func file(_ reference: String) throws(VolumeError) -> ForeignBytes? {
        lookups -= 1 + reference.utf8.count / 64
        guard lookups >= 0 else { throw descriptor.refusal("names too many files", "Export the machine again.") }
        let decoded = PlainText.unescaped(reference, after: "%")
        for candidate in [reference, decoded, Self.lastPart(of: reference), Self.lastPart(of: decoded)] {
            let parts = candidate.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
                .map { String(decoding: $0, as: UTF8.self) }.filter { $0 != "." }
            guard !parts.isEmpty, parts.allSatisfy({ !$0.isEmpty && $0 != ".." && !$0.utf8.contains(0) }),
                let file = try find(base + parts.joined(separator: "/"))
            else { continue }
            if known.insert(file.name).inserted { used.append(file.name) }
            return file
        }
        return nil
    }

    /// Counts the tables of a `SparseExtent` before they are read.
    func spend(tables count: Int) throws(VolumeError) {
        guard count <= tables else {
            throw descriptor.refusal(
                "has more than 8 TiB in split disks", "Join each with `qemu-img convert -O vmdk DISK.vmdk joined.vmdk`, and use that.")
        }
        tables -= count
    }

    /// The same for a file that may be split into chunks, such as `disk.vmdk.000000000` (DSP0243 §7.1).
    func joinedFile(_ reference: String) throws(VolumeError) -> ForeignBytes? {
        if let whole = try file(reference) { return whole }
        var chunks: [ForeignBytes] = []
        while chunks.count < Self.mostChunks, let chunk = try file("\(reference).\(String(1_000_000_000 + chunks.count).dropFirst())") {
            chunks.append(chunk)
        }
        guard let first = chunks.first else { return nil }
        let name = String(first.name.dropLast(10))
        guard chunks.count > 1 else { return try first.part(at: 0, length: first.length, name: name) }
        var joined = JoinedBytes()
        for chunk in chunks { try joined.append(chunk) }
        guard chunks.dropLast().allSatisfy({ $0.length == first.length }), try !chunks[1].has(Array("KDMV".utf8), at: 0) else {
            throw first.refusal("and the files behind it are not the complete chunks of one disk", "Export the machine again.")
        }
        return ForeignBytes(joined, name: name, isPacked: true)
    }

    /// The refusal for a disk whose file is missing.
    func lacks(_ reference: String) -> VolumeError {
        descriptor.refusal(
            "names the disk file \(PlainText.shown(reference)), which is missing",
            "Put that file into the folder of the descriptor, or export the machine again with all its files.")
    }
}
