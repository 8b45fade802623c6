import PoolModel
import PoolStateMachine
import RaftCore

/// The progress of tasks: this server's own reports, the reports that the master receives, and the readers that wait here.
struct ProgressKeeper: Sendable {
    /// The newest report of a server.
    struct Report: Sendable {
        let session: SessionNumber
        let tasks: [TaskProgress]
        let at: MonotonicInstant
    }

    /// This server's last report. `saidAt` is its time, and `saidTo` the server that received it.
    var said: [TaskProgress] = []
    var saidAt: MonotonicInstant?
    var saidTo: ServerID?
    /// The newest report of each server, if this server is master.
    var reports: [ServerID: Report] = [:]
    /// The readers that wait for the master's answer, with their deadlines.
    var readers: [(reader: ClientRequestID, until: MonotonicInstant)] = []
    /// The time of the request that the master has not answered yet.
    var askedAt: MonotonicInstant?
}

extension Agent {
    /// Reports the progress of this server's tasks after each change and once a second. Discards reports that are too old.
    mutating func keepProgress(_ effects: inout [AgentEffect]) {
        if mastershipStatus.isMaster {
            progress.reports = progress.reports.filter { now.monotonic - $0.value.at < TaskProgress.lifetime }
        } else {
            progress.reports = [:]
        }
        tellProgress(&effects)
        let late = progress.readers.filter { $0.until <= now.monotonic }
        guard !late.isEmpty else { return }
        progress.readers.removeAll { $0.until <= now.monotonic }
        for reader in late { effects.append(.answerProgress(reader.reader, [])) }
    }

    private mutating func tellProgress(_ effects: inout [AgentEffect]) {
        guard let own = session.number, let leader = raft.status.leader else { return }
        let ofMachines = reconciler.progress(state, on: identity.server, at: now.monotonic, settings.operations)
        let all = ofMachines + storage.progress(at: now.monotonic)
        let tasks = Array(all.sorted { $0.task < $1.task }.prefix(TaskProgress.mostOfServer))
        guard !tasks.isEmpty || !progress.said.isEmpty else { return }
        let isNews =
            leader != progress.saidTo || tasks.count != progress.said.count
            || !zip(tasks, progress.said).allSatisfy { $0.task == $1.task && $0.phase == $1.phase }
        let isDue = progress.saidAt.map { now.monotonic - $0 >= .seconds(1) } ?? true
        guard isNews || isDue else { return }
        progress.said = tasks
        progress.saidAt = now.monotonic
        progress.saidTo = leader
        if leader == identity.server {
            heardProgress(tasks, session: own, of: identity.server)
        } else {
            effects.append(.send(.progress(session: own, tasks), to: leader))
        }
    }

    // MARK: As master

    /// Handles a server's report about its own tasks. Reports of a former session, and of tasks on other servers, are ignored.
    mutating func heardProgress(_ tasks: [TaskProgress], session: SessionNumber, of server: ServerID) {
        guard mastershipStatus.isMaster, let known = state.servers[server], known.isSessionOpen, known.session == session else { return }
        let own = tasks.prefix(TaskProgress.mostOfServer).filter { isWorking(server, on: $0.task) }
        progress.reports[server] = ProgressKeeper.Report(session: session, tasks: own, at: now.monotonic)
    }

    private func isWorking(_ server: ServerID, on id: TaskID) -> Bool {
        guard let task = state.tasks[id], !task.state.hasEnded else { return false }
        if let job = state.storageJobs[id] { return job.server == server }
        return task.machine.flatMap { state.machines[$0] }?.placement?.server == server
    }

    /// The progress of the pool's tasks, as reported to this master, sorted by task number.
    private var knownProgress: [TaskProgress] {
        var found: [TaskProgress] = []
        for server in progress.reports.keys.sorted() {
            guard let report = progress.reports[server], let known = state.servers[server] else { continue }
            let age = now.monotonic - report.at
            guard known.isSessionOpen, known.session == report.session, age < TaskProgress.lifetime else { continue }
            found += report.tasks.filter { isWorking(server, on: $0.task) }.map { $0.aged(by: age) }
        }
        return Array(found.sorted { $0.task < $1.task }.prefix(TaskProgress.mostOfPool))
    }

    mutating func progressWanted(by sender: ServerID, _ effects: inout [AgentEffect]) {
        guard mastershipStatus.isMaster else { return }
        effects.append(.send(.progressTold(knownProgress), to: sender))
    }

    // MARK: Asking

    /// Answers a request for the progress of tasks. The master answers at once. Another server asks the master, and answers with an empty
    /// list if the master is silent.
    mutating func readProgress(_ reader: ClientRequestID, _ effects: inout [AgentEffect]) {
        if mastershipStatus.isMaster { return effects.append(.answerProgress(reader, knownProgress)) }
        guard let leader = raft.status.leader, leader != identity.server, progress.readers.count < settings.pendingRequests else {
            return effects.append(.answerProgress(reader, []))
        }
        progress.readers.append((reader, now.monotonic + settings.progressTimeout))
        // One request to the master serves all readers that arrive before its answer.
        if let asked = progress.askedAt, now.monotonic - asked < settings.requestRetry * 5 { return }
        progress.askedAt = now.monotonic
        effects.append(.send(.progressWanted, to: leader))
    }

    mutating func progressTold(_ tasks: [TaskProgress], by sender: ServerID, _ effects: inout [AgentEffect]) {
        guard sender == raft.status.leader else { return }
        progress.askedAt = nil
        for reader in progress.readers { effects.append(.answerProgress(reader.reader, tasks)) }
        progress.readers = []
    }
}
