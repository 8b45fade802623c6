internal import COpenSSL
package import PoolModel

/// The reason why a certificate was rejected.
package enum CertificateRefusal: Hashable, Sendable, CustomStringConvertible {
    /// The peer presented no certificate, but one is required.
    case notPresented
    /// The chain could not be verified. `code` is OpenSSL's `X509_V_ERR` number. `depth` counts from the peer's own certificate.
    case notVerified(code: Int32, depth: Int32, reason: String)
    /// The certificate is valid, but has no `ovm://` identity, or more than one.
    case noIdentity
    /// The identity belongs to another server pool.
    case foreignPool(CertificateIdentity)
    /// The identity belongs to an operator, but a server is required.
    case wrongRole(CertificateIdentity)
    /// The key of the certificate differs from the known key of this end.
    case otherKey(expected: SHA256Digest)
    /// The pool has no server with this number, or the server has another key.
    case unknownServer(CertificateIdentity)
    /// The peer did not present the authority with the pinned key.
    case authorityNotPresented(pinned: SHA256Digest)
    /// The certificate of a web server outside the pool could not be verified.
    case untrustedWebsite(reason: String)

    /// Whether the certificate has expired.
    package var isExpired: Bool { has(code: X509_V_ERR_CERT_HAS_EXPIRED) }
    /// Whether the certificate is not valid yet.
    package var isNotYetValid: Bool { has(code: X509_V_ERR_CERT_NOT_YET_VALID) }

    private func has(code wanted: Int32) -> Bool {
        if case .notVerified(wanted, _, _) = self { true } else { false }
    }

    /// The cause, then the advice if there is any.
    package var message: String {
        switch self {
        case .notPresented:
            "The other server presented no certificate. Only members of the pool may connect here. Join that server to the pool first."
        case .notVerified where isExpired:
            """
            The remote server's certificate has expired. Compare that server's clock with the local clock. \
            If they agree, restart that server's agent to renew the certificate.
            """
        case .notVerified where isNotYetValid:
            "The remote server's certificate is not valid yet. Synchronize that server's clock and the local clock to within 30 s."
        case .notVerified(_, _, let reason):
            "The remote server's certificate could not be verified (\(reason)). Check that this is a server of your pool."
        case .noIdentity:
            "The TLS certificate is not an ovm certificate. Only certificates from this pool are accepted."
        case .foreignPool(let identity):
            "The TLS certificate belongs to another pool (\(identity)). Only certificates from this pool are accepted."
        case .wrongRole(let identity):
            "The other side presented an operator's certificate (\(identity)) instead of a server certificate."
        case .otherKey:
            """
            The TLS key at this address has changed. The server may have been removed from the pool, or somebody may be intercepting the \
            connection. Connect through another server, and check `ovm server ls`.
            """
        case .unknownServer(let identity):
            """
            The remote computer claims to be the server with ID \(identity.serverID?.description ?? identity.uri), but its TLS key is \
            unknown here. Look for the ID in `ovm server ls -o wide`. If the ID is missing, the remote computer must join the pool again. \
            If the ID is listed and that server has just joined, wait a moment. If waiting does not help, the remote computer has the \
            wrong key and may be an impostor.
            """
        case .authorityNotPresented:
            """
            The server's certificate authority does not match the join token. The token may be outdated, or somebody may be intercepting \
            the connection. Create a new token on a server of the pool: `ovm pool token create`.
            """
        case .untrustedWebsite(let reason):
            "The TLS certificate is not trusted (\(reason))."
        }
    }

    package var description: String { message }
}
