import APIDocuments
import OpenSSLTransport

/// How long the query port waits for a client that sends nothing. Only tests change these times.
struct ConnectionTimeouts: Sendable {
    var handshake = TLSLimits().handshakeTimeout
    var head = APILimits.headTimeout
    var idle = APILimits.idleTimeout
}
