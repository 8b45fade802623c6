internal import COpenSSL

/// Time-based one-time passwords (RFC 6238), with the values that all authenticator apps know: SHA-1, six digits, 30 seconds.
package enum OneTimePassword {
    package static let digits = 6
    package static let stepSeconds: Int64 = 30

    /// Returns the code of a time step (RFC 4226, section 5.3).
    ///
    /// - Precondition: the secret has 1 to 1,024 bytes.
    package static func code(of secret: [UInt8], step: Int64) -> String {
        precondition((1...1_024).contains(secret.count), "the secret of a one-time password has \(secret.count) bytes")
        let counter = withUnsafeBytes(of: step.bigEndian) { Array($0) }
        var hash = [UInt8](repeating: 0, count: 20)
        let result = HMAC(EVP_sha1(), secret, Int32(secret.count), counter, counter.count, &hash, nil)
        precondition(result != nil, "OpenSSL has no HMAC-SHA-1")
        let number = hash[Int(hash[19] & 0xF)...].prefix(4).reduce(0) { $0 << 8 | Int($1) } & 0x7FFF_FFFF
        return String(String(1_000_000 + number % 1_000_000).dropFirst())
    }

    /// Returns the step that has this code: the present one, or the one before or after it. Nil if the code is wrong.
    ///
    /// - Parameter seconds: the time since 1970.
    package static func step(of code: String, _ secret: [UInt8], at seconds: Int64) -> Int64? {
        let present = seconds / stepSeconds
        return (present - 1...present + 1).filter { Cryptography.areEqual(Array(Self.code(of: secret, step: $0).utf8), Array(code.utf8)) }
            .last
    }
}
