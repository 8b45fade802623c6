package struct BeginSessionRequest: APIObject {
    package var name: String
    package var password: String
    package var code: String?
    package var secret: String?

    package static let schema = SchemaNotes(
        "BeginSession", "A login.",
        [
            Field("name", .accountName, "The account's name."),
            Field("password", .password, "The account's password."),
            Field("code", .factorCode, "A code of the account's second factor, or a recovery code. With `secret`, a code of that secret."),
            Field("secret", .factorSecret, "Sets up a second factor for an account that has none: 16 to 64 random bytes in base32."),
        ])

    package init(name: String, password: String, code: String? = nil, secret: String? = nil) {
        (self.code, self.secret) = (code, secret)
        self.name = name
        self.password = password
    }
}

package struct LoginDocument: APIObject {
    package var account: String
    package var role: String
    package var token: String
    package var expiresAt: APITime
    package var recoveryCodes: [String]?

    package static let schema = SchemaNotes(
        "Login", "A session that has begun. Only this answer has its token.",
        [
            Field("account", .accountName, "The account's name."),
            Field("role", .operatorRole, "The account's role."),
            Field("token", .secret, "The bearer token of the session. It is a secret."),
            Field("expiresAt", "The end of the session."),
            Field("recoveryCodes", "The recovery codes of a second factor that this login has set up. They are secrets."),
        ])

    package init(account: String, role: String, token: String, expiresAt: APITime) {
        self.account = account
        self.role = role
        self.token = token
        self.expiresAt = expiresAt
    }
}

package struct SetPasswordRequest: APIObject {
    package var password: String
    package var oldPassword: String?

    package static let schema = SchemaNotes(
        "SetPassword", "A new password of 10 to 256 characters.",
        [
            Field("password", .newPassword, "The new password, 10 to 256 characters."),
            Field("oldPassword", .password, "The present password. Only needed for the caller's own account, if it has one."),
        ])

    package init(password: String, oldPassword: String? = nil) {
        self.password = password
        self.oldPassword = oldPassword
    }
}

/// The length of a password. Long sentences are better than short riddles, so no kinds of characters are required.
package enum PasswordRule {
    /// The number of characters (Unicode scalars).
    package static let length = 10...256

    package static func accepts(_ password: String) -> Bool { length.contains(password.unicodeScalars.count) }

    /// Whether the password is a usual word with digits or signs around it, a row of keys, or a repetition (NIST SP 800-63B §5.1.1.2).
    package static func isCommon(_ password: String) -> Bool {
        let text = password.lowercased()
        let word = String(text.drop { !$0.isLetter }.reversed().drop { !$0.isLetter }.reversed())
        return Set(text).count < 4 || words.contains(word) || rows.contains { !$0.ranges(of: text).isEmpty }
    }

    private static let words: Set = [
        "password", "passw0rd", "p@ssw0rd", "p@ssword", "passwort", "passwordpassword", "admin", "administrator", "adminadmin", "root",
        "changeme", "letmein", "welcome", "iloveyou", "secret", "qwerty", "qwertz", "azerty", "qwertyuiop", "abc", "abcd", "test", "oracle",
        "ovm", "xen",
    ]
    private static let rows = [
        "01234567890123456789", "09876543210", "abcdefghijklmnopqrstuvwxyz", "qwertyuiopasdfghjklzxcvbnm", "1q2w3e4r5t6y7u8i9o0p",
        "1qaz2wsx3edc4rfv",
    ]
}
