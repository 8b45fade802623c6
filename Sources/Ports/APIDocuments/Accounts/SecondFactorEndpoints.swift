extension API {
    package static var setSecondFactor: Endpoint<SetSecondFactorRequest, RecoveryCodesDocument> {
        Endpoint(
            .put, "/v1/accounts/{name}/second-factor", for: .monitor, "Gives your own account a second factor (TOTP), or replaces it.",
            """
            The client makes the secret, and shows it to an authenticator app: SHA-1, six digits, steps of 30 seconds (RFC 6238). From \
            then on, a login with the password needs a code. Tokens and certificates need none. All other sessions of the account end.
            """, bodyBytes: APILimits.loginBodyBytes, problems: [.notFound, .conflict])
    }

    package static var removeSecondFactor: Endpoint<RemoveSecondFactorRequest, AccountDocument> {
        Endpoint(
            .post, "/v1/accounts/{name}/second-factor/remove", for: .monitor, "Removes the second factor of an account.",
            """
            For administrators, and for your own account. For your own account, send the password and a code. If the pool requires a \
            second factor, the account sets up a new one at its next login.
            """, bodyBytes: APILimits.loginBodyBytes, problems: [.notFound, .conflict])
    }
}

package struct SetSecondFactorRequest: APIObject {
    package var password: String
    package var secret: String
    package var code: String
    package var oldCode: String?

    package static let schema = SchemaNotes(
        "SetSecondFactor", "A new second factor.",
        [
            Field("password", .password, "The account's password."),
            Field("secret", .factorSecret, "The new secret: 16 to 64 random bytes in base32."),
            Field("code", .factorCode, "The present code of the new secret."),
            Field("oldCode", .factorCode, "A code or a recovery code of the present second factor. Only needed if the account has one."),
        ])

    package init(password: String, secret: String, code: String, oldCode: String? = nil) {
        self.password = password
        self.secret = secret
        self.code = code
        self.oldCode = oldCode
    }
}

package struct RemoveSecondFactorRequest: APIObject {
    package var password: String?
    package var code: String?

    package static let schema = SchemaNotes(
        "RemoveSecondFactor", "The proofs for the caller's own account. For another account, an administrator sends none.",
        [
            Field("password", .password, "The account's password."),
            Field("code", .factorCode, "A code of the second factor, or a recovery code."),
        ])

    package init(password: String? = nil, code: String? = nil) {
        self.password = password
        self.code = code
    }
}

package struct RecoveryCodesDocument: APIObject {
    package var recoveryCodes: [String]

    package static let schema = SchemaNotes(
        "RecoveryCodes", "The recovery codes of a new second factor. Only this answer has them.",
        [Field("recoveryCodes", "Each one replaces a code of the authenticator app once. They are secrets.")])

    package init(recoveryCodes: [String]) { self.recoveryCodes = recoveryCodes }
}

/// Base32 of RFC 4648 without padding, as authenticator apps read it.
package enum Base32 {
    private static let letters = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".utf8)

    package static func encode(_ bytes: [UInt8]) -> String {
        var text = [UInt8]()
        var buffer = 0
        var bits = 0
        for byte in bytes {
            (buffer, bits) = ((buffer & 0xFF) << 8 | Int(byte), bits + 8)
            while bits >= 5 {
                bits -= 5
                text.append(letters[buffer >> bits & 31])
            }
        }
        if bits > 0 { text.append(letters[buffer << (5 - bits) & 31]) }
        return String(decoding: text, as: UTF8.self)
    }

    /// Nil for another character. Small letters count as capital ones. Spaces, hyphens and padding are skipped.
    package static func decode(_ text: String) -> [UInt8]? {
        var bytes = [UInt8]()
        var buffer = 0
        var bits = 0
        for character in text.utf8 where !" -=".utf8.contains(character) {
            guard let value = letters.firstIndex(of: (0x61...0x7A).contains(character) ? character - 0x20 : character) else { return nil }
            (buffer, bits) = ((buffer & 0xFF) << 5 | value, bits + 5)
            guard bits >= 8 else { continue }
            bits -= 8
            bytes.append(UInt8(buffer >> bits & 0xFF))
        }
        return bytes
    }
}
