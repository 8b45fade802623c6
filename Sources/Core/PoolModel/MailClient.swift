/// The pool as a client of OAuth. It exchanges its secret for a token (RFC 6749 §4.4), and logs in to the mail server with that.
package struct MailClient: Hashable, Sendable {
    /// The scope for SMTP in the worldwide cloud of Microsoft 365.
    package static let standardScope: String = "https://outlook.office365.com/.default"

    /// The `https://` URL that issues the tokens.
    package var tokenURL: String
    package var id: String
    package var scope: String

    package init(tokenURL: String, id: String, scope: String) {
        self.tokenURL = tokenURL
        self.id = id
        self.scope = scope
    }
}
