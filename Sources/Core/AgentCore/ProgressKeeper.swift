import PoolModel
import PoolStateMachine
import RaftCore

/// The progress of tasks: this server's own reports, the reports that the master receives, and the readers that wait here.
struct ProgressKeeper: Sendable {
    /// The place of this server in the pool at one instant.
    struct Pass {
        let server: ServerID
        let leader: ServerID?
        let isMaster: Bool
        let now: MonotonicInstant
    }

    /// The newest report of a server.
    private struct Report: Sendable {
        let session: SessionNumber
        let tasks: [TaskProgress]
        let at: MonotonicInstant
    }

    /// This server's last report. `sentAt` is its time, and `sentTo` the server that received it.
    private var sent: [TaskProgress] = []
    private var sentAt: MonotonicInstant?
    private var sentTo: ServerID?
    /// The newest report of each server, if this server is master.
    private var reports: [ServerID: Report] = [:]
    /// The readers that wait for the master's answer, with their deadlines.
    private var readers: [(reader: ClientRequestID, until: MonotonicInstant)] = []
    /// The time of the request that the master has not answered yet.
    private var askedAt: MonotonicInstant?

    /// Reports the progress of this server's tasks after each change and once a second.
    mutating func report(_ all: [TaskProgress], session: SessionNumber, _ state: PoolState, _ pass: Pass, _ effects: inout [AgentEffect]) {
        let tasks = Array(all.sorted { $0.task < $1.task }.prefix(TaskProgress.mostOfServer))
        guard let leader = pass.leader, !tasks.isEmpty || !sent.isEmpty else { return }
        let hasChanged =
            leader != sentTo || tasks.count != sent.count || !zip(tasks, sent).allSatisfy { $0.task == $1.task && $0.phase == $1.phase }
        let isDue = sentAt.map { pass.now - $0 >= .seconds(1) } ?? true
        guard hasChanged || isDue else { return }
        sent = tasks
        sentAt = pass.now
        sentTo = leader
        if leader == pass.server {
            receive(tasks, session: session, of: pass.server, state, pass)
        } else {
            effects.append(.send(.progress(session: session, tasks), to: leader))
        }
    }

    /// Discards reports that are too old. Readers that have waited for too long get an empty list.
    mutating func expire(_ pass: Pass, _ effects: inout [AgentEffect]) {
        reports = pass.isMaster ? reports.filter { pass.now - $0.value.at < TaskProgress.lifetime } : [:]
        for waiting in readers where waiting.until <= pass.now { effects.append(.answerProgress(waiting.reader, [])) }
        readers.removeAll { $0.until <= pass.now }
    }

    // MARK: As master

    /// Handles a server's report about its own tasks. Reports of a former session, and of tasks on other servers, are ignored.
    mutating func receive(_ tasks: [TaskProgress], session: SessionNumber, of server: ServerID, _ state: PoolState, _ pass: Pass) {
        guard pass.isMaster, let known = state.servers[server], known.isSessionOpen, known.session == session else { return }
        let own = tasks.prefix(TaskProgress.mostOfServer).filter { state.isWorking(server, on: $0.task) }
        reports[server] = Report(session: session, tasks: own, at: pass.now)
    }

    /// Answers another member that asks for the progress of all tasks.
    func answer(_ sender: ServerID, _ state: PoolState, _ pass: Pass, _ effects: inout [AgentEffect]) {
        if pass.isMaster { effects.append(.send(.progressTold(known(state, at: pass.now)), to: sender)) }
    }

    /// The progress of the pool's tasks, as reported to this master, sorted by task number.
    private func known(_ state: PoolState, at now: MonotonicInstant) -> [TaskProgress] {
        var found: [TaskProgress] = []
        for server in reports.keys.sorted() {
            guard let report = reports[server], let known = state.servers[server] else { continue }
            let age = now - report.at
            guard known.isSessionOpen, known.session == report.session, age < TaskProgress.lifetime else { continue }
            found += report.tasks.filter { state.isWorking(server, on: $0.task) }.map { $0.aged(by: age) }
        }
        return Array(found.sorted { $0.task < $1.task }.prefix(TaskProgress.mostOfPool))
    }

    // MARK: Asking

    /// Answers a request for the progress of tasks. The master answers at once. Another server asks the master, and answers with an empty
    /// list if the master is silent.
    mutating func read(
        _ reader: ClientRequestID, _ state: PoolState, _ pass: Pass, _ settings: AgentSettings, _ effects: inout [AgentEffect]
    ) {
        if pass.isMaster { return effects.append(.answerProgress(reader, known(state, at: pass.now))) }
        guard let leader = pass.leader, leader != pass.server, readers.count < settings.pendingRequests else {
            return effects.append(.answerProgress(reader, []))
        }
        readers.append((reader, pass.now + settings.progressTimeout))
        // One request to the master serves all readers that arrive before its answer.
        if let askedAt, pass.now - askedAt < settings.requestRetry * 5 { return }
        askedAt = pass.now
        effects.append(.send(.progressWanted, to: leader))
    }

    /// Gives the master's answer to all readers that wait.
    mutating func receiveAnswer(_ tasks: [TaskProgress], from sender: ServerID, _ pass: Pass, _ effects: inout [AgentEffect]) {
        guard sender == pass.leader else { return }
        askedAt = nil
        for waiting in readers { effects.append(.answerProgress(waiting.reader, tasks)) }
        readers = []
    }
}

extension PoolState {
    fileprivate func isWorking(_ server: ServerID, on id: TaskID) -> Bool {
        guard let task = tasks[id], !task.state.hasEnded else { return false }
        if let job = backups.job(id) { return job.server == server }
        if let job = storageJobs[id] { return job.server == server }
        return task.machine.flatMap { machines[$0] }?.placement?.server == server
    }
}

extension Agent {
    var progressPass: ProgressKeeper.Pass {
        ProgressKeeper.Pass(server: identity.server, leader: raft.status.leader, isMaster: mastershipStatus.isMaster, now: now.monotonic)
    }

    mutating func keepProgress(_ effects: inout [AgentEffect]) {
        if let own = session.number {
            let ofMachines = reconciler.progress(state, on: identity.server, at: now.monotonic, settings.operations)
            progress.report(ofMachines + storage.progress(at: now.monotonic), session: own, state, progressPass, &effects)
        }
        progress.expire(progressPass, &effects)
    }
}
