internal import COpenSSL
internal import Synchronization

/// Our side of a connection.
package enum TLSSide: Hashable, Sendable {
    /// This program accepted the connection.
    case accepting
    /// This program opened the connection.
    case connecting
}

/// A configuration that is ready for connections. It never changes. To use new certificates, make another context and replace this one.
///
/// One context serves any number of connections on any number of event loops. A connection keeps its context until it ends.
package final class TLSContext: @unchecked Sendable {
    // Unchecked: references to an SSL_CTX are counted atomically. Any thread may call SSL_new on it after the last change.
    let handle: OpaquePointer
    /// The configuration of this context.
    package let configuration: TLSConfiguration
    let verifier: PeerVerifier
    let web: CurrentWebCredential?
    private let holder: CurrentTLSContext?

    /// A first contact asks for this name. At the pool's address, it then gets the certificate of the server that holds the address.
    static let holderName = "ovm-server.invalid"

    /// The largest size of the certificates that a peer may present, in bytes.
    private static let peerChainByteLimit = 32 * 1024
    private static let chainDepth: Int32 = 1
    /// Public authorities issue certificates through others.
    private static let websiteChainDepth: Int32 = 8
    /// The file with all authorities of Debian has about 200 KiB.
    private static let authoritiesByteLimit: Int = 4 << 20
    static let securityLevel: Int32 = 2
    private static let cipherListTLS12 = "ECDHE+AESGCM:ECDHE+CHACHA20"
    private static let groups = "X25519:P-256"

    /// Makes a context.
    ///
    /// - Parameters:
    ///   - web: the certificate for clients that ask for one of its names.
    ///   - holder: the server's own context, if this is the context of the pool's address.
    /// - Throws: ``TLSError/libraryFailed(operation:queue:)`` or ``TLSError/authoritiesUnreadable(cause:)``.
    package init(_ configuration: TLSConfiguration, web: CurrentWebCredential? = nil, holder: CurrentTLSContext? = nil) throws(TLSError) {
        ERR_clear_error()
        guard let handle = SSL_CTX_new(TLS_method()) else {
            throw .libraryFailed(operation: "making a TLS context", queue: OpenSSLFailure.takeQueue())
        }
        self.handle = handle
        self.configuration = configuration
        verifier = PeerVerifier(configuration)
        self.web = web
        self.holder = holder
        try restrictProtocol()
        try presentCredential()
        try demandCertificate()
        guard web != nil || holder != nil else { return }
        SSL_CTX_set_cert_cb(handle, { ssl, _ in ssl.flatMap { TLSSession.session(of: $0)?.context.chooseCertificate(in: $0) } ?? 1 }, nil)
    }

    deinit { SSL_CTX_free(handle) }

    /// Makes a handler for one connection. Add it to the pipeline on the connection's event loop.
    ///
    /// - Precondition: the role of the configuration allows `side`.
    package func makeHandler(_ side: TLSSide, limits: TLSLimits = TLSLimits()) throws(TLSError) -> OpenSSLHandler {
        switch configuration.role {
        case .peer: break
        case .queryServer: precondition(side == .accepting, "the query port's server cannot open connections")
        case .queryClient, .webClient: precondition(side == .connecting, "a client cannot accept connections")
        }
        return OpenSSLHandler(session: try TLSSession(context: self, side: side), limits: limits)
    }

    /// Returns 1, or 0 if the handshake must fail.
    private func chooseCertificate(in ssl: OpaquePointer) -> Int32 {
        guard let own = holder?.context.configuration.credential, let name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name),
            String(cString: name) == Self.holderName
        else { return web?.credential?.present(in: ssl) ?? 1 }
        SSL_certs_clear(ssl)
        return withExtendedLifetime(own) { SSL_use_cert_and_key(ssl, own.certificate.handle, own.key.handle, nil, 1) }
    }

    private func restrictProtocol() throws(TLSError) {
        let oldest = configuration.role == .peer && configuration.allowsTLS13 ? TLS1_3_VERSION : TLS1_2_VERSION
        let newest = configuration.allowsTLS13 ? TLS1_3_VERSION : TLS1_2_VERSION
        SSL_CTX_set_security_level(handle, Self.securityLevel)
        SSL_CTX_set_options(handle, ovm_SSL_OP_hardening())
        // SSL_MODE_RELEASE_BUFFERS stays off. It would save 34 KiB for each idle connection, but allocate them again for each request.
        ovm_SSL_CTX_set_max_cert_list(handle, Self.peerChainByteLimit)
        // Disable tickets and the session cache. A resumed session would skip the check of the certificate and its expiry.
        _ = ovm_SSL_CTX_set_session_cache_mode(handle, Int(SSL_SESS_CACHE_OFF))
        let isSet =
            ovm_SSL_CTX_set_min_proto_version(handle, oldest) == 1 && ovm_SSL_CTX_set_max_proto_version(handle, newest) == 1
            && SSL_CTX_set_cipher_list(handle, Self.cipherListTLS12) == 1 && ovm_SSL_CTX_set1_groups_list(handle, Self.groups) == 1
            && SSL_CTX_set_num_tickets(handle, 0) == 1
        try check(isSet, "setting the allowed TLS versions and ciphers")
    }

    private func presentCredential() throws(TLSError) {
        guard let credential = configuration.credential else { return }
        let isSet =
            SSL_CTX_use_certificate(handle, credential.certificate.handle) == 1
            && SSL_CTX_use_PrivateKey(handle, credential.key.handle) == 1 && SSL_CTX_check_private_key(handle) == 1
        try check(isSet, "loading this computer's certificate")
        if configuration.role == .queryServer, case .authority(let authority) = configuration.trust {
            try check(
                ovm_SSL_CTX_add1_chain_cert(handle, authority.handle) == 1, "adding the pool's CA certificate to the certificate chain")
        }
    }

    private func demandCertificate() throws(TLSError) {
        var mode = SSL_VERIFY_PEER
        if configuration.role == .peer { mode |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT }
        SSL_CTX_set_verify(handle, mode, nil)
        SSL_CTX_set_verify_depth(handle, Self.chainDepth)
        SSL_CTX_set_cert_verify_callback(handle, { store, _ in PeerVerifier.callback(store) }, nil)
        if case .website(let host, let authorities) = configuration.trust { return try trustWebsite(host, authorities) }
        guard case .authority(let authority) = configuration.trust else { return }
        try check(X509_STORE_add_cert(SSL_CTX_get_cert_store(handle), authority.handle) == 1, "loading the pool's CA certificate")
        if configuration.role != .queryClient {
            // This names the authority in the certificate request. Browsers then offer only certificates of this pool.
            try check(SSL_CTX_add_client_CA(handle, authority.handle) == 1, "setting the name of the pool's certificate authority")
        }
    }

    private func trustWebsite(_ host: String, _ authorities: String?) throws(TLSError) {
        SSL_CTX_set_verify_depth(handle, Self.websiteChainDepth)
        if let authorities {
            try trustAuthorities(in: authorities)
        } else {
            try check(SSL_CTX_set_default_verify_paths(handle) == 1, "reading the system's CA certificates")
        }
        let parameters = SSL_CTX_get0_param(handle)
        X509_VERIFY_PARAM_set_hostflags(parameters, UInt32(X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS))
        // A certificate has IP addresses and names in different fields. The first function accepts only addresses.
        let isNamed = X509_VERIFY_PARAM_set1_ip_asc(parameters, host) == 1 || X509_VERIFY_PARAM_set1_host(parameters, host, 0) == 1
        try check(isNamed, "setting the host name for a TLS connection")
    }

    private func trustAuthorities(in path: String) throws(TLSError) {
        let text: [UInt8]
        do { text = try SecretFile.readText(path, limit: Self.authoritiesByteLimit, isSecret: false) } catch {
            throw .authoritiesUnreadable(cause: error.message)
        }
        let authorities: [Certificate] = Certificate.all(in: text)
        // The end of the text leaves an error in the queue.
        ERR_clear_error()
        guard !authorities.isEmpty else {
            throw .authoritiesUnreadable(cause: "The file \(path) has no certificate, or a damaged one. Export the certificates as PEM.")
        }
        for authority in authorities {
            try check(X509_STORE_add_cert(SSL_CTX_get_cert_store(handle), authority.handle) == 1, "loading a CA certificate of \(path)")
        }
    }

    private func check(_ isDone: Bool, _ operation: String) throws(TLSError) {
        if !isDone { throw .libraryFailed(operation: operation, queue: OpenSSLFailure.takeQueue()) }
    }
}

/// The context for new connections. The owner replaces it after a renewal of certificates. Open connections keep their old context.
package final class CurrentTLSContext: Sendable {
    private let current: Mutex<TLSContext>

    /// Starts with `context`.
    package init(_ context: TLSContext) { current = Mutex(context) }

    /// The context for a new connection.
    package var context: TLSContext { current.withLock { $0 } }

    /// Uses `context` for new connections from now on.
    package func replace(with context: TLSContext) { current.withLock { $0 = context } }
}
