import APIDocuments

extension OpenAPIDocument {
    static let accountOperations: [OpenAPIOperation] = [
        .list("/v1/accounts", "listAccounts", "AccountList", "All accounts, without their tokens.", hasHistory: true),
        .write(
            "POST", "/v1/accounts", "createAccount", "Creates an account.", body: "CreateAccount", success: (201, "Account"),
            problems: [.notFound, .conflict]),
        .read("/v1/accounts/{name}", "showAccount", "Account", "One account, without its token.", problems: [.notFound]),
        .write(
            "PATCH", "/v1/accounts/{name}", "changeAccount", "Changes the role, the groups or the expiry of an account, or locks it.",
            body: "ChangeAccount", success: (200, "Account")),
        .write("DELETE", "/v1/accounts/{name}", "revokeAccount", "Deletes an account.", success: (200, "Done")),
        .write(
            "PUT", "/v1/accounts/{name}/token", "replaceToken", "Replaces all tokens of an account with a new one.", body: "ReplaceToken",
            success: (200, "Account")),
        .write(
            "PUT", "/v1/accounts/{name}/password", "setPassword", "Sets the password of an account.", body: "SetPassword",
            success: (200, "Account"), problems: [.notFound]),
        .list(
            "/v1/accounts/{name}/tokens", "listAccessTokens", "AccessTokenList", "The tokens of an account, without their texts.",
            problems: [.notFound]),
        .write(
            "POST", "/v1/accounts/{name}/tokens", "addAccessToken", "Adds a token to an account.", body: "AddToken",
            success: (201, "AccessToken")),
        .write(
            "DELETE", "/v1/accounts/{name}/tokens/{id}", "removeAccessToken", "Removes a token of an account.", success: (200, "Done"),
            problems: [.notFound]),
    ]

    static let sessionOperations: [OpenAPIOperation] = [
        OpenAPIOperation(
            method: "POST", path: "/v1/sessions", identifier: "beginSession", summary: "Logs in with a name and a password.",
            body: "BeginSession", success: (201, "Login"), needsCredential: false, problems: [.unauthenticated, .outcomeUnknown]),
        .write(
            "DELETE", "/v1/sessions/current", "endSession", "Logs out: ends the session of this token.",
            success: (200, "Done"), problems: [.conflict]),
        OpenAPIOperation(
            method: "GET", path: "/v1/session", identifier: "showBrowserSession", summary: "The account that a browser has logged in to.",
            success: (200, "BrowserSession"), needsCredential: false),
        OpenAPIOperation(
            method: "POST", path: "/v1/session", identifier: "beginBrowserSession", summary: "Logs in a browser.",
            body: "BeginBrowserSession", success: (201, "BrowserSession"), needsCredential: false,
            problems: [.unauthenticated, .forbidden, .outcomeUnknown]),
        OpenAPIOperation(
            method: "DELETE", path: "/v1/session", identifier: "endBrowserSession", summary: "Logs out a browser.",
            success: (200, "BrowserSession"), needsCredential: false, problems: [.forbidden]),
    ]

    static let groupOperations: [OpenAPIOperation] = [
        .list("/v1/groups", "listGroups", "GroupList", "All groups.", hasHistory: true),
        .write(
            "POST", "/v1/groups", "createGroup", "Creates a group.", body: "CreateGroup", success: (201, "Group"), problems: [.conflict]),
        .read("/v1/groups/{name}", "showGroup", "Group", "One group.", problems: [.notFound]),
        .write(
            "PATCH", "/v1/groups/{name}", "changeGroup", "Changes the name or the limits of a group.", body: "ChangeGroup",
            success: (200, "Group")),
        .write("DELETE", "/v1/groups/{name}", "deleteGroup", "Deletes a group.", success: (200, "Done")),
        .write(
            "POST", "/v1/vms/{name}/assign", "assignMachine", "Gives a virtual machine another owner or another group.",
            body: "AssignMachine", success: (200, "Machine")),
    ]
}
