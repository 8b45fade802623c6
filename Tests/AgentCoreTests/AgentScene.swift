import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

/// A pool of one server. It completes writes at once, and keeps all other effects for the test.
struct AgentScene {
    static let pool = UniqueIdentifier(high: 1, low: 1)
    static let storage = UniqueIdentifier(high: 2, low: 2)
    static let boot = UniqueIdentifier(high: 3, low: 3)
    static let facts = ServerFacts(
        totalMemory: Mebibytes(65_536), reservedMemory: Mebibytes(2_048), processors: 16,
        cards: [NetworkInterfaceCard(name: "eth0", speed: KilobitsPerSecond(10_000_000))],
        bridges: [NetworkBridge(name: "xenbr0", cards: ["eth0"])],
        storageRoots: [StorageRoot(path: "/OVS", isShared: true, capacity: Mebibytes(1_000))], domainTypes: DomainType.allCases,
        hypervisor: "simulated")

    var core: Agent
    var time = MonotonicInstant(nanoseconds: 1_000_000_000)
    /// The effects of the core in order, without the writes.
    var effects: [AgentEffect] = []
    /// Whether `effects` may have an unanswered request for a listing. Without this flag, every step would search all effects.
    private var mayAwaitListing = false
    /// The domains that the hypervisor lists.
    var domains: [DomainReport] = []
    /// All durable data, for a restart.
    var disk: RaftStoredState
    var nextClient: UInt64 = 1
    /// Whether writes wait for `completeWrite`.
    var isDiskSlow = false
    private var waitingWrites: [RaftWrite] = []

    /// An encoding without WireFormat. Only the commands that tests make too large have a length.
    struct Coding: PoolCoding {
        /// The state of the only snapshot.
        var state: PoolState?
        var newestFormat = 1

        func bytes(of entry: PoolEntry) -> [UInt8] {
            switch entry.command {
            case .createMachine, .serverFacts: Array(String(describing: entry.command).utf8)
            default: []
            }
        }
        func bytes(of entry: RaftEntry) -> [UInt8] { [] }
        func bytes(of parts: PoolStateParts) -> [UInt8] { Array(String(parts.hashValue).utf8) }
        func decode(_ data: [UInt8]) throws(PoolStateDecodingError) -> PoolState {
            guard let state else { throw PoolStateDecodingError(message: "no snapshot") }
            return state
        }
    }

    static func digest(_ byte: UInt8) throws -> SHA256Digest { try #require(SHA256Digest(bytes: Array(repeating: byte, count: 32))) }

    init() throws {
        let founder = NewServer(
            name: try #require(ServerName("alpha")), peerAddress: "127.0.0.1:1", apiAddress: "127.0.0.1:2", roles: .all,
            key: try Self.digest(1), storage: Self.storage)
        let foundation = PoolFoundation(
            pool: Self.pool, name: "p", authority: try Self.digest(2), founder: founder,
            account: AccountDefinition(name: "admin", role: .administrator, token: try Self.digest(3)))
        let founding = PoolEntry(
            command: .createPool(foundation), principal: .master(ServerID(1)), proposedAt: PoolTime(milliseconds: 1))
        let disk = RaftStoredState(
            hardState: RaftHardState(term: Term(1), votedFor: ServerID(1)), stateSnapshot: nil,
            entries: [
                RaftEntry(index: LogIndex(1), term: Term(1), content: .configuration(RaftConfiguration(voters: [ServerID(1)])), size: 1),
                RaftEntry(index: LogIndex(2), term: Term(1), content: .command(founding), size: 100),
            ])
        try self.init(disk: disk, run: 1)
    }

    /// Starts the agent with a disk. `run` is the number of this run.
    init(
        disk: RaftStoredState, run: UInt64, boot: UniqueIdentifier = AgentScene.boot, hardware: UInt64? = nil,
        coder: Coding = Coding(), restorer: DomainRestorer? = nil, settings: AgentSettings = AgentSettings()
    ) throws {
        self.disk = disk
        core = try Agent(
            identity: AgentIdentity(
                pool: Self.pool, server: ServerID(1), storage: Self.storage,
                hardware: hardware.map { UniqueIdentifier(high: 4, low: $0) }, boot: boot, run: UniqueIdentifier(high: 9, low: run),
                version: "test"), settings: settings,
            stored: StoredPool(disk, decoder: coder, entriesInMemory: settings.raft.entriesInMemory), coder: coder, initialPeers: [],
            facts: Self.facts, restorer: restorer, seed: 7, now: AgentTime(monotonic: time, wall: PoolTime(milliseconds: 1_000)))
        carry(core.start())
    }

    var wall = PoolTime(milliseconds: 1_000)

    static let admin = Principal.operator(name: "admin", account: AccountID(2), token: nil)

    // MARK: Actions

    mutating func step(_ input: AgentInput) {
        carry(core.step(input, at: AgentTime(monotonic: time, wall: wall)))
    }

    private mutating func carry(_ wanted: [AgentEffect]) {
        for effect in wanted {
            if case .write(let write) = effect {
                waitingWrites.append(write)
                if !isDiskSlow { completeWrite() }
            } else if case .readEntries(let first, let last) = effect {
                step(.entriesRead(from: first, disk.entries.filter { $0.index >= first && $0.index <= last }))
            } else if case .computeDigest(let state) = effect {
                step(.digestComputed(index: state.index, digest: core.coder.digest(of: state)))
            } else {
                if case .listDomains = effect { mayAwaitListing = true }
                effects.append(effect)
            }
        }
    }

    /// Completes the oldest write that waits.
    mutating func completeWrite() {
        guard !waitingWrites.isEmpty else { return }
        let write = waitingWrites.removeFirst()
        store(write)
        step(.writeCompleted(sequence: write.sequence))
    }

    private mutating func store(_ write: RaftWrite) {
        var entries = disk.entries
        if let from = write.truncateFrom { entries.removeAll { $0.index >= from } }
        entries += write.entries
        disk = RaftStoredState(hardState: write.hardState ?? disk.hardState, stateSnapshot: disk.stateSnapshot, entries: entries)
    }

    /// Lets time pass in small steps, answering every listing.
    mutating func elapse(_ duration: Duration) {
        let end = time + duration
        while time < end {
            time = min(end, max(core.nextDeadline, time + .milliseconds(1)))
            step(.timePassed)
            answerListings()
        }
    }

    /// Answers the listings that the core has asked for.
    mutating func answerListings() {
        guard mayAwaitListing else { return }
        defer { mayAwaitListing = false }
        while let position = effects.firstIndex(where: { if case .listDomains = $0 { true } else { false } }) {
            guard case .listDomains(let number) = effects.remove(at: position) else { return }
            step(.domainsListed(domains, number: number))
        }
    }

    /// Removes and returns the operations that wait to be performed, oldest first.
    mutating func takeOperations() -> [(id: DomainOperationID, operation: DomainOperation)] {
        var taken: [(id: DomainOperationID, operation: DomainOperation)] = []
        effects.removeAll { effect in
            guard case .perform(let id, let operation) = effect else { return false }
            taken.append((id: id, operation: operation))
            return true
        }
        return taken
    }

    /// Submits a command, and returns its outcome.
    mutating func submit(_ command: PoolCommand, by principal: Principal = Self.admin) throws -> CommandOutcome {
        let client = ClientRequestID(nextClient)
        nextClient += 1
        step(.submit(client, command, principal: principal, reason: "", idempotency: nil))
        for effect in effects {
            if case .answerWrite(client, .outcome(let outcome, _)) = effect { return outcome }
        }
        throw NoAnswer()
    }

    struct NoAnswer: Error {}

    static func definition() throws -> MachineDefinition {
        MachineDefinition(
            name: try #require(VirtualMachineName("web01")), uuid: UniqueIdentifier(high: 5, low: 5), configuration: "name='web01'",
            requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(512), virtualCPUs: 1), preferredServers: [])
    }

    /// Creates and starts a virtual machine.
    mutating func startMachine() throws -> VirtualMachineID {
        guard case .done(.machine(let machine)) = try submit(.createMachine(try Self.definition())) else { throw NoAnswer() }
        _ = try submit(.startMachine(machine))
        return machine
    }

    func domain(_ machine: VirtualMachineID, _ state: DomainState, epoch: UInt64 = 1, number: UInt32 = 1) -> DomainReport {
        DomainReport(
            domain: number, name: "web01", uuid: UniqueIdentifier(high: 5, low: 5), state: state, memory: Mebibytes(512),
            ownership: DomainOwnership(pool: Self.pool, machine: machine, epoch: PlacementEpoch(epoch)))
    }

    func machine(_ id: VirtualMachineID) throws -> VirtualMachine { try #require(core.state.machines[id]) }
    var halts: [Message] { effects.compactMap { if case .halt(let message) = $0 { message } else { nil } } }
}
