internal import Synchronization

/// The certificate that this server uses on both its ports. It can be renewed while the ports are open.
package final class RenewableCredential: Sendable {
    /// The pool's authority. Every member has its key.
    package let issuer: CurrentAuthority
    /// The servers whose connections an agent accepts. Empty until the owner sets it.
    package let servers = ServerKeys()
    /// The context for new connections between agents.
    package let peer: CurrentTLSContext
    /// The context for new connections to the query port.
    package let query: CurrentTLSContext
    /// The organisation's certificate, which the query port shows to browsers.
    package let web = CurrentWebCredential()

    private let serverID: UInt64
    private let key: PrivateKey
    private let file: String
    private let authorityFiles: AuthorityFiles
    private let current: Mutex<Certificate>

    /// Reads the certificate and its key from PEM files. The key file must be private.
    ///
    /// - Throws: ``TLSError/configurationRefused(_:)`` if the files cannot be used, or the certificate does not belong to a server of the
    ///   authority's pool; ``TLSError/libraryFailed(operation:queue:)``.
    package init(
        authority: CertificateAuthority, in authorityFiles: AuthorityFiles, certificateFile: String, keyFile: String
    ) throws(TLSError) {
        let credential: TLSCredential
        do throws(CertificateError) {
            credential = try TLSCredential(certificateFile: certificateFile, keyFile: keyFile)
            serverID = try Self.serverID(of: credential.certificate, in: authority.pool)
        } catch {
            throw .configurationRefused(error)
        }
        issuer = CurrentAuthority(authority)
        self.authorityFiles = authorityFiles
        key = credential.key
        file = certificateFile
        current = Mutex(credential.certificate)
        peer = CurrentTLSContext(try Self.peerContext(authority, servers, credential))
        query = CurrentTLSContext(try Self.queryContext(authority, credential, web))
    }

    /// The certificate that new connections use now.
    package var certificate: Certificate { current.withLock { $0 } }

    /// The authority that issues the next certificate.
    package var authority: CertificateAuthority { issuer.authority }

    /// Whether the current authority issued the certificate. If not, ``renew(at:)`` is due.
    package var isIssuedByAuthority: Bool { certificate.isIssued(by: authority.certificate) }

    /// Writes a new authority, then uses it for new certificates. The server's own certificate stays until ``renew(at:)``.
    package func use(_ next: CertificateAuthority) throws(CertificateError) {
        try authorityFiles.write(next)
        issuer.replace(with: next)
    }

    /// Issues the next certificate for the same key, identity and names. Writes it to disk, then uses it for new connections.
    ///
    /// The key stays the same, because the pool's state knows this server by its fingerprint. If the renewal fails, the old certificate
    /// stays in use. Only one caller may call this at a time.
    ///
    /// - Parameter names: other host names and IP addresses for the certificate. Nil keeps the present ones.
    package func renew(at time: CertificateTime, names: [String]? = nil) throws(TLSError) {
        let authority = authority
        let credential: TLSCredential
        do throws(CertificateError) {
            let next = try authority.issueServerCertificate(
                id: serverID, for: SigningRequest(key: key), names: names ?? certificate.names, at: time)
            credential = try TLSCredential(certificate: next, key: key)
        } catch {
            throw .configurationRefused(error)
        }
        let peerContext = try Self.peerContext(authority, servers, credential)
        let queryContext = try Self.queryContext(authority, credential, web)
        // Write the file first. Otherwise the server could show an older certificate after a crash than before it.
        do throws(CertificateError) {
            try credential.certificate.write(to: file)
        } catch {
            throw .configurationRefused(error)
        }
        current.withLock { $0 = credential.certificate }
        peer.replace(with: peerContext)
        query.replace(with: queryContext)
    }

    private static func serverID(of certificate: Certificate, in pool: String) throws(CertificateError) -> UInt64 {
        guard let identity = certificate.identity else { throw .chainRefused(.noIdentity) }
        guard identity.pool == pool else { throw .chainRefused(.foreignPool(identity)) }
        guard let id = identity.serverID else { throw .chainRefused(.wrongRole(identity)) }
        return id
    }

    private static func peerContext(
        _ authority: CertificateAuthority, _ servers: ServerKeys, _ credential: TLSCredential
    ) throws(TLSError) -> TLSContext {
        try TLSContext(.peer(pool: authority.pool, servers: servers, credential: credential))
    }

    private static func queryContext(_ authority: CertificateAuthority, _ credential: TLSCredential, _ web: CurrentWebCredential)
        throws(TLSError) -> TLSContext
    {
        try TLSContext(.queryServer(pool: authority.pool, authority: authority.certificate, credential: credential), web: web)
    }
}
