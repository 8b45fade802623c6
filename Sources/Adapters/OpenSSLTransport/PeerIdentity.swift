package import PoolModel
/// The identity of the other end, proved by its certificate.
package struct PeerIdentity: Hashable, Sendable {
    /// The identity in the certificate. The committed state decides whether a server is still a member.
    package let identity: CertificateIdentity
    /// The SHA-256 of the public key. A renewal that keeps the key does not change it.
    package let publicKeyFingerprint: SHA256Digest
    /// The SHA-256 of the certificate. Each renewal changes it.
    package let certificateFingerprint: SHA256Digest
    /// The host of the server's query port, by its certificate. Only a first contact reads it.
    package internal(set) var host: String?

    /// Combines an identity with the digests of its key and certificate.
    package init(identity: CertificateIdentity, publicKeyFingerprint: SHA256Digest, certificateFingerprint: SHA256Digest) {
        self.identity = identity
        self.publicKeyFingerprint = publicKeyFingerprint
        self.certificateFingerprint = certificateFingerprint
    }
}

/// The event that ``OpenSSLHandler`` sends up the pipeline once, after the handshake.
///
/// In TLS 1.3 the connecting end completes its handshake *before* the accepting end has checked its certificate. A rejection arrives later,
/// as an error. The first answer of the application at the other end proves that the certificate was accepted.
package struct TLSHandshakeCompleted: Hashable, Sendable {
    /// The identity of the other end. Nil for a client of the query port without a certificate.
    package let peer: PeerIdentity?
    /// The TLS version in OpenSSL's form, such as `TLSv1.3`.
    package let version: String

    /// Describes a completed handshake with `peer`.
    package init(peer: PeerIdentity?, version: String) {
        self.peer = peer
        self.version = version
    }
}
