package struct TokenCreatedDocument: APIObject {
    package var id: UInt64
    package var token: String
    package var roles: [String]
    package var expiresAt: APITime

    package static let schema = SchemaNotes(
        "TokenCreated", "A new join token. No other answer has its text.",
        [
            Field("id", "The token's number."),
            Field("token", "The text for `ovm pool join`. It is a secret."),
            Field("roles", .role, "The roles of the joining server."),
            Field("expiresAt", "The end of the token."),
        ])

    package init(id: UInt64, token: String, roles: [String], expiresAt: APITime) {
        self.id = id
        self.token = token
        self.roles = roles
        self.expiresAt = expiresAt
    }
}

package struct TokenDocument: PageElement {
    package var id: UInt64
    package var roles: [String]
    package var expiresAt: APITime
    package var status: String
    package var usedBy: String?
    package var createdBy: String

    package static let listKey = "tokens"
    package static let schema = SchemaNotes(
        "Token", "A join token without its secret.",
        [
            Field("id", "The token's number."),
            Field("roles", .role, "The roles of the joining server."),
            Field("expiresAt", "The end of the token."),
            Field("status", .tokenStatus, "Whether a server can still join with the token."),
            Field("usedBy", "The name of the server that joined with the token; absent if there is none."),
            Field("createdBy", .principal, "The creator, such as `operator admin`."),
        ])

    package init(id: UInt64, roles: [String], expiresAt: APITime, status: String, usedBy: String?, createdBy: String) {
        self.id = id
        self.roles = roles
        self.expiresAt = expiresAt
        self.status = status
        self.usedBy = usedBy
        self.createdBy = createdBy
    }
}

package struct CreateTokenRequest: APIObject {
    package var roles: [String]?
    package var ttlSeconds: Int64?

    package static let schema = SchemaNotes(
        "CreateToken", "A new join token.",
        [
            Field("roles", .role, count: 1...2, "The roles of the joining server; both if absent."),
            Field(
                "ttlSeconds", .whole(60...2_592_000),
                "The lifetime, 60 (1 minute) to 2,592,000 (30 days) seconds; 10,800 (3 hours) if absent."),
        ])

    /// The default lifetime.
    package static let defaultTTLSeconds: Int64 = 10_800

    package init(roles: [String]? = nil, ttlSeconds: Int64? = nil) {
        self.roles = roles
        self.ttlSeconds = ttlSeconds
    }
}
