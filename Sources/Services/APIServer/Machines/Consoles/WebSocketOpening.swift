import APIDocuments
import ConsoleStreams
import PoolRequests

/// A valid request for a WebSocket (RFC 6455 §4.2.1). The request is checked before anything is opened.
struct WebSocketOpening: Hashable, Sendable {
    /// The answer to the client's key.
    let answer: String
    /// Whether the client named the subprotocol. Then the answer must name it too.
    let isSubprotocolNamed: Bool

    /// - Throws: a refusal with 426 for a request without a WebSocket, and with 400 or 403 for an invalid one.
    init(_ request: APIRequest) throws(APIRefusal) {
        let headers = request.headers
        guard request.method == "GET", Self.names(headers["upgrade"]).contains("websocket"),
            Self.names(headers["connection"]).contains("upgrade"), headers["sec-websocket-version"] == WebSocketHandshake.version
        else { throw Self.upgradeRequired(request.path) }
        guard let key = headers["sec-websocket-key"], WebSocketHandshake.isKey(key) else {
            throw .badValue("Sec-WebSocket-Key", headers["sec-websocket-key"] ?? "", expected: "16 bytes in Base64")
        }
        // A browser sends its certificate by itself. So a page from another origin could open a console without the consent of the user.
        if let origin = request.foreignOrigin {
            throw APIRefusal(
                .forbidden, cause: "Web pages from \(APIRefusal.shown(origin)) are not allowed to open consoles of this pool.",
                remedy: "Open the console in the pool's own web UI.")
        }
        let offered = Self.names(headers["sec-websocket-protocol"])
        guard offered.isEmpty || offered.contains(WebSocketHandshake.subprotocol) else {
            throw .badField(
                "Sec-WebSocket-Protocol", headers["sec-websocket-protocol"] ?? "",
                expected: "\"\(WebSocketHandshake.subprotocol)\", or omit the header")
        }
        answer = WebSocketHandshake.answer(to: key)
        isSubprotocolNamed = !offered.isEmpty
    }

    /// Splits a list in a header field, and converts it to lower case.
    private static func names(_ list: String?) -> [String] {
        (list ?? "").lowercased().split(separator: ",").map { $0.split(whereSeparator: { $0 == " " || $0 == "\t" }).joined(separator: " ") }
    }

    static func upgradeRequired(_ path: String) -> APIRefusal {
        APIRefusal(
            .upgradeRequired, cause: "\(APIRefusal.shown(path)) accepts only WebSocket connections.",
            remedy: "Use `ovm vm console`, or a WebSocket client (protocol version 13).")
    }

    /// The head of the answer 101.
    var head: String {
        let subprotocol = isSubprotocolNamed ? "Sec-WebSocket-Protocol: \(WebSocketHandshake.subprotocol)\r\n" : ""
        return "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            + "Sec-WebSocket-Accept: \(answer)\r\n\(subprotocol)\r\n"
    }
}
