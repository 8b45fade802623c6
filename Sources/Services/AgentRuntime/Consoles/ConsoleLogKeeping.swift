import AgentCore
package import AgentPorts
package import PoolModel
import PoolStateMachine

/// Deletes the console logs of deleted machines from this server, and keeps the others short.
package struct ConsoleLogKeeping: Sendable {
    private let server: ServerID
    private let pool: any PoolGateway
    private let consoles: any ConsolePort

    private static let pause = Duration.seconds(60)

    package init(on server: ServerID, pool: any PoolGateway, consoles: any ConsolePort) {
        self.server = server
        self.pool = pool
        self.consoles = consoles
    }

    /// Looks once a minute, until the task is cancelled.
    package func run() async {
        while !Task.isCancelled {
            do { try await Task.sleep(for: Self.pause) } catch { return }
            await tidy()
        }
    }

    package func tidy() async {
        let server = server
        let read = await pool.read(.stale) { state, _ in
            let placed = Set(state.machines(on: server).compactMap { state.machines[$0]?.domainName.text })
            return state.pool.map { ConsoleLogReview(pool: $0.pool, placed: placed, deleted: state.machineDeletions) }
        }
        guard case .value(let review?, _) = read else { return }
        await consoles.tidyConsoleLogs(review)
    }
}
