import APIDocuments
import NIOHTTP1

/// The results of all attempts to send one request, and the decision whether to try again.
struct Attempts {
    private let isRepeatable: Bool
    /// Whether the request only reads. If its answer is lost, nothing is in doubt.
    private let isReading: Bool
    private let deadline: ContinuousClock.Instant
    private let now: @Sendable () -> ContinuousClock.Instant
    /// The errors of the servers in this round, in order.
    private var causes: [String] = []
    /// The number of servers in this round that this client does not trust.
    private var untrusted = 0
    /// The number of servers in this round whose host name has no address.
    private var unresolved = 0
    /// The servers that found no master in this round, in order.
    private(set) var masterless: [NetworkAddress] = []
    /// The reason why an earlier attempt may have been carried out. Only a later answer removes this doubt, not a later refusal.
    private var doubt: String?
    /// The refusal of a server to which this account has sent too many requests in the last second.
    private var limit: ProblemDocument?
    /// The pause before the next round; nil if another round is pointless.
    private var pause: Duration?

    /// The limit for the Retry-After of a server.
    private static let longestPause = Duration.seconds(5)
    private static let shortestPause = Duration.milliseconds(200)

    init(_ request: ClientRequest, timeout: Duration, now: @escaping @Sendable () -> ContinuousClock.Instant = { ContinuousClock.now }) {
        isRepeatable = request.isRepeatable
        isReading = request.method == .GET || request.method == .HEAD
        deadline = now().advanced(by: timeout)
        self.now = now
    }

    /// Returns the answer for the caller; nil if another server should be tried.
    mutating func judge(_ response: ClientResponse, from address: NetworkAddress) throws(ClientError) -> ClientResponse? {
        guard response.status >= 300 else { return response }
        let problem: ProblemDocument
        do {
            problem = try APIJSON.decode(ProblemDocument.self, from: response.body)
        } catch {
            let cause = "\(address) answered in a format that ovm cannot read (HTTP status \(response.status))."
            throw response.status < 500 || isReading ? .badAnswer(cause: cause) : .outcomeUnknown(cause: cause)
        }
        switch problem.kind {
        case .noMaster:
            masterless.append(address)
            record(Self.cause(of: problem), at: address)
            pause = Self.retryAfter(response.headers)
            return nil
        case .outcomeUnknown:
            let cause = Self.cause(of: problem)
            if !isRepeatable { throw .outcomeUnknown(cause: cause) }
            doubt = cause
            record(cause, at: address)
            pause = Self.retryAfter(response.headers)
            return nil
        case .tooMany where problem.refusal == nil && Self.retryAfter(response.headers) <= .seconds(1):
            limit = problem
            pause = Self.retryAfter(response.headers)
            return nil
        default:
            // Such a refusal comes before the pool looks up the key of the request. So it says nothing about an earlier attempt.
            // The caller handles 401 itself, because the earlier attempt may have replaced its token.
            if let doubt, !isReading, problem.status != 401, problem.refusal == nil || problem.status == 403 || problem.status == 429 {
                throw .outcomeUnknown(cause: doubt)
            }
            throw .problem(problem)
        }
    }

    /// Records an attempt without an answer. Throws if no other attempt is allowed.
    mutating func note(_ failure: AttemptFailure, at address: NetworkAddress) throws(ClientError) {
        switch failure {
        case .notSent(let cause):
            record(cause, at: address)
        case .unresolved(let cause):
            record(cause, at: address)
            unresolved += 1
        case .untrusted(let cause):
            record(cause, at: address)
            untrusted += 1
        case .lost(let cause):
            let told = SentenceText.of("The request to \(address) was interrupted", cause: cause)
            if !isRepeatable { throw .outcomeUnknown(cause: told) }
            record(cause, at: address)
            doubt = told
        case .tooLarge(let limit):
            let cause = "The answer from \(address) was discarded, because it is larger than \(limit) bytes."
            throw isReading ? .badAnswer(cause: cause, remedy: nil) : .outcomeUnknown(cause: cause)
        case .cancelled:
            throw .cancelled
        }
    }

    /// Waits before the next round. Throws if the time is over or if another round is pointless.
    mutating func pauseOrGiveUp() async throws(ClientError) {
        // After a lost answer, a failover may be in progress. The other servers will know more shortly.
        let pause = pause ?? (doubt == nil ? nil : Self.shortestPause)
        guard let pause, now().advanced(by: pause) < deadline else { throw verdict }
        do {
            try await Task.sleep(for: pause)
        } catch {
            throw .cancelled
        }
        causes = []
        untrusted = 0
        unresolved = 0
        masterless = []
        limit = nil
        self.pause = nil
    }

    private var verdict: ClientError {
        if let doubt, !isReading { return .outcomeUnknown(cause: doubt) }
        if let limit { return .problem(limit) }
        guard !causes.isEmpty else { return .unreachable(cause: "The list of servers in the pool file is empty.", remedy: nil) }
        let cause = causes.joined(separator: "\n")
        // Starting an agent does not help if this client cannot find its server, or does not trust it.
        guard untrusted + unresolved == causes.count else { return .unreachable(cause: cause, remedy: ClientError.remedyOfNoMaster) }
        return .unreachable(cause: cause, remedy: unresolved > 0 ? ClientError.remedyOfUnresolvedHost : nil)
    }

    /// Adds the line of one server. A line break in the server's own text is escaped.
    private mutating func record(_ cause: String, at address: NetworkAddress) {
        causes.append(TextTable.printable("\(address): \(SentenceText.of(cause))"))
    }

    /// The reason without the server's opening words and its advice, because the client's message has its own.
    private static func cause(of problem: ProblemDocument) -> String {
        if case .text(let reason)? = problem.arguments?["reason"] { reason } else { problem.detail }
    }

    private static func retryAfter(_ headers: HTTPHeaders) -> Duration {
        guard let text = headers.first(name: "Retry-After"), let seconds = Int(text), seconds > 0 else { return shortestPause }
        return min(.seconds(seconds), longestPause)
    }
}
