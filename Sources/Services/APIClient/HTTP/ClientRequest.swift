import APIDocuments
package import FoundationEssentials
package import NIOCore
import NIOFoundationEssentialsCompat
package import NIOHTTP1

/// One request to the query port.
package struct ClientRequest: Sendable {
    package var method: HTTPMethod
    /// The path and query, percent-encoded.
    package var path: String
    /// The body; nil for none. It is JSON, unless `headers` name another type.
    package var body: ByteBuffer?
    /// Additional header fields.
    package var headers: [(name: String, value: String)]
    /// Whether the request can safely be sent twice. This is true for reads, and for writes with an idempotency key.
    package var isRepeatable: Bool
    /// Accepts the state of one server if there is no Server Pool Master, and receives its age. If this is nil, such a read fails.
    package var onOlderState: (@Sendable (OlderState) -> Void)?

    /// - Parameter body: the JSON body.
    package init(
        _ method: HTTPMethod, _ path: String, body: Data? = nil, headers: [(name: String, value: String)] = [], isRepeatable: Bool? = nil
    ) {
        self.method = method
        self.path = path
        self.body = body.map { ByteBuffer(data: $0) }
        self.headers = headers
        let isKeyed = headers.contains { $0.name.lowercased() == APIHeader.idempotencyKey.lowercased() }
        self.isRepeatable = isRepeatable ?? (method == .GET || method == .HEAD || isKeyed)
    }

    /// Makes a write with a new idempotency key, so that it can be sent again if its answer is lost.
    ///
    /// - Parameter expected: the index of the version that the change is based on, for `If-Match`; nil for any.
    package static func keyed(
        _ method: HTTPMethod, _ path: String, body: Data? = nil, reason: String? = nil, expected: UInt64? = nil, key: UUID = UUID()
    ) -> ClientRequest {
        var headers = [(name: APIHeader.idempotencyKey, value: key.uuidString.lowercased())]
        if let reason { headers.append((name: APIHeader.reason, value: reason)) }
        if let expected { headers.append((name: "If-Match", value: "\"\(expected)\"")) }
        return ClientRequest(method, path, body: body, headers: headers)
    }
}

/// A complete answer of the query port.
package struct ClientResponse: Sendable {
    /// The HTTP status, 200 to 399.
    package var status: Int
    package var headers: HTTPHeaders
    package var body: Data

    package init(status: Int, headers: HTTPHeaders, body: Data) {
        self.status = status
        self.headers = headers
        self.body = body
    }
}

/// The client's timeouts and size limits.
package struct ClientLimits: Hashable, Sendable {
    /// The timeout for a connection, including the TLS handshake.
    package var connect = Duration.seconds(2)
    /// The timeout for the complete answer of one server, from the sending of the request.
    package var attempt = Duration.seconds(15)
    /// The timeout for all attempts together while there is no Server Pool Master.
    package var timeout = Duration.seconds(10)
    /// The maximum size of an answer's body in bytes.
    package var responseBytes = 16 * 1_048_576
    /// The timeout for a silent event stream. A server sends at least one sign of life every 15 s.
    package var silence = Duration.seconds(45)

    package init() {}

    /// For a request whose answer waits until the servers have carried out the change.
    package static var awaitingServers: ClientLimits {
        var limits: ClientLimits = ClientLimits()
        limits.attempt += APILimits.settleTimeout
        return limits
    }

    /// The limits for the newest of several connections that are opened at once. A slow server makes one handshake after the other.
    func sharingServer(amongHandshakes count: Int) -> ClientLimits {
        var limits = self
        limits.connect = connect * min(count, 4)
        return limits
    }
}
