internal import COpenSSL
package import PoolModel

/// A private key on the elliptic curve P-256. A server pool uses no other type.
///
/// The description contains only the digest of the public key, so the private key cannot reach a log.
package final class PrivateKey: @unchecked Sendable, CustomStringConvertible {
    // Unchecked: OpenSSL counts references to an EVP_PKEY atomically, and the key never changes after `init`.
    let handle: OpaquePointer

    /// The SHA-256 of the public key as SubjectPublicKeyInfo (RFC 5280 section 4.1). Keys are compared and pinned by it.
    package let publicKeyFingerprint: SHA256Digest

    /// The largest key file, in bytes. A P-256 key has 241 bytes.
    static let byteLimit = 16 * 1024

    /// Makes a new key.
    package static func generate() throws(CertificateError) -> PrivateKey {
        ERR_clear_error()
        guard let handle = ovm_EVP_EC_gen_P256() else {
            throw .libraryFailed(operation: "generating a key", queue: OpenSSLFailure.takeQueue())
        }
        return try PrivateKey(owning: handle)
    }

    /// Reads a key from PEM text: PKCS #8 or the older `EC PRIVATE KEY`, not encrypted.
    ///
    /// - Parameter what: the name of the text in an error.
    package convenience init(pem: [UInt8], what: String = "private key") throws(CertificateError) {
        guard pem.count <= Self.byteLimit else { throw .malformed(what: what, queue: []) }
        ERR_clear_error()
        // Without this callback, OpenSSL would ask for a passphrase on the terminal. An agent has no terminal.
        let handle = PEM.read(pem) { PEM_read_bio_PrivateKey($0, nil, { _, _, _, _ in -1 }, nil) }
        guard let handle else { throw .malformed(what: what, queue: OpenSSLFailure.takeQueue()) }
        try self.init(owning: handle)
    }

    /// Takes ownership of one reference to `handle`, also if it throws.
    private init(owning handle: OpaquePointer) throws(CertificateError) {
        guard isP256(handle) else {
            EVP_PKEY_free(handle)
            throw .unsupportedKey(what: "private key")
        }
        self.handle = handle
        publicKeyFingerprint = SHA256Digest(of: DER.encode { i2d_PUBKEY(handle, $0) })
    }

    deinit { EVP_PKEY_free(handle) }

    /// The key as unencrypted PKCS #8 PEM text. Store it only in a file of mode 0600.
    package var pem: [UInt8] {
        PEM.write { PEM_write_bio_PKCS8PrivateKey($0, self.handle, nil, nil, 0, nil, nil) }
    }

    package var description: String { "private key of \(publicKeyFingerprint)" }
}

/// Whether `key` is on P-256. The check uses the curve's name, because explicit parameters can imitate the curve (CVE-2020-0601).
func isP256(_ key: OpaquePointer) -> Bool {
    var name = [CChar](repeating: 0, count: 64)
    guard EVP_PKEY_is_a(key, "EC") == 1, EVP_PKEY_get_group_name(key, &name, name.count, nil) == 1 else { return false }
    let text = String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    return text == "prime256v1" || text == "P-256"
}
