import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@Suite("Admission and balance are the same after decoding")
struct CapacityRoundTripTests {
    private let change = CapacityChange(admission: .refuse, isBalanceAutomatic: true, balanceThreshold: 35, balanceQuietSeconds: 60)

    @Test("the commands are kept in an entry")
    func roundTripsCommands() throws {
        var (all, one) = (PoolSettingsChange(), PoolSettingsChange())
        (all.capacity, one.capacity) = (change, CapacityChange(admission: .warn))
        let move = PlannedMove(machine: VirtualMachineID(4), source: ServerID(1), target: ServerID(2))

        for command in [PoolCommand.changeSettings(all), .changeSettings(one), .maintain(.balance([move])), .maintain(.balance([]))] {
            let entry = PoolEntry(command: command, principal: .master(ServerID(1)), proposedAt: .zero)
            let raft = RaftEntry(index: LogIndex(1), term: Term(1), content: .command(entry), size: WirePoolCoding().size(of: entry))
            #expect(try WireEntryCoding().decode(WireEntryCoding().record(raft)) == raft)
        }
    }

    @Test("the settings and the time of a machine's last migration are kept in a snapshot")
    func roundTripsSnapshot() throws {
        let definition = MachineDefinition(
            name: try #require(VirtualMachineName("web")), uuid: UniqueIdentifier(high: 1, low: 1), configuration: "",
            requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(64), virtualCPUs: 1), preferredServers: [])
        var parts = PoolStateParts()
        parts.settings.capacity = CapacitySettings().changed(by: change)
        (parts.machines, parts.nextMachine) = ([VirtualMachine(id: VirtualMachineID(1), definition, preferredServers: [])], 2)
        parts.machines[0].migratedAt = PoolTime(milliseconds: 7)
        let coding = WireStateSnapshotCoding()

        #expect(try coding.decode(coding.record(try PoolState(restoring: parts))).parts == parts)
    }
}
