package import APIDocuments

extension PoolClient {
    /// Logs in with a password. Only the answer has the session's token.
    package func logIn(name: String, password: String, code: String? = nil, secret: String? = nil) async throws(ClientError)
        -> LoginDocument
    {
        // If the answer is lost, another session begins. The first one expires unused.
        try await call(API.beginSession, body: BeginSessionRequest(name: name, password: password, code: code, secret: secret))
    }

    /// Ends the session of this client's token.
    package func logOut() async throws(ClientError) { _ = try await call(API.endSession) }
}
