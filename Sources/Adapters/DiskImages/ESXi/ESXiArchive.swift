import AgentPorts
import OpenSSLTransport
import PoolModel

/// The files of a machine of ESXi as a tar archive. The disks stay on the host until somebody reads their bytes.
///
/// Disks on different datastores often have the same name. So each file gets a name of its own, also within the descriptors.
struct ESXiArchive: ByteSource, Sendable {
    typealias Source = any ByteSource & Sendable
    /// Returns a file with the time of its last change, or nil if there is none.
    typealias Opener = @Sendable (DatastorePath) throws(VolumeError) -> (file: Source, changed: String)?

    /// Some bytes, and zeros behind them.
    private struct Padded: ByteSource {
        let start: [UInt8]
        let length: Int64

        func bytes(at offset: Int64, count: Int, of name: String) throws(VolumeError) -> [UInt8] {
            let known = Array(start.dropFirst(Int(offset)).prefix(count))
            return known + [UInt8](repeating: 0, count: count - known.count)
        }
    }

    private static let mostFiles = 256
    private static let longestDescriptor: Int64 = 256 << 10

    private(set) var length: Int64 = 0
    private var parts: [(start: Int64, source: Source)] = []
    private var names: [DatastorePath: String] = [:]
    /// The digest of all signs of a change. ESXi rewrites the log at each start, and the CID in a descriptor at the first write after it.
    private var signs = SHA256Digest(of: [UInt8]())
    private let isOff: Bool
    private let datastores: [String: String]
    private let open: Opener

    /// The disks of a machine that is not off are locked, so they appear as zeros.
    init(of machine: ESXiMachine, datastores: [String: String], open: @escaping Opener) throws(VolumeError) {
        isOff = machine.isOff
        self.datastores = datastores
        self.open = open
        guard let path = DatastorePath(machine.path), DescriptorFormat.vmx.matches(path.name) else {
            throw VolumeError(.other, "The ESXi host knows no .vmx file of this machine. Check that its datastore is available.")
        }
        try addMachine(at: path)
        append(Padded(start: [], length: 1_024))
        if isOff, let place = path.following("vmware.log", datastores: [:]), let log = try file(at: place) {
            note(try log.bytes(at: 0, count: Int(min(log.length, 4_096)), of: place.name))
        }
    }

    var version: String { String(signs.hexadecimal.prefix(24)) }

    func bytes(at offset: Int64, count: Int, of name: String) throws(VolumeError) -> [UInt8] {
        var bytes: [UInt8] = []
        for part in parts {
            let start = max(offset, part.start)
            let end = min(offset + Int64(count), part.start + part.source.length)
            if start < end { bytes += try part.source.bytes(at: start - part.start, count: Int(end - start), of: name) }
        }
        return bytes
    }

    private mutating func addMachine(at path: DatastorePath) throws(VolumeError) {
        var lines = try self.lines(at: path)
        // For a line that is missed here, the reader would take another disk with the same name. So both read a line in the same way.
        let settings = lines.map { VMXDescriptor.setting(in: $0[...]) }
        var values: [String: String] = [:]
        for case let setting? in settings { values[setting.key] = setting.value.lowercased() }
        for (index, setting) in settings.enumerated() {
            guard let setting, setting.key.hasSuffix(".filename"), setting.value.lowercased().hasSuffix(".vmdk") else { continue }
            let device = setting.key.dropLast(".filename".count)
            guard ["true", "yes", "1"].contains(values["\(device).present"] ?? "") else { continue }
            let disk = try follow(setting.value, from: path)
            if names[disk] == nil { try addDisk(at: disk) }
            let own = try name(of: disk)
            lines[index] = "\(setting.key) = \"\(own)\""
        }
        try add(lines, at: path)
    }

    private mutating func addDisk(at path: DatastorePath) throws(VolumeError) {
        var lines = try self.lines(at: path)
        guard !lines.contains(where: { Self.plain($0).hasPrefix("parentfilenamehint=") }) else {
            throw Self.refusal(path, "is a snapshot or a linked clone. In vSphere, choose \"Delete All Snapshots\", or make a full clone.")
        }
        for (index, line) in lines.enumerated() {
            // RW 41943040 VMFS "erp-flat.vmdk"
            let words = line.split(separator: "\"", omittingEmptySubsequences: false)
            let fields = words[0].split(whereSeparator: \.isWhitespace)
            guard words.count == 3, fields.count == 3, ["RW", "RDONLY", "NOACCESS"].contains(fields[0]) else { continue }
            // The reader of the descriptor names a raw device mapping. Its LUN is not read.
            if fields[2] == "VMFSRDM" || fields[2] == "VMFSRAW" { continue }
            guard fields[2] == "VMFS" || fields[2] == "FLAT", words[1].hasSuffix(".vmdk"), let sectors = Int64(fields[1]),
                (0..<JoinedBytes.longest >> 9).contains(sectors)
            else {
                throw Self.refusal(path, "is no flat disk of VMFS or NFS. Move it to such a datastore, or export the machine to files.")
            }
            let data = try follow(String(words[1]), from: path)
            if names[data] == nil {
                var source: Source = Padded(start: [], length: sectors << 9)
                if isOff { source = try neededFile(at: data) }
                try add(source, at: data)
            }
            let own = try name(of: data)
            lines[index] = "\(words[0])\"\(own)\"\(words[2])"
        }
        try add(lines, at: path)
    }

    private static func plain(_ line: String) -> String { line.lowercased().filter { !$0.isWhitespace && $0 != "\"" } }

    private static func refusal(_ path: DatastorePath, _ rest: String) -> VolumeError {
        VolumeError(.other, "\(PlainText.shown(path.text)) \(rest)")
    }

    // MARK: The files on the host

    private mutating func note(_ sign: [UInt8]) { signs = SHA256Digest(of: signs.bytes + sign) }

    private func follow(_ reference: String, from path: DatastorePath) throws(VolumeError) -> DatastorePath {
        guard reference.utf8.count <= 1_024, let found = path.following(reference, datastores: datastores) else {
            throw Self.refusal(path, "names \(PlainText.shown(reference)), which is in no datastore. Move that disk into a datastore.")
        }
        return found
    }

    private mutating func file(at path: DatastorePath) throws(VolumeError) -> Source? {
        guard let found = try open(path) else { return nil }
        note(Array("\(path.text) \(found.file.length) \(found.changed)\n".utf8))
        return found.file
    }

    private mutating func neededFile(at path: DatastorePath) throws(VolumeError) -> Source {
        guard let found = try file(at: path) else { throw Self.refusal(path, "is missing. Check the machine's disks in vSphere.") }
        return found
    }

    private mutating func lines(at path: DatastorePath) throws(VolumeError) -> [String] {
        let found = try neededFile(at: path)
        guard found.length <= Self.longestDescriptor else {
            throw Self.refusal(path, "is too large for a descriptor. Export the machine to files instead.")
        }
        let lines: [String] = try ForeignBytes(found, name: path.name).text().split(whereSeparator: \.isNewline).map { String($0) }
        // The archive has these lines in UTF-8.
        return lines.filter { DeclaredEncoding.name(in: $0.utf8) == nil }
    }

    // MARK: The archive

    private mutating func name(of path: DatastorePath) throws(VolumeError) -> String {
        if let known = names[path] { return known }
        guard names.count < Self.mostFiles else {
            throw VolumeError(.other, "The machine has more than \(Self.mostFiles) files. Export it to files instead.")
        }
        let characters = path.name.suffix(80).map { (one: Character) -> Character in
            one.isASCII && (one.isLetter || one.isNumber || ".-".contains(one)) ? one : "_"
        }
        var unique = String(characters)
        while names.values.contains(unique) || unique.hasPrefix(".") { unique = "\(names.count)-\(unique)" }
        names[path] = unique
        return unique
    }

    private mutating func add(_ lines: [String], at path: DatastorePath) throws(VolumeError) {
        let text = Array((lines.joined(separator: "\n") + "\n").utf8)
        note(text)
        try add(Padded(start: text, length: Int64(text.count)), at: path)
    }

    private mutating func add(_ source: Source, at path: DatastorePath) throws(VolumeError) {
        guard source.length < JoinedBytes.longest - length else { throw Self.refusal(path, "is too large. Detach that disk in vSphere.") }
        let header = TarHeader.bytes(try name(of: path), length: source.length)
        // Another release of ovm may lay the archive out differently, and must not continue this one.
        note(header)
        append(Padded(start: header, length: Int64(header.count)))
        append(source)
        append(Padded(start: [], length: -source.length & 511))
    }

    private mutating func append(_ source: Source) {
        parts.append((length, source))
        length += source.length
    }
}
