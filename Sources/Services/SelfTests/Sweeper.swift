import AgentCore
import AgentPorts
import APIClient
import Logging
import PoolModel
import PoolRequests
import PoolStateMachine

/// Removes the objects of runs that have ended without doing that.
///
/// An agent knows which of its own runs goes on. The first server that is up takes care of the runs of servers that are down.
struct Sweeper: Sendable {
    private static let pause: Duration = .seconds(10)
    /// A server that was only out of reach for a moment continues its run.
    private static let absence: Duration = .seconds(60)
    private static let pauseAfterFailure: Duration = .seconds(180)

    let clients: PoolClients
    let log: Logger

    /// Works until the task is cancelled.
    ///
    /// - Parameter running: returns the identifier of this agent's present run.
    func run(running: @Sendable () -> String?) async {
        var due: [SelfTestMark: ContinuousClock.Instant] = [:]
        while await Cadence.wait(Self.pause) {
            // The state comes first. A run that begins after this read has no object in it.
            let marks: [SelfTestMark] = await abandoned().filter { $0.id != running() }
            let now: ContinuousClock.Instant = ContinuousClock.now
            due = Dictionary(uniqueKeysWithValues: marks.map { ($0, due[$0] ?? ($0.server == clients.own ? now : now + Self.absence)) })
            for (mark, time) in due where time <= now {
                await remove(mark)
                due[mark] = ContinuousClock.now + Self.pauseAfterFailure
            }
        }
    }

    private func abandoned() async -> Set<SelfTestMark> {
        let own: ServerID = clients.own
        let read: GatewayRead<Set<SelfTestMark>> = await clients.pool.read(.stale, seenBy: .everything) { state, _ in
            var marks: Set<SelfTestMark> = []
            for machine in state.machines where machine.owner == nil && machine.group == nil {
                if let mark = SelfTestMark(name: machine.name.text) { marks.insert(mark) }
            }
            for volume in state.volumes where volume.owner == nil && volume.group == nil {
                if let mark = SelfTestMark(name: volume.name.text) { marks.insert(mark) }
            }
            let up: [ServerID] = state.activeServers.filter { !$0.isWitness && $0.isSessionOpen && $0.isReachable }.map(\.id)
            return marks.filter { $0.server == own || up.first == own && !up.contains($0.server) }
        }
        guard case .value(let marks, _) = read else { return [] }
        return marks
    }

    private func remove(_ mark: SelfTestMark) async {
        let finding: Finding?
        do {
            let client: PoolClient = try await clients.ofPool(reason: "self-test \(mark.id) has ended")
            finding = await Remover(client, clients, mark).remove()
            await client.shutdown()
        } catch {
            finding = Finding(error, code: "leftovers")
        }
        if let finding, !Task.isCancelled {
            log.warning("The agent cannot remove all objects of self-test \(mark.id) yet. \(finding.cause)")
        }
    }
}
