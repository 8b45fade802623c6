import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine
import RaftCore

/// The log of a small pool, and the part of it that a storage would keep.
actor FakePast: PastPort {
    private(set) var entries: [RaftEntry] = []
    /// The state after each entry. The first one is the state before the first entry.
    private(set) var states = [PoolState()]
    /// The sorted indexes of the snapshots. The history begins with the first one, or at 0 without snapshots.
    private let stateSnapshots: [UInt64]
    private let pieceSize: Int
    /// The number of replays that began at a snapshot or at the start of the log.
    private(set) var beginnings = 0
    private var failure: PastError?
    private var isHeldUp = false
    private var heldUp: [CheckedContinuation<Void, Never>] = []

    init(stateSnapshots: [UInt64] = [], pieceSize: Int = 3) throws {
        self.stateSnapshots = stateSnapshots
        self.pieceSize = pieceSize
        entries.append(RaftEntry(index: LogIndex(1), term: Term(1), content: .noOperation, size: 0))
        states.append(states[0])
        states[1].skip(to: LogIndex(1))
        for command in try Self.commands() {
            let index = LogIndex(UInt64(states.count))
            entries.append(RaftEntry(index: index, term: Term(1), content: .command(command), size: 10))
            var state = states[states.count - 1]
            _ = state.apply(command, at: index)
            states.append(state)
        }
    }

    func fail(_ failure: PastError?) { self.failure = failure }
    /// Replaces the last entry, as a new master does.
    func replaceLastEntry() {
        entries[entries.count - 1] = RaftEntry(index: LogIndex(UInt64(entries.count)), term: Term(2), content: .noOperation, size: 0)
    }
    func holdUp() { isHeldUp = true }
    var isAnyoneHeldUp: Bool { !heldUp.isEmpty }

    func letGo() {
        isHeldUp = false
        heldUp.forEach { $0.resume() }
        heldUp = []
    }

    func pastBeginning(before index: LogIndex) async throws(PastError) -> PastBeginning {
        beginnings += 1
        if isHeldUp { await withCheckedContinuation { heldUp.append($0) } }
        if let failure { throw failure }
        let first = LogIndex(max(1, stateSnapshots.first ?? 0))
        guard index >= first else { throw .notKept(first: first) }
        guard let base = stateSnapshots.last(where: { $0 <= index.number }) else { return PastBeginning(stateSnapshot: nil, first: first) }
        let stateSnapshot = StateSnapshot(
            index: LogIndex(base), term: Term(1), configuration: RaftConfiguration(voters: [ServerID(1)]), data: [UInt8(base)])
        return PastBeginning(stateSnapshot: stateSnapshot, first: first)
    }

    func pastEntries(after base: LogIndex, through last: LogIndex) async throws(PastError) -> [RaftEntry] {
        if let failure { throw failure }
        return Array(entries[Int(base.number)..<min(Int(last.number), Int(base.number) + pieceSize)])
    }

    /// Ten commands, one second apart: a pool is founded, and its operator sets tags on a virtual machine.
    private static func commands() throws -> [PoolEntry] {
        let digest = SHA256Digest(bytes: [UInt8](repeating: 1, count: 32))
        guard let digest, let name = ServerName("alpha"), let machine = VirtualMachineName("web"), let key = TagKey("k") else {
            throw Unexpected()
        }
        let server = NewServer(
            name: name, peerAddress: "a:1", apiAddress: "a:2", roles: .all, key: digest, storage: UniqueIdentifier(high: 1, low: 1))
        let foundation = PoolFoundation(
            pool: UniqueIdentifier(high: 7, low: 7), name: "test", authority: digest, founder: server,
            account: AccountDefinition(name: "root", role: .administrator, token: digest))
        let definition = MachineDefinition(
            name: machine, uuid: UniqueIdentifier(high: 2, low: 2), configuration: "",
            requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(64), virtualCPUs: 1), preferredServers: [])
        let tags = (0..<7).map { PoolCommand.putTag(VirtualMachineID(1), key: key, value: "\($0)") }
        let refused = PoolCommand.startMachine(VirtualMachineID(99))
        let root = Principal.operator(name: "root", account: AccountID(2), token: nil)
        return ([.createPool(foundation), .createMachine(definition), refused] + tags).enumerated().map { position, command in
            PoolEntry(
                command: command, principal: position == 0 ? .server(ServerID(1)) : root,
                proposedAt: PoolTime(milliseconds: Int64(position + 1) * 1_000), reason: "reason \(position)")
        }
    }

    struct Unexpected: Error {}
}

/// Returns a stored state. The only byte of the snapshot is its index.
struct FakeDecoder: PoolCoding {
    let states: [PoolState]
    let newestFormat = 1

    func bytes(of entry: PoolEntry) -> [UInt8] { [] }
    func bytes(of entry: RaftEntry) -> [UInt8] { [] }
    func bytes(of parts: PoolStateParts) -> [UInt8] { [] }

    func decode(_ data: [UInt8]) throws(PoolStateDecodingError) -> PoolState {
        guard let index = data.first.map(Int.init), states.indices.contains(index) else {
            throw PoolStateDecodingError(message: "It is damaged. Repair it.")
        }
        return states[index]
    }
}
