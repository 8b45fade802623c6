import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@Suite("Networks are the same after decoding") struct NetworkRoundTripTests {
    private let name: NetworkName
    private let (address, rule, range): (IPAddress, FirewallRule, AddressRange)
    private var definition: MachineDefinition
    private var port: PortObservation

    init() throws {
        (name, address) = (try #require(NetworkName("shop")), try #require(IPAddress("fd00::1")))
        (rule, range) = (try #require(FirewallRule("udp:1-9:10.0.0.0/8")), try #require(AddressRange("fd00::5-9/64")))
        var interface = InterfaceRequirement(bridge: "shop", rate: .zero, address: 2)
        interface.settings = InterfaceSettings(
            addresses: [StaticAddress(address, prefixLength: 64, gateway: address)], sharedAddresses: [address], isTrusted: true)
        interface.settings.parkedAddresses = [StaticAddress(address, prefixLength: 48)]
        interface.settings.setsOwnAddress = true
        interface.settings.isUnplugged = true
        interface.settings.vlans = ["a"]
        interface.settings.needsLease = true
        definition = MachineDefinition(
            name: try #require(VirtualMachineName("networked")), uuid: UniqueIdentifier(high: 43, low: 43), configuration: "",
            requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(1), virtualCPUs: 1, interfaces: [interface]),
            preferredServers: [])
        var settings = CloudInit(hostName: "a")
        settings.user = "b"
        settings.keys = ["c"]
        settings.nameServers = [address]
        settings.searchDomains = ["example.org"]
        settings.userData = [0, 255]
        settings.networkConfig = [1, 254]
        (definition.cloudInit, definition.firewall) = (settings, [rule])
        port = PortObservation(address: 2, isFiltered: true, seen: [address], dropped: Forgery.allCases)
        port.leased = [HeldAddress(address, in: "xenbr0")]
    }

    @Test("every command")
    mutating func commands() throws {
        var change = NetworkChange()
        var interface = InterfaceChange(of: 2)
        var settings = CloudInitChange()
        change.mtu = 9_000
        change.isForEveryone = false
        change.answersDHCP = false
        change.ranges = [range]
        change.gateways = []
        change.nameServers = [address]
        change.searchDomains = ["example.org"]
        (change.groups.removed, change.firewall) = ([.numbered(GroupID(3))], ListChange(clears: true, added: [rule], removed: [rule]))
        interface.addresses = []
        interface.sharedAddresses.added = [address]
        interface.isTrusted = false
        interface.setsOwnAddress = false
        interface.isUnplugged = true
        interface.vlans = []
        interface.removesGateways = true
        interface.hasNoGateway = false
        definition.requirements.interfaces[0].settings.hasNoGateway = true
        change.excluded = [try #require(AddressSpan("fd00::6"))]
        (settings.keys, settings.userData) = ([], [])
        settings.searchDomains = []
        settings.networkConfig = []
        definition.requirements.interfaces[0].vlan = 20
        definition.requirements.interfaces[0].isRestored = true
        let requests: [GuestRequest] = [
            .changeInterface(interface), .changeInterface(InterfaceChange(of: 2)), .changeFirewall(change.firewall), .changeCloudInit(nil),
            .changeCloudInit(settings), .changeCloudInit(CloudInitChange()),
        ]
        let networks: [NetworkCommand] = [
            .create(name, .private, NetworkChange()), .create(name, .bridge(name), change),
            .create(name, .vlan(4_094, uplink: name), change),
            .change(name, change), .delete(name), .report(server: ServerID(1), [port], restoredFilters: 3),
        ]
        let others: [PoolCommand] = [
            .createMachine(definition), .account(.named("a"), .changeKeys(ListChange(added: ["a"], removed: ["b"]))),
        ]

        for command in others + networks.map(PoolCommand.network) + requests.map({ .machine(.named(definition.name), .guest($0)) }) {
            let entry = PoolEntry(command: command, principal: .server(ServerID(3)), proposedAt: .zero)
            let raft = RaftEntry(index: LogIndex(1), term: Term(1), content: .command(entry), size: WirePoolCoding().size(of: entry))

            #expect(try WireEntryCoding().decode(WireEntryCoding().record(raft)) == raft, "\(command)")
        }
    }

    @Test("the state")
    func state() throws {
        var parts = try WireRoundTripTests.busyState().parts
        var network = Network(id: NetworkID(4), name: name, kind: .vlan(20, uplink: name))
        network.groups = [GroupID(3)]
        network.isForEveryone = true
        network.ranges = [range]
        network.ranges[0].excluded = [try #require(AddressSpan("fd00::6-7"))]
        network.changedAt = LogIndex(9)
        network.ranges[0].gateway = address
        network.nameServers = [address]
        network.searchDomains = ["example.org"]
        network.firewall = [rule]
        network.barredPorts = [2, 5]
        (parts.networks, parts.releasedAddresses) = (NetworkTable([network], nextNumber: 7), [HeldAddress(address, in: "gone")])
        var machine = VirtualMachine(id: VirtualMachineID(parts.nextMachine), definition, preferredServers: [])
        (machine.ports, machine.portsChangedAt) = ([port], LogIndex(8))
        parts.machines.append(machine)
        parts.nextMachine += 1
        parts.accounts[0].keys = ["a"]
        let bridge = NetworkBridge(name: "gone", cards: [], isNetwork: true)
        parts.servers[0].facts = WireSamples.facts.offering([bridge], except: [NetworkFault(network: name, cause: "No.")])
        parts.servers[0].facts?.tunnelKey = [UInt8](1...32)
        let state = try PoolState(restoring: parts)

        #expect(try WireStateSnapshotCoding().decode(WireStateSnapshotCoding().record(state)).parts == state.parts)
    }
}
