import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests

/// Finds the callers of requests, and keeps them within their limits.
final class Callers: Sendable {
    private let pool: PoolAccess
    private let clock: any ClockPort
    private let rateLimiter: ClientRateLimiter
    private let audit: AuditLog

    init(_ pool: PoolAccess, clock: any ClockPort, rateLimiter: ClientRateLimiter, audit: AuditLog) {
        self.pool = pool
        self.clock = clock
        self.rateLimiter = rateLimiter
        self.audit = audit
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
                if error.problem.kind == .unauthenticated { audit.recordRefusedCredential(request) }
                throw error
            }
        }
    }

    private func reader(
        showing credential: ShownCredential, _ consistency: ReadConsistency
    ) async throws(APIRefusal) -> PoolAccess.Reader {
        switch await pool.reader(showing: credential, at: clock.now().wall, consistency) {
        case .value(let result, _): return try result.get()
        case .refused(let cause, let context): throw .notTaken(cause, context)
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

    /// Counts a request of a known caller.
    func admit(_ caller: Caller) throws(APIRefusal) {
        guard let wait = rateLimiter.request(of: caller.payer, at: clock.now().monotonic) else { return }
        throw .tooMany("You are sending more than \(rateLimiter.requestsPerSecond) requests per second.", wait: wait)
    }

    /// Counts a request of an unknown caller. Checking such a caller costs the master a message.
    ///
    /// - Parameter attempts: the number of attempts that the request counts as.
    func admitStranger(_ request: APIRequest, costing attempts: Int = 1) throws(APIRefusal) {
        guard let wait = rateLimiter.attempt(from: request.address, costing: attempts, at: clock.now().monotonic) else { return }
        throw .tooMany("Too many requests without valid credentials came from \(request.address).", wait: wait)
    }

    /// Reserves a seat for a caller.
    ///
    /// - Parameter occupants: the things that need these seats, such as "open event streams".
    func keepPermit(
        among permits: ConcurrencyLimit, for caller: Caller, _ occupants: String,
        remedy: String = "Close one of them, use another server, or try again later."
    ) async throws(APIRefusal) -> ConcurrencyLimit.Ticket {
        let cause: String
        let isAdministrator = caller.role == .administrator
        switch await permits.keep(
            for: caller.payer, hasShare: caller.hasShares, isAdministrator: isAdministrator, at: clock.now().monotonic)
        {
        case .kept(let ticket): return ticket
        case .tooManyOfYours: cause = "You have reached your limit of \(permits.mostOfPrincipal) \(occupants) on this server."
        case .shareUsed: cause = "You have used your share of the \(permits.most) \(occupants) on this server."
        case .full: cause = "This server has reached its limit of \(permits.most) \(occupants)."
        }
        var refusal = APIRefusal(.tooMany, cause: cause, remedy: remedy)
        refusal.retryAfterSeconds = APILimits.eventStreamRetrySeconds
        throw refusal
    }
}
