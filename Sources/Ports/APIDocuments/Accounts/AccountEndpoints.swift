extension API {
    package static var listAccounts: Endpoint<NoBody, Page<AccountDocument>> {
        Endpoint(
            .get, "/v1/accounts", for: .viewer, "All accounts, without their tokens.",
            "Ordered by name. `isYours` marks your own account. If you do not see the whole pool, the list has only your account.",
            kind: .list(by: .accountName, hasHistory: true))
    }

    package static var createAccount: Endpoint<CreateAccountRequest, AccountDocument> {
        Endpoint(
            .post, "/v1/accounts", for: .administrator, "Creates an account.",
            """
            For administrators. Create a random token, and send the SHA-256 of its text: the pool never stores the token itself. You can \
            also send a password for `POST /v1/sessions`. A `monitor` can only read `/metrics`. A `viewer` can read. A `user` can also \
            manage the virtual machines of the account and of its groups. A `manager` manages all virtual machines and servers. An \
            `administrator` can do everything.
            """,
            status: 201, problems: [.notFound, .conflict])
    }

    package static var showAccount: Endpoint<NoBody, AccountDocument> {
        Endpoint(
            .get, "/v1/accounts/{name}", for: .viewer, "One account, without its token.",
            "With its role, its groups and the time at which it expires.",
            problems: [.notFound])
    }

    package static var changeAccount: Endpoint<ChangeAccountRequest, AccountDocument> {
        Endpoint(
            .patch, "/v1/accounts/{name}", for: .administrator, "Changes the role, the groups or the expiry of an account, or locks it.",
            """
            For administrators. The changes are made one after another. If one is refused, the earlier ones stay. All changes also apply \
            to open event streams and consoles. Locking ends all sessions. The pool always keeps one administrator that is not locked, \
            does not expire and has a credential.
            """,
            problems: [.notFound, .conflict])
    }

    package static var revokeAccount: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/accounts/{name}", for: .administrator, "Deletes an account.",
            """
            For administrators. The tokens and the certificate of the account become invalid immediately, also for open event streams and \
            consoles. The last administrator account without an expiry date cannot be deleted.
            """,
            problems: [.notFound, .conflict])
    }

    package static var replaceToken: Endpoint<ReplaceTokenRequest, AccountDocument> {
        Endpoint(
            .put, "/v1/accounts/{name}/token", for: .viewer, "Replaces all tokens of an account with a new one.",
            """
            For administrators, and for your own account. All old tokens, all sessions and the certificate of the account become invalid \
            immediately. Store the new token before you send its digest.
            """,
            problems: [.notFound, .conflict])
    }

    package static var setPassword: Endpoint<SetPasswordRequest, AccountDocument> {
        Endpoint(
            .put, "/v1/accounts/{name}/password", for: .viewer, "Sets the password of an account.",
            """
            For administrators, and for your own account. To change your own password, send the current one as `oldPassword`. All other \
            sessions of the account end.
            """,
            bodyBytes: APILimits.loginBodyBytes, problems: [.notFound])
    }

    package static var listAccessTokens: Endpoint<NoBody, Page<AccessTokenDocument>> {
        Endpoint(
            .get, "/v1/accounts/{name}/tokens", for: .viewer, "The tokens of an account, without their texts.",
            "For administrators, and for your own account. Ordered by number.",
            kind: .list(by: .natural), problems: [.notFound])
    }

    package static var addAccessToken: Endpoint<AddTokenRequest, AccessTokenDocument> {
        Endpoint(
            .post, "/v1/accounts/{name}/tokens", for: .viewer, "Adds a token to an account.",
            """
            For administrators, and for your own account. Create a random token, and send the SHA-256 of its text. A token with the \
            `scope` `monitor` or `viewer` can only read.
            """,
            status: 201, problems: [.notFound, .conflict])
    }

    package static var removeAccessToken: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/accounts/{name}/tokens/{id}", for: .viewer, "Removes a token of an account.",
            "For administrators, and for your own account. The token becomes invalid immediately.",
            problems: [.notFound])
    }
}
