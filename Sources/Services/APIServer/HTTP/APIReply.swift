import APIDocuments
import ConsoleStreams
import PoolModel
package import PoolRequests

/// The answer to a request, independent of its connection.
package struct APIReply: Sendable {
    package var status: Int
    /// The header fields in order.
    package var headers: [Header]
    package var content: Content
    /// The caller, if the pool knows the credential of the request. The client does not receive this.
    var caller: Caller?

    /// One header field.
    package struct Header: Hashable, Sendable {
        package let name: String
        package let value: String

        package init(_ name: String, _ value: String) {
            self.name = name
            self.value = value
        }
    }

    package enum Content: Sendable {
        case bytes([UInt8])
        /// Writes until the client disconnects, the stream ends, or the server stops.
        case stream(@concurrent @Sendable (inout any TextSink) async throws -> Void)
        /// Passes exactly `length` bytes to its argument, which waits until there is room for more. An error closes the connection.
        case file(length: Int64, @concurrent @Sendable (_ send: @Sendable ([UInt8]) async throws -> Void) async throws -> Void)
        /// The connection becomes a WebSocket that carries a console.
        case console(ConsoleSession)
    }

    package init(status: Int, headers: [Header], content: Content) {
        self.status = status
        self.headers = headers
        self.content = content
    }

    /// Creates an answer with a JSON document.
    static func json(_ document: some Encodable, status: Int = 200, headers: [Header] = [], mediaType: String = "application/json")
        -> APIReply
    {
        encoding(document) { bytes in
            APIReply(
                status: status, headers: [Header("Content-Type", mediaType)] + headers, content: .bytes(bytes + [UInt8(ascii: "\n")]))
        }
    }

    /// Creates an answer with a JSON document and the state that it reflects. If the shown object has a version, the answer has an entity
    /// tag.
    static func json(
        _ document: some Encodable, meta answer: ResponseMeta, version: LogIndex?, status: Int, headers: [Header]
    ) -> APIReply {
        encoding(document) { bytes in
            var headers = [Header("Content-Type", "application/json")] + headers
            if let version { headers.append(Header(APIHeader.entityTag, "\"\(EntityTags.tag(version: version, document: bytes))\"")) }
            var body = try answer.joined(to: bytes)
            body.append(UInt8(ascii: "\n"))
            return APIReply(status: status, headers: headers, content: .bytes(body))
        }
    }

    private static func encoding(_ document: some Encodable, _ reply: ([UInt8]) throws -> APIReply) -> APIReply {
        do {
            return try reply(try APIJSON.bytes(of: document))
        } catch {
            // Our own documents can always be encoded. If there is an error, the client still gets a valid answer.
            let text = #"{"status":500,"title":"The server could not handle the request","type":"urn:ovm:problem:internal-error"}"#
            return APIReply(
                status: 500, headers: [Header("Content-Type", ProblemDocument.mediaType)], content: .bytes(Array(text.utf8)))
        }
    }

    static func text(_ text: String, status: Int = 200, mediaType: String = "text/plain; charset=utf-8") -> APIReply {
        APIReply(status: status, headers: [Header("Content-Type", mediaType)], content: .bytes(Array(text.utf8)))
    }

    /// Creates the answer for a refusal.
    package init(_ refusal: APIRefusal) {
        var headers: [Header] = []
        if let seconds = refusal.retryAfterSeconds { headers.append(Header("Retry-After", String(seconds))) }
        if let location = refusal.location { headers.append(Header("Location", location)) }
        if !refusal.allowedMethods.isEmpty { headers.append(Header("Allow", refusal.allowedMethods.joined(separator: ", "))) }
        if refusal.problem.kind == .upgradeRequired {
            headers += [
                Header("Upgrade", "websocket"), Header("Connection", "Upgrade"),
                Header("Sec-WebSocket-Version", WebSocketHandshake.version),
            ]
        }
        if refusal.problem.kind == .unauthenticated { headers.append(Header("WWW-Authenticate", "Bearer")) }
        if let answer = refusal.problem.meta { headers += Self.headers(of: answer) }
        self = .json(refusal.problem, status: refusal.problem.status, headers: headers, mediaType: ProblemDocument.mediaType)
    }

    /// The header fields of all answers with pool state.
    static func headers(of answer: ResponseMeta) -> [Header] {
        [
            Header(APIHeader.master, answer.master ?? ""), Header(APIHeader.term, String(answer.term)),
            Header(APIHeader.index, String(answer.index)),
        ] + (answer.servers.map { [Header(APIHeader.servers, String($0))] } ?? [])
    }
}

/// The destination for the text of a stream.
package protocol TextSink {
    /// Writes `text`, and waits until there is room for more. Throws an error if the client has disconnected.
    @concurrent mutating func write(_ text: String) async throws
}
