import APIDocuments
import CZlib

/// Compresses long answers for clients that accept gzip. A list of 1,000 virtual machines becomes 14 times shorter.
enum AnswerCompression {
    /// Compresses an answer, if that is useful. This takes milliseconds, so it must not run on an event loop.
    ///
    /// - Parameter accepted: the value of the header `Accept-Encoding`; nil without one.
    static func compress(_ reply: APIReply, accepting accepted: String?) -> APIReply {
        guard reply.status == 200, case .bytes(let bytes) = reply.content, bytes.count >= APILimits.compressedBytes,
            bytes.count <= Int(UInt32.max), isText(reply)
        else { return reply }
        var compressed = reply
        compressed.headers.append(APIReply.Header("Vary", "Accept-Encoding"))
        guard acceptsGzip(accepted ?? "") else { return compressed }
        let short = gzip(bytes)
        guard !short.isEmpty else { return compressed }
        compressed.headers.append(APIReply.Header("Content-Encoding", "gzip"))
        compressed.content = .bytes(short)
        return compressed
    }

    /// An answer with an entity tag stays as it is, because the tag belongs to these bytes.
    private static func isText(_ reply: APIReply) -> Bool {
        let names = reply.headers.map { $0.name.lowercased() }
        guard !names.contains("content-encoding"), !names.contains("etag") else { return false }
        let type = reply.headers.first { $0.name.lowercased() == "content-type" }?.value ?? ""
        return type.hasPrefix("application/json") || type.hasPrefix("text/")
    }

    /// Whether the header names gzip with a weight above 0 (RFC 9110 §12.5.3).
    static func acceptsGzip(_ header: String) -> Bool {
        header.lowercased().split(separator: ",").contains { coding in
            let parts = coding.split(separator: ";").map { $0.filter { $0 != " " } }
            guard parts.first == "gzip" else { return false }
            return !parts.dropFirst().contains { $0.hasPrefix("q=") && (Double($0.dropFirst(2)) ?? 0) <= 0 }
        }
    }

    /// Returns nothing if the result would be no shorter.
    private static func gzip(_ bytes: [UInt8]) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: bytes.count) { target, count in
            count = Int(ovm_gzip(bytes, UInt32(bytes.count), target.baseAddress, UInt32(bytes.count), level))
        }
    }

    /// Higher levels take twice the time, and save little.
    private static let level: Int32 = 4
}
