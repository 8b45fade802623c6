extension API {
    package static var beginSession: Endpoint<BeginSessionRequest, LoginDocument> {
        Endpoint(
            .post, "/v1/sessions", for: .everyone, "Logs in with a name and a password.",
            """
            No credential is needed. The token of the answer is valid for 12 hours, or until `DELETE /v1/sessions/current`. A wrong \
            password and an unknown name get the same answer. After \(APILimits.guessesOfAddress) wrong passwords, an address has to wait \
            \(APILimits.guessPauseOfAddress.components.seconds) seconds for each further attempt. If the password is right, the `code` of a \
            problem says what else is needed: `second-factor-needed` asks for `code`, and `second-factor-setup-needed` for `secret` too.
            """,
            kind: .other, bodyBytes: APILimits.loginBodyBytes, status: 201,
            problems: [.unauthenticated, .outcomeUnknown])
    }

    package static var endSession: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/sessions/current", for: .monitor, "Logs out: ends the session of this token.",
            "The token of the request becomes invalid immediately. Only tokens from a login are accepted.", problems: [.conflict])
    }

    package static var showBrowserSession: Endpoint<NoBody, BrowserSessionDocument> {
        Endpoint(
            .get, "/v1/session", for: .everyone, "The account that a browser has logged in to.",
            """
            For the web UI. Without a login, the answer has no `account`. `features` lists the optional parts of the API that this server \
            has. `singleSignOn` says whether `GET /v1/sso/login` works.
            """,
            kind: .other)
    }

    package static var beginBrowserSession: Endpoint<BeginBrowserSessionRequest, BrowserSessionDocument> {
        Endpoint(
            .post, "/v1/session", for: .everyone, "Logs in a browser.",
            """
            For the web UI. Send `name` and `password`, or `token`. The token of the session is only in the cookie `__Host-ovm-session`, \
            which scripts cannot read. The cookie is valid for the same requests as a bearer token, for at most 12 hours.
            """,
            kind: .other, bodyBytes: APILimits.loginBodyBytes, status: 201,
            problems: [.unauthenticated, .forbidden, .outcomeUnknown])
    }

    package static var endBrowserSession: Endpoint<NoBody, BrowserSessionDocument> {
        Endpoint(
            .delete, "/v1/session", for: .everyone, "Logs out a browser.",
            """
            Removes the cookie, and ends its session. A token that was not created by a login stays valid. Without a Server Pool Master, \
            the session stays valid until it expires.
            """,
            kind: .other, problems: [.forbidden])
    }

    package static var beginBrowserLogin: Endpoint<NoBody, NoDocument> {
        Endpoint(
            .get, "/v1/sso/login", for: .everyone, "Sends a browser to the identity provider.",
            """
            The login uses the code flow of OpenID Connect with PKCE. Its secrets are in a cookie of the browser for 10 minutes. Without \
            `to`, the browser goes to the web UI after the login.
            """,
            kind: .other,
            query: [APIParameter("to", .localPath, "the path of this server to which the browser goes after the login")], status: 303,
            problems: [.notFound, .providerUnavailable])
    }

    package static var finishBrowserLogin: Endpoint<NoBody, NoDocument> {
        Endpoint(
            .get, "/v1/sso/callback", for: .everyone, "Receives a browser from the identity provider, and begins its session.",
            """
            The session is in a cookie that scripts cannot read. It is valid for the same requests as a bearer token. Enter the address of \
            this path in the settings of the identity provider, once for each server.
            """,
            kind: .other,
            query: [
                APIParameter("code", .printable, "the proof that the provider has confirmed the login"),
                APIParameter("state", .printable, "the text that this server gave to the browser"),
                APIParameter("iss", .printable, "the issuer"),
                APIParameter("error", .printable, "the reason why the provider refused the login"),
            ] + ignoredLoginParameters, status: 303, problems: [.forbidden, .notFound, .providerUnavailable])
    }

    package static var beginDeviceLogin: Endpoint<NoBody, DeviceLoginDocument> {
        Endpoint(
            .post, "/v1/sso/device", for: .everyone, "Begins a login that a person confirms in a browser on any computer.",
            """
            For programs without a browser (RFC 8628). Show `address` and `userCode` to the person, then ask for the result every \
            `intervalSeconds`. Any server of the pool can answer.
            """,
            kind: .other, problems: [.notFound, .providerUnavailable])
    }

    package static var finishDeviceLogin: Endpoint<DeviceResultRequest, DeviceResultDocument> {
        Endpoint(
            .post, "/v1/sso/device/result", for: .everyone, "The result of a login that a person confirms in a browser.",
            """
            `session` is absent until the person has confirmed the login. If `slowDown` is true, wait five seconds longer before each \
            further request. After the status 502 you may ask again. The status 403 ends the login.
            """,
            kind: .other, bodyBytes: APILimits.loginBodyBytes, problems: [.forbidden, .notFound, .providerUnavailable])
    }

    /// Identity providers add these parameters to their answer.
    private static let ignoredLoginParameters = [
        "error_description", "error_uri", "session_state", "scope", "authuser", "prompt", "hd", "client_info",
    ].map { APIParameter($0, .printable, "ignored") }
}
