import PoolModel
import Testing

@testable import WireFormat

@Suite("The limits of machines on the wire")
struct LimitRoundTripTests {
    @Test("a change keeps its limits, and an unknown one is refused")
    func keepsChange() throws {
        var change: MachineChange = MachineChange()
        change.limits = LimitKind.allCases
        var unknown: WireChangeMachine = WireChangeMachine(change)
        unknown.limits = ["heat"]

        #expect(try WireChangeMachine(change).model() == change)
        #expect(throws: WireError.self) { try unknown.model() }
    }

    @Test("a report and a placement keep their fault, also an empty one", arguments: [Message.empty, Message.schedulerIgnoresLimit])
    func keepsFault(fault: Message) throws {
        let epoch: PlacementEpoch = PlacementEpoch(4)
        let report: WireObserved = WireObserved(VirtualMachineID(1), ServerID(2), SessionNumber(3), epoch, .limited(fault: fault))
        let definition: MachineDefinition = MachineDefinition(
            name: try #require(VirtualMachineName("web")), uuid: UniqueIdentifier(high: 1, low: 2), configuration: "",
            requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(64), virtualCPUs: 1), preferredServers: [])
        var machine: VirtualMachine = VirtualMachine(id: VirtualMachineID(1), definition, preferredServers: [])
        machine.placement = MachinePlacement(server: ServerID(2), epoch: epoch, session: SessionNumber(3), domain: .running)
        machine.placement?.limitFault = fault

        #expect(try report.observationModel() == .limited(fault: fault))
        #expect(try WireMachineState(machine).model().placement == machine.placement)
    }
}
