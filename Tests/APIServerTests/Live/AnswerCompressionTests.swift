import CZlib
import Testing

@testable import APIServer

@Suite("Long answers are compressed")
struct AnswerCompressionTests {
    private static let text = Array(String(repeating: #"{"name": "web01"},"#, count: 1_000).utf8)

    private func answer(_ bytes: [UInt8] = text, status: Int = 200, _ headers: [APIReply.Header] = []) -> APIReply {
        APIReply(status: status, headers: [APIReply.Header("Content-Type", "application/json")] + headers, content: .bytes(bytes))
    }

    @Test("a client that accepts gzip gets the same text, much shorter")
    func compresses() throws {
        let reply = AnswerCompression.compress(answer(), accepting: "br;q=1.0, gzip;q=0.8, *;q=0.1")

        guard case .bytes(let short) = reply.content else { throw Scene.Unexpected.stream }
        #expect(short.count < Self.text.count / 20)
        #expect(reply.headers.contains(APIReply.Header("Content-Encoding", "gzip")))
        #expect(reply.headers.contains(APIReply.Header("Vary", "Accept-Encoding")))
        #expect(Self.decompressed(short) == Self.text)
    }

    @Test("other clients, short answers, errors, and answers with an entity tag get their bytes unchanged")
    func leavesOthers() throws {
        let tag = APIReply.Header("ETag", "\"7\"")
        let replies = [
            AnswerCompression.compress(answer(), accepting: nil), AnswerCompression.compress(answer(), accepting: "gzip;q=0"),
            AnswerCompression.compress(answer([1, 2, 3]), accepting: "gzip"),
            AnswerCompression.compress(answer(status: 404), accepting: "gzip"),
            AnswerCompression.compress(answer(Self.text, [tag]), accepting: "gzip"),
        ]

        #expect(replies.allSatisfy { reply in !reply.headers.contains { $0.name == "Content-Encoding" } })
    }

    private static func decompressed(_ bytes: [UInt8]) -> [UInt8] {
        var (input, stream) = (bytes, z_stream())
        inflateInit2_(&stream, MAX_WBITS + 16, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size))
        defer { inflateEnd(&stream) }
        return [UInt8](unsafeUninitializedCapacity: 2 * text.count) { target, count in
            input.withUnsafeMutableBufferPointer { source in
                (stream.next_in, stream.avail_in) = (source.baseAddress, UInt32(source.count))
                (stream.next_out, stream.avail_out) = (target.baseAddress, UInt32(target.count))
                _ = inflate(&stream, Z_FINISH)
            }
            count = Int(stream.total_out)
        }
    }
}
