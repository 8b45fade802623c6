package import APIDocuments
package import NIOCore
import NIOHTTP1
package import OpenSSLTransport

/// A client of a pool's query port. It finds a server that answers, and repeats only requests that are safe to repeat.
///
/// It starts with the server that answered last, and keeps one open connection per server. Call ``shutdown()`` at the end.
package actor FailoverClient {
    /// The pool's UUID.
    package nonisolated let poolID: String
    nonisolated let limits: ClientLimits
    nonisolated let group: any EventLoopGroup
    /// The pool file, which is updated with new servers and tokens; nil for a client with fixed servers and token.
    package nonisolated let store: PoolFileStore?
    private var bearer: String?
    /// The tokens that the pool refused.
    private var refusedTokens: Set<String> = []
    private(set) var servers: KnownServers
    /// Whether an update of the list of servers is in progress.
    var isLearning = false
    /// Whether the pool has accepted a change of this client.
    package private(set) var hasWritten = false
    /// The server that answered last.
    private var lastGood: NetworkAddress?
    /// The open connections without a request. A server never has more of them than it had requests at the same time.
    private var idle: [NetworkAddress: [HTTPConnection]] = [:]
    /// The number of connections that are being opened.
    private var handshakes = 0
    /// The server whose state this client reads while there is no Server Pool Master; nil if there is one.
    var olderSource: NetworkAddress?
    /// The clock for the timeout of all attempts together.
    private var now: @Sendable () -> ContinuousClock.Instant = { ContinuousClock.now }
    /// The clock for the timeout of one attempt; nil for the event loop of its connection.
    private var attemptClock: (any EventLoop)?

    /// - Parameters:
    ///   - servers: the servers, in the order in which they are tried.
    ///   - bearer: the token of an account; nil if `tls` has a certificate, or for a join.
    package init(
        poolID: String, tls: TLSContext, servers: [NetworkAddress], bearer: String?, eventLoopGroup: any EventLoopGroup,
        limits: ClientLimits = ClientLimits()
    ) {
        self.poolID = poolID
        self.servers = KnownServers(servers, recognisedBy: tls)
        self.bearer = bearer
        store = nil
        group = eventLoopGroup
        self.limits = limits
    }

    /// Makes the client for a pool file.
    ///
    /// - Parameter store: the location of the file, which is then updated when the pool's servers or the token change; nil for fixed
    ///   servers and a fixed token.
    package init(
        file: PoolFile, store: PoolFileStore? = nil, eventLoopGroup: any EventLoopGroup, limits: ClientLimits = ClientLimits()
    ) throws(TLSError) {
        poolID = file.pool
        servers = try KnownServers(file)
        bearer = file.bearer
        self.store = store
        group = eventLoopGroup
        self.limits = limits
    }

    /// Sends a request and reads its answer.
    ///
    /// - Throws: `.problem` for each answer with a status of 400 or more.
    package func send(_ request: ClientRequest) async throws(ClientError) -> ClientResponse {
        if let olderSource, let answer = try await readOlderState(request, of: [olderSource]) { return answer }
        var attempts = Attempts(request, timeout: limits.timeout, now: now)
        while true {
            for address in serversInOrder() {
                do {
                    let response = try await follow(try await attempt(request, at: address), request)
                    await learnServers(from: response, of: address)
                    if let answer = try attempts.judge(response, from: address) {
                        remember(address)
                        keepValidToken()
                        if request.headers.contains(where: { $0.name == APIHeader.idempotencyKey }) { hasWritten = true }
                        return answer
                    }
                } catch let failure as AttemptFailure {
                    try attempts.note(failure, at: address)
                } catch let error as ClientError {
                    if case .problem = error { remember(address) }
                    if takesOtherToken(after: error) { return try await send(request) }
                    throw error
                } catch {
                    throw ClientError.unexpected(error, in: "The request to \(address)")
                }
            }
            if let answer = try await readOlderState(request, of: attempts.masterless) { return answer }
            try await attempts.pauseOrGiveUp()
        }
    }

    /// Sends a request once to the first server, and returns its answer whatever the status is. Nil if no whole answer arrives.
    package func sendOnce(_ request: ClientRequest) async -> ClientResponse? {
        guard let address = servers.addresses.first else { return nil }
        do { return try await attempt(request, at: address) } catch { return nil }
    }

    /// Sends a request on its own connection. The caller reads the answer in pieces.
    func open(_ request: ClientRequest) async throws(ClientError) -> (HTTPResponseHead, HTTPConnection) {
        var attempts = Attempts(request, timeout: limits.timeout, now: now)
        while true {
            for address in serversInOrder() {
                do {
                    var connection = try await HTTPConnection.open(address, tls: context(for: address), limits: limits, group: group)
                    var head = try await connection.begin(requestHead(request, address))
                    if head.status.code == 307, let place = head.headers.first(name: "Location").flatMap({ WebAddress($0) }) {
                        let other = servers.place(of: place.server)
                        connection = try await HTTPConnection.open(other, tls: context(for: other), limits: limits, group: group)
                        head = try await connection.begin(requestHead(request, other))
                    }
                    if head.status.code == 200 {
                        remember(address)
                        return (head, connection)
                    }
                    let body = try await connection.readAll(limit: limits.responseBytes)
                    _ = try attempts.judge(ClientResponse(status: Int(head.status.code), headers: head.headers, body: body), from: address)
                } catch let failure as AttemptFailure {
                    try attempts.note(failure, at: address)
                } catch let error as ClientError {
                    if takesOtherToken(after: error) { return try await open(request) }
                    throw error
                } catch {
                    throw ClientError.unexpected(error, in: "The request to \(address)")
                }
            }
            if let opened = try await openOlderState(request, of: attempts.masterless) { return opened }
            try await attempts.pauseOrGiveUp()
        }
    }

    /// Closes the open connections. The event loop group stays with its owner.
    package func shutdown() {
        // A connection closes when its last reference is gone.
        idle = [:]
    }

    func attempt(_ request: ClientRequest, at named: NetworkAddress) async throws(AttemptFailure) -> ClientResponse {
        let address = servers.place(of: named)
        let head = requestHead(request, address)
        let connection = try await connection(to: address)
        let (answer, body) = try await connection.exchange(head, body: request.body, limits: limits, clock: attemptClock)
        if await connection.isReusable() { idle[address, default: []].append(connection) }
        return ClientResponse(status: Int(answer.status.code), headers: answer.headers, body: body)
    }

    /// Sends a request again if the answer names another server of the pool that has the object. Only some servers see a storage.
    private func follow(_ response: ClientResponse, _ request: ClientRequest) async throws(AttemptFailure) -> ClientResponse {
        guard response.status == 307, let place = response.headers.first(name: "Location").flatMap({ WebAddress($0) }) else {
            return response
        }
        var request = request
        request.path = place.target
        return try await attempt(request, at: place.server)
    }

    /// Returns an open connection, or a new one. An open connection is removed from `idle`, so that no other request uses it.
    private func connection(to address: NetworkAddress) async throws(AttemptFailure) -> HTTPConnection {
        while let kept = idle[address]?.popLast() {
            if await kept.isReusable() { return kept }
        }
        handshakes += 1
        defer { handshakes -= 1 }
        let patient = limits.sharingServer(amongHandshakes: handshakes)
        return try await HTTPConnection.open(address, tls: context(for: address), limits: patient, group: group)
    }

    /// Returns the TLS context that identifies the server at this address.
    func context(for address: NetworkAddress) throws(AttemptFailure) -> TLSContext {
        guard let context = servers.context(for: address) else { throw .untrusted(cause: "the server is no longer in the pool") }
        return context
    }

    /// Replaces the list of servers, and closes the open connections.
    func use(_ present: KnownServers) {
        servers = present
        idle = [:]
    }

    /// Stores the valid token in the file, if the token in the file was refused before.
    private func keepValidToken() {
        guard !refusedTokens.isEmpty, let bearer, let store else { return }
        let refused = refusedTokens
        refusedTokens = []
        do {
            try store.change { file in
                guard file.session == nil else { return }
                if let token = file.token, refused.contains(token) { file.token = bearer }
                if file.nextToken == bearer { file.nextToken = nil }
            }
        } catch {
            // The next command finds the valid token again.
            return
        }
    }

    /// Whether there is another token to try after a refusal. Another command may have replaced the token, or may have been interrupted
    /// while it did so.
    func takesOtherToken(after error: ClientError) -> Bool {
        guard case .problem(let problem) = error, problem.kind == .unauthenticated, let bearer, let store else { return false }
        refusedTokens.insert(bearer)
        do {
            let file = try store.read()
            // After the end of a session, no other account takes its place silently.
            let candidates = file.session.map { [$0] } ?? [file.token, file.nextToken].compactMap { $0 }
            guard let other = candidates.first(where: { !refusedTokens.contains($0) }) else { return false }
            self.bearer = other
            return true
        } catch {
            return false
        }
    }

    func serversInOrder() -> [NetworkAddress] {
        let addresses = servers.addresses
        guard let lastGood, addresses.contains(lastGood) else { return addresses }
        return [lastGood] + addresses.filter { $0 != lastGood }
    }

    /// Lets a test decide when the timeout of all attempts is over.
    func useClock(_ now: @escaping @Sendable () -> ContinuousClock.Instant) { self.now = now }

    /// Lets a test decide when the timeout of one attempt is over.
    func useAttemptClock(_ clock: any EventLoop) { attemptClock = clock }

    func remember(_ address: NetworkAddress) { lastGood = address }

    func requestHead(_ request: ClientRequest, _ address: NetworkAddress) -> HTTPRequestHead {
        var headers: HTTPHeaders = ["Host": address.description, "Accept": "application/json", "User-Agent": "ovm"]
        if let bearer { headers.add(name: "Authorization", value: "Bearer \(bearer)") }
        if let body = request.body {
            headers.add(name: "Content-Type", value: "application/json")
            headers.add(name: "Content-Length", value: String(body.readableBytes))
        } else if request.method != .GET && request.method != .HEAD {
            headers.add(name: "Content-Length", value: "0")
        }
        for (name, value) in request.headers { headers.replaceOrAdd(name: name, value: value) }
        return HTTPRequestHead(version: .http1_1, method: request.method, uri: request.path, headers: headers)
    }
}
