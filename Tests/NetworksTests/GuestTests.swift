import AgentCore
import AgentPorts
import Logging
import NetworkPorts
import PoolModel
import PoolStateMachine
import Synchronization
import Testing
import VMConfigFile

@testable import Networks

/// A server that records all calls, and a pool whose state never changes.
private final class Recorder: NetworkPort, SeedPort, HypervisorPort, PoolGateway {
    let state: PoolState
    let failure: String?
    let filters = Mutex<[PortFilter]>([])
    let seeds = Mutex<[Seed]>([])
    /// With the number of filters that were stored before each operation.
    let operations = Mutex<[(operation: DomainOperation, filters: Int)]>([])

    init(_ state: PoolState, failure: String? = nil) { (self.state, self.failure) = (state, failure) }

    var script: String? { "/hook" }
    func keep(_ plan: NetworkPlan) -> [NetworkState] {
        plan.networks.map { network in failure.map { .failed(cause: $0) } ?? .ready(bridge: network.device, cards: ["eth0"], isNew: false) }
    }
    func tunnelKey() -> [UInt8]? { [UInt8](repeating: 7, count: NetworkLimits.tunnelKeyBytes) }
    func prepare(_ ports: [PortFilter]) { filters.withLock { $0 += ports } }
    func watch(_ ports: [PortFilter]) -> PortSurvey { PortSurvey() }
    func announce(_ ports: [PortFilter]) {}
    func send(_ probe: NetworkProbe, in network: Network) {}
    func heard(_ addresses: [UInt64], in network: Network) -> [UInt64] { [] }

    func write(_ seed: Seed) -> String {
        seeds.withLock { $0.append(seed) }
        return "/seed"
    }
    func keep(only machines: Set<UniqueIdentifier>) {}

    func perform(_ operation: DomainOperation) -> DomainOperationResult {
        operations.withLock { $0.append((operation, filters.withLock { $0.count })) }
        return .done
    }
    func receive(_ domain: DomainSpecification, _ transfer: DomainTransfer, from stream: any TransferStream) -> DomainOperationResult {
        .done
    }
    func send(_ domain: UInt32, _ transfer: DomainTransfer, to stream: any TransferStream) -> DomainOperationResult { .done }
    func facts() -> ServerFacts {
        ServerFacts(
            totalMemory: .zero, reservedMemory: .zero, processors: 1, cards: [],
            bridges: ["xenbr0", "ovmbr1"].map { NetworkBridge(name: $0, cards: []) }, storageRoots: [], domainTypes: [], hypervisor: "")
    }
    func listDomains() -> [DomainReport] { [] }
    func domainRestorer() -> DomainRestorer? { nil }
    func usage() -> [DomainUsage] { [] }
    func bootIdentifier() -> UniqueIdentifier { UniqueIdentifier(high: 0, low: 0) }
    func hardwareIdentifier() -> UniqueIdentifier? { nil }
    func changes() -> AsyncStream<Void> { AsyncStream { $0.finish() } }

    func context() -> AnswerContext {
        AnswerContext(
            answeredBy: ServerID(1), mastership: MastershipStatus(isMaster: true, master: nil, term: Term(1)), index: .zero, age: nil)
    }
    func read<Value: Sendable>(_ consistency: ReadConsistency, _ body: @escaping @Sendable (PoolState, AnswerContext) -> Value)
        -> GatewayRead<Value>
    {
        .value(body(state, context()), context())
    }
    func write(_ command: PoolCommand, principal: Principal, reason: String, idempotency: IdempotencyKey?, expected: LogIndex?)
        -> GatewayWrite
    {
        GatewayWrite(answer: .notTaken(cause: .empty), context: context())
    }
    func rehearse(_ entry: PoolEntry) -> GatewayRead<PoolRefusal?> { .value(nil, context()) }
    func size(of entry: PoolEntry) -> Int { 0 }
    func taskProgress() -> [TaskProgress] { [] }
    func appliedIndexes() -> AsyncStream<LogIndex> { AsyncStream { $0.finish() } }
    func transferMastership(to target: ServerID?) {}
}

@Suite("What a guest gets before its domain is built") struct GuestTests {
    private let state: PoolState
    private let specification: DomainSpecification

    /// A machine with a fixed address in the VLAN `shop`, DHCP on `xenbr0`, and a third interface with a script of its own.
    init() throws {
        var network = Network(
            id: NetworkID(1), name: try #require(NetworkName("shop")), kind: .vlan(20, uplink: try #require(NetworkName("b"))))
        (network.ranges, network.firewall) = ([try #require(AddressRange("10.0.20.50-60/24"))], [try #require(FirewallRule("tcp:22"))])
        network.ranges[0].gateway = IPAddress("10.9.9.9")
        var interfaces = zip(["shop", "xenbr0", "shop"], 2...).map { InterfaceRequirement(bridge: $0, rate: .zero, address: $1) }
        interfaces[0].settings.addresses = [try #require(StaticAddress("10.0.20.50/24"))]
        var definition = MachineDefinition(
            name: try #require(VirtualMachineName("web")), uuid: UniqueIdentifier(high: 1, low: 1),
            configuration: "name = 'web'\nvif = ['vlan=20', 'script=vif-bridge', 'bridge=shop,script=own']\n",
            requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(64), virtualCPUs: 1, interfaces: interfaces),
            preferredServers: [])
        (definition.cloudInit, definition.firewall) = (CloudInit(for: definition.name), [try #require(FirewallRule("tcp:443"))])
        var parts = PoolStateParts()
        parts.networks = NetworkTable([network], nextNumber: 2)
        parts.nextMachine = 2
        parts.machines = [VirtualMachine(id: VirtualMachineID(1), definition, preferredServers: [])]
        state = try PoolState(restoring: parts)
        specification = DomainSpecification(
            ownership: DomainOwnership(pool: definition.uuid, machine: VirtualMachineID(1), epoch: PlacementEpoch(1)),
            name: definition.name,
            uuid: definition.uuid, configuration: definition.configuration, requirements: definition.requirements)
    }

    /// Starts the machine after the keeper's first look at the networks.
    private func start(on server: Recorder) async throws -> (result: DomainOperationResult, facts: ServerFacts) {
        let keeper = NetworkKeeper(on: ServerID(1), stored: state, host: server, log: Logger(label: "test"))
        let hypervisor = NetworkedHypervisor(server, keeper: keeper, host: server, seeds: server)
        hypervisor.connect(to: server)
        await Task { await keeper.run(in: server) { withUnsafeCurrentTask { $0?.cancel() } } }.value
        return (await hypervisor.perform(.createPaused(specification)), try await hypervisor.facts())
    }

    @Test("the filters are stored first, and the hypervisor gets this server's bridges, the hook and the seed image")
    func rewrites() async throws {
        let server = Recorder(state)

        let (result, facts) = try await start(on: server)

        let call = try #require(server.operations.withLock { $0.first })
        guard case .createPaused(let built) = call.operation else { return #expect(Bool(false), "\(call)") }
        let settings = try DomainConfigurationText.parse(built.configuration, file: "vm.cfg").settings
        let filter = try #require(server.filters.withLock { $0.first })
        #expect(result == .done && call.filters == 2 && facts.bridges.map(\.name) == ["shop", "xenbr0"])
        #expect(facts.ownBridges == ["xenbr0"])
        #expect(facts.tunnelKey == server.tunnelKey())
        #expect(
            settings.interfaces.map { [$0.bridge, $0.script, $0.vlan] } == [
                ["ovmbr1", "/hook", nil], ["xenbr0", "/hook", nil], ["ovmbr1", "own", nil],
            ])
        #expect(settings.disks.map { [$0.virtualDevice, $0.target] } == [["xvdz", "/seed"]] && settings.disks.first?.access == .read)
        #expect(filter.own.map(\.description) == ["10.0.20.50"] && filter.firewall.map(\.description) == ["tcp:22", "tcp:443"])
        #expect(filter.forbidden.map(\.lowerBound.description) == ["10.9.9.9", "10.0.20.50"])
        #expect(filter.lease?.address == filter.own.first && filter.lease?.mtu == 1_500)
        #expect(server.filters.withLock { $0.last?.lease } == nil)
    }

    @Test("each interface of the seed has its own address, and the gateway of its network")
    func seeds() async throws {
        let server = Recorder(state)

        _ = try await start(on: server)

        let interfaces = try #require(server.seeds.withLock { $0.first }).interfaces
        #expect(interfaces.map { $0.addresses.map(\.description) } == [["10.0.20.50/24"], [], []])
        #expect(interfaces.map(\.usesDHCP) == [false, true, true] && interfaces.map(\.mtu) == [1_500, nil, 1_500])
        #expect(interfaces[0].addresses[0].gateway?.description == "10.9.9.9")
    }

    @Test("each port has the limit of its machine, and its VLANs have none of their own")
    func limitsPorts() {
        var machine = state.parts.machines[0]
        machine.configuration = "name = 'web'; memory = 64; vif_mbit_per_second = 30"
        machine.requirements.interfaces[1].settings.vlans = ["shop"]
        var plan = GuestPlan(state)

        let filters = machine.requirements.interfaces.compactMap { plan.filter(of: $0, machine) }

        #expect(filters.map(\.megabitsPerSecond) == [30, 30, 30])
        #expect(filters[1].vlans.values.map(\.megabitsPerSecond) == [nil])
    }

    @Test("only one interface of a guest gets a gateway by DHCP: the first that has one and is plugged in")
    func givesOneDefaultRoute() throws {
        var machine = state.parts.machines[0]
        machine.requirements.interfaces[2].settings.addresses = [try #require(StaticAddress("10.0.20.51/24"))]
        var plan = GuestPlan(state)
        func routed() -> [Bool] { machine.requirements.interfaces.map { plan.filter(of: $0, machine)?.lease?.gateway != nil } }

        #expect(routed() == [true, false, false])
        machine.requirements.interfaces[0].settings.isUnplugged = true
        #expect(routed()[2])
        machine.requirements.interfaces[0].settings.isUnplugged = false
        machine.requirements.interfaces[0].settings.hasNoGateway = true
        #expect(routed() == [false, false, true])
        #expect(plan.seed(of: machine)?.interfaces.map { $0.addresses.first?.gateway != nil } == [false, false, true])
    }

    @Test("a filter has the recorded leases of its own network, and is closed towards a network that the machine has lost")
    func followsRecords() throws {
        var parts = state.parts
        var network = parts.networks.all[0]
        network.barredPorts = [2, 3]
        parts.networks = NetworkTable([network], nextNumber: 2)
        var port = PortObservation(address: 3, isFiltered: true)
        port.leased = [HeldAddress(IPAddress(.v4, 0x0A00_0005), in: "xenbr0"), HeldAddress(IPAddress(.v4, 0x0A00_0001), in: "xenbr1")]
        parts.machines[0].ports = [port]
        parts.machines[0].requirements.interfaces[1].settings.needsLease = true
        parts.machines[0].requirements.interfaces[1].settings.vlans = ["shop"]
        var plan = GuestPlan(try PoolState(restoring: parts))

        let filters = parts.machines[0].requirements.interfaces.compactMap { plan.filter(of: $0, parts.machines[0]) }

        #expect(filters.map { $0.leased?.map(\.description) } == [nil, ["10.0.0.5"], nil])
        #expect(filters.map(\.isUnplugged) == [true, false, false])
        #expect(filters[1].vlans[20]?.isUnplugged == true)
    }

    @Test("a network that is not ready is no bridge of the server, and no domain is built in it")
    func refusesUnready() async throws {
        let server = Recorder(state, failure: "No card.")

        let (result, facts) = try await start(on: server)

        #expect(result != .done && server.operations.withLock { $0.isEmpty })
        #expect(facts.bridges.map(\.name) == ["xenbr0"] && facts.networkFaults.map(\.cause) == ["No card."])
    }

    @Test("a guest that changes its address all day causes few entries, and does not delay the report of another guest")
    func pacesReports() {
        var pace = ReportPace()
        let (start, ports) = (ContinuousClock.now, [2, 4].map { PortObservation(address: $0, isFiltered: true) })

        let count = (0..<86_400).count { !pace.due(of: [ports[0]], among: [2, 4], at: start + .seconds($0)).isEmpty }

        #expect(count < 160 && pace.due(of: ports, among: [2, 4], at: start + .seconds(86_400)).contains(ports[1]))
    }
}
