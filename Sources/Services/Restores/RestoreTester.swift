import AgentCore
package import AgentPorts
import APIDocuments
import Backups
package import MachineDrafts
package import PoolModel
import PoolRequests
import PoolStateMachine

/// The part of restore tests that needs a clock, a guest or a target. Each server watches the copies that run on it, and the master begins
/// the tests that the plans want.
///
/// It reads copies of the state and proposes commands, as a client does. An agent that restarts gives a guest its whole time again.
package struct RestoreTester: Sendable {
    private static let watchPause = Duration.seconds(1)
    private static let planPause = Duration.seconds(5)

    private let server: ServerID
    private let pool: PoolAccess
    private let backups: any BackupPort
    private let consoles: any ConsolePort
    private let guests: any CapturePort
    private let clock: any ClockPort
    private let review: HypervisorReview

    package init(
        on server: ServerID, pool: any PoolGateway, archive: any PoolArchive, backups: any BackupPort, consoles: any ConsolePort,
        guests: any CapturePort, clock: any ClockPort, review: HypervisorReview
    ) {
        self.server = server
        self.pool = PoolAccess(pool, archive)
        self.backups = backups
        self.consoles = consoles
        self.guests = guests
        self.clock = clock
        self.review = review
    }

    /// Works until the task is cancelled. A target that hangs delays no verdict.
    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask {
                var began: [TaskID: MonotonicInstant] = [:]
                var idleAt: LogIndex?
                while await pool.wait(Self.watchPause, idleAt: idleAt) { idleAt = await watch(&began) }
            }
            group.addTask { while await Cadence.wait(Self.planPause) { await beginDueTest() } }
        }
    }

    /// - Parameter began: the times at which this server first saw each copy.
    /// - Returns: the index of the state, if it has no copy for this server to watch.
    private func watch(_ began: inout [TaskID: MonotonicInstant]) async -> LogIndex? {
        let read = await pool.read(.stale, seenBy: .everything) { [server] state, _ in
            state.restoreJobs.compactMap { job -> (task: TaskID, copy: VirtualMachine, probe: RestoreProbe, pool: PoolID)? in
                guard job.step == .booting, case .test(_, _, let probe) = job.purpose, let copy = state.machine(job.machine),
                    copy.placement?.server == server, let pool = state.pool?.pool
                else { return nil }
                return (job.id, copy, probe, pool)
            }
        }
        guard case .value(let tests, let context) = read else { return nil }
        began = Dictionary(uniqueKeysWithValues: tests.map { ($0.task, began[$0.task] ?? clock.now().monotonic) })
        for (task, copy, probe, id) in tests {
            var (isAlive, obstacle) = (false, Message.empty)
            if copy.placement?.isStarted == true {
                do throws(ConsoleFailure) {
                    let log = try await consoles.consoleLog(of: copy.id, in: id)
                    isAlive = log.indices.contains { log[$0...].starts(with: probe.consoleText.utf8) }
                } catch { obstacle = .foreign(error.message) }
                if !isAlive { isAlive = await guests.pingGuestAgent(of: copy.uuid) }
            }
            guard isAlive || began[task].map({ clock.now().monotonic - $0 >= .seconds(probe.timeoutSeconds) }) == true else { continue }
            let failure = Message.restoreTestTimedOut(seconds: probe.timeoutSeconds, text: probe.consoleText, cause: obstacle)
            _ = await propose(.restore(.reportTest(task, server: server, failure: isAlive ? nil : failure)))
        }
        return tests.isEmpty ? context.index : nil
    }

    /// A master that is a witness cannot open the targets, so the first other server stands in for it.
    static func beginsTests(among servers: [Server], _ context: AnswerContext) -> Bool {
        guard servers.contains(where: { $0.id == context.mastership.master && $0.isWitness }) else { return context.mastership.isMaster }
        return servers.first { !$0.isWitness && $0.isSessionOpen && $0.isReachable }?.id == context.answeredBy
    }

    private func beginDueTest() async {
        let read = await pool.read(.stale, seenBy: .everything) { [now = clock.now().wall] state, context in
            Self.beginsTests(among: state.activeServers, context) && !context.isStopping
                ? state.dueRestoreTest(at: now).map { ($0, state) } : nil
        }
        guard case .value(let (due, before)?, _) = read else { return }
        let listings = await backups.listings().filter { $0.target == due.target }
        // The answer of a slow target comes later.
        guard listings.first?.failure != .backupTargetIsSlow else { return }
        let cause: Message
        do throws(APIRefusal) {
            let source = try RestoreSource.find(nil, of: due.machine, among: listings, before)
            let saved = try await source.read(SavedMachine.self, from: SavedMachine.file, through: backups)
            guard case .value(let state, _) = await pool.read(.linearizable, seenBy: .everything, { state, _ in state }),
                state.dueRestoreTest(at: clock.now().wall)?.machine.id == due.machine.id
            else { return }
            var restore = try MachineRestore(source, saved, repository: nil, state, review)
            guard let refusal = await propose(try restore.test(of: due.machine, due.probe, group: nil)), refusal.type != .tooManyRequests
            else { return }
            cause = refusal.message
        } catch { cause = .foreign(error.problem.whole) }
        if !Task.isCancelled { _ = await propose(.restore(.failTest(due.machine.id, cause: cause))) }
    }

    /// Returns the refusal. A command without an outcome is repeated in the next round.
    private func propose(_ command: PoolCommand) async -> PoolRefusal? {
        let written = await pool.write(command, principal: .server(server), reason: "", idempotency: nil, expected: nil)
        if case .outcome(.refused(let refusal), _) = written.answer { return refusal }
        return nil
    }
}
