import PoolMessages
import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore

extension PoolSimulation {
    /// A running server that considers itself the master; nil if there is none.
    var master: SimulatedServer? { serversInOrder.last { $0.core?.mastershipStatus.isMaster ?? false } }

    /// The time limit for a repaired pool to settle, in milliseconds. Stops, retries and an orderly stop have timeouts of their own.
    static let recoveryMilliseconds = 40_000

    /// Repairs everything, then checks that the pool settles and that its state matches reality.
    func recover() {
        isHealing = true
        network.healAll()
        leases.paths.heal(nil)
        for server in serversInOrder {
            if !settings.hasHolders { server.pausedUntil = min(server.pausedUntil, max(now, server.suspendedUntil)) }
            if !server.isRunning { restart(server.id) }
            healHost(of: server)
        }
        endForeignDomains()
        connectEveryone()
        var isSettled = advance(until: { $0.unsettled == nil }, milliseconds: Self.recoveryMilliseconds)
        if !isSettled, introduceMembers() {
            isSettled = advance(until: { $0.unsettled == nil }, milliseconds: Self.recoveryMilliseconds)
        }
        guard isSettled else {
            if report.violations.isEmpty { violated("The healed pool does not settle: \(unsettled ?? "")") }
            return
        }
        if report.violations.isEmpty { inspector.checkEverything() }
    }

    /// Helps servers that were down while all members that they knew were replaced. As an operator would, it writes the current members
    /// into their agent.json and restarts their agents.
    ///
    /// - Returns: whether there were such servers.
    private func introduceMembers() -> Bool {
        guard let master else { return false }
        let stranded = checks.reference.activeServers.compactMap { servers[$0.id] }.filter { server in
            server.id != master.id && server.isRunning && !knows(server, master.id)
        }
        for server in stranded {
            server.initialPeers = members(without: server.id)
            crash(server)
            restart(server.id)
        }
        return !stranded.isEmpty
    }

    /// A sentence that says why the pool has not settled yet; nil if it has settled.
    var unsettled: String? {
        guard let master, let core = master.core else { return "There is no Server Pool Master. \(rolesInWords)" }
        if !clients.open.isEmpty { return "\(clients.open.count) client requests have no answer." }
        if core.state.authority.wantedSince != nil, !needsRemovedVoter(core) {
            return "The pool has not replaced its certificate authority."
        }
        if core.state.appliedIndex < checks.lastIndex { return "The master has not applied all committed entries." }
        for server in checks.reference.activeServers {
            guard let member = servers[server.id] else { continue }
            if member.isLost {
                if isRemovable(server.id) { return "The lost server \(server.id) was not removed." }
                // After the declaration only the memory of suspended machines on its own disk hinders the removal.
                if server.boot != nil, server.death == nil { return "The lost server \(server.id) was not declared dead." }
                continue
            }
            guard let agent = member.core else { return "The agent of server \(server.id) does not run." }
            if agent.state.appliedIndex != core.state.appliedIndex { return "Server \(server.id) has not caught up with the master." }
            if !server.isReachable { return "Server \(server.id) is marked as unreachable." }
            if server.run != agent.identity.run || !server.isSessionOpen { return "The session of server \(server.id) is not open." }
        }
        if original == nil, let sentence = locks.unsettled { return sentence }
        return leases.unsettled ?? unsettledMachine ?? snapshots.unsettled ?? backups.unsettled ?? checks.unsettledStorage(storage)
            ?? mirrors.unsettled
    }

    /// Whether a removed server must remain a voter. This is so if a lost server cannot be removed, because it has the memory of suspended
    /// machines, and the other servers are no majority.
    private func needsRemovedVoter(_ core: Agent) -> Bool {
        let isRemovedMember = core.raft.configuration.members.contains { core.state.servers[$0]?.isRemoved == true }
        let active = checks.reference.activeServers
        let lost = active.filter { servers[$0.id]?.isLost == true }
        return isRemovedMember && (active.count - lost.count) * 2 <= active.count && lost.contains { !isRemovable($0.id) }
    }

    /// The Raft role of each server. This helps to find out why a pool has no master.
    private var rolesInWords: String {
        serversInOrder.map { server in
            guard let core = server.core else { return "Server \(server.id) \(server.hasHalted ? "has halted" : "does not run")." }
            let status = core.raft.status
            let voters = core.raft.configuration.allVoters.map(\.number)
            return """
                Server \(server.id) is \(status.role) in term \(status.term) with voters \(voters) \
                at index \(core.raft.lastIndex), \(core.raft.commitIndex) committed.
                """
        }.joined(separator: " ")
    }

    /// A sentence about the first machine whose status does not match reality; nil if there is none.
    private var unsettledMachine: String? {
        for machine in checks.reference.machinesInOrder where !isStranded(machine) {
            if let leftover = machine.leftovers.first {
                return "Server \(leftover.server) has not removed the leftover of a migration of \(machine.name)."
            }
            let running = checks.serversRunning(machine.id)
            switch machine.status {
            case .running:
                if running != [machine.placement?.server] { return "Virtual machine \(machine.name) is Running, but no domain of it runs." }
            case .poweredOff, .error:
                if !running.isEmpty { return "Virtual machine \(machine.name) is \(machine.status.rawValue), but a domain of it runs." }
            case .paused where machine.task == nil:
                if !running.isEmpty { return "Virtual machine \(machine.name) is Paused, but a domain of it runs." }
            case .suspended:
                if !running.isEmpty { return "Virtual machine \(machine.name) is Suspended, but a domain of it runs." }
            case .initializing, .shuttingDown, .rebooting, .pausing, .unpausing, .paused, .suspending, .resuming, .migrating,
                .frozen, .unknown:
                return "Virtual machine \(machine.name) is \(machine.status.rawValue): \(machine.cause.words)"
            }
        }
        if let unstarted = checks.unstarted { return unstarted }
        for id in checks.runningMachines where checks.reference.machines[id] == nil { return "A domain of the deleted machine \(id) runs." }
        return nil
    }
}
