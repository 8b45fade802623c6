import PoolModel
import RaftCore
import Testing

/// A packet on the network of a test pool.
struct Packet {
    let sender: ServerID
    let receiver: ServerID
    let message: Message
}

/// Several nodes in one thread. The test decides which messages arrive, which writes are synced, and what time it is.
///
/// The pool checks the properties of Raft's figure 3 at each event, and records each violation in `violations`.
struct Pool {
    var nodes: [ServerID: Node] = [:]
    var disks: [ServerID: Disk] = [:]
    var network: [Packet] = []
    var now = instant(0)
    var settings: RaftSettings
    /// The connections that deliver nothing, as sender and receiver.
    var cuts: Set<[ServerID]> = []
    /// Whether each write is synced at once.
    var syncsAtOnce = true
    /// The time of a sync while time passes. Nil if only the test syncs.
    var syncTime: Duration?
    /// The syncs under way, with the number of writes that each one makes durable.
    var syncs: [ServerID: (end: MonotonicInstant, count: Int)] = [:]
    /// The requests for entries from the disk. They are answered at the next sync.
    var diskReads: [ServerID: [(first: LogIndex, last: LogIndex)]] = [:]

    /// All entries that were ever applied, by index. They must be the same on all servers (state machine safety).
    var committed: [LogIndex: Entry] = [:]
    var lastCommitted = LogIndex.zero
    var leaders: [Term: ServerID] = [:]
    var violations: [String] = []
    /// The effects that the owners received, newest last.
    var answers: [(server: ServerID, effect: Effect)] = []
    /// The waiting reads, with the minimum index that a linearizable answer may have.
    var openReads: [RaftToken: (server: ServerID, least: LogIndex)] = [:]
    var openProposals: [RaftToken: ServerID] = [:]
    var nextToken: UInt64 = 1
    var starts: UInt64 = 0
    let seed: UInt64

    init(_ configuration: RaftConfiguration, extra: [UInt64] = [], settings: RaftSettings = RaftSettings(), seed: UInt64 = 1) {
        self.settings = settings
        self.seed = seed
        for member in configuration.members { add(member, .founding(configuration)) }
        for number in extra { add(server(number), .empty) }
    }

    /// Begins with these logs.
    init(stored: [UInt64: Stored], settings: RaftSettings = RaftSettings(), seed: UInt64 = 1) {
        self.settings = settings
        self.seed = seed
        for number in stored.keys.sorted() { add(server(number), stored[number] ?? .empty) }
    }

    var servers: [ServerID] { disks.keys.sorted() }
    var leader: ServerID? {
        servers.filter { nodes[$0]?.role == .leader }.max { (nodes[$0]?.term ?? .zero) < (nodes[$1]?.term ?? .zero) }
    }
    subscript(_ number: UInt64) -> Node { nodes[server(number)] ?? node(number) }

    mutating func add(_ server: ServerID, _ stored: Stored) {
        disks[server] = Disk(stored)
        start(server)
    }

    /// Starts a server with the contents of its disk.
    mutating func start(_ server: ServerID) {
        guard var stored = disks[server]?.stored else { return }
        stored.release(keeping: settings.entriesInMemory)
        starts += 1
        nodes[server] = Node(id: server, settings: settings, stored: stored, seed: seed &* 1_000 &+ starts, now: now)
    }

    /// Ends a server's process. Writes that were not synced are lost, and so are the requests of its clients.
    mutating func crash(_ server: ServerID) {
        nodes[server] = nil
        disks[server]?.crash()
        syncs[server] = nil
        diskReads[server] = nil
        openReads = openReads.filter { $0.value.server != server }
        openProposals = openProposals.filter { $0.value != server }
    }

    mutating func step(_ server: ServerID, _ input: RaftInput) {
        guard let effects = nodes[server]?.step(input, at: now) else { return }
        perform(effects, of: server)
        checkLeader(server)
    }

    /// Syncs the oldest writes of a server, and reports that to the server.
    mutating func sync(_ server: ServerID, _ count: Int = .max) {
        for read in diskReads.removeValue(forKey: server) ?? [] {
            step(server, .entriesRead(from: read.first, disks[server]?.read(from: read.first, through: read.last) ?? []))
        }
        guard let sequence = disks[server]?.sync(count) else { return }
        step(server, .writeCompleted(sequence: sequence))
    }

    mutating func deliver(_ packet: Packet) {
        guard !cuts.contains([packet.sender, packet.receiver]) else { return }
        step(packet.receiver, .received(packet.message, from: packet.sender))
    }

    /// Delivers in order until the network is quiet.
    mutating func settle(limit: Int = 100_000) {
        var count = 0
        while !network.isEmpty, count < limit {
            deliver(network.removeFirst())
            count += 1
        }
        if !network.isEmpty { violations.append("the network was not quiet after \(limit) messages") }
    }

    /// Lets time pass from deadline to deadline. All messages are delivered in between.
    mutating func elapse(_ milliseconds: Int64) {
        let end = now + .milliseconds(milliseconds)
        var count = 0
        while let due = nextDeadline, due <= end {
            count += 1
            guard count < 50_000 else { return violations.append("a deadline stays due: \(portrait)") }
            now = max(now, due)
            endSyncs()
            for server in servers { step(server, .timePassed) }
            settle()
        }
        now = end
    }

    var nextDeadline: MonotonicInstant? { (servers.compactMap { nodes[$0]?.nextDeadline } + syncs.values.map(\.end)).min() }

    /// Begins a sync of all waiting writes, unless the disk is busy. Later writes share the next sync.
    mutating func beginSync(_ server: ServerID) {
        guard let syncTime, syncs[server] == nil, let count = disks[server]?.pending.count, count > 0 else { return }
        syncs[server] = (now + syncTime, count)
    }

    private mutating func endSyncs() {
        for server in servers {
            guard let running = syncs[server], running.end <= now else { continue }
            syncs[server] = nil
            sync(server, running.count)
        }
    }

    /// Makes the server `number` start an election. Time passes only for this server.
    mutating func elect(_ number: UInt64) {
        now = now + settings.electionTimeoutMost + .milliseconds(1)
        step(server(number), .timePassed)
        settle()
    }

    mutating func cut(_ numbers: UInt64...) { for number in numbers { setCut(server(number), true) } }
    mutating func heal() { cuts = [] }

    private mutating func setCut(_ one: ServerID, _ isCut: Bool) {
        for other in servers where other != one {
            cuts.insert([one, other])
            cuts.insert([other, one])
        }
    }

    @discardableResult mutating func propose(_ text: String, at number: UInt64, size: Int = 10) -> RaftToken {
        let token = takeToken()
        openProposals[token] = server(number)
        step(server(number), .propose(letter(text), size: size, token: token))
        return token
    }

    @discardableResult mutating func read(at number: UInt64) -> RaftToken {
        let token = takeToken()
        openReads[token] = (server(number), lastCommitted)
        step(server(number), .readIndex(token: token))
        return token
    }

    @discardableResult mutating func change(to configuration: RaftConfiguration, at number: UInt64) -> RaftToken {
        let token = takeToken()
        openProposals[token] = server(number)
        step(server(number), .changeConfiguration(voters: configuration.voters, learners: configuration.learners, token: token))
        return token
    }

    mutating func takeToken() -> RaftToken {
        nextToken += 1
        return RaftToken(nextToken - 1)
    }

    /// Takes a snapshot of everything that a server has applied.
    mutating func compact(_ number: UInt64, bytes: Int = 64) {
        guard let node = nodes[server(number)], node.appliedIndex > node.stateSnapshotIndex else { return }
        step(server(number), .compact(index: node.appliedIndex, data: Self.state(at: node.appliedIndex, bytes: bytes)))
    }

    /// The substitute for an encoded state. Its bytes depend on the index.
    static func state(at index: LogIndex, bytes: Int) -> [UInt8] {
        (0..<bytes).map { UInt8(truncatingIfNeeded: index.number &+ UInt64($0)) }
    }

    func refusal(of token: RaftToken) -> RaftRefusal? {
        for (_, effect) in answers {
            if case .proposalRefused(token, let refusal) = effect { return refusal }
            if case .readRefused(token, let refusal) = effect { return refusal }
        }
        return nil
    }

    func readIndex(of token: RaftToken) -> LogIndex? {
        for case (_, .readReady(token, let index)) in answers { return index }
        return nil
    }
}
