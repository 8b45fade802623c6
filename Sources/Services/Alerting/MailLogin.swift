/// The methods of SASL that curl may use. By itself it would choose GSSAPI for a user with a domain, and fail for lack of a ticket.
enum MailLogin {
    /// The password itself, within TLS.
    case password
    /// For a mail server that does not take the password itself. Many offer these methods although they work for only some users.
    case challenge
    case token

    /// The options for curl.
    ///
    /// - Parameter secret: the password, or the token.
    func options(user: String, secret: String) -> [(String, String)] {
        switch self {
        case .password: [("login-options", "AUTH=PLAIN;AUTH=LOGIN"), ("user", "\(user):\(secret)")]
        case .challenge: [("login-options", "AUTH=NTLM;AUTH=CRAM-MD5;AUTH=DIGEST-MD5"), ("user", "\(user):\(secret)")]
        case .token: [("login-options", "AUTH=XOAUTH2;AUTH=OAUTHBEARER"), ("user", "\(user):"), ("oauth2-bearer", secret)]
        }
    }
}
