/// An error with keys, certificates, signing requests or their files.
package enum CertificateError: Error, Hashable, Sendable, CustomStringConvertible {
    /// `what` has the wrong encoding or is too large.
    case malformed(what: String, queue: [OpenSSLFailure])
    /// The key of `what` is not an EC key on the curve P-256.
    case unsupportedKey(what: String)
    /// The private key does not belong to the certificate.
    case keyMismatch
    /// The signature of a signing request does not match the key in it.
    case signatureRefused(queue: [OpenSSLFailure])
    /// The certificate could not be verified with the authority.
    case chainRefused(CertificateRefusal)
    /// A requested name is neither a DNS name nor an address.
    case nameRefused(name: String)
    /// Other users can read the private key in `path`, or another user owns the file.
    case keyFileUnsafe(path: String, reason: String)
    /// The file system rejected `operation` on `path`.
    case fileFailed(path: String, operation: String, errno: Int32)
    /// The bytes of `path` are no text.
    case notText(path: String, cause: String, advice: String)
    /// OpenSSL failed during `operation`. Only a lack of memory or a broken installation can cause this.
    case libraryFailed(operation: String, queue: [OpenSSLFailure])

    /// One sentence for the cause and one for what to do.
    package var message: String {
        switch self {
        case .malformed(let what, let queue):
            "The \(what) is damaged, too large or of the wrong type\(queue.clause). Replace it with the right file."
        case .unsupportedKey(let what):
            "The \(what) does not use the elliptic curve P-256. Generate a new key with `openssl ecparam -name prime256v1 -genkey`."
        case .keyMismatch:
            "The private key does not belong to the certificate. Restore the right key, or request a new certificate."
        case .signatureRefused(let queue):
            "The signature of the signing request is invalid\(queue.clause). Create a new request, and send it unchanged."
        case .chainRefused(.notVerified(_, _, let reason)):
            "The certificate could not be verified (\(reason)). Check this computer's clock, and that this pool issued the certificate."
        case .chainRefused(.wrongRole(let identity)):
            """
            This server has the wrong certificate. It was issued to an operator (\(identity)). Restore the server's own certificate and key.
            """
        case .chainRefused(let refusal):
            refusal.message
        case .nameRefused(let name):
            """
            The name \(name.debugDescription) is neither an IP address nor a valid DNS name (letters, digits, hyphens and dots). \
            In `--query HOST:PORT`, enter a valid host at which clients can reach this server.
            """
        case .keyFileUnsafe(let path, let reason):
            """
            The secret file \(path) \(reason). If other users can log in to this server, they may have copied the file. In that case, \
            replace the key or secret in it.
            """
        case .fileFailed(let path, let operation, let errno):
            "The file \(path) cannot be used. `\(operation)` failed: \(SystemErrorText.text(of: errno)). Fix the cause, then try again."
        case .notText(let path, let cause, let advice):
            "The file \(path) \(cause). \(advice)"
        case .libraryFailed(let operation, let queue):
            "OpenSSL failed while \(operation)\(queue.clause). Check the free memory and the installation of libssl 3."
        }
    }

    /// The message for a write that the agent retries by itself. A failure of the file system then needs no advice to try again.
    package var messageOfRetriedWrite: String {
        guard case .fileFailed(let path, let operation, let errno) = self else { return message }
        return "The agent cannot write to \(path) (\(operation): \(SystemErrorText.text(of: errno)))."
    }

    package var description: String { message }
}
