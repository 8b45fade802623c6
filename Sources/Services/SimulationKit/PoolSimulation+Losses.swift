import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import SimulatedHost

// Faults that need an operator.
extension PoolSimulation {
    // MARK: Servers

    /// Cuts the power of a server for ever.
    func loseServer(_ server: SimulatedServer) {
        guard mayLose(server) else { return }
        report.counts.lostServers += 1
        lose(server)
        server.hasHalted = true
    }

    private func lose(_ server: SimulatedServer) {
        cutPower(server)
        server.isLost = true
        queue.add(.replace(server.id), at: now + random.nanoseconds(500_000_000...3_000_000_000))
    }

    /// Copies the disks of the servers, and later restores one of the copies. The server has then forgotten its later promises.
    ///
    /// The run counter beside the data directory is not restored. Without it, the server could vote before its leader notices the loss. The
    /// vote could elect a candidate without committed entries, and the pool cannot prevent that.
    func copyOrRestoreDisks() {
        let running = serversInOrder.filter { $0.isRunning }
        let restorable = running.filter { server in server.diskCopy.map { $0.runs < server.runs } ?? false }
        for server in running where server.diskCopy == nil { server.diskCopy = server.disk.copy }
        guard let server = random.choice(restorable), let copy = server.diskCopy, mayLose(server) else { return }
        report.counts.restoredDisks += 1
        lose(server)
        server.promisedDisk = server.disk
        server.disk = copy
        queue.add(.restart(server.id), at: now + random.nanoseconds(500_000_000...2_000_000_000))
    }

    /// Whether the pool survives the permanent loss of this server. No other server may be missing, no membership change may be in
    /// progress, and the other servers must be a majority.
    private func mayLose(_ server: SimulatedServer) -> Bool {
        let configuration = checks.configuration
        let active = checks.reference.activeServers.map(\.id)
        guard configuration.voters.count > 2, !configuration.isJoint, Set(active) == Set(configuration.members) else { return false }
        guard active.contains(server.id), isReplaceable(server.id), !isRemovalAsked else { return false }
        return active.allSatisfy { servers[$0]?.core?.raft.configuration == configuration }
    }

    private var isRemovalAsked: Bool {
        clients.open.values.contains { if case .server(_, .remove)? = $0.command { true } else { false } }
    }

    // MARK: The operator

    /// Removes a lost server and joins a new server in its place. If the lost server holds virtual machines, it is declared dead first.
    func replace(_ id: ServerID) {
        let member = random.choice(serversInOrder.filter { $0.isRunning && $0.pausedUntil <= now })
        guard checks.reference.servers[id]?.isRemoved == false else {
            if !isHealing, let member { beginJoin(through: member) }
            return
        }
        queue.add(.replace(id), at: now + random.nanoseconds(500_000_000...2_000_000_000))
        guard isRemovable(id) else { return declareDead(id) }
        if let member { submit(.removeServer(id), to: member) }
    }

    /// Declares a server dead whose power was cut after it had opened its session.
    ///
    /// The simulation never does this to a server that is on: its machines could run twice until it learns of the declaration, and no pool
    /// can prevent that. The command names the session. So it is refused if the server opens another one before it is applied.
    func declareDead(_ id: ServerID) {
        guard let known = checks.reference.servers[id], let boot = known.boot, boot != servers[id]?.host.boot, known.death == nil,
            let member = random.choice(serversInOrder.filter { $0.isRunning && $0.pausedUntil <= now })
        else { return }
        submit(.declareDead(server: id, session: known.session), to: member)
    }

    /// Whether the pool would accept the removal of this server now.
    func isRemovable(_ id: ServerID) -> Bool { wouldAccept([(.removeServer(id), Self.operatorPrincipal)]) }

    /// Whether an operator could remove this server after its loss.
    private func isReplaceable(_ id: ServerID) -> Bool {
        guard let session = checks.reference.servers[id]?.session else { return false }
        return wouldAccept([
            (.reachability(server: id, session: session, isReachable: false), .master(id)),
            (.declareDead(server: id, session: session), Self.operatorPrincipal), (.removeServer(id), Self.operatorPrincipal),
        ])
    }

    /// Whether the pool would accept the last of these commands now, after the others.
    private func wouldAccept(_ commands: [(PoolCommand, Principal)]) -> Bool {
        var state = checks.reference
        var isAccepted = false
        for (command, principal) in commands {
            let entry = PoolEntry(command: command, principal: principal, proposedAt: state.poolTime)
            if case .done = state.apply(entry, at: state.appliedIndex.next).outcome { isAccepted = true } else { isAccepted = false }
        }
        return isAccepted
    }

    /// Whether a machine waits for a lost server, for example because its memory is on the disk of that server.
    func isStranded(_ machine: VirtualMachine) -> Bool {
        let involved = [machine.placement?.server, machine.migration?.target, machine.savedState?.server] + machine.leftovers.map(\.server)
        return involved.contains { id in id.flatMap { servers[$0] }?.isLost ?? false }
    }

    // MARK: Unmanaged domains

    /// Starts a copy of a machine's domain without the pool, or destroys all such domains.
    func startForeignDomain(on server: SimulatedServer) {
        if random.happens(300_000) { return endForeignDomains() }
        guard let machine = random.choice(checks.reference.machinesInOrder) else { return }
        let copy = ForeignDomain(
            name: machine.name.text, uuid: random.happens(500_000) ? machine.uuid : random.identifier(), memory: Mebibytes(128))
        // The host refuses a name that is in use, and a domain that does not fit into its memory.
        guard server.host.control(.startForeign(copy), now: MonotonicInstant(nanoseconds: now)) == nil else { return }
        report.counts.foreignDomains += 1
        settle(server)
    }

    func endForeignDomains() {
        for server in serversInOrder {
            for domain in server.host.domainReports where domain.ownership == nil && domain.state != .dying {
                // Like `xl destroy`, this also removes domains whose guests have ended by themselves.
                begin(.destroy(domain: domain.domain), on: server, for: nil)
            }
        }
    }
}
