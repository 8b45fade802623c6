import APIDocuments
import NIOHTTP1
import OpenSSLTransport
import PoolRequests

/// A request as its connection has read it so far.
struct ArrivedRequest: Sendable {
    let method: String
    /// The path and the query as they were sent.
    let target: String
    let headers: NamedTexts
    let credential: Result<ShownCredential, APIRefusal>
    /// Nil if a part of the body has not arrived yet.
    let body: [UInt8]?
    let address: ClientAddress
    let host: String
    /// False for HTTP/1.0, which has neither chunks nor the status 100.
    let isModern: Bool
    private let keepsAlive: Bool

    /// - Parameter peer: the identity in the certificate of the connection.
    init(_ head: HTTPRequestHead, body: [UInt8]?, peer: PeerIdentity?, address: ClientAddress, host: String) {
        var headers = NamedTexts(capacity: head.headers.count)
        for (name, value) in head.headers { headers.append(name, value) }
        method = head.method.rawValue
        target = head.uri
        self.headers = headers
        credential = Result { () throws(APIRefusal) in try ShownCredential(authorization: headers.authorization, certificate: peer) }
        self.body = body
        self.address = address
        self.host = host
        isModern = head.version.minor > 0
        keepsAlive = isModern && head.isKeepAlive
    }

    /// Whether the client sends its body only after the status 100 (RFC 9110 §10.1.1).
    var waitsForContinue: Bool { body == nil && isModern && headers["expect"]?.lowercased() == "100-continue" }

    /// Whether the connection closes after an answer with this status.
    func isLast(with status: Int) -> Bool {
        // The decoder reads nothing after a request for another protocol. And a client that got no 100 may or may not send its body.
        if !keepsAlive || headers["upgrade"] != nil || method == "CONNECT" || waitsForContinue { return true }
        // Nobody reads the rest of a file that was refused.
        return status == 413 || status == 408 || status >= 300 && headers["content-length"].flatMap { Int($0) } ?? 0 > APILimits.bodyBytes
    }
}
