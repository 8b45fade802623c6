import Placement
import PoolModel
import PoolStateMachine

/// Measures the state machine without network and disk: the placement in a very large pool, and a write in a small and in a large pool.
///
/// `make bench` runs it. It prints one line of JSON.
@main
struct CoreBenchmark {
    static func main() throws {
        let large = try LargePool(servers: 1_000, machines: 20_000)
        let placement = try large.placement(runs: 200)
        let write10 = try LargePool(servers: 3, machines: 10).write(runs: 20_000)
        let write10000 = try LargePool(servers: 3, machines: 10_000).write(runs: 20_000)
        let room = try LargePool(servers: 64, machines: 2_000).room(runs: 21)
        print(
            """
            {"room_microseconds": \(room), "place_microseconds": \(placement), "write_microseconds_10_machines": \(write10), \
            "write_microseconds_10000_machines": \(write10000)}
            """)
    }
}

/// A pool whose machines run, spread over its servers.
struct LargePool {
    private var state: PoolState
    private static let admin = Principal.operator(name: "root", account: AccountID(1), token: nil)

    struct Unexpected: Error {}

    init(servers: Int, machines: Int) throws {
        var founded = PoolState()
        let founding = PoolFoundation(
            pool: UniqueIdentifier(high: 1, low: 1), name: "large", authority: try Self.digest(1), founder: try Self.server(1),
            account: AccountDefinition(name: "root", role: .administrator, token: try Self.digest(2)))
        _ = founded.apply(Self.entry(.createPool(founding)), at: LogIndex(1))
        var parts = founded.parts
        parts.servers = try (1...servers).map { number in
            var server = Server(id: ServerID(UInt64(number)), try Self.server(number))
            server.facts = Self.facts
            server.session = SessionNumber(1)
            server.isSessionOpen = true
            return server
        }
        parts.machines = try (1...machines).map { number in
            let id = VirtualMachineID(UInt64(number))
            var machine = VirtualMachine(id: id, try Self.definition(number), preferredServers: [])
            let server = ServerID(UInt64(number % servers + 1))
            machine.phase = .placed(
                MachinePlacement(server: server, epoch: PlacementEpoch(1), session: SessionNumber(1), domain: .running))
            machine.placement?.protection = .on
            machine.epoch = PlacementEpoch(1)
            return machine
        }
        parts.nextServer = UInt64(servers + 1)
        parts.nextMachine = UInt64(machines + 1)
        state = try PoolState(restoring: parts)
    }

    /// The median time in microseconds in which the server for one more machine is chosen.
    func placement(runs: Int) throws -> Int {
        let machine = VirtualMachine(id: VirtualMachineID(1_000_000), try Self.definition(1_000_000), preferredServers: [])
        return try Self.median(runs) {
            guard state.decidePlacement(for: machine).chosen != nil else { throw Unexpected() }
        }
    }

    /// The median time in microseconds in which the failure of each server is played. Half of the machines are in rules of four.
    func room(runs: Int) throws -> Int {
        var state = state
        for first in stride(from: 1, to: state.machines.count / 2, by: 4) {
            guard let name = RuleName("rule-\(first)") else { throw Unexpected() }
            let rule = RuleDefinition(
                name: name, kind: .antiAffinity, strength: first % 8 == 1 ? .hard : .soft,
                machines: (first..<first + 4).compactMap { VirtualMachineName("vm-\($0)") }, tags: [])
            guard case .done = state.apply(Self.entry(.createRule(rule)), at: state.appliedIndex.next).outcome else { throw Unexpected() }
        }
        return try Self.median(runs) {
            let room = state.roomForOneFailure()
            guard room.hasRoom, room.servers.allSatisfy({ !$0.protected.isEmpty }) else { throw Unexpected() }
        }
    }

    /// The median time in microseconds in which 100 tags are written, divided by 100.
    func write(runs: Int) throws -> Double {
        var state = state
        guard let key = TagKey("load"), let name = VirtualMachineName("vm-7") else { throw Unexpected() }
        var value = 0
        let time = try Self.median(runs / 100) {
            for _ in 0..<100 {
                value += 1
                let entry = Self.entry(.machine(.named(name), .putTag(key, "value \(value)")))
                guard case .done = state.apply(entry, at: state.appliedIndex.next).outcome else { throw Unexpected() }
            }
        }
        return Double(time) / 100
    }

    private static func median(_ runs: Int, _ body: () throws -> Void) rethrows -> Int {
        let clock = ContinuousClock()
        let times = try (0..<runs).map { _ in try clock.measure(body) }.sorted()
        return Int(times[runs / 2] / .microseconds(1))
    }

    // MARK: Values

    private static func entry(_ command: PoolCommand) -> PoolEntry {
        PoolEntry(command: command, principal: admin, proposedAt: PoolTime(milliseconds: 1))
    }

    private static func digest(_ byte: UInt8) throws -> SHA256Digest {
        guard let digest = SHA256Digest(bytes: Array(repeating: byte, count: 32)) else { throw Unexpected() }
        return digest
    }

    private static func server(_ number: Int) throws -> NewServer {
        guard let name = ServerName("xen\(number)") else { throw Unexpected() }
        return NewServer(
            name: name, peerAddress: "\(name):8899", apiAddress: "\(name):4443", roles: .all, key: try digest(3),
            storage: UniqueIdentifier(high: 2, low: UInt64(number)))
    }

    private static let facts = ServerFacts(
        totalMemory: Mebibytes(262_144), reservedMemory: Mebibytes(2_048), processors: 64,
        cards: ["eth0", "eth1"].map { NetworkInterfaceCard(name: $0, speed: KilobitsPerSecond(10_000_000)) },
        bridges: [NetworkBridge(name: "lan", cards: ["eth0"]), NetworkBridge(name: "dmz", cards: ["eth1"])],
        storageRoots: [StorageRoot(path: "/OVS", isShared: true, capacity: Mebibytes(1_000_000))], domainTypes: DomainType.allCases,
        hypervisor: "4.17")

    private static func definition(_ number: Int) throws -> MachineDefinition {
        guard let name = VirtualMachineName("vm-\(number)") else { throw Unexpected() }
        return MachineDefinition(
            name: name, uuid: UniqueIdentifier(high: 3, low: UInt64(number)), configuration: "name = '\(name)'",
            requirements: MachineRequirements(
                domainType: .pvh, memory: Mebibytes(2_048 + number % 4 * 1_024), virtualCPUs: 1 + number % 4,
                interfaces: [InterfaceRequirement(bridge: "lan", rate: KilobitsPerSecond(10_000))],
                disks: [MachineDisk("/OVS/running_pool/\(name)/System.img")]), preferredServers: [])
    }
}
