import AgentPorts
import APIDocuments
package import Logging
package import PoolModel
import ServerEnvironment
import Synchronization

/// Runs the checks within the agent, and so with the restrictions of its unit.
///
/// It has no timer. The agent asks for the results whenever it reads its facts, and that question starts the checks that are due.
package final class AgentChecks: ServerCheckPort {
    private let checks: ServerChecks
    private let log: Logger
    private let newest = Mutex(FailedChecks.none)
    private let questions: AsyncStream<[RepositoryPlace]>
    private let asker: AsyncStream<[RepositoryPlace]>.Continuation

    package init(_ checks: ServerChecks, log: Logger) {
        self.checks = checks
        self.log = log
        (questions, asker) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    package func failedChecks(with repositories: [RepositoryPlace]) -> FailedChecks {
        asker.yield(repositories)
        return newest.withLock { $0 }
    }

    /// Runs until the task is cancelled.
    package func run() async {
        var schedule = CheckSchedule()
        // A simulated server has only the checks of imports and storage, and these matter only with a repository.
        for await repositories in questions where checks.hypervisor != .simulated || !repositories.isEmpty || !schedule.failures.isEmpty {
            let due = schedule.due(at: .now, repositories: repositories)
            guard !due.isEmpty else { continue }
            let results = await checks.run(due, repositories: repositories)
            guard !Task.isCancelled else { return }
            let former = schedule.failures
            schedule.record(results, of: due, at: .now, repositories: repositories)
            for failure in schedule.failures
            where !former.contains(where: { ($0.code, $0.repository) == (failure.code, failure.repository) }) {
                log.warning("The check \(failure.check.rawValue) fails. \(failure.sentences)")
            }
            for check in due
            where former.contains(where: { $0.check == check }) && !schedule.failures.contains(where: { $0.check == check }) {
                log.info("The check \(check.rawValue) no longer fails.")
            }
            newest.withLock { [failures = schedule.failures] in $0 = FailedChecks(failures) }
        }
    }
}
