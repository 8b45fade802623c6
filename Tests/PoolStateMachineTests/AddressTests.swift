import PoolModel
import PoolStateMachine
import Testing

@Suite("The MAC addresses of virtual machines")
struct AddressTests {
    private static let chosen: UInt64 = 0x0016_3E00_0001

    static func interface(_ address: UInt64? = nil, rate: Int = 10_000) -> InterfaceRequirement {
        InterfaceRequirement(bridge: "xenbr0", rate: KilobitsPerSecond(rate), address: address)
    }

    private func addresses(of name: String, _ scene: PoolScene) throws -> [UInt64?] {
        try #require(VirtualMachineName(name).flatMap(scene.state.machine(named:))).requirements.interfaces.map(\.address)
    }

    /// The three commands that can give a machine an address.
    private func commands(giving address: UInt64, to id: VirtualMachineID, _ scene: PoolScene) throws -> [PoolCommand] {
        let machine = try #require(scene.state.machines[id])
        var needs = machine.requirements
        needs.interfaces.append(Self.interface(address))
        let edit = ConfigurationChange(
            basis: PoolState.digest(ofConfigurationOf: machine), configuration: "edited", requirements: needs, keepsDomain: false,
            hostSettings: [])
        let attachment = DeviceChange(
            DeviceOperation(.attachInterface, device: "new", element: "bridge=xenbr0"),
            basis: PoolState.digest(ofConfiguration: machine.configuration), configuration: "edited", interfaces: needs.interfaces,
            disks: needs.disks, hostSettings: [])
        return [
            .createMachine(try PoolScene.definition("new", interfaces: [Self.interface(address)])),
            .changeMachine(id, MachineChange(configuration: edit)), .changeDevice(id, attachment),
        ]
    }

    @Test("come from a counter of the log, and an address of a deleted machine is not given out next")
    func countsAddresses() throws {
        var scene = try PoolScene()
        scene.apply(.createMachine(try PoolScene.definition("a", interfaces: [Self.interface(), Self.interface()])))
        #expect(try addresses(of: "a", scene) == [0x0200_0700_0001, 0x0200_0700_0002])

        scene.apply(.deleteMachine(VirtualMachineID(1)))
        scene.apply(.createMachine(try PoolScene.definition("taken", interfaces: [Self.interface(0x0200_0700_0003)])))
        scene.state = try PoolState(restoring: scene.state.parts)
        scene.apply(.createMachine(try PoolScene.definition("b", interfaces: [Self.interface()])))

        #expect(try addresses(of: "b", scene) == [0x0200_0700_0004])
    }

    @Test("are unique on every path, also for an administrator", arguments: 0..<3)
    func refusesDuplicates(path: Int) throws {
        var pool = try TwoGroups()
        pool.scene.apply(.createMachine(try PoolScene.definition("first", interfaces: [Self.interface(Self.chosen)])))

        expectRefused(pool.scene.apply(try commands(giving: Self.chosen, to: pool.till, pool.scene)[path]), .invalidValue)
    }

    @Test("are chosen only by an administrator, on every path", arguments: 0..<3)
    func needsAdministrator(path: Int) throws {
        var pool = try TwoGroups()
        let command = try commands(giving: Self.chosen, to: pool.till, pool.scene)[path]

        expectRefused(pool.scene.apply(command, by: pool.sara), .administratorNeeded)
        if case .refused(let refusal) = pool.scene.apply(command) { Issue.record("\(refusal)") }
    }

    @Test("cannot be zero, a multicast address, or the same for two interfaces", arguments: [[0], [0x0100_5E00_0001], [chosen, chosen]])
    func refusesInvalid(addresses: [UInt64]) throws {
        var scene = try PoolScene()
        let definition = try PoolScene.definition(interfaces: addresses.map { Self.interface($0) })

        expectRefused(scene.apply(.createMachine(definition)), .invalidValue)
    }
}
