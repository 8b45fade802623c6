import NIOCore
import NIOHTTP1
import PoolRequests

/// The bytes of answers in HTTP/1.1 (RFC 9112). The head and the body share a buffer, so a short answer is one write and one TLS record.
enum ResponseText {
    static let `continue` = ByteBuffer(staticString: "HTTP/1.1 100 Continue\r\n\r\n")
    static let lastChunk = ByteBuffer(staticString: "0\r\n\r\n")

    /// Returns the head of an answer, and its body unless that is a stream.
    ///
    /// - Parameters:
    ///   - isLast: whether the connection closes after the answer.
    ///   - hasBody: false for the answer to HEAD, which has only the length of the body.
    ///   - hasChunks: whether the client can read a stream in chunks.
    static func of(_ reply: APIReply, date: String?, isLast: Bool, hasBody: Bool = true, hasChunks: Bool = true) -> ByteBuffer {
        let bytes: [UInt8]? = if case .bytes(let bytes) = reply.content { bytes } else { nil }
        var text = ByteBufferAllocator().buffer(capacity: 384 + (hasBody ? bytes?.count ?? 0 : 0))
        text.writeString("HTTP/1.1 \(reply.status) ")
        text.writeString(HTTPResponseStatus(statusCode: reply.status).reasonPhrase)
        if isLast { write("Connection", "close", to: &text) }
        for header in reply.headers { write(header.name, header.value, to: &text) }
        if let date { write("Date", date, to: &text) }
        let isBodyAllowed = reply.status != 204 && reply.status != 304
        if let bytes {
            if isBodyAllowed { write("Content-Length", String(bytes.count), to: &text) }
        } else if case .file(let length, _) = reply.content {
            write("Content-Length", String(length), to: &text)
        } else if hasChunks {
            write("Transfer-Encoding", "chunked", to: &text)
        }
        text.writeStaticString("\r\n\r\n")
        if let bytes, hasBody, isBodyAllowed { text.writeBytes(bytes) }
        return text
    }

    /// Returns the last answer of a connection that has no valid request.
    static func closing(with refusal: APIRefusal) -> ByteBuffer { of(APIReply(refusal), date: nil, isLast: true) }

    /// - Precondition: `text` is not empty. An empty chunk would end the stream.
    static func chunk(_ text: String) -> ByteBuffer {
        precondition(!text.isEmpty, "a chunk was empty")
        var chunk = ByteBufferAllocator().buffer(capacity: text.utf8.count + 20)
        chunk.writeString(String(text.utf8.count, radix: 16) + "\r\n")
        chunk.writeString(text)
        chunk.writeStaticString("\r\n")
        return chunk
    }

    /// A value can have the text of a client. Control characters become spaces, so that no value can begin another field.
    private static func write(_ name: String, _ value: String, to text: inout ByteBuffer) {
        text.writeWithUnsafeMutableBytes(minimumWritableBytes: name.utf8.count + value.utf8.count + 4) { target in
            var count = 0
            func put(_ byte: UInt8) {
                target[count] = byte
                count += 1
            }
            var (name, value) = (name, value)
            put(UInt8(ascii: "\r"))
            put(UInt8(ascii: "\n"))
            name.withUTF8 { for byte in $0 { put(byte) } }
            put(UInt8(ascii: ":"))
            put(UInt8(ascii: " "))
            value.withUTF8 { for byte in $0 { put(byte < 0x20 || byte == 0x7F ? UInt8(ascii: " ") : byte) } }
            return count
        }
    }
}
