import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import SimulatedHost
import WireFormat

extension PoolSimulation {
    // MARK: Founding

    /// Founds the pool as a bootstrap does. The other initial servers then join through the log.
    func found() {
        let founder = makeServer(ServerID(1), introduction(number: 1), storing: foundingLog(introduction(number: 1)))
        start(founder)
        for number in 2..<(settings.servers + 1) where report.violations.isEmpty { joinAtBeginning(ServerID(UInt64(number))) }
        LeaseOutages(pool: self).prepare()
        plantedBug = settings.plantedBug
        for server in serversInOrder { plantBug(in: server) }
    }

    private func plantBug(in server: SimulatedServer) {
        server.disk.forgetsHardState = plantedBug == .forgetsHardState
    }

    /// The log of a new pool. Entry 1 has the voters, entry 2 founds the pool.
    private func foundingLog(_ founder: NewServer) -> RaftStoredState {
        let configuration = RaftConfiguration(voters: [ServerID(1)])
        let foundation = PoolFoundation(
            pool: pool, name: "simulated", authority: SimulatedIdentity.digest(of: 1), founder: founder,
            account: AccountDefinition(name: "admin", role: .administrator, token: SimulatedIdentity.digest(of: 2)))
        let entry = PoolEntry(
            command: .createPool(foundation), principal: .master(ServerID(1)), proposedAt: PoolTime(milliseconds: 1_699_999_990_000))
        return RaftStoredState(
            hardState: RaftHardState(term: Term(1), votedFor: nil), stateSnapshot: nil,
            entries: [
                RaftEntry(index: LogIndex(1), term: Term(1), content: .configuration(configuration), size: 0),
                RaftEntry(index: LogIndex(2), term: Term(1), content: .command(entry), size: WirePoolCoding().size(of: entry)),
            ])
    }

    private func joinAtBeginning(_ id: ServerID) {
        let isMaster = advance(until: { $0.master != nil }, milliseconds: 20_000)
        guard isMaster, let member = master else { return violated("The founder did not become the Server Pool Master.") }
        beginJoin(through: member)
        let known: (PoolSimulation) -> Bool = { $0.checks.reference.servers[id]?.isSessionOpen ?? false }
        if !advance(until: known, milliseconds: 20_000) { violated("Server \(id) did not join the pool.") }
    }

    func introduction(number: UInt64) -> NewServer {
        guard let name = ServerName("server\(number)") else { preconditionFailure("a name of our own is wrong") }
        return NewServer(
            name: name, peerAddress: "server\(number):8899", apiAddress: "server\(number):4443", roles: .all,
            key: SimulatedIdentity.digest(of: 1_000 + number), storage: UniqueIdentifier(high: number, low: 0xD15C),
            hardware: number.isMultiple(of: 2) ? Self.hardware(number) : nil)
    }

    private static func hardware(_ number: UInt64) -> UniqueIdentifier { UniqueIdentifier(high: number, low: 0xB0A2D) }

    func makeServer(_ id: ServerID, _ introduction: NewServer, storing stored: RaftStoredState) -> SimulatedServer {
        let server = SimulatedServer(
            id: id, introduction: introduction, disk: SimulatedDisk(stored), host: newHost(of: id), clock: newClock())
        server.coder.newestFormat = settings.newestFormat ?? server.coder.newestFormat
        plantBug(in: server)
        servers[id] = server
        return server
    }

    /// Creates a clock with a random start, drift and wall clock error.
    private func newClock() -> SimulatedClock {
        let drift = Int64(settings.faults.clockDriftMillionths)
        return SimulatedClock(
            reading: random.nanoseconds(1_000_000_000...900_000_000_000), at: now, drift: random.nanoseconds(-drift...drift),
            wallOffset: random.nanoseconds(-5_000_000_000...5_000_000_000))
    }

    // MARK: Runs

    /// Starts a run of the server's agent from its disk.
    func start(_ server: SimulatedServer) {
        server.run += 1
        server.disk.runs = max(server.disk.runs, server.runs) + 1
        server.runs = server.disk.runs
        server.pausedUntil = 0
        server.timerAt = nil
        server.diskFreeAt = now
        server.isStopping = false
        server.isGoingDown = false
        server.isLeading = false
        server.peers = []
        network.pendingNotices = network.pendingNotices.filter { $0.sender != server.id }
        let identity = AgentIdentity(
            pool: pool, server: server.id, storage: server.introduction.storage,
            // The agent knows its hardware even if the server joined without it.
            hardware: Self.hardware(server.introduction.storage.high), boot: leases.bootShown(by: server), run: random.identifier(),
            version: "simulated")
        do {
            server.coder.decodesWrongly = plantedBug == .appliesDifferently && server.id == ServerID(2)
            let stored = StoredPool(server.disk.stored, decoder: server.coder, entriesInMemory: agentSettings.raft.entriesInMemory)
            var own = agentSettings
            // Now and then a server comes back with other addresses.
            if server.run % 5 == 4 {
                let host = "server\(server.id)-\(server.run)"
                own.addresses = ServerAddresses(peer: "\(host):8899", query: "\(host):4443")
            }
            var core = try Agent(
                identity: identity, settings: own, stored: stored, coder: server.coder, initialPeers: server.initialPeers,
                facts: facts(of: server, seeing: stored.repositoryPlaces), seed: random.next(), now: server.clock.time(at: now))
            let effects = core.start()
            if let sentence = checks.began(server.id, in: core.raft.term) { violated(sentence) }
            server.checkedCommit = core.raft.commitIndex
            server.configuration = core.raft.configuration
            inspector.checkQuorums(server, core)
            server.lastApplied = core.state.appliedIndex
            server.begin(core)
            perform(effects, of: server)
            reschedule(server)
        } catch {
            violated("Server \(server.id) cannot read its own snapshot: \(error.message)")
        }
        replayStarts(server)
        leases.agentStarted(on: server)
    }

    private var agentSettings: AgentSettings {
        var agent = AgentSettings()
        guard original == nil else { return agent }
        agent.raft.trailingEntries = 40
        // With so few entries in memory, slow followers and restarts need the disk.
        agent.raft.entriesInMemory = 8
        agent.raft.stateSnapshotPartBytes = 4_096
        agent.raft.inflightMessages = 8
        agent.stateSnapshotEntries = 150
        agent.digestInterval = 50
        agent.starts = settings.starts
        return agent
    }

    /// Ends the server's agent after an orderly stop, or as a process that dies.
    func end(_ server: SimulatedServer, isOrderly: Bool, isSilent: Bool = false) {
        guard server.isRunning else { return }
        server.end()
        server.storageWork = [:]
        let pending = server.disk.pending.count
        let survivors = random.below(pending + 1)
        if survivors > 0, survivors < pending { report.counts.brokenBatches += 1 }
        server.disk.crash(survivors: survivors)
        clients.abandon(server.id)
        if isOrderly {
            report.counts.gracefulStops += 1
            queue.add(.restart(server.id), at: now + random.nanoseconds(200_000_000...3_000_000_000))
        }
        guard !isSilent else { return }
        for peer in serversInOrder where peer.id != server.id && peer.isRunning && !network.isCut(server.id, peer.id) {
            let delay = random.nanoseconds(50_000...2_000_000)
            if !isOrderly { queueInput(.peerConnectionClosed(server.id), for: peer, after: delay) }
            queueInput(.peerUnreachable(server.id), for: peer, after: delay)
        }
    }

    /// Kills the agent's process. The server and its domains continue to run.
    func crash(_ server: SimulatedServer) {
        guard server.isRunning else { return }
        report.counts.crashes += 1
        end(server, isOrderly: false)
    }

    /// Cuts the server's power. The agent, the domains and some of the pending disk writes are lost.
    func cutPower(_ server: SimulatedServer) {
        report.counts.powerCuts += 1
        leases.powerFails(on: server)
        locks.programs[server.id] = nil
        checks.lostPower(server.id, running: server.runningDomains)
        end(server, isOrderly: false, isSilent: true)
        cutPowerOfHost(of: server)
        // A suspended server boots like any other.
        server.suspendedUntil = min(server.suspendedUntil, now)
    }

    func restart(_ id: ServerID) {
        guard let server = servers[id], !server.isRunning, !server.hasHalted else { return }
        guard server.disk.runs >= server.runs else {
            // Like `ovm agent run`, the agent refuses an older data directory and stays down.
            server.hasHalted = true
            return
        }
        checks.forgetBallots(of: id, after: server.disk.hardState)
        if plantedBug == .emptiesDisk, random.happens(500_000) { server.disk = SimulatedDisk(.empty) }
        if plantedBug == .cutsLogAtRestart { server.disk.cut(1 + random.below(20)) }
        snapshots.agentBegan(on: id)
        start(server)
    }

    // MARK: Joining

    /// Begins a join: an operator creates a token. The answers trigger the next steps.
    func beginJoin(through member: SimulatedServer) {
        let number = clients.numbers.secret
        clients.numbers.secret += 1
        let token = JoinToken(secret: SimulatedIdentity.digest(of: number), roles: .all, lifetimeMilliseconds: 3_600_000)
        submit(.createToken(token), to: member, follow: .join(secret: number))
    }

    /// Uses a new token to let a new server join.
    func useToken(_ token: TokenID, secret: UInt64, through member: SimulatedServer) {
        let newcomer = introduction(number: secret)
        let request = JoinRequest(token: token, secret: SimulatedIdentity.digest(of: secret), server: newcomer)
        submit(.join(request), to: member, as: .joiner(token), follow: .startServer(number: secret))
    }

    /// Starts the agent of a new server with an empty disk, after the pool has assigned the server's number.
    func joined(_ id: ServerID, number: UInt64) {
        guard servers[id] == nil else { return }
        report.counts.membershipChanges += 1
        let newcomer = makeServer(id, introduction(number: number), storing: .empty)
        newcomer.initialPeers = members(without: id)
        start(newcomer)
    }

    /// The current members without this server, as its agent.json lists them.
    func members(without id: ServerID) -> [PeerDescription] {
        checks.reference.activeServers.filter { $0.id != id }.map {
            PeerDescription(server: $0.id, name: $0.name, address: $0.peerAddress, key: $0.key)
        }
    }
}

/// Digests that represent keys and secrets.
enum SimulatedIdentity {
    static func digest(of number: UInt64) -> SHA256Digest {
        let bytes = (0..<32).map { UInt8(truncatingIfNeeded: number >> UInt64(($0 % 8) * 8)) }
        guard let digest = SHA256Digest(bytes: bytes) else { preconditionFailure("32 bytes were not enough for a digest") }
        return digest
    }
}
