import Placement
import PoolMessages
import PoolModel
import PoolStateMachine
import Testing

@Suite("Xen's own memory, and other limits of large guests")
struct LargeGuestTests {
    private let one = PoolScene.one
    private let two = PoolScene.two

    private func facts(_ memory: Int = 8_000, charging: Bool = true) -> ServerFacts {
        var facts = PoolScene.capacity(memory)
        facts.chargesOverhead = charging
        return facts
    }

    private func hardwareMachine(_ name: String, _ type: DomainType = .hvm, maximum: Int) throws -> MachineDefinition {
        var definition = try PoolScene.definition(name)
        definition.requirements.domainType = type
        definition.requirements.maximumVirtualCPUs = maximum
        return definition
    }

    @Test("the overhead covers what libxl asks for", arguments: [(8_192, 4, 38), (524_288, 64, 2_114), (32, 1, 4)])
    func coversLibxl(memory: Int, virtualCPUs: Int, ofLibxl: Int) {
        let machine = MachineRequirements(
            domainType: .hvm, memory: Mebibytes(32), virtualCPUs: 1, maximumMemory: Mebibytes(memory), maximumVirtualCPUs: virtualCPUs)

        #expect(machine.overhead == Mebibytes(ofLibxl + 1))
    }

    @Test("a start needs the overhead of the machine, and of one that its server has not built yet", arguments: [false, true])
    func refusesStart(charging: Bool) throws {
        var scene = try PoolScene(protecting: [facts(charging: charging)])
        try scene.start(try scene.createMachine("first", memory: 4_000))

        let outcome = scene.apply(.startMachine(try scene.createMachine("second", memory: 4_000)))

        guard charging else {
            _ = try scene.task(outcome)
            return
        }
        guard case .refused(let refusal) = outcome else { throw SceneError(outcome: outcome) }
        #expect(
            refusal.message.includes(.lacksMemoryWithOverhead(free: Mebibytes(3_980), memory: Mebibytes(4_000), overhead: Mebibytes(20))))
        #expect(PoolView(scene.state, seenBy: .everything).reservations(on: one).memory == Mebibytes(4_020))
        try scene.start(try scene.createMachine("third", memory: 3_960))
    }

    @Test("a migration and the room for a failure need the overhead", arguments: [false, true])
    func refusesRoom(charging: Bool) throws {
        var scene = try PoolScene(protecting: [facts(charging: charging), facts(charging: charging), nil])
        let large = try scene.runFreely("large", memory: 5_000, on: one)
        try scene.runFreely("small", memory: 3_000, on: two)

        let room = scene.state.roomForOneFailure()

        #expect(room.hasRoom == !charging)
        #expect((scene.state.migrationOutlook(of: try #require(scene.state.machines[large]), to: nil)?.decision.chosen == nil) == charging)
        let obstacle = PlacementRefusal.notEnoughMemory(needed: Mebibytes(5_024), free: Mebibytes(4_984), overhead: Mebibytes(24))
        #expect(room.servers[0].misfits.first?.refusal == (charging ? obstacle : nil))
    }

    @Test("a machine that is too large for its overhead starts with the advised size")
    func advisesSize() throws {
        var scene = try PoolScene(protecting: [facts()])
        let machine = try scene.createMachine(memory: 8_000)

        let outcome = scene.apply(.startMachine(machine))

        guard case .refused(let refusal) = outcome else { throw SceneError(outcome: outcome) }
        #expect(refusal.message.includes(.makeSmaller(vm: "web", mebibytes: 7_964)))
        scene.apply(.changeMachine(machine, MachineChange(memory: Mebibytes(7_964))))
        try scene.start(machine)
    }

    @Test("in format 1, a server reports the overhead as a part of its reserve")
    func keepsFormat1() throws {
        var scene = try PoolScene(format: 1)
        scene.open(one, format: 2)
        _ = try scene.runMachine(memory: 7_500, on: one)

        let former = scene.state.accountingForOverhead(in: facts(), of: one)
        scene.raiseFormat(to: 2)

        #expect(former == facts(charging: false).reserving(Mebibytes(64)))
        #expect(scene.state.accountingForOverhead(in: facts(), of: one) == facts())
        #expect(PoolCommand.serverFacts(server: one, session: .none, former).minimumFormat == 1)
        #expect(PoolCommand.serverFacts(server: one, session: .none, facts()).minimumFormat == 2)
    }

    @Test("only a PV machine gets more than 128 virtual CPUs, and a stored one can still be changed")
    func limitsProcessors() throws {
        var scene = try PoolScene(format: 1)
        scene.open(one, format: 2)
        let outcome = scene.apply(.createMachine(try hardwareMachine("stored", maximum: 256)))
        guard case .done(.machine(let stored)) = outcome else { throw SceneError(outcome: outcome) }
        scene.raiseFormat(to: 2)

        for type in [DomainType.hvm, .pvh] {
            expectRefused(scene.apply(.createMachine(try hardwareMachine("new", type, maximum: 129))), .invalidValue)
        }
        expectRefused(scene.apply(.changeMachine(stored, MachineChange(virtualCPUs: 257))), .invalidValue)
        #expect(scene.apply(.changeMachine(stored, MachineChange(memory: Mebibytes(2_000)))) == .done(.none))
        scene.apply(.createMachine(try hardwareMachine("most", maximum: 128)))
        scene.apply(.createMachine(try hardwareMachine("para", .pv, maximum: 256)))
        #expect(scene.state.machines.keys.count == 3)
    }

    @Test("the balance leaves a guest of more than 32 GiB alone", arguments: [32_768, 32_769])
    func leavesLargeGuest(memory: Int) throws {
        var scene = try PoolScene(protecting: Array(repeating: facts(100_000), count: 3))
        let machines = try (0..<2).map { try scene.runFreely("vm\($0)", memory: memory, on: one) }

        let plan = scene.state.balancePlan(measured: [:], at: scene.state.poolTime)

        #expect(plan.moves.count == (memory == 32_768 ? 1 : 0))
        let machine = try #require(scene.state.machines[machines[0]])
        #expect(MigrationPause(ofLarge: machine, bandwidth: 128)?.seconds == (memory == 32_768 ? nil : 256))
    }
}
