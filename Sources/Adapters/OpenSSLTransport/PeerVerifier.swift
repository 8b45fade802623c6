internal import COpenSSL
import PoolModel

/// Checks the certificate of a peer during the handshake, so that the peer receives a rejection as an alert.
struct PeerVerifier: Sendable {
    /// Nil accepts each pool.
    private let pool: String?
    private let isServerRequired: Bool
    private let proof: Proof

    /// The proof that a certificate needs, besides its dates and its identity.
    private enum Proof {
        /// A trusted authority issued the certificate.
        case issuer
        /// The authority with this key digest issued the certificate.
        case pinnedIssuer(SHA256Digest)
        /// The certificate's own key has this digest. If nil, the caller checks the key.
        case key(SHA256Digest?)
        /// The certificate's own key is the key of the server that it names. The dates are not checked.
        case serverKey(ServerKeys)
        /// A trusted authority issued the certificate for the host of the connection. No identity of a pool is needed.
        case host
    }

    init(_ configuration: TLSConfiguration) {
        pool = if case .anyServer = configuration.trust { nil } else { configuration.pool }
        isServerRequired = configuration.role != .queryServer
        proof =
            switch configuration.trust {
            case .authority: configuration.role == .queryServer ? .key(nil) : .issuer
            case .authorityPin(let digest): .pinnedIssuer(digest)
            case .key(let digest): .key(digest)
            case .anyServer: .key(nil)
            case .serverKeys(let servers): .serverKey(servers)
            case .website: .host
            }
    }

    /// OpenSSL calls this function instead of its own verification. Returns 1 to accept and 0 to reject.
    static func callback(_ store: OpaquePointer?) -> Int32 {
        guard let store, let ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()),
            let session = TLSSession.session(of: OpaquePointer(ssl))
        else { return 0 }
        do throws(CertificateRefusal) {
            session.peer = try session.context.verifier.judge(store)
            return 1
        } catch {
            session.refusal = error
            if X509_STORE_CTX_get_error(store) == X509_V_OK { X509_STORE_CTX_set_error(store, X509_V_ERR_APPLICATION_VERIFICATION) }
            return 0
        }
    }

    private func judge(_ store: OpaquePointer) throws(CertificateRefusal) -> PeerIdentity? {
        if case .host = proof {
            guard X509_verify_cert(store) == 1 else { throw .untrustedWebsite(reason: CertificateRefusal.reason(in: store)) }
            return nil
        }
        guard let leaf = X509_STORE_CTX_get0_cert(store) else { throw .notPresented }
        let fingerprint = SHA256Digest(of: DER.encode { i2d_X509_PUBKEY(X509_get_X509_PUBKEY(leaf), $0) })
        switch proof {
        case .issuer: try verify(store)
        case .pinnedIssuer(let pin): try verify(store, underPinned: pin)
        case .key(let expected):
            try verifyDates(of: leaf, store)
            if let expected, fingerprint != expected { throw .otherKey(expected: expected) }
        case .serverKey, .host: break
        }
        guard let identity = SubjectAlternativeNames.identity(of: leaf) else { throw .noIdentity }
        guard pool == nil || identity.pool == pool else { throw .foreignPool(identity) }
        if isServerRequired && identity.serverID == nil { throw .wrongRole(identity) }
        if case .serverKey(let servers) = proof, !identity.isServer(of: servers, with: fingerprint) {
            // This code becomes the alert `bad_certificate`, so the other end learns the reason.
            X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REJECTED)
            throw .unknownServer(identity)
        }
        var peer = PeerIdentity(
            identity: identity,
            publicKeyFingerprint: fingerprint,
            certificateFingerprint: SHA256Digest(of: DER.encode { i2d_X509(leaf, $0) }))
        if pool == nil { peer.host = SubjectAlternativeNames.names(of: leaf).first }
        return peer
    }

    private func verify(_ store: OpaquePointer) throws(CertificateRefusal) {
        guard X509_verify_cert(store) == 1 else { throw CertificateRefusal(store) }
    }

    /// Checks only the dates. ``verify(_:)`` checks them too.
    private func verifyDates(of certificate: OpaquePointer, _ store: OpaquePointer) throws(CertificateRefusal) {
        var code = X509_V_OK
        if X509_cmp_current_time(X509_get0_notBefore(certificate)) > 0 { code = X509_V_ERR_CERT_NOT_YET_VALID }
        if X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0 { code = X509_V_ERR_CERT_HAS_EXPIRED }
        X509_STORE_CTX_set_error(store, code)
        guard code == X509_V_OK else { throw CertificateRefusal(store) }
    }

    /// Verifies the chain with the presented authority whose key has the pinned digest. The authority is trusted for this verification
    /// only.
    ///
    /// Anybody can present the authority's certificate. So the peer's chain must also end at the authority, and only the pinned key can
    /// have signed that.
    private func verify(_ store: OpaquePointer, underPinned pin: SHA256Digest) throws(CertificateRefusal) {
        guard let authority = presentedAuthority(store, pin: pin), let trusted = ovm_sk_X509_new_null() else {
            throw .authorityNotPresented(pinned: pin)
        }
        defer {
            X509_STORE_CTX_set0_trusted_stack(store, nil)
            ovm_sk_X509_free(trusted)
        }
        guard ovm_sk_X509_push(trusted, authority) > 0 else { throw .authorityNotPresented(pinned: pin) }
        X509_STORE_CTX_set0_trusted_stack(store, trusted)
        try verify(store)
    }

    private func presentedAuthority(_ store: OpaquePointer, pin: SHA256Digest) -> OpaquePointer? {
        guard let presented = X509_STORE_CTX_get0_untrusted(store) else { return nil }
        for index in 0..<max(0, ovm_sk_X509_num(presented)) {
            guard let certificate = ovm_sk_X509_value(presented, index), X509_check_ca(certificate) == 1 else { continue }
            let digest = SHA256Digest(of: DER.encode { i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), $0) })
            if digest == pin { return certificate }
        }
        return nil
    }
}

extension CertificateIdentity {
    fileprivate func isServer(of servers: ServerKeys, with key: SHA256Digest) -> Bool {
        guard let serverID else { return false }
        return servers.has(key, of: serverID)
    }
}

extension CertificateRefusal: Error {}
