package import PoolModel
import PoolStateMachine
import RaftCore

/// An input about the shutdown, the reboot or the updates of this server.
package enum PowerInput: Hashable, Sendable {
    /// The server is shutting down. The agent has it evacuated, and then stops as after `.stop`.
    case serverGoesDown
    /// The answer to `.rebootServer`, if the server does not reboot.
    case rebootFailed(cause: String)
    case rebootReasonsRead([RebootReason])
    /// The answer to `.updateServer`. Nil while the package manager works.
    indirect case updateAnswered(TaskID, UpdateOutcome?)
}

/// Follows the shutdown and the ordered reboot of this server.
package struct PowerKeeper: Sendable {
    private enum Reboot: Sendable {
        case handingOver(since: MonotonicInstant)
        case requested
        case failed(Message)
    }

    enum Action {
        case handOver
        case reboot
        case stop
    }

    /// The time for the migrations of a shutdown, if agent.json names none.
    package static let standardEvacuation = Duration.seconds(300)
    /// The time that a shutdown waits for a master, and that a master has to hand over before its reboot.
    private static let masterLimit = Duration.seconds(5)

    /// The longest time from `serverGoesDown` to the beginning of the agent's stop.
    package static func limit(evacuation: Duration) -> Duration { evacuation + PoolLimits.restartTimeout + .seconds(15) }

    private var reasons: [RebootReason]?
    private var shutdownBegan: MonotonicInstant?
    private var reboot: Reboot?
    fileprivate var updates = UpdateKeeper()

    mutating func take(_ input: PowerInput, at now: MonotonicInstant) {
        switch input {
        case .serverGoesDown: shutdownBegan = shutdownBegan ?? now
        case .updateAnswered(let task, let outcome): updates.take(outcome, of: task)
        case .rebootFailed(let cause): reboot = .failed(.foreign(cause))
        case .rebootReasonsRead(let found): reasons = RebootReason.allCases.filter(found.contains)
        }
    }

    /// The report that the log lacks.
    func report(of server: Server, _ state: PoolState, evacuation: Duration, at now: MonotonicInstant) -> PowerReport? {
        if let shutdownBegan {
            let mayMigrate = now - shutdownBegan < evacuation
            let isLate = !mayMigrate && state.maintenanceJob(of: server.id)?.stage == .leaving
            return !server.maintenance.isShuttingDown || isLate ? .goingDown(mayMigrate: mayMigrate) : nil
        }
        if case .failed(let cause)? = reboot, server.maintenance.isRebootOrdered { return .rebootFailed(cause: cause) }
        // The reasons come first, because they decide after an update whether this server reboots.
        if let reasons, reasons != server.maintenance.rebootReasons { return .rebootReasons(reasons) }
        return updates.report(for: state.updateOrder(for: server.id))
    }

    /// - Parameters:
    ///   - server: nil unless this run has an open session. Before that, the state may have the order of a former boot.
    ///   - lastLed: the last time at which this server knew a master.
    mutating func action(
        for server: Server?, _ state: PoolState, isLeading: Bool, lastLed: MonotonicInstant, evacuation: Duration, at now: MonotonicInstant
    ) -> Action? {
        if let shutdownBegan {
            guard let server, now - lastLed < Self.masterLimit else { return .stop }
            guard server.maintenance.isShuttingDown else { return now - shutdownBegan < Self.masterLimit ? nil : .stop }
            let isEvacuating = state.maintenanceJob(of: server.id)?.kind == .shutDownServer
            return isEvacuating && now - shutdownBegan < Self.limit(evacuation: evacuation) ? nil : .stop
        }
        guard server?.maintenance.isRebootOrdered == true else {
            reboot = nil
            return nil
        }
        guard case .handingOver(let since) = reboot ?? .handingOver(since: now) else { return nil }
        let mustWait = isLeading && now - since < Self.masterLimit
        reboot = mustWait ? .handingOver(since: since) : .requested
        return mustWait ? .handOver : .reboot
    }
}

extension Agent {
    private var serverInSession: Server? { state.servers[identity.server].flatMap { $0.session == session.number ? $0 : nil } }

    mutating func takePower(_ input: PowerInput, _ effects: inout [AgentEffect]) {
        power.take(input, at: now.monotonic)
        guard input == .serverGoesDown, let warning = state.majorityWarning(without: identity.server, voters: raft.configuration.voters)
        else { return }
        effects.append(.notice(.warning, warning))
    }

    mutating func keepPower(_ effects: inout [AgentEffect]) {
        guard stopping == nil else { return }
        if let order = state.updateOrder(for: identity.server), serverInSession != nil, power.updates.asks(order, at: now.monotonic) {
            effects.append(.updateServer(order))
        }
        let lastLed = raft.status.leader == nil ? isolation.lastLed : now.monotonic
        switch power.action(
            for: serverInSession, state, isLeading: raft.status.role == .leader, lastLed: lastLed, evacuation: settings.evacuationTime,
            at: now.monotonic)
        {
        case .handOver: drive(.transferLeadership(target: nil), &effects)
        case .reboot: effects += [.notice(.information, .serverWillReboot(server: serverName(identity.server))), .rebootServer]
        case .stop: beginStop(&effects)
        case nil: break
        }
    }

    /// This server's report about its power, and the master's steps of maintenance jobs.
    mutating func maintenanceReports() -> [MissingReport] {
        var reports: [MissingReport] = []
        if let server = serverInSession, server.isSessionOpen,
            let report = power.report(of: server, state, evacuation: settings.evacuationTime, at: now.monotonic)
        {
            reports.append(
                MissingReport(
                    subject: .power, command: .maintain(.report(server.id, server.session, report)), principal: .server(server.id)))
        }
        guard mastershipStatus.isMaster, stopping == nil, !state.maintenanceJobs.isEmpty else {
            duties.maintenance.forget()
            return reports
        }
        let own = identity.server
        let following = state.servers.keys.filter { $0 == own || raft.isCaughtUp($0) }
        let followers = MaintenanceDriver.Followers(master: own, voters: raft.configuration.voters, isFollowing: following.contains)
        return reports
            + duties.maintenance.commands(state, followers, at: now.monotonic).map { task, command in
                MissingReport(subject: .job(task), command: .maintain(command), principal: .master(own))
            }
    }
}
