package import PoolModel

/// The certificate that all servers show at the pool's address.
package struct AddressCredential: Sendable {
    /// The form for the pool's state.
    package let stored: WebCertificate
    package let context: TLSContext

    /// Uses `known` if it is still right, and otherwise issues a new certificate.
    ///
    /// - Parameter query: the context of the query port. The new context also shows its certificate of the organisation.
    package init(
        _ known: WebCertificate?, names: [String], authority: CertificateAuthority, beside query: CurrentTLSContext,
        at time: CertificateTime
    ) throws(TLSError) {
        let credential: TLSCredential
        if let known, known.names == names, let read = Self.read(known), Self.isCurrent(read, authority, at: time) {
            credential = read
        } else {
            do { credential = try authority.issueAddressCredential(names: names, at: time) } catch { throw .configurationRefused(error) }
        }
        stored = WebCertificate(
            chain: credential.certificate.pem, privateKey: credential.key.pem, names: names,
            expiresAt: PoolTime(milliseconds: credential.certificate.notAfter.secondsSinceEpoch * 1_000))
        context = try TLSContext(
            .queryServer(pool: authority.pool, authority: authority.certificate, credential: credential), web: query.context.web,
            holder: query)
    }

    /// Whether this authority has issued the certificate, and no renewal is due.
    package func isCurrent(for authority: CertificateAuthority, at time: CertificateTime) -> Bool {
        context.configuration.credential.map { Self.isCurrent($0, authority, at: time) } ?? false
    }

    private static func isCurrent(_ credential: TLSCredential, _ authority: CertificateAuthority, at time: CertificateTime) -> Bool {
        credential.certificate.isIssued(by: authority.certificate)
            && !credential.certificate.lifetime.isRenewalDue(at: time, authority: authority.certificate.lifetime)
    }

    private static func read(_ known: WebCertificate) -> TLSCredential? {
        do { return try TLSCredential(certificate: Certificate(pem: known.chain), key: PrivateKey(pem: known.privateKey)) } catch {
            return nil
        }
    }
}
