internal import COpenSSL
package import PoolModel

/// An X.509 certificate (RFC 5280). It never changes.
package final class Certificate: @unchecked Sendable, Hashable, CustomStringConvertible {
    // Unchecked: OpenSSL counts references to an X509 atomically, and protects its cached extensions with a lock.
    let handle: OpaquePointer

    /// The certificate in DER form.
    package let der: [UInt8]
    /// The period in which the certificate is valid.
    package let lifetime: CertificateLifetime
    /// The server or operator that owns the certificate. Nil if the certificate has no identity of a pool, or more than one.
    package let identity: CertificateIdentity?
    /// The DNS names and addresses, for browsers. They are never an identity.
    package let names: [String]
    /// The SHA-256 of the public key as SubjectPublicKeyInfo.
    package let publicKeyFingerprint: SHA256Digest

    /// The largest certificate, in bytes.
    static let byteLimit = 16 * 1024
    /// The largest number of certificates in one file.
    static let countLimit = 8

    /// Reads one certificate from DER.
    package convenience init(der: [UInt8]) throws(CertificateError) {
        guard der.count <= Self.byteLimit else { throw .malformed(what: "certificate", queue: []) }
        ERR_clear_error()
        let handle = DER.decode(der, free: X509_free) { d2i_X509(nil, $0, $1) }
        guard let handle else { throw .malformed(what: "certificate", queue: OpenSSLFailure.takeQueue()) }
        try self.init(owning: handle)
    }

    /// Reads the first certificate of a PEM text.
    ///
    /// - Parameter what: the name of the text in an error.
    package convenience init(pem: [UInt8], what: String = "certificate") throws(CertificateError) {
        guard pem.count <= Self.byteLimit * Self.countLimit else { throw .malformed(what: what, queue: []) }
        ERR_clear_error()
        let handle = PEM.read(pem) { PEM_read_bio_X509($0, nil, nil, nil) }
        guard let handle else { throw .malformed(what: what, queue: OpenSSLFailure.takeQueue()) }
        try self.init(owning: handle)
    }

    /// The certificates of a PEM text. Empty if one of them is damaged.
    static func all(in text: [UInt8]) -> [Certificate] {
        let found = PEM.read(text) { bio -> [Certificate] in
            var found: [Certificate] = []
            while let handle = PEM_read_bio_X509_AUX(bio, nil, { _, _, _, _ in -1 }, nil) {
                do throws(CertificateError) { found.append(try Certificate(owning: handle)) } catch { return [] }
            }
            return found
        }
        let whole: String = String(decoding: text, as: UTF8.self)
        let begun: Int = ["", "TRUSTED "].reduce(0) { $0 + whole.ranges(of: "-----BEGIN \($1)CERTIFICATE-----").count }
        return begun == found.count ? found : []
    }

    /// Takes ownership of one reference to `handle`, also if it throws.
    init(owning handle: OpaquePointer) throws(CertificateError) {
        let notBefore = CertificateTime(asn1: X509_get0_notBefore(handle))
        let notAfter = CertificateTime(asn1: X509_get0_notAfter(handle))
        guard let notBefore, let notAfter, let publicKey = X509_get_X509_PUBKEY(handle) else {
            X509_free(handle)
            throw .malformed(what: "certificate", queue: OpenSSLFailure.takeQueue())
        }
        self.handle = handle
        lifetime = CertificateLifetime(notBefore: notBefore, notAfter: notAfter)
        der = DER.encode { i2d_X509(handle, $0) }
        identity = SubjectAlternativeNames.identity(of: handle)
        names = SubjectAlternativeNames.names(of: handle)
        publicKeyFingerprint = SHA256Digest(of: DER.encode { i2d_X509_PUBKEY(publicKey, $0) })
    }

    deinit { X509_free(handle) }

    /// The certificate as PEM text.
    package var pem: [UInt8] { PEM.write { PEM_write_bio_X509($0, self.handle) } }

    /// The SHA-256 of the whole certificate, as shown by browsers.
    package var fingerprint: SHA256Digest { SHA256Digest(of: der) }

    /// The first second in which the certificate is valid.
    package var notBefore: CertificateTime { lifetime.notBefore }
    /// The last second in which the certificate is valid.
    package var notAfter: CertificateTime { lifetime.notAfter }

    package static func == (left: Certificate, right: Certificate) -> Bool { left.der == right.der }
    package func hash(into hasher: inout Hasher) { hasher.combine(der) }
    package var description: String { "certificate \(fingerprint) of \(identity?.uri ?? "nobody")" }
}
