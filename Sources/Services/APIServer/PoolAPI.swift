import AgentCore
package import AgentPorts
import APIDocuments
package import Logging
import NIOConcurrencyHelpers
import NIOCore
package import OpenSSLTransport
package import PoolModel
package import WebPages

/// The query port without its network: it turns requests into replies.
package final class PoolAPI: Sendable {
    let pool: PoolAccess
    let issuer: CurrentAuthority
    let clock: any ClockPort
    let streams: ConcurrencyLimit
    let mirrors = LiveMirrors()
    let readyTimeout: Duration
    let rateLimiter: ClientRateLimiter
    let monitoring: APIMonitoring
    let review: HypervisorReview
    let consoles: any ConsoleGateway
    let generation: PoolGeneration
    let signOn: any SignOnPort
    let volumes: any VolumePort
    let pages: (any PageSource)?
    /// For the web UI. One mirror serves many of these streams, so they cost less than event streams.
    let watchLimit = ConcurrencyLimit(most: APILimits.watches, mostOfPrincipal: APILimits.watchesOfPrincipal)
    let usageLimit = ConcurrencyLimit(most: APILimits.usageRequests, mostOfPrincipal: APILimits.usageRequestsOfPrincipal)
    let uploadLimit = ConcurrencyLimit(most: APILimits.uploads, mostOfPrincipal: APILimits.uploadsOfPrincipal)
    let consoleLimit = ConcurrencyLimit(most: APILimits.consoles, mostOfPrincipal: APILimits.consolesOfPrincipal)
    let audit: AuditLog
    let passwords = PasswordDesk()
    let logins = LoginRateLimiter()
    let metrics: APIMetrics
    let writes = WriteRateLimiter()
    let lanes = AccountLanes()
    let table = RouteTable(routes: PoolAPI.routes)

    /// - Parameters:
    ///   - gateway: connects to the pool through this server's agent.
    ///   - archive: restores former states of the pool.
    ///   - issuer: the pool's authority, which issues certificates for joining servers.
    ///   - clock: measures time limits. The clocks of joining servers are compared with it.
    ///   - requestsPerSecond: the request rate that each account or server may have in the long run.
    ///   - readyTimeout: the time limit for checking whether this server is up to date.
    ///   - monitoring: counts requests, and has the other metrics for `/metrics`.
    ///   - review: finds the settings of a vm.cfg that a hypervisor ignores.
    ///   - consoles: opens the consoles of machines; nil if this agent shows none.
    ///   - generation: the generation of the pool, for joining servers.
    ///   - audit: gets a line for each change, opened console and wrong credential.
    ///   - volumes: the storage of this server, which receives uploads; nil if this agent manages none.
    ///   - signOn: logs people in at the identity provider of their organisation.
    ///   - pages: the files of the web UI; nil if the program was built without them.

    package init(
        gateway: any PoolGateway, archive: any PoolArchive, issuer: CurrentAuthority, clock: any ClockPort,
        requestsPerSecond: Int = APILimits.requestsPerSecond, readyTimeout: Duration = APILimits.readyTimeout,
        monitoring: APIMonitoring = .none, review: HypervisorReview = .none,
        consoles: (any ConsoleGateway)? = nil, generation: PoolGeneration = .first, audit: Logger? = nil,
        volumes: (any VolumePort)? = nil, signOn: any SignOnPort = NoSignOn(), pages: (any PageSource)? = nil
    ) {

        pool = PoolAccess(gateway, archive)
        self.issuer = issuer
        self.clock = clock
        self.readyTimeout = readyTimeout
        rateLimiter = ClientRateLimiter(requestsPerSecond: requestsPerSecond)
        self.monitoring = monitoring
        self.review = review
        self.consoles = consoles ?? NoConsoles()
        self.volumes = volumes ?? NoVolumes()
        self.generation = generation
        self.audit = AuditLog(audit)
        self.signOn = signOn
        self.pages = pages
        metrics = APIMetrics(monitoring.factory)
        streams = ConcurrencyLimit(most: APILimits.eventStreams, mostOfPrincipal: APILimits.eventStreamsOfPrincipal)
    }

    /// Answers a request. An error becomes a problem document.
    package func reply(to request: APIRequest) async -> APIReply {
        do throws(APIRefusal) {
            if let page = try page(for: request) {
                metrics.began()
                return metrics.ended("page", with: page, after: .zero)
            }
            return await reply(to: try table.find(request))
        } catch {
            metrics.began()
            return metrics.ended(nil, with: APIReply(error), after: .zero)
        }
    }

    /// Answers a request with a known route.
    func reply(to routed: RoutedRequest) async -> APIReply {
        let start = clock.now().monotonic
        metrics.began()
        var caller: Caller?
        var reply: APIReply
        do throws(APIRefusal) {
            reply = try await answer(routed, &caller)
        } catch {
            if let caller { recordRefusal(error, of: caller.principal, routed.request) }
            reply = APIReply(routed.request.commits.corrected(error))
            if error.problem.meta != nil, routed.request.query["consistency"] == "stale" {
                reply.headers += Self.headers(ofAge: error.stateAge, .stale)
            }
        }
        reply.caller = caller
        return metrics.ended(routed.route.operation, with: reply, after: clock.now().monotonic - start)
    }

    /// - Parameter caller: is set if the pool knows the request's credential, even if the request is refused.
    private func answer(_ routed: RoutedRequest, _ caller: inout Caller?) async throws(APIRefusal) -> APIReply {
        let route = routed.route
        var request = routed.request
        try request.checkSender(of: route.mediaType)
        // An unknown caller is refused before the body is read.
        if route.access != .everyone {
            let reader = try await reader(of: request)
            caller = reader.caller
            try admit(reader.caller)
            try route.check(reader.caller)
            request.reader = reader
            // A request that changes nothing makes no write, so the write cannot be the only place that checks the key.
            if route.method != "GET" { _ = try request.clientKey() }
        }
        let work = { [request] () async throws(APIRefusal) -> APIReply in
            let reply = try await route.handler(self, request)
            return try Self.unchanged(reply, for: request) ?? reply
        }
        return if let caller { try await lanes.run(for: caller.payer, work) } else { try await work() }
    }

    /// Finds the caller of a request in this server's own copy of the state. If the copy does not have the credential, the pool is asked.
    /// The agent may have just started, or the credential may be new. The caller's rights are checked again when a command is applied.
    func caller(of request: APIRequest) async throws(APIRefusal) -> Caller { try await reader(of: request).caller }

    /// Finds the caller of a request, with the objects that it sees.
    func reader(of request: APIRequest) async throws(APIRefusal) -> PoolAccess.Reader {
        if let reader = request.reader { return reader }
        let credential = request.credential
        if credential == .nothing { try admitStranger(request) }
        do throws(APIRefusal) {
            return try await reader(showing: credential, .stale)
        } catch {
            guard error.problem.kind == .unauthenticated, credential != .nothing else { throw error }
            do throws(APIRefusal) {
                try admitStranger(request)
                return try await reader(showing: credential, .linearizable)
            } catch {
                // Without a master, or after too many attempts, nobody knows yet whether the credential is wrong.
                if error.problem.kind == .unauthenticated { recordRefusedCredential(request) }
                throw error
            }
        }
    }

    private func reader(
        showing credential: ShownCredential, _ consistency: ReadConsistency
    ) async throws(APIRefusal) -> PoolAccess.Reader {
        switch await pool.reader(showing: credential, at: clock.now().wall, consistency) {
        case .value(let result, _): return try result.get()
        case .refused(let cause, let context): throw Self.notTaken(cause, context)
        }
    }

    /// Returns how long the account of a request is still valid; nil if it does not expire. Streams need this to end in time, because
    /// nothing else happens in a quiet pool.
    func remainingLife(of request: APIRequest) async -> Duration? {
        let now = clock.now().wall
        guard let expiry = await pool.expiry(of: request.credential) else { return nil }
        // Without this minimum, a clock that is slightly behind would cause constant checks.
        return max(.milliseconds(100), .milliseconds(expiry.milliseconds - now.milliseconds))
    }

    /// The refusal for a request that the agent did not take. The number of running agents matters only if the agent knows no master.
    static func notTaken(_ cause: String, _ context: AnswerContext) -> APIRefusal {
        noMaster(cause, suspectsMajority: context.mastership.master == nil && !context.isStopping)
    }

    static func noMaster(_ cause: String, suspectsMajority: Bool = true) -> APIRefusal {
        let majority =
            " If no server works, run `systemctl status ovm-agent` on each one. More than half of the voting servers must be running."
        var refusal = APIRefusal(
            .noMaster, cause: "The request cannot be handled at the moment. \(SentenceText.of(cause))",
            remedy: "Try again later. Another server may be able to take the request now." + (suspectsMajority ? majority : ""))
        refusal.retryAfterSeconds = APILimits.retryAfterSeconds
        return refusal
    }

    static func agentStopped() -> APIRefusal {
        var refusal = APIRefusal(
            .noMaster, cause: "This server cannot handle the request, because its agent has stopped.", remedy: "Use another server.")
        refusal.retryAfterSeconds = APILimits.retryAfterSeconds
        return refusal
    }

    /// Adds a full stop to `text` if it has none.
    static func sentence(_ text: String) -> String { text.hasSuffix(".") ? text : text + "." }
}
