import PoolModel

package struct AccountDocument: PageElement {
    package var name: String
    package var role: String
    package var status: String
    package var seesWholePool: Bool
    package var groups: [String]
    package var expiresAt: APITime?
    package var hasPassword: Bool
    package var hasSecondFactor: Bool?
    package var recoveryCodeCount: Int?
    package var hasCertificate: Bool
    package var tokenCount: Int
    package var isYours: Bool
    package var ssoSubject: String?

    package static let listKey = "accounts"
    package static let schema = SchemaNotes(
        "Account", "An operator's account, without secrets.",
        [
            Field("name", .accountName, "The account's name."),
            Field("role", .operatorRole, "The account's role."),
            Field("status", .accountStatus, "Whether the account can be used."),
            Field("seesWholePool", "Whether the account sees all virtual machines, and not only its own and those of its groups."),
            Field("groups", .groupName, "The names of the account's groups, sorted."),
            Field("expiresAt", "The end of the account. Absent if the account does not expire."),
            Field("hasPassword", "Whether somebody can log in to the account with a password."),
            Field("hasSecondFactor", "Whether a login with the password needs a code too."),
            Field("recoveryCodeCount", "The number of its unused recovery codes. Absent without a second factor."),
            Field("hasCertificate", "Whether the account has a client certificate."),
            Field("tokenCount", "The number of its tokens, with those of sessions."),
            Field("isYours", "Whether this is the caller's own account."),
            Field("ssoSubject", "The person at the identity provider who can use the account. Only administrators and the person see it."),
        ])

    package init(
        name: String, role: String, status: String, seesWholePool: Bool, groups: [String], expiresAt: APITime?, hasPassword: Bool,
        hasCertificate: Bool, tokenCount: Int, isYours: Bool, ssoSubject: String? = nil
    ) {
        self.ssoSubject = ssoSubject
        self.name = name
        self.role = role
        self.status = status
        self.seesWholePool = seesWholePool
        self.groups = groups
        self.expiresAt = expiresAt
        self.hasPassword = hasPassword
        self.hasCertificate = hasCertificate
        self.tokenCount = tokenCount
        self.isYours = isYours
    }
}

package struct CreateAccountRequest: APIObject {
    package var name: String
    package var role: String
    package var tokenDigest: String?
    package var password: String?
    package var groups: [String]?
    package var seesWholePool: Bool?
    package var ttlSeconds: Int64?

    package static let schema = SchemaNotes(
        "CreateAccount", "A new account.",
        [
            Field("name", .accountName, "The account's name."),
            Field("role", .operatorRole, "The account's role."),
            Field(
                "tokenDigest", .digest,
                """
                The SHA-256 of the bearer token's text, as 64 hexadecimal digits. The client creates the token, and the pool does not see \
                it before its first use. Without it, the account has no token at first.
                """),
            Field(
                "password", .newPassword,
                "The password for `ovm login`, 10 to 256 characters. Without it, nobody can log in to the account with a password."),
            Field("groups", .groupName, count: 0...PoolLimits.groupsPerAccount, "The names of the account's groups."),
            Field("seesWholePool", "Whether a viewer sees the whole pool. By default it does, unless it has groups."),
            Field(
                "ttlSeconds", .whole(60...315_360_000),
                "The lifetime of the account in seconds. Without it, the account is valid until it is revoked."),
        ])

    package init(
        name: String, role: String, tokenDigest: String? = nil, password: String? = nil, groups: [String]? = nil,
        seesWholePool: Bool? = nil, ttlSeconds: Int64? = nil
    ) {
        self.name = name
        self.role = role
        self.tokenDigest = tokenDigest
        self.password = password
        self.groups = groups
        self.seesWholePool = seesWholePool
        self.ttlSeconds = ttlSeconds
    }
}

package struct ChangeAccountRequest: APIObject {
    package var role: String?
    package var seesWholePool: Bool?
    package var isLocked: Bool?
    package var addGroups: [String]?
    package var removeGroups: [String]?
    package var ttlSeconds: Int64?
    package var isPermanent: Bool?
    package var ssoSubject: String?

    package static let schema = SchemaNotes(
        "ChangeAccount", "Changes of an account. Absent values stay unchanged.",
        [
            Field("role", .operatorRole, "The new role."),
            Field("seesWholePool", "Whether a viewer sees the whole pool."),
            Field("isLocked", "Whether the account is locked. A lock ends all its sessions."),
            Field("addGroups", .groupName, count: 0...PoolLimits.groupsPerAccount, "The names of the groups that the account joins."),
            Field("removeGroups", .groupName, count: 0...PoolLimits.groupsPerAccount, "The names of the groups that the account leaves."),
            Field("ttlSeconds", .whole(60...315_360_000), "The lifetime from now on, in seconds."),
            Field("isPermanent", "If true, the account never expires."),
            Field(
                "ssoSubject", .printable,
                "The subject of the person at the identity provider who may use the account. An empty text disconnects the account."),
        ])

    package init(
        role: String? = nil, seesWholePool: Bool? = nil, isLocked: Bool? = nil, addGroups: [String]? = nil, removeGroups: [String]? = nil,
        ttlSeconds: Int64? = nil, isPermanent: Bool? = nil, ssoSubject: String? = nil
    ) {
        self.ssoSubject = ssoSubject
        self.role = role
        self.seesWholePool = seesWholePool
        self.isLocked = isLocked
        self.addGroups = addGroups
        self.removeGroups = removeGroups
        self.ttlSeconds = ttlSeconds
        self.isPermanent = isPermanent
    }
}

package struct ReplaceTokenRequest: APIObject {
    package var tokenDigest: String

    package static let schema = SchemaNotes(
        "ReplaceToken", "A new token.",
        [
            Field("tokenDigest", .digest, "The SHA-256 of the new token's text, as 64 hexadecimal digits.")
        ])

    package init(tokenDigest: String) { self.tokenDigest = tokenDigest }
}
