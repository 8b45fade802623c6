import COpenSSL
import Synchronization

/// The organisation's own certificate for the query port, with its issuers and its key. The key may have any type that OpenSSL accepts.
package final class WebCredential: @unchecked Sendable {
    // Unchecked: OpenSSL counts the references to these objects atomically, and nothing changes after `init`.
    private let chain: [Certificate]
    private let key: OpaquePointer

    /// The reason why a chain and a key cannot be used.
    package enum Fault: Error, Hashable, Sendable {
        case noCertificate
        case unreadableKey
        case otherKey
        case wrongOrder
        case noNames
        case weak
        /// Browsers refuse the purpose of the certificate, or the curve of its key.
        case notForBrowsers
    }

    /// - Parameters:
    ///   - chain: PEM text with the certificate first, and then at most seven issuers.
    ///   - key: PEM text without a passphrase.
    package init(chain text: [UInt8], key keyText: [UInt8]) throws(Fault) {
        defer { ERR_clear_error() }
        let chain = Certificate.all(in: text)
        guard let leaf = chain.first else { throw .noCertificate }
        // Without this callback, OpenSSL would ask for a passphrase on the terminal.
        guard let key = PEM.read(keyText, { PEM_read_bio_PrivateKey($0, nil, { _, _, _, _ in -1 }, nil) }) else { throw .unreadableKey }
        self.chain = chain
        self.key = key
        let isInOrder = zip(chain, chain.dropFirst()).allSatisfy { X509_check_issued($1.handle, $0.handle) == X509_V_OK }
        guard isInOrder, chain.count <= Certificate.countLimit else { throw .wrongOrder }
        guard X509_check_private_key(leaf.handle, key) == 1 else { throw .otherKey }
        guard !names.isEmpty else { throw .noNames }
        guard X509_check_purpose(leaf.handle, X509_PURPOSE_SSL_SERVER, 0) == 1, hasUsualCurve else { throw .notForBrowsers }
        let context = SSL_CTX_new(TLS_method())
        defer { SSL_CTX_free(context) }
        SSL_CTX_set_security_level(context, TLSContext.securityLevel)
        guard withIssuers({ SSL_CTX_use_cert_and_key(context, leaf.handle, key, $0, 1) }) == 1 else { throw .weak }
    }

    deinit { EVP_PKEY_free(key) }

    /// The DNS names of the certificate, also those with a wildcard.
    package var names: [String] { SubjectAlternativeNames.dnsPatterns(of: chain[0].handle) }
    /// Whether somebody else has issued the certificate, and the chain lacks that issuer.
    package var lacksIssuer: Bool {
        chain.count == 1 && X509_NAME_cmp(X509_get_subject_name(chain[0].handle), X509_get_issuer_name(chain[0].handle)) != 0
    }
    package var lifetime: CertificateLifetime { chain[0].lifetime }
    /// The certificates as PEM text, without anything else that their file had, such as a key.
    package var chainText: [UInt8] { chain.flatMap(\.pem) }

    /// Shows this certificate in a handshake, if the client has asked for one of its names. `ovm` never does that.
    ///
    /// - Returns: 1, or 0 if the handshake must fail.
    func present(in ssl: OpaquePointer) -> Int32 {
        guard let name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name), X509_check_host(chain[0].handle, name, 0, 0, nil) == 1 else {
            return 1
        }
        SSL_certs_clear(ssl)
        return withIssuers { SSL_use_cert_and_key(ssl, chain[0].handle, key, $0, 1) }
    }

    /// True also for a key without a curve.
    private var hasUsualCurve: Bool {
        var (name, length) = ([CChar](repeating: 0, count: 80), 0)
        guard EVP_PKEY_is_a(key, "EC") == 1 else { return true }
        guard EVP_PKEY_get_group_name(key, &name, 80, &length) == 1 else { return false }
        return ["prime256v1", "secp384r1", "secp521r1"].contains(
            String(decoding: name.prefix(length).map(UInt8.init(bitPattern:)), as: UTF8.self))
    }

    private func withIssuers(_ body: (OpaquePointer) -> Int32) -> Int32 {
        guard let stack = ovm_sk_X509_new_null() else { return 0 }
        defer { ovm_sk_X509_free(stack) }
        return chain.dropFirst().allSatisfy { ovm_sk_X509_push(stack, $0.handle) > 0 } ? body(stack) : 0
    }
}

/// The organisation's certificate for new connections. The owner replaces it while the port is open.
package final class CurrentWebCredential: Sendable {
    private let current = Mutex<WebCredential?>(nil)

    package init() {}

    /// Nil if there is none.
    package var credential: WebCredential? { current.withLock { $0 } }

    package func replace(with credential: WebCredential?) { current.withLock { $0 = credential } }
}
