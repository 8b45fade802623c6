import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine
import Synchronization
import Testing

/// A real state with one server and one LUN, and storage that records its activations.
final class LUNScene: PoolGateway, VolumePort {
    struct Facts {
        var state = PoolState()
        /// The state for stale reads, if the server lags behind.
        var staleState: PoolState?
        /// The numbers of the next writes and linearizable reads that reach no master.
        var lostWrites = 0
        var lostReads = 0
        /// The results of the next activations.
        var failures: [VolumeError] = []
        var uses: [VolumeUse] = []
        /// Whether an activation waits for its cancellation.
        var hangs = false
        var secrets: any SecretPort = NoSecretKey()
        var connections: [StorageConnection] = []
    }

    static let server = ServerID(1)
    static let place = RepositoryPlace(kind: .san, location: "36a", identity: UniqueIdentifier(high: 6, low: 6))
    private static let sighting = RepositorySighting(
        identity: place.identity, capacity: Mebibytes(100_000), free: Mebibytes(100_000), canClone: false)

    let facts = Mutex(Facts())

    var state: PoolState { facts.withLock { $0.state } }
    var uses: [VolumeUse] { facts.withLock { $0.uses } }
    var lock: RepositoryLock? { state.repositories.values.first?.lock }

    init() throws {
        let id = LoopScene.pool
        let digest = try #require(SHA256Digest(bytes: Array(repeating: 1, count: 32)))
        let founder = NewServer(
            name: try #require(ServerName("alpha")), peerAddress: "alpha:1", apiAddress: "alpha:2", roles: .all, key: digest, storage: id)
        let account = AccountDefinition(name: "admin", role: .administrator, token: digest)
        let foundation = PoolFoundation(pool: id, name: "p", authority: digest, founder: founder, account: account)
        apply(.createPool(foundation), by: .server(Self.server))
        let hello = ServerHello(
            server: Self.server, session: SessionNumber(1), boot: id, run: id, storage: id, hardware: nil,
            formatVersion: PoolCommand.newestFormat, agentVersion: "1", facts: FakeHypervisor.serverFacts, unmanagedDomains: [])
        apply(.hello(hello), by: .server(Self.server))
        var definition = RepositoryDefinition(name: try #require(RepositoryName("lun")), place: Self.place)
        definition.source = StorageSource(address: "san:36a")
        try finish(.addRepository(definition), with: StorageFindings())
        let seeing = FakeHypervisor.serverFacts.seeing([Self.sighting])
        apply(.serverFacts(server: Self.server, session: SessionNumber(1), seeing), by: .server(Self.server))
    }

    @discardableResult
    func apply(_ command: PoolCommand, by principal: Principal = .root(LUNScene.server)) -> CommandOutcome {
        let entry = PoolEntry(command: command, principal: principal, proposedAt: PoolTime(milliseconds: 1))
        let outcome = facts.withLock { $0.state.apply(entry, at: $0.state.appliedIndex.next).outcome }
        if case .refused(let refusal) = outcome { Issue.record("\(refusal)") }
        return outcome
    }

    private func finish(_ command: PoolCommand, with findings: StorageFindings, in session: SessionNumber = SessionNumber(1)) throws {
        guard case .done(.task(let job)) = apply(command) else { throw FakePast.Unexpected() }
        apply(.storageReported(job, server: Self.server, session: session, attempt: 1, .done(findings)), by: .server(Self.server))
    }

    /// Makes a machine with a disk on the LUN, and places it.
    func startMachine(in session: SessionNumber = SessionNumber(1)) throws -> DomainSpecification {
        let repository = try #require(state.repositories.values.first)
        let disk = VolumeDefinition(
            name: try #require(VolumeName("web")), kind: .disk, repository: .numbered(repository.id), origin: .empty(Mebibytes(100)))
        try finish(.createVolume(disk), with: StorageFindings(size: Mebibytes(100)), in: session)
        let disks = state.volumes.values.map { MachineDisk(Self.place.path(of: $0.file)) }
        let definition = MachineDefinition(
            name: try #require(VirtualMachineName("web")), uuid: UniqueIdentifier(high: 5, low: 5), configuration: "name='web'",
            requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(512), virtualCPUs: 1, disks: disks), preferredServers: [])
        guard case .done(.machine(let id)) = apply(.createMachine(definition)) else { throw FakePast.Unexpected() }
        apply(.startMachine(id))
        let placement = try #require(state.machines[id]?.placement)
        return DomainSpecification(
            ownership: DomainOwnership(pool: LoopScene.pool, machine: id, epoch: placement.epoch), name: definition.name,
            uuid: definition.uuid, configuration: definition.configuration, requirements: definition.requirements)
    }

    // MARK: The pool

    var secrets: any SecretPort { facts.withLock { $0.secrets } }

    func context() -> AnswerContext {
        AnswerContext(
            answeredBy: Self.server, mastership: MastershipStatus(isMaster: true, master: Self.server, term: Term(1)), index: .zero,
            age: nil)
    }

    func read<Value: Sendable>(_ consistency: ReadConsistency, _ body: @escaping @Sendable (PoolState, AnswerContext) -> Value)
        -> GatewayRead<Value>
    {
        let seen = facts.withLock { facts -> PoolState? in
            if consistency == .stale { return facts.staleState ?? facts.state }
            guard facts.lostReads > 0 else { return facts.state }
            facts.lostReads -= 1
            return nil
        }
        guard let seen else { return .refused(cause: .empty, context()) }
        return .value(body(seen, context()), context())
    }

    func write(_ command: PoolCommand, principal: Principal, reason: String, idempotency: IdempotencyKey?, expected: LogIndex?)
        -> GatewayWrite
    {
        guard facts.withLock({ $0.lostWrites }) == 0 else {
            facts.withLock { $0.lostWrites -= 1 }
            return GatewayWrite(answer: .unknown(cause: .empty), context: context())
        }
        let outcome = apply(command, by: principal)
        return GatewayWrite(answer: .outcome(outcome, index: state.appliedIndex), context: context())
    }

    func rehearse(_ entry: PoolEntry) -> GatewayRead<PoolRefusal?> { .value(nil, context()) }
    func size(of entry: PoolEntry) -> Int { 0 }
    func taskProgress() -> [TaskProgress] { [] }
    func appliedIndexes() -> AsyncStream<LogIndex> { AsyncStream { $0.finish() } }
    func transferMastership(to target: ServerID?) {}

    // MARK: The storage

    func connect(_ connection: StorageConnection) async throws(ConnectionFailure) { facts.withLock { $0.connections.append(connection) } }

    func activate(_ volume: VolumePlace, for use: VolumeUse) async throws(VolumeError) {
        facts.withLock { $0.uses.append(use) }
        if facts.withLock({ $0.hangs }) {
            do { try await Task.sleep(for: .seconds(3_600)) } catch { throw VolumeError(.interrupted, "cancelled") }
        }
        if let failure = facts.withLock({ $0.failures.popLast() }) { throw failure }
    }

    func perform(
        _ operation: StorageOperation, as attempt: StorageAttempt, progress: @escaping @Sendable (Int) -> Void
    ) async -> StorageOperationResult { .cancelled }

    func sightings(of places: [RepositoryPlace]) async -> [RepositorySighting] { [Self.sighting] }
    func received(for job: TaskID) async -> Int64? { nil }
    func receive(_ bytes: [UInt8], at offset: Int64, for job: TaskID) async throws(VolumeError) -> Int64 { offset }
    func files(in place: RepositoryPlace) async throws(VolumeError) -> [StoredFile] { [] }
}
