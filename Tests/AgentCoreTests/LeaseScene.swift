import AgentCore
import Leases
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

/// One server of a `LeaseScene`: an agent, a holder, and domains with counted pauses. It has no watchdog.
final class LeaseServer {
    struct Guest {
        let number: UInt32
        let specification: DomainSpecification
        var pauses = 1
    }

    let id: ServerID
    var agent: Agent?
    var halted: HaltedAgent?
    var holder: LeaseHolder?
    var holderWake = MonotonicInstant.zero
    var status: HolderStatus?
    var guests: [Guest] = []
    var isWitness = false
    var hasNetwork = true
    var writesSlots = true
    var readsSlots = true
    /// Whether the holder's statuses reach the agent.
    var reportsToAgent = true
    var writes = UnfinishedWrites.none
    var hasRebooted = false
    var hasStopped = false
    var operations: [DomainOperationKind] = []
    var notices: [Message] = []
    /// The last answer of the master and the last beat.
    var renewedAt = MonotonicInstant.zero

    init(_ number: Int) { id = ServerID(UInt64(number)) }

    var boot: UniqueIdentifier { UniqueIdentifier(high: 3, low: id.number) }
    var identity: AgentIdentity {
        AgentIdentity(
            pool: AgentScene.pool, server: id, storage: UniqueIdentifier(high: 2, low: id.number), hardware: nil, boot: boot,
            run: UniqueIdentifier(high: 9, low: id.number), version: "test")
    }
    var facts: ServerFacts { isWitness ? AgentScene.facts : LeaseScene.facts }
    var running: Int { guests.count { $0.pauses == 0 } }

    func powerOff() {
        agent = nil
        holder = nil
        guests = []
    }

    func perform(_ call: HostCall) -> HostAnswer {
        switch call {
        case .listDomains:
            return .domains(guests.map { HeldDomain(domain: $0.number, uuid: $0.specification.uuid, canRun: $0.pauses == 0) })
        case .pause(let domain): addPauses(1, to: domain)
        case .unpause(let domain): addPauses(-1, to: domain)
        case .findUnfinishedWrites: return .writes(writes)
        case .reboot:
            hasRebooted = true
            powerOff()
        case .setTimer, .stopTimer, .setBar, .stopStorageJobs, .crash: break
        }
        return .done
    }

    func perform(_ operation: DomainOperation) -> DomainOperationResult {
        operations.append(operation.kind)
        switch operation {
        case .createPaused(let specification): guests.append(Guest(number: UInt32(operations.count), specification: specification))
        case .unpause(let domain): addPauses(-1, to: domain)
        case .destroy(let domain): guests.removeAll { $0.number == domain }
        default: return .failed(cause: "The scene cannot do that.")
        }
        return .done
    }

    private func addPauses(_ count: Int, to domain: UInt32) {
        for index in guests.indices where guests[index].number == domain { guests[index].pauses = max(0, guests[index].pauses + count) }
    }

    var listing: [DomainReport] {
        guests.map {
            DomainReport(
                domain: $0.number, name: $0.specification.name.text, uuid: $0.specification.uuid,
                state: $0.pauses == 0 ? .running : .paused,
                memory: Mebibytes(512), ownership: $0.specification.ownership)
        }
    }
}

/// A pool with leases. Its network, disks and hypervisors take no time, unless a test says so.
final class LeaseScene {
    static let timing = LeaseTiming(leaseMilliseconds: LeaseProfile.fast.milliseconds)
    static let repository = RepositoryPlace(kind: .folder, location: "/OVS", identity: UniqueIdentifier(high: 6, low: 6))
    static let facts = AgentScene.facts.seeing([
        RepositorySighting(identity: repository.identity, capacity: Mebibytes(100_000), free: Mebibytes(50_000), canClone: true)
    ])

    private(set) var servers: [LeaseServer]
    private(set) var now = MonotonicInstant(nanoseconds: 1_000_000_000)
    var slots = [SlotContent](repeating: .empty, count: PoolLimits.servers)
    var orders: [Int: SlotOrder] = [:]
    /// The inode of the slots.
    var file: UInt64 = 1
    /// The identity that a storage job finds.
    private var preparedIdentity = LeaseScene.repository.identity
    /// Decides whether a message arrives.
    var passes: (_ message: PeerMessage, _ from: ServerID, _ to: ServerID) -> Bool = { _, _, _ in true }
    var latency = Duration.zero
    var expectsRefusal = false
    var expectsHalt = false
    /// The first time at which an agent had applied FENCED for each server.
    private(set) var fences: [ServerID: (at: MonotonicInstant, cause: FenceCause)] = [:]
    private var ready: [() -> Void] = []
    private var later: [(at: MonotonicInstant, work: () -> Void)] = []
    private var nextClient: UInt64 = 0

    /// A pool whose servers all have confirmed their holders. A witness is the last server, and has no holder and no repository.
    init(
        servers count: Int = 3, withSlots: Bool = true, hasWitness: Bool = false, raft: RaftSettings = LeaseScene.calmRaft, format: Int = 1
    ) throws {
        servers = (1...count).map(LeaseServer.init)
        servers[count - 1].isWitness = hasWitness
        var settings = AgentSettings()
        settings.raft = raft
        let (disk, coder) = (try Self.disk(of: servers, withSlots: withSlots), AgentScene.Coding(newestFormat: format))
        let stored = StoredPool(disk, decoder: coder, entriesInMemory: raft.entriesInMemory)
        for server in servers {
            if !server.isWitness { server.holder = LeaseHolder(boot: server.boot) }
            server.agent = try Agent(
                identity: server.identity, settings: settings, stored: stored, coder: coder, initialPeers: [], facts: server.facts,
                seed: server.id.number, now: time)
            carry(server.agent?.start() ?? [], of: server)
        }
        try elapse { $0.servers.allSatisfy { $0.agent?.state.servers[$0.id]?.isSessionOpen == true } }
        try submit(.addRepository(RepositoryDefinition(name: try #require(RepositoryName("main")), place: Self.repository)))
        try elapse { scene in
            guard let state = scene.leader?.agent?.state, let terms = state.leaseTerms else { return false }
            let hosts = state.activeServers.filter { !$0.isWitness }
            return hosts.allSatisfy { state.canProtect(on: $0.id) && $0.lease.holder.asOf >= terms.since }
        }
    }

    /// Few heartbeats keep the tests short.
    static var calmRaft: RaftSettings {
        var raft = RaftSettings()
        raft.heartbeatInterval = .milliseconds(250)
        raft.electionTimeoutLeast = .milliseconds(750)
        raft.electionTimeoutMost = .seconds(1)
        return raft
    }

    private static func disk(of servers: [LeaseServer], withSlots: Bool) throws -> RaftStoredState {
        let members = try servers.map {
            NewServer(
                name: try #require(ServerName("server\($0.id.number)")), peerAddress: "10.0.0.\($0.id.number):1",
                apiAddress: "10.0.0.\($0.id.number):2", roles: $0.isWitness ? [] : .all,
                key: try AgentScene.digest(UInt8(10 + $0.id.number)),
                storage: $0.identity.storage)
        }
        let ids = servers.map(\.id)
        let voters = min(ids.count, 5)
        var contents: [RaftEntryContent] = [
            .configuration(RaftConfiguration(voters: Array(ids.prefix(voters)), learners: Array(ids.dropFirst(voters))))
        ]
        func add(_ command: PoolCommand, as principal: Principal = AgentScene.admin) {
            contents.append(.command(PoolEntry(command: command, principal: principal, proposedAt: PoolTime(milliseconds: 1))))
        }
        let account = AccountDefinition(name: "admin", role: .administrator, token: try AgentScene.digest(3))
        let foundation = PoolFoundation(
            pool: AgentScene.pool, name: "p", authority: try AgentScene.digest(2), founder: members[0], account: account)
        add(.createPool(foundation), as: .master(ids[0]))
        for (number, member) in members.enumerated().dropFirst() {
            let secret = try AgentScene.digest(UInt8(100 + number))
            add(.createToken(JoinToken(secret: secret, roles: .all, lifetimeMilliseconds: 3_600_000)))
            let token = TokenID(UInt64(contents.count))
            add(.join(JoinRequest(token: token, secret: secret, server: member)), as: .joiner(token))
        }
        for server in servers {
            let identity = server.identity
            let hello = ServerHello(
                server: server.id, session: SessionNumber(1), boot: server.boot, run: identity.storage, storage: identity.storage,
                hardware: nil, formatVersion: 1, agentVersion: "test", facts: server.facts, unmanagedDomains: [], addresses: nil)
            add(.hello(hello), as: .server(server.id))
            add(.released(server: server.id, session: SessionNumber(1)), as: .server(server.id))
        }
        let change = AvailabilityChange(leaseMilliseconds: LeaseProfile.fast.milliseconds, slots: withSlots ? nil : .withoutSlots)
        add(.changeSettings(PoolSettingsChange(voterLimit: 5, availability: change)))
        let entries = contents.enumerated().map { RaftEntry(index: LogIndex(UInt64($0 + 1)), term: Term(1), content: $1, size: 1) }
        return RaftStoredState(hardState: RaftHardState(term: Term(1), votedFor: ids[0]), stateSnapshot: nil, entries: entries)
    }

    // MARK: Queries

    private var time: AgentTime { AgentTime(monotonic: now, wall: PoolTime(milliseconds: 1_000)) }

    /// The master of the newest term.
    var leader: LeaseServer? {
        servers.filter { $0.agent?.mastershipStatus.isMaster == true }.max { $0.agent?.raft.term ?? .zero < $1.agent?.raft.term ?? .zero }
    }

    func master() throws -> LeaseServer { try #require(leader) }
    func state() throws -> PoolState { try #require(leader?.agent?.state) }
    func followers() -> [LeaseServer] { servers.filter { $0 !== leader && $0.agent != nil } }
    func record(of server: LeaseServer) throws -> Server { try #require(try state().servers[server.id]) }

    // MARK: Actions

    func submit(_ command: PoolCommand, by principal: Principal = AgentScene.admin) throws {
        nextClient += 1
        step(.submit(ClientRequestID(nextClient), command, principal: principal, reason: "", idempotency: nil), on: try master())
        settle()
    }

    /// Adds a second repository that all servers see.
    func addRepository(at location: String) throws -> RepositoryPlace {
        let place = RepositoryPlace(kind: .folder, location: location, identity: UniqueIdentifier(high: 6, low: 7))
        preparedIdentity = place.identity
        try submit(.addRepository(RepositoryDefinition(name: try #require(RepositoryName("second")), place: place)))
        show([Self.repository, place])
        elapse(.seconds(2))
        return place
    }

    /// Lets all servers find just these repositories.
    func show(_ places: [RepositoryPlace]) {
        let sightings = places.map {
            RepositorySighting(identity: $0.identity, capacity: Mebibytes(100_000), free: Mebibytes(50_000), canClone: true)
        }
        for server in servers where !server.isWitness { step(.factsRead(AgentScene.facts.seeing(sightings)), on: server) }
    }

    /// Creates a machine with a disk in the repository, and starts it on this server. Later it may run on any.
    @discardableResult
    func start(
        on server: LeaseServer, _ protection: ProtectionWish = .auto, hasDisk: Bool = true, access: DiskAccess = .write,
        waiting: Bool = true, in place: RepositoryPlace = LeaseScene.repository
    ) throws
        -> VirtualMachineID
    {
        let name = try #require(VirtualMachineName("vm\(nextClient)"))
        let needs = MachineRequirements(
            domainType: .pv, memory: Mebibytes(512), virtualCPUs: 1,
            disks: hasDisk ? [MachineDisk("\(place.location)/\(name).img", access)] : [])
        try submit(
            .createMachine(
                MachineDefinition(
                    name: name, uuid: UniqueIdentifier(high: 5, low: nextClient), configuration: "", requirements: needs,
                    preferredServers: [.numbered(server.id)], protection: protection)))
        let machine = try #require(try state().machine(named: name)).id
        try submit(.startMachine(machine))
        try submit(.machine(.numbered(machine), .change(MachineChange(preferredServers: []))))
        if waiting { try elapse { try $0.state().machines[machine]?.status == .running } }
        return machine
    }

    func halt(_ server: LeaseServer) throws {
        let peers = try state().activeServers.map { PeerDescription(server: $0.id, name: $0.name, address: $0.peerAddress, key: $0.key) }
        (server.agent, server.halted) = (nil, HaltedAgent(server: server.id, boot: server.boot, peers: peers, seed: 1 << 40))
    }

    func elapse(_ duration: Duration) {
        let end = now + duration
        while now < end { advance(notBeyond: end) }
    }

    /// Lets time pass until the condition holds. The test fails if that takes longer than `limit`.
    func elapse(atMost limit: Duration = .seconds(20), line: SourceLocation = #_sourceLocation, until isDone: (LeaseScene) throws -> Bool)
        throws
    {
        let end = now + limit
        while try !isDone(self) {
            try #require(now < end, "the condition does not hold in time", sourceLocation: line)
            advance(notBeyond: end)
        }
    }

    /// Moves the clock without giving anybody a turn.
    func stall(_ duration: Duration) { now = now + duration }

    private func advance(notBeyond end: MonotonicInstant) {
        settle()
        let wakes = servers.flatMap { [$0.agent?.nextDeadline, $0.holder == nil ? nil : $0.holderWake] }.compactMap(\.self)
        now = max(now + .microseconds(100), (wakes + later.prefix(1).map(\.at) + [end]).min() ?? end)
        let due = later.prefix { $0.at <= now }
        later.removeFirst(due.count)
        ready += due.map(\.work)
        for server in servers {
            if server.holderWake <= now { hold(.tick, on: server) }
            if let deadline = server.agent?.nextDeadline, deadline <= now { step(.timePassed, on: server) }
        }
        settle()
    }

    func settle() {
        while !ready.isEmpty {
            let works = ready
            ready = []
            for work in works { work() }
        }
    }

    // MARK: Effects

    func step(_ input: AgentInput, on server: LeaseServer) {
        let time = time
        carry(server.agent?.step(input, at: time) ?? server.halted?.step(input, at: time) ?? [], of: server)
    }

    private func carry(_ effects: [AgentEffect], of server: LeaseServer) {
        func give(_ input: AgentInput) { ready.append { self.step(input, on: server) } }
        for effect in effects {
            switch effect {
            case .write(let write): give(.writeCompleted(sequence: write.sequence))
            case .send(let message, let peer): send(message, from: server, to: servers[Int(peer.number) - 1])
            case .listDomains(let number): give(.domainsListed(server.listing, number: number))
            case .perform(let id, let operation): give(.operationEnded(id, server.perform(operation)))
            case .performStorage(let attempt, _): give(.storageEnded(attempt, .done(StorageFindings(identity: preparedIdentity))))
            case .tellHolder(let command):
                if case .answer = command.kind { server.renewedAt = now }
                ready.append { self.hold(.command(command), on: server) }
            case .readSlots(let read):
                if server.readsSlots { for placed in read.orders { orders[placed.slot] = placed.order } }
                give(.slotsRead(number: read.number, server.readsSlots ? Array(slots.prefix(read.count)) : nil))
            case .applied:
                for (id, known) in server.agent?.state.servers ?? [:] where fences[id] == nil {
                    if let fence = known.lease.fence { fences[id] = (now, fence.cause) }
                }
            case .notice(_, let message): server.notices.append(message)
            case .stopped: (server.agent, server.hasStopped) = (nil, true)
            case .halt(let message) where expectsHalt:
                server.notices.append(message)
                server.agent = nil
            case .halt(let message), .retire(let message): Issue.record("an agent has halted: \(message)")
            case .answerWrite(_, .outcome(.refused(let refusal), _)) where !expectsRefusal:
                Issue.record("a command was refused: \(refusal)")
            default: break
            }
        }
    }

    private func send(_ message: PeerMessage, from sender: LeaseServer, to receiver: LeaseServer) {
        guard sender.hasNetwork, receiver.hasNetwork, passes(message, sender.id, receiver.id) else { return }
        let work = { self.step(.received(message, from: sender.id), on: receiver) }
        if latency == .zero { ready.append(work) } else { later.append((now + latency, work)) }
    }

    private func result(of beat: Beat, in slot: Int, on server: LeaseServer) -> BeatResult {
        guard server.writesSlots else { return .failed }
        return .written(SlotFindings(of: beat, file: file, former: slots[slot], orderMark: orders[slot]?.serial ?? 0, order: orders[slot]))
    }

    func hold(_ input: HolderInput, on server: LeaseServer) {
        guard let effects = server.holder?.step(input, at: LeaseTime(now)), let wait = server.holder?.nextWake(at: LeaseTime(now)) else {
            return
        }
        server.holderWake = now + wait
        for effect in effects {
            switch effect {
            case .call(let call): ready.append { self.hold(.hostAnswered(server.perform(call)), on: server) }
            case .beat(let beat, _, let slot):
                let result = result(of: beat, in: slot, on: server)
                if server.writesSlots { (slots[slot], server.renewedAt) = (.beat(beat), now) }
                ready.append { self.hold(.beatEnded(result), on: server) }
            case .appeal(let beat, _, let slot):
                let result = result(of: beat, in: slot, on: server)
                if server.writesSlots { slots[slot] = slots[slot].including(appeal: beat.counter) }
                ready.append { self.hold(.appealEnded(result), on: server) }
            case .tell(let status):
                server.status = status
                if server.reportsToAgent { ready.append { self.step(.holderReported(status), on: server) } }
            case .save, .notice, .exit: break
            }
        }
    }
}
