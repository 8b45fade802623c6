package struct BrowserSessionDocument: APIObject {
    package var features: [String]
    package var singleSignOn: Bool
    package var account: AccountDocument?
    package var recoveryCodes: [String]?

    package static let schema = SchemaNotes(
        "BrowserSession", "The session of a browser.",
        [
            Field("features", .words(["storage", "usage"]), "The optional parts of the API that this server has, such as `storage`."),
            Field("singleSignOn", "Whether people can log in with the identity provider of their organisation."),
            Field(
                "account", "The account of the caller; absent if nobody is logged in. Its role is not higher than the scope of the token."),
            Field("recoveryCodes", "The recovery codes of a second factor that this login has set up. They are secrets."),
        ])

    package init(features: [String], singleSignOn: Bool, account: AccountDocument? = nil) {
        self.features = features
        self.singleSignOn = singleSignOn
        self.account = account
    }
}

package struct BeginBrowserSessionRequest: APIObject {
    package var name: String?
    package var password: String?
    package var code: String?
    package var secret: String?
    package var token: String?

    package static let schema = SchemaNotes(
        "BeginBrowserSession", "A login: either `name` and `password`, or `token`.",
        [
            Field("name", .accountName, "The account's name."),
            Field("password", .password, "The account's password."),
            Field("code", .factorCode, "A code of the account's second factor, or a recovery code. With `secret`, a code of that secret."),
            Field("secret", .factorSecret, "Sets up a second factor for an account that has none: 16 to 64 random bytes in base32."),
            Field("token", .password, "A token of the account."),
        ])

    package init(name: String? = nil, password: String? = nil, token: String? = nil) {
        self.name = name
        self.password = password
        self.token = token
    }
}
