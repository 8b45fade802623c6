import MachineLifecycle
import Placement
package import PoolModel

/// The forecast for the evacuation of one server.
package struct EvacuationPlan: Hashable, Sendable {
    package struct Departure: Hashable, Sendable {
        package let machine: VirtualMachineName
        package let target: ServerName
        /// Whether the guest keeps running during the migration.
        package let isLive: Bool
        /// The repository that gets its first local disk. Nil if no disk goes along.
        package var repository: RepositoryName?
    }

    package struct Stay: Hashable, Sendable {
        package let id: VirtualMachineID
        package let machine: VirtualMachineName
        package let cause: Message
        /// Whether a rolling reboot could shut the machine down and start it again.
        package let canRestart: Bool
        /// Whether the machine would stay off after that, because its guest does not run.
        package let staysOff: Bool
        /// Whether a rolling reboot ends the domain also without the permission to shut machines down.
        package let endsAnyway: Bool
        /// The task that copies a disk of the machine now.
        let copyTask: TaskID?
    }

    package let server: ServerName
    /// In the order of the migrations.
    package var leaving: [Departure] = []
    package var staying: [Stay] = []

    /// The reason why a rolling reboot cannot take this server. Nil if it can.
    package func obstacle(mayShutDown: Bool) -> Message? {
        let stuck = staying.filter { !(mayShutDown || $0.endsAnyway) || !$0.canRestart }
        guard !stuck.isEmpty else { return nil }
        if let copied = stuck.first(where: { $0.copyTask != nil }) {
            return Message.rebootMeetsCopy(vm: copied.machine, server: server, task: copied.copyTask)
        }
        return .rebootNeedsEmptyServer(
            server: server, vms: stuck.prefix(PoolLimits.shortListLength).map(\.machine), count: stuck.count,
            restartable: stuck.allSatisfy(\.canRestart))
    }
}

/// Forecasts evacuations and rolling reboots.
///
/// It has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
struct EvacuationReview {
    private let state: PoolState

    init(_ state: PoolState) { self.state = state }

    /// Begins all migrations on a copy of the state, so that each machine finds only the room that the former ones have left.
    ///
    /// - Parameter isForReboot: a rolling reboot also moves the machines that a user has pinned, paused or put into a hard rule.
    func plan(of server: Server, isForReboot: Bool = false) -> EvacuationPlan {
        var plan = EvacuationPlan(server: server.name)
        var copy = state
        copy.serverTable.changeMaintenance(of: server.id, at: state.appliedIndex) { $0.isShuttingDown = true }
        let machines = state.machines(on: server.id).compactMap { state.machines[$0] }
        for machine in machines.sorted(by: VirtualMachine.leavesBefore) where machine.intent != .stopped && machine.intent != .suspended {
            do throws(Refused) {
                let (target, isLive, disks) = try EvacuationReview(copy).destination(of: machine, from: server, isForReboot: isForReboot)
                plan.leaving.append(
                    EvacuationPlan.Departure(machine: machine.name, target: target.name, isLive: isLive, repository: disks?.repository.name)
                )
                guard machine.migration == nil else { continue }
                if let disks { DiskMover.reserve(disks, task: TaskID(0), at: .zero, &copy) }
                copy.machines.replace(
                    machine.migrate(to: target.id, isLive: isLive, bandwidth: nil, task: TaskID(0), copy.directory).machine)
            } catch {
                // No machine starts on a server that stays in maintenance.
                let isIdle: Bool = state.isEndedByReboot(machine)
                let mayStop = (isIdle || machine.status == .running && !server.isInMaintenance) && !state.isCopied(machine)
                let hindrance = mayStop && !isIdle && state.directory[server.id].isHeard ? obstacle(toStartingAgain: machine) : nil
                let canRestart = mayStop && hindrance == nil
                let cause = hindrance ?? error.refusal.message
                plan.staying.append(
                    EvacuationPlan.Stay(
                        id: machine.id, machine: machine.name, cause: cause, canRestart: canRestart,
                        staysOff: isIdle && !machine.shouldRunAgain, endsAnyway: canRestart && state.isEndedGuestOfUsers(machine.id),
                        copyTask: state.copyTask(of: machine)))
            }
        }
        return plan
    }

    /// A guest keeps running after a new rule or the loss of a device, but it may not be able to start again.
    ///
    /// The other machines of its server count, because they may be back first.
    private func obstacle(toStartingAgain machine: VirtualMachine) -> Message? {
        var stopped = machine
        stopped.lastServer = machine.placement?.server
        stopped.awaitedStart = AwaitedStart()
        do throws(Refused) {
            _ = try state.placer.chosen(of: state.placer.decidePlacement(for: stopped), for: machine, .start)
            return nil
        } catch {
            return error.refusal.message
        }
    }

    private func destination(of machine: VirtualMachine, from server: Server, isForReboot: Bool) throws(Refused)
        -> (Server, isLive: Bool, CarriedDisks?)
    {
        if let migration = machine.migration, let target = state.servers[migration.target] { return (target, migration.isLive, nil) }
        guard state.directory[server.id].isHeard,
            let outlook = state.placer.migrationOutlook(of: machine, to: nil, .ifNeeded, liftsUsersLimits: isForReboot)
        else {
            throw Refused(.machineStateForbids, .sourceUnreachable(server: server.name, vm: machine.name))
        }
        let first: MachineOperation = isForReboot && machine.isPausedByUser ? .unpause : .migrate
        if !machine.isBusy { _ = try OperationReview(state).machine(machine.id, for: first) }
        let others = outlook.decision.verdicts.filter { $0.server != server.id }
        guard !others.isEmpty else { throw Refused(.noServerFits, .noOtherServer) }
        let decision = PlacementDecision(chosen: outlook.decision.chosen, verdicts: others)
        if let disks = outlook.disks { try DiskMoveReview(state).requireRelocatable(disks, of: machine) }
        return (try state.placer.chosen(for: machine, decision, nil), outlook.isLive, outlook.disks)
    }

    /// The servers that a rolling reboot takes, by name. Empty if none needs a reboot.
    func servers(of wish: PoolReboot) throws(Refused) -> [Server] {
        guard PoolReboot.timeouts.contains(wish.timeoutSeconds) else {
            throw Refused(
                .invalidValue, .rebootTimeoutOutOfRange(least: PoolReboot.timeouts.lowerBound, limit: PoolReboot.timeouts.upperBound))
        }
        var named: Set<ServerID> = []
        for reference in wish.servers { named.insert(try state.serverTable.existing(reference).id) }
        return state.activeServers.filter { server in
            (named.isEmpty || named.contains(server.id)) && (!wish.isOnlyIfNeeded || !server.maintenance.rebootReasons.isEmpty)
        }.sorted { $0.name < $1.name }
    }

    /// The reason why no rolling reboot of these servers can begin, apart from their machines and the majority. Nil if there is none.
    ///
    /// - Parameter mayReboot: false for an update that only installs.
    func obstacle(toRebooting servers: [Server], mayReboot: Bool = true) -> Message? {
        if let other = state.maintenanceJobs.first(where: { $0.reboot != nil }) {
            guard other.kind == .rebootPool else { return .poolHasTask(task: other.task, kind: other.kind) }
            return .poolIsRebooting(task: other.task)
        }
        guard !servers.isEmpty else { return .noServerNeedsReboot }
        for server in servers {
            guard state.directory[server.id].isHeard, !server.maintenance.isGoingDown else {
                return .cannotRebootSilent(server: server.name)
            }
            if let other = state.maintenanceJob(of: server.id) { return .serverHasTask(server: server.name, task: other.task) }
        }
        return mayReboot ? state.mirrorObstacle(toRebooting: servers.map(\.id)) : nil
    }
}

extension PoolState {
    /// The jobs that have not ended, oldest first.
    package var maintenanceJobs: [MaintenanceJob] { jobs.all }

    /// The job that empties, reboots or fills a server now. A server has at most one.
    package func maintenanceJob(of server: ServerID) -> MaintenanceJob? { jobs.all.first { $0.server == server } }

    package func nextAction(of job: MaintenanceJob) -> JobAction { JobReview(self).action(of: job) }

    /// The wait before a server's turn in a rolling reboot. Nil if the turn can begin.
    package func waitForCopies(on server: ServerID) -> JobAction? { JobReview(self).waitForCopies(on: server) }

    /// Whether a rolling reboot may end the domain of a guest that does not run. Otherwise any user could prevent an update with a pause.
    func isEndedByReboot(_ machine: VirtualMachine) -> Bool {
        (machine.status == .paused || machine.status == .error) && context.decides(by: .rebootEndsIdleGuests)
    }

    /// Whether only the domain of an ended guest is left, of a machine that users manage. A user can cause that at any time.
    func isEndedGuestOfUsers(_ id: VirtualMachineID) -> Bool {
        guard let machine = machines[id], machine.status == .error, machine.placement != nil else { return false }
        return isEndedByReboot(machine) && RuleScopes(self).circle(of: machine) != nil
    }

    /// The firmware can load an outdated kernel from the disk that has left the mirror, or find no boot loader on a new one.
    func mirrorObstacle(toRebooting ids: [ServerID]) -> Message? {
        guard context.decides(by: .rebootNeedsWholeMirrors) else { return nil }
        let degraded: ServerID? = ids.first { servers[$0]?.facts?.failedChecks.codes.contains(FailedChecks.degradedMirror) == true }
        guard let degraded else { return nil }
        return .rebootMeetsDegradedMirror(server: directory[degraded].name)
    }

    func isCopied(_ machine: VirtualMachine) -> Bool { copyTask(of: machine) != nil }

    /// The task that keeps a machine from migrating for a while: a snapshot, a clone, or the move of a disk.
    func copyTask(of machine: VirtualMachine) -> TaskID? {
        if let snapshot = snapshots.work(of: machine.id) { return snapshot.id.task }
        if let task = diskMove(of: machine) { return task }
        for disk in machine.requirements.disks where disk.access.isWritten {
            if let volume = volumes.at(disk.path), let task = storage.content.jobs.reading(volume.id) { return task }
        }
        return nil
    }

    /// The reason why the pool would have no majority without a server. Nil if it would have one.
    ///
    /// - Parameter isFollowing: whether a voter has the log, as far as the caller knows.
    package func majorityObstacle(without server: ServerID, voters: [ServerID], isFollowing: (ServerID) -> Bool) -> Message? {
        let left = voters.count {
            $0 != server && directory[$0].isHeard && servers[$0]?.maintenance.isGoingDown == false && isFollowing($0)
        }
        guard left * 2 <= voters.count else { return nil }
        return .rebootLosesMajority(server: directory[server].name, left: left, voters: voters.count)
    }

    /// The warning before a server is switched off. Voters in maintenance count as gone, because they may be switched off at any time.
    package func majorityWarning(without server: ServerID, voters: [ServerID]) -> Message? {
        guard activeServers.count > 1, voters.contains(server), directory[server].isHeard,
            majorityObstacle(without: server, voters: voters, isFollowing: { servers[$0]?.isInMaintenance == false }) != nil
        else { return nil }
        return .majorityNeedsServer(server: directory[server].name, voters: voters.count)
    }
}

// The forecasts name all machines of a server. So readers of a part of the pool get none.
extension PoolView {
    package func evacuationPlan(of server: Server) -> EvacuationPlan? { isComplete ? EvacuationReview(state).plan(of: server) : nil }

    /// Forecasts a rolling reboot. That runs Placement for each machine of the pool, so it belongs outside the event loop.
    ///
    /// - Returns: the servers in the order of their turns, and all reasons against the reboot.
    package func rebootPlan(
        of wish: PoolReboot, voters: [ServerID], master: ServerID?
    ) throws(Refused) -> (servers: [EvacuationPlan], obstacles: [Message])? {
        guard isComplete else { return nil }
        let review = EvacuationReview(state)
        let chosen = try review.servers(of: wish)
        let plans = (chosen.filter { $0.id != master } + chosen.filter { $0.id == master }).map { review.plan(of: $0, isForReboot: true) }
        let majority = chosen.lazy.compactMap { state.majorityObstacle(without: $0.id, voters: voters) { _ in true } }.first
        let obstacles = [review.obstacle(toRebooting: chosen), majority] + plans.map { $0.obstacle(mayShutDown: wish.mayShutDown) }
        return (plans, obstacles.compactMap { $0 })
    }

    package func maintenanceJob(of server: ServerID) -> MaintenanceJob? { isComplete ? state.maintenanceJob(of: server) : nil }
    package func maintenanceJob(_ task: TaskID) -> MaintenanceJob? { isComplete ? state.jobs[task] : nil }

    /// The evacuated machines of a server that run on other servers now.
    package func machines(awayFrom server: Server) -> [VirtualMachine] {
        server.maintenance.evacuated.compactMap { machine($0) }.filter { ($0.placement?.server ?? server.id) != server.id }
    }
}
