/// A bearer token of an account, without its text.
package struct AccessTokenDocument: Codable, Hashable, Sendable {
    package var number: UInt64
    /// The operator's note about the token.
    package var label: String
    /// The token never has more permissions than this role.
    package var scope: String
    /// The role that the token has now: the lower one of its scope and the account's role.
    package var role: String
    /// `active` or `expired`.
    package var status: String
    /// Absent if the token does not expire.
    package var expiresAt: APITime?
    /// Whether a login created the token.
    package var isSession: Bool

    package init(number: UInt64, label: String, scope: String, role: String, status: String, expiresAt: APITime?, isSession: Bool) {
        self.number = number
        self.label = label
        self.scope = scope
        self.role = role
        self.status = status
        self.expiresAt = expiresAt
        self.isSession = isSession
    }
}

/// The tokens of an account, oldest first (`GET /v1/accounts/{name}/tokens`).
package struct AccessTokenListDocument: PagedDocument, Hashable {
    package var tokens: [AccessTokenDocument]
    /// The value of `after` for the following page.
    package var next: String?

    package init(tokens: [AccessTokenDocument], next: String? = nil) {
        self.tokens = tokens
        self.next = next
    }

    package mutating func append(_ page: AccessTokenListDocument) {
        tokens += page.tokens
        next = page.next
    }
}

/// The request to add a token to an account (`POST /v1/accounts/{name}/tokens`).
package struct AddTokenRequest: Codable, Hashable, Sendable {
    /// As in `CreateAccountRequest`.
    package var tokenDigest: String
    /// A note about the token; at most 64 bytes.
    package var label: String?
    /// The token never has more permissions than this role. By default it has those of the account.
    package var scope: String?
    /// The lifetime in seconds. Without it, the token is valid until it is removed.
    package var ttlSeconds: Int64?

    package init(tokenDigest: String, label: String? = nil, scope: String? = nil, ttlSeconds: Int64? = nil) {
        self.tokenDigest = tokenDigest
        self.label = label
        self.scope = scope
        self.ttlSeconds = ttlSeconds
    }
}
