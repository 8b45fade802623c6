import OpenSSLTransport

/// A file of restic with sealed blobs, as its index describes it. restic's "References" specify the format.
struct Pack: Decodable {
    struct Blob: Decodable {
        enum CodingKeys: String, CodingKey {
            case id, type, offset, length
            case plainLength = "uncompressed_length"
        }

        let id: String
        let type: String
        let offset: UInt32
        let length: UInt32
        let plainLength: UInt32?
    }

    static let mostBytes = 160 << 20

    let id: String
    let blobs: [Blob]

    static func file(_ id: String) -> String { "data/\(id.prefix(2))/\(id)" }

    /// A new pack with all blobs that are intact in these bytes. Nil if there are none.
    func rescued(from bytes: [UInt8], _ cipher: CounterCipher) -> [UInt8]? {
        var body: [UInt8] = []
        var header: [UInt8] = []
        var position = 0
        for blob in blobs.sorted(by: { $0.offset < $1.offset }) where Int(blob.offset) >= position {
            let sealed = bytes.dropFirst(Int(blob.offset)).prefix(Int(blob.length))
            position = Int(blob.offset) + Int(blob.length)
            let digits = Array(blob.id.utf8)
            guard digits.count == 64, position <= bytes.count, cipher.isAuthentic(sealed) else { continue }
            let kind: UInt8 = blob.type == "tree" ? 1 : 0
            body += sealed
            header.append(blob.plainLength == nil ? kind : kind + 2)
            header += Self.encoded(blob.length)
            if let length = blob.plainLength { header += Self.encoded(length) }
            for index in stride(from: 0, to: 64, by: 2) {
                header.append(UInt8(String(decoding: digits[index...].prefix(2), as: UTF8.self), radix: 16) ?? 0)
            }
        }
        guard !body.isEmpty else { return nil }
        let sealed = cipher.seal(header)
        return body + sealed + Self.encoded(UInt32(sealed.count))
    }

    private static func encoded(_ number: UInt32) -> [UInt8] { withUnsafeBytes(of: number.littleEndian) { Array($0) } }
}
