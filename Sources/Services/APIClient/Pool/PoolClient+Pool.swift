package import APIDocuments
import NIOHTTP1

extension PoolClient {
    /// The Server Pool Master.
    package func master() async throws(ClientError) -> Answered<MasterDocument> {
        try await read(Answered<MasterDocument>.self, "/v1/master")
    }

    /// The pool as a whole.
    package func pool() async throws(ClientError) -> Answered<PoolDocument> {
        try await read(Answered<PoolDocument>.self, "/v1/pool")
    }

    /// The pool-wide settings.
    package func settings() async throws(ClientError) -> PoolSettingsDocument {
        try await read(PoolSettingsDocument.self, "/v1/pool/settings")
    }

    /// Changes pool-wide settings.
    ///
    /// - Parameter expected: the index of the last change that the caller knows. The pool refuses the request if there was a later change.
    ///   Nil for any.
    package func changeSettings(
        _ request: ChangeSettingsRequest, expected: UInt64? = nil
    ) async throws(ClientError) -> PoolSettingsDocument {
        let body = try Self.encode(request)
        let response = try await query.send(.keyed(.PATCH, "/v1/pool/settings", body: body, reason: reason, expected: expected))
        return try Self.decodeWritten(PoolSettingsDocument.self, from: response)
    }

    /// The organisation's certificate for the query port.
    package func certificate() async throws(ClientError) -> WebCertificateDocument {
        try await read(WebCertificateDocument.self, "/v1/pool/certificate")
    }

    /// Sets the organisation's certificate. Nil removes it.
    package func setCertificate(_ request: SetCertificateRequest?) async throws(ClientError) -> WebCertificateDocument {
        guard let request else { return try await write(WebCertificateDocument.self, .DELETE, "/v1/pool/certificate") }
        return try await write(WebCertificateDocument.self, .PUT, "/v1/pool/certificate", request)
    }

    /// The certificate of the pool's authority.
    package func authority() async throws(ClientError) -> AuthorityDocument {
        try await read(AuthorityDocument.self, "/v1/pool/authority")
    }

    /// Replaces the pool's authority, and waits until the new one is in use.
    package func rotateAuthority() async throws(ClientError) -> AuthorityDocument {
        var authority = try await write(AuthorityDocument.self, .POST, "/v1/pool/authority/rotate")
        for _ in 0..<150 where authority.isBeingReplaced {
            do { try await Task.sleep(for: .milliseconds(200)) } catch { throw .cancelled }
            authority = try await self.authority()
        }
        guard !authority.isBeingReplaced else {
            throw .taskFailed(
                cause: """
                    After 30 s, the pool is still replacing its certificate authority. Run `ovm server ls` to check that a majority of the \
                    servers is reachable. To see whether the replacement has finished, run `ovm pool authority show`.
                    """)
        }
        return authority
    }

    /// The metrics of the server that answers, in Prometheus format.
    package func metrics() async throws(ClientError) -> String {
        String(decoding: try await query.send(ClientRequest(.GET, "/metrics")).body, as: UTF8.self)
    }

    /// The whole state of the pool at one index of its log, or now. Reads all pages.
    package func poolState(at index: UInt64?) async throws(ClientError) -> Answered<PoolStateDocument> {
        var answered = try await read(Answered<PoolStateDocument>.self, "/v1/pool/state" + (index.map { "?at=\($0)" } ?? ""))
        // The reference to the next page includes the index.
        try await follow(&answered.document, "/v1/pool/state")
        return answered
    }

    /// The changes between two indexes of the log. If `last` is nil, up to now.
    package func poolDiff(from first: UInt64, to last: UInt64?) async throws(ClientError) -> Answered<PoolDiffDocument> {
        try await read(Answered<PoolDiffDocument>.self, "/v1/pool/diff?from=\(first)" + (last.map { "&to=\($0)" } ?? ""))
    }

    /// All servers, by name.
    package func servers() async throws(ClientError) -> ServerListDocument { try await readAll(ServerListDocument.self, "/v1/servers") }

    package func server(_ name: String) async throws(ClientError) -> ServerDocument {
        try await read(ServerDocument.self, "/v1/servers/\(PercentText.encode(name))")
    }

    /// Starts or ends the maintenance of a server.
    package func setMaintenance(_ isOn: Bool, of name: String) async throws(ClientError) -> ServerDocument {
        try await write(ServerDocument.self, isOn ? .PUT : .DELETE, "/v1/servers/\(PercentText.encode(name))/maintenance")
    }

    /// Declares that a server is off.
    ///
    /// - Parameter session: the server's last session, as its document has it.
    package func declareDead(_ name: String, session: UInt64) async throws(ClientError) -> ServerDocument {
        try await write(
            ServerDocument.self, .POST, "/v1/servers/\(PercentText.encode(name))/declare-dead", DeclareDeadRequest(session: session))
    }

    package func removeServer(_ name: String) async throws(ClientError) {
        _ = try await write(DoneDocument.self, .DELETE, "/v1/servers/\(PercentText.encode(name))")
    }

    /// All join tokens, without their secrets.
    package func tokens() async throws(ClientError) -> TokenListDocument { try await readAll(TokenListDocument.self, "/v1/tokens") }

    package func createToken(_ request: CreateTokenRequest) async throws(ClientError) -> TokenCreatedDocument {
        try await write(TokenCreatedDocument.self, .POST, "/v1/tokens", request)
    }

    package func revokeToken(_ id: UInt64) async throws(ClientError) {
        _ = try await write(DoneDocument.self, .DELETE, "/v1/tokens/\(id)")
    }

    /// Events after the index `since`, oldest first. Nil starts with the oldest event that is still stored.
    ///
    /// - Parameters:
    ///   - limit: the maximum number of events, 1 to 1,000.
    ///   - last: the number of newest events to return instead, 1 to 1,000.
    package func events(
        since: UInt64? = nil, limit: Int? = nil, last: Int? = nil, filter: EventFilterText = EventFilterText()
    ) async throws(ClientError) -> EventListDocument {
        try await read(EventListDocument.self, "/v1/events" + filter.query(since: since, limit: limit, last: last))
    }
}
