import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@Suite("PCI and USB devices on the wire")
struct PassthroughRoundTripTests {
    @Test("facts, requests, requirements and names are kept in entries and in a snapshot")
    func roundTrips() throws {
        let address = try #require(DeviceAddress("1-2.4"))
        let product = DeviceProduct(vendor: 0x529, product: 1, serial: "a/b:1")
        var facts = ServerFacts(
            totalMemory: .zero, reservedMemory: .zero, processors: 1, cards: [], bridges: [], storageRoots: [], domainTypes: [],
            hypervisor: "")
        facts.devices = [HostDevice(address: address, product: product, label: "key", obstacle: .usedByDomain0)]
        facts.devices[0].controller = DeviceAddress("00:14.0")
        facts.devices[0].isStorage = true
        var change = PoolDeviceChange()
        change.locations = [.init(server: .numbered(ServerID(1)), address: address), .init(server: .numbered(ServerID(2)), address: nil)]
        change.groups.added = [.numbered(GroupID(4))]
        change.allowsRoot = false
        change.allowsDifferentData = true
        var needs = MachineRequirements(domainType: .hvm, memory: Mebibytes(64), virtualCPUs: 1)
        needs.devices = ["key"]
        let machine = MachineDefinition(
            name: try #require(VirtualMachineName("a")), uuid: UniqueIdentifier(high: 1, low: 1), configuration: "", requirements: needs,
            preferredServers: [])
        var device = PoolDevice(name: "key")
        device.locations = [PoolDevice.Location(server: ServerID(1), address: address, product: product)]
        device.groups = [GroupID(4)]
        device.allowsRoot = true
        var parts = PoolStateParts()
        parts.devices = PoolDeviceTable([device])
        let commands: [PoolCommand] = [
            .serverFacts(server: ServerID(1), session: SessionNumber(1), facts), .createMachine(machine),
            .device(name: "key", .create(change)), .device(name: "key", .change(PoolDeviceChange())), .device(name: "key", .delete),
        ]

        for command in commands {
            let entry = PoolEntry(command: command, principal: .server(ServerID(1)), proposedAt: .zero)
            let raft = RaftEntry(index: LogIndex(1), term: Term(1), content: .command(entry), size: WirePoolCoding().size(of: entry))
            #expect(try WireEntryCoding().decode(WireEntryCoding().record(raft)) == raft)
        }
        let coding = WireStateSnapshotCoding()
        #expect(try coding.decode(coding.record(try PoolState(restoring: parts))).parts == parts)
    }
}
