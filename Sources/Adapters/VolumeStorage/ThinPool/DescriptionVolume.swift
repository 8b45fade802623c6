import OpenSSLTransport
import PoolModel

/// The descriptions of a thin pool, in a logical volume without a file system.
///
/// Each half of the volume has a line `ovm VERSION LENGTH SHA256`, and a JSON object 4 KiB later. A change overwrites the older half first,
/// so a crash leaves the newer one. It then overwrites the other half, because a fenced server's last write can still replace one.
struct DescriptionVolume {
    static let name = ".ovm-descriptions"
    static let bytes: Int64 = 128 << 20
    private static let headerBytes = 4_096

    private let device: OpenFile

    init(_ device: OpenFile) { self.device = device }

    func read() throws(StorageStop) -> [String: String] { try newest().texts }

    /// - Parameter known: an earlier result of `read`. The change fails if another server has written since, because that one knows more.
    func change(_ changes: [String: String?], after known: [String: String]? = nil) throws(StorageStop) {
        var (version, texts) = try newest()
        guard texts == known ?? texts else { throw overtaken }
        for (name, text) in changes { texts[name] = text }
        let content = try SmallDocument.encode(texts)
        guard Int64(content.count + Self.headerBytes) <= Self.bytes / 2 else {
            throw .other("The descriptions do not fit into \(device.path). Move some machines to another repository.")
        }
        version += 1
        try write(content, as: version)
        guard try newest() == (version, texts) else { throw overtaken }
        try write(content, as: version + 1)
    }

    private var overtaken: StorageStop {
        .other("Another server has changed the descriptions in \(device.path) meanwhile. The pool tries again by itself.")
    }

    private func write(_ content: [UInt8], as version: Int64) throws(StorageStop) {
        try device.write(content, at: Self.place(of: version) + Int64(Self.headerBytes))
        try device.write(Array("ovm \(version) \(content.count) \(Self.digest(of: content))\n".utf8), at: Self.place(of: version))
        try device.sync()
    }

    private func newest() throws(StorageStop) -> (version: Int64, texts: [String: String]) {
        var newest: (version: Int64, texts: [String: String]) = (0, [:])
        for place in [0, Self.bytes / 2] {
            let line = try device.read(limit: Self.headerBytes, at: place).prefix { $0 != UInt8(ascii: "\n") }
            let words = String(decoding: line, as: UTF8.self).split(separator: " ")
            guard words.count == 4, let version = UInt32(words[1]).map(Int64.init), version > newest.version, let length = Int(words[2]),
                (0..<Int(Self.bytes / 2)).contains(length)
            else { continue }
            let content = try device.read(limit: length, at: place + Int64(Self.headerBytes))
            if Self.digest(of: content) == words[3], let texts = SmallDocument.decode([String: String].self, content) {
                newest = (version, texts)
            }
        }
        return newest
    }

    private static func place(of version: Int64) -> Int64 { version % 2 * (bytes / 2) }

    private static func digest(of content: [UInt8]) -> String {
        let stream = SHA256Stream()
        content.withUnsafeBytes(stream.add)
        return stream.digest.hexadecimal
    }
}
