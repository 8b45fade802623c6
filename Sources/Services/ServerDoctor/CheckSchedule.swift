import APIDocuments
import PoolModel

/// Decides when the agent runs which checks, and keeps their failures.
struct CheckSchedule {
    /// The time after which a failed check runs again.
    static let retry = Duration.seconds(30)
    /// These checks start large programs. So their pause doubles after each failure, up to `longestRetry`.
    private static let costly: Set<ServerCheck> = [.importSandbox, .backupTools, .diskHealth]
    private static let longestRetry = Duration.seconds(900)
    /// The time after which a check runs again that has passed or did not apply.
    static let review = Duration.seconds(3_600)
    /// A disk can fail or fill up within minutes, each new guest can need a DHCP service, and a firewall can close a tunnel.
    static let shortReview = Duration.seconds(60)

    private(set) var failures: [CheckResult] = []
    private var next: [ServerCheck: ContinuousClock.Instant] = [:]
    /// The pause after the next failure.
    private var retries: [ServerCheck: Duration] = [:]
    private var repositories: [RepositoryPlace] = []

    func due(at now: ContinuousClock.Instant, repositories: [RepositoryPlace]) -> [ServerCheck] {
        ServerCheck.allCases.filter { next[$0, default: now] <= now || ($0 == .storage && repositories != self.repositories) }
    }

    mutating func record(
        _ results: [CheckResult], of checks: [ServerCheck], at now: ContinuousClock.Instant, repositories: [RepositoryPlace]
    ) {
        self.repositories = repositories
        let hadNoXen = failures.contains { $0.check == .xen }
        failures = failures.filter { !checks.contains($0.check) } + results.filter { $0.status == .failed }
        for check in checks {
            let review = [.storage, .dhcp, .tunnels, .mirrors].contains(check) ? Self.shortReview : Self.review
            let hasFailed = failures.contains { $0.check == check }
            let retry = retries[check] ?? Self.retry
            next[check] = now + (hasFailed ? retry : review)
            retries[check] = hasFailed && Self.costly.contains(check) ? min(retry * 2, Self.longestRetry) : nil
        }
        // Some checks were skipped while Xen did not answer.
        if hadNoXen, !failures.contains(where: { $0.check == .xen }) { next = [:] }
    }
}
