import APIDocuments
import PoolModel

extension OpenAPIDocument {
    private typealias Property = OpenAPIProperty

    private static let lifetime = Property.optional("ttlSeconds", .whole(60...315_360_000))
    private static let groupNames = OpenAPISchema.items(.form(.groupName), 0...PoolLimits.groupsPerAccount)

    static let accountObjects = [
        OpenAPIObject(
            "Account",
            "An operator's account, without secrets. `isYours`: whether this is the caller's own account. `tokenCount`: the number of "
                + "tokens, including those of sessions.",
            [
                Property("name", .form(.accountName)), Property("role", .form(.operatorRole)), Property("status", .form(.accountStatus)),
                Property("seesWholePool", .boolean), Property("groups", .list(.form(.groupName))), .optional("expiresAt", .time),
                Property("hasPassword", .boolean), Property("hasCertificate", .boolean), Property("tokenCount", .integer),
                Property("isYours", .boolean), .optional("ssoSubject", .text),
            ]),
        OpenAPIObject(
            "AccountList", "All accounts, ordered by name.", [Property("accounts", .list(.named("Account"))), .optional("next", .text)]),
        OpenAPIObject(
            "CreateAccount",
            "A new account. `tokenDigest`: SHA-256 of its bearer token. `password`: 10 to 256 characters. Without `ttlSeconds`, the "
                + "account does not expire. `seesWholePool`: only for a viewer; by default true, unless the account has groups.",
            [
                Property("name", .form(.accountName)), Property("role", .form(.operatorRole)), .optional("tokenDigest", .form(.digest)),
                .optional("password", .form(.newPassword)), .optional("groups", groupNames), .optional("seesWholePool", .boolean), lifetime,
            ]),
        OpenAPIObject(
            "ChangeAccount",
            "Changes of an account. Absent values stay unchanged. `ttlSeconds`: the account expires after this time. `isPermanent`: the "
                + "account never expires. `ssoSubject`: the person at the identity provider; an empty text disconnects the account.",
            [
                .optional("role", .form(.operatorRole)), .optional("seesWholePool", .boolean), .optional("isLocked", .boolean),
                .optional("addGroups", groupNames), .optional("removeGroups", groupNames), lifetime, .optional("isPermanent", .boolean),
                .optional("ssoSubject", .form(.printable)),
            ]),
        OpenAPIObject("ReplaceToken", "A new token. `tokenDigest`: SHA-256 of its text.", [Property("tokenDigest", .form(.digest))]),
        OpenAPIObject(
            "SetPassword", "A new password of 10 to 256 characters. `oldPassword`: only for the caller's own account, if it has one.",
            [Property("password", .form(.newPassword)), .optional("oldPassword", .form(.password))]),
        OpenAPIObject(
            "AccessToken",
            """
            A bearer token of an account, without its text. `scope`: the highest role that the token can have. `role`: the role that the \
            token has now, which is never higher than the account's role. `isSession`: whether a login created the token.
            """,
            [
                Property("number", .integer), Property("label", .text), Property("scope", .form(.operatorRole)),
                Property("role", .form(.operatorRole)), Property("status", .form(.accountStatus)),
                .optional("expiresAt", .time), Property("isSession", .boolean),
            ]),
        OpenAPIObject(
            "AccessTokenList", "The tokens of an account, oldest first.",
            [Property("tokens", .list(.named("AccessToken"))), .optional("next", .text)]),
        OpenAPIObject(
            "AddToken",
            "A new token. `tokenDigest`: SHA-256 of its text. `scope`: the role that limits the permissions of the token. Without "
                + "`ttlSeconds`, the token does not expire.",
            [
                Property("tokenDigest", .form(.digest)), .optional("label", .form(.label)), .optional("scope", .form(.operatorRole)),
                lifetime,
            ]),
        OpenAPIObject(
            "BeginSession", "A login.", [Property("name", .form(.accountName)), Property("password", .form(.password))]),
        OpenAPIObject(
            "Login", "A session that has begun. `token`: its bearer token, a secret.",
            [
                Property("account", .form(.accountName)), Property("role", .form(.operatorRole)), Property("token", .form(.secret)),
                Property("expiresAt", .time),
            ]),
        OpenAPIObject(
            "BrowserSession",
            "The session of a browser. `account`: absent if nobody is logged in. Its role is not higher than the scope of the token.",
            [
                Property("features", .list(.form(.word("storage", "usage")))), Property("singleSignOn", .boolean),
                .optional("account", .named("Account")),
            ]),
        OpenAPIObject(
            "BeginBrowserSession", "A login: either `name` and `password`, or `token`.",
            [.optional("name", .form(.accountName)), .optional("password", .form(.password)), .optional("token", .form(.password))]),
    ]

    private static let memoryLimit = Property.optional("memoryLimitMiB", .whole(0...APILimits.groupMemoryMiB))
    private static let virtualCPULimit = Property.optional("virtualCPULimit", .whole(0...APILimits.groupVirtualCPUs))
    private static let diskLimit = Property.optional("diskLimitMiB", .whole(0...APILimits.groupDiskMiB))

    static let groupObjects = [
        OpenAPIObject(
            "Group",
            "A group of accounts that share virtual machines and disks. The limits are for all its running machines and for all its disks.",
            [
                Property("name", .form(.groupName)), Property("members", .list(.form(.accountName))), Property("machineCount", .integer),
                .optional("memoryLimitMiB", .integer), .optional("virtualCPULimit", .integer), Property("usedMemoryMiB", .integer),
                Property("usedVirtualCPUs", .integer), .optional("diskLimitMiB", .integer), .optional("usedDiskMiB", .integer),
            ]),
        OpenAPIObject(
            "GroupList", "The groups, oldest first.", [Property("groups", .list(.named("Group"))), .optional("next", .text)]),
        OpenAPIObject(
            "CreateGroup", "A new group. An absent limit or 0 means no limit.",
            [Property("name", .form(.newGroupName)), memoryLimit, virtualCPULimit, diskLimit]),
        OpenAPIObject(
            "ChangeGroup", "Changes of a group. Absent values stay unchanged. 0 removes a limit.",
            [.optional("name", .form(.newGroupName)), memoryLimit, virtualCPULimit, diskLimit]),
        OpenAPIObject(
            "AssignMachine", "The new owner (the name of an account) and the new group. Absent values stay unchanged.",
            [.optional("owner", .form(.accountName)), .optional("group", .form(.groupName))]),
    ]
}
