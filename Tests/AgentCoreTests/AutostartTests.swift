import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@Suite("After a power cut, the master starts the machines again in their order")
struct AutostartTests {
    /// Creates a machine and lets it run.
    private static func run(_ name: String, memory: Int = 512, _ autostart: AutostartChange, in scene: inout AgentScene) throws {
        let number = name.utf8.reduce(7) { $0 &* 31 &+ UInt64($1) }
        let definition = MachineDefinition(
            name: try #require(VirtualMachineName(name)), uuid: UniqueIdentifier(high: 6, low: number), configuration: "name='\(name)'",
            requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(memory), virtualCPUs: 1), preferredServers: [],
            autostart: AutostartSettings().changed(by: autostart))
        guard case .done(.machine(let id)) = try scene.submit(.createMachine(definition)) else { throw AgentScene.NoAnswer() }
        _ = try scene.submit(.startMachine(id))
        OperationTests.obey(&scene)
        try #require(try scene.machine(id).status == .running)
    }

    /// The same server after a power cut.
    private static func boot(_ former: AgentScene, facts: ServerFacts = AgentScene.facts) throws -> AgentScene {
        var scene = try AgentScene(disk: former.disk, run: 2, boot: UniqueIdentifier(high: 3, low: 4))
        scene.step(.factsRead(facts))
        scene.answerListings()
        return scene
    }

    private static func facts(memory: Int) -> ServerFacts {
        let usual = AgentScene.facts
        return ServerFacts(
            totalMemory: Mebibytes(memory), reservedMemory: usual.reservedMemory, processors: usual.processors, cards: usual.cards,
            bridges: usual.bridges, storageRoots: usual.storageRoots, domainTypes: usual.domainTypes, hypervisor: usual.hypervisor)
    }

    /// Lets the hypervisor work for a time.
    ///
    /// - Returns: the second in which each machine began to run.
    private static func watch(_ scene: inout AgentScene, seconds: Int) -> [String: Int] {
        var began: [String: Int] = [:]
        for second in 0..<seconds {
            for _ in 0..<4 {
                OperationTests.obey(&scene)
                scene.elapse(.milliseconds(250))
            }
            for machine in scene.core.state.machinesInOrder where machine.status == .running && began[machine.name.text] == nil {
                began[machine.name.text] = second
            }
        }
        return began
    }

    /// The number of starts that the master has written to the log.
    private static func proposals(in scene: AgentScene) -> Int {
        scene.disk.entries.count { entry in
            guard case .command(let command) = entry.content, case .machine(_, .start) = command.command else { return false }
            if case .master = command.principal { return true } else { return false }
        }
    }

    @Test("order 0 starts at once; each later order waits for the one before it and for its delay")
    func followsOrder() throws {
        var former = try ReconciliationTests.serving()
        try Self.run("last", AutostartChange(), in: &former)
        try Self.run("second", AutostartChange(order: 1), in: &former)
        try Self.run("first", AutostartChange(order: 0, delay: .seconds(10)), in: &former)
        try Self.run("never", AutostartChange(isOn: false), in: &former)

        var scene = try Self.boot(former)
        let began = Self.watch(&scene, seconds: 30)

        let first = try #require(began["first"])
        let second = try #require(began["second"])
        let last = try #require(began["last"])
        #expect(first <= 2 && (first + 9...first + 13).contains(second) && last >= second, "\(began)")
        #expect(began["never"] == nil)
        #expect(Self.proposals(in: scene) == 3)
    }

    @Test("machines of later orders wait until a server that is back has reported what ran there")
    func settles() throws {
        var former = try ReconciliationTests.serving()
        try Self.run("web", AutostartChange(), in: &former)

        var scene = try Self.boot(former)
        let began = Self.watch(&scene, seconds: 10)

        let second = try #require(began["web"])
        #expect((3...6).contains(second), "\(began)")
    }

    @Test("a machine without room waits without a command in the log, and starts as soon as there is room")
    func waitsForRoom() throws {
        var former = try ReconciliationTests.serving()
        try Self.run("large", memory: 40_000, AutostartChange(), in: &former)

        var scene = try Self.boot(former, facts: Self.facts(memory: 20_000))
        let early = Self.watch(&scene, seconds: 90)
        let proposals = Self.proposals(in: scene)
        scene.step(.factsRead(AgentScene.facts))
        let later = Self.watch(&scene, seconds: 3)

        #expect(early.isEmpty && proposals == 0)
        #expect(later["large"] != nil && Self.proposals(in: scene) == 1)
    }

    @Test("a machine that cannot start holds up the later orders for two minutes at most")
    func passesTheImpossible() throws {
        var former = try ReconciliationTests.serving()
        try Self.run("large", memory: 40_000, AutostartChange(order: 1), in: &former)
        try Self.run("small", AutostartChange(), in: &former)

        var scene = try Self.boot(former, facts: Self.facts(memory: 20_000))
        let began = Self.watch(&scene, seconds: 130)

        let second = try #require(began["small"])
        #expect(began["large"] == nil && (118...125).contains(second), "\(began)")
    }

    @Test("a new machine that should start when it is ready waits for no other one, and holds up nobody")
    func startsNewMachinesAtOnce() throws {
        var former = try ReconciliationTests.serving()
        try Self.run("large", memory: 40_000, AutostartChange(order: 1), in: &former)
        try Self.run("small", AutostartChange(), in: &former)
        var scene = try Self.boot(former, facts: Self.facts(memory: 20_000))
        _ = Self.watch(&scene, seconds: 10)
        func create(_ name: String, memory: Int, bridge: String? = nil) throws {
            let interfaces = bridge.map { [InterfaceRequirement(bridge: $0, rate: KilobitsPerSecond(1_000))] } ?? []
            let definition = MachineDefinition(
                name: try #require(VirtualMachineName(name)), uuid: UniqueIdentifier(high: 8, low: UInt64(memory)), configuration: "",
                requirements: MachineRequirements(
                    domainType: .pv, memory: Mebibytes(memory), virtualCPUs: 1, interfaces: interfaces), preferredServers: [],
                startsWhenReady: true)
            guard case .done(.machine) = try scene.submit(.createMachine(definition)) else { throw AgentScene.NoAnswer() }
        }

        try create("impossible", memory: 256, bridge: "missing")
        try create("new", memory: 512)
        let began = Self.watch(&scene, seconds: 120)

        #expect((began["new"] ?? 99) <= 2 && began["impossible"] == nil, "\(began)")
        #expect((105...115).contains(began["small"] ?? 0), "\(began)")
    }

    @Test("a failed start is tried again for ever, with pauses that double up to two minutes")
    func neverGivesUp() throws {
        var former = try ReconciliationTests.serving()
        try Self.run("web", AutostartChange(), in: &former)
        var scene = try Self.boot(former)
        var attempts: [Int] = []

        for second in 0..<700 {
            scene.elapse(.seconds(1))
            for (id, operation) in scene.takeOperations() where operation.kind == .create {
                attempts.append(second)
                scene.step(.operationEnded(id, .failed(cause: "There is no such kernel.")))
                scene.answerListings()
            }
        }

        let pauses = zip(attempts.dropFirst(), attempts).map(-)
        try #require(attempts.count == 12, "\(attempts)")
        #expect(zip(pauses, [1, 2, 4, 8, 16, 32, 64, 120, 120, 120, 120]).allSatisfy { ($1...$1 + 3).contains($0) }, "\(attempts)")
        let machine = try #require(scene.core.state.machinesInOrder.first)
        #expect(machine.waitsForStart && machine.cause.includes(.foreign("There is no such kernel.")))
    }
}
