import AgentCore
import PoolModel
import PoolStateMachine
import Testing

@Suite("Core dumps of crashed guests")
struct CoreDumpTests {
    /// A machine that has crashed after one minute. The end of its guest is committed.
    private static func crashed(_ action: MachineEndAction = .coreDumpRestart) throws -> (AgentScene, VirtualMachineID) {
        var scene = try ReconciliationTests.serving()
        var requirements = MachineRequirements(domainType: .pv, memory: Mebibytes(640), virtualCPUs: 1)
        requirements.endActions.onCrash = action
        let definition = MachineDefinition(
            name: try #require(VirtualMachineName("web01")), uuid: UniqueIdentifier(high: 5, low: 5), configuration: "name='web01'",
            requirements: requirements, preferredServers: [])
        guard case .done(.machine(let machine)) = try scene.submit(.createMachine(definition)) else { throw AgentScene.NoAnswer() }
        _ = try scene.submit(.startMachine(machine))
        try scene.finish("create") { $0.domains = [$0.domain(machine, .paused)] }
        try scene.finish("unpause") { $0.domains = [$0.domain(machine, .running)] }
        scene.elapse(.seconds(60))
        scene.domains = [scene.domain(machine, .ended(.crash))]
        scene.step(.domainsChanged)
        scene.answerListings()
        return (scene, machine)
    }

    @Test("the memory is dumped after the crash is committed, and the domain is destroyed after the dump is committed")
    func dumpsFirst() throws {
        var (scene, machine) = try Self.crashed()
        let during = try scene.machine(machine)

        try scene.finish("dump", with: .dumped(path: "/dump/web01.core"))
        let dumped = try scene.machine(machine)
        try scene.finish("destroy") { $0.domains = [] }

        #expect(during.placement?.end == MachineEnd(reason: .crashed, isTooSoon: false))
        #expect(during.status == .rebooting && during.cause.includes(.dumpingGuest(server: "alpha")))
        #expect(dumped.placement?.end?.dump == .made(path: "/dump/web01.core"))
        let cause = try scene.machine(machine).cause
        #expect(cause.includes(.guestCrashed) && cause.includes(.guestMemoryDumped(path: "/dump/web01.core")))
        try scene.finish("create") { _ in }
    }

    @Test("a failed dump is reported, and the machine continues without it")
    func fails() throws {
        var (scene, machine) = try Self.crashed(.coreDumpDestroy)

        try scene.finish("dump", with: .failed(cause: "The disk is full."))
        try scene.finish("destroy") { $0.domains = [] }

        let found = try scene.machine(machine)
        #expect(found.status == .error && found.placement == nil)
        #expect(found.cause == .sequence([.guestCrashed, .guestMemoryNotDumped(cause: Message.foreign("The disk is full."))]))
        let events = scene.core.state.events.events
        #expect(events.contains { $0.kind == "vm-core-dump-failed" && $0.message.includes(.foreign("The disk is full.")) })
        #expect(scene.takeOperations().isEmpty)
    }

    @Test("a dump that hangs is given up after the time for its size, and its late result is ignored")
    func hangs() throws {
        var (scene, machine) = try Self.crashed()
        let dump = try #require(scene.takeOperations().first)
        // One minute, and 10 s for 640 MiB at 64 MiB/s.
        scene.elapse(.seconds(69))
        let before = scene.takeOperations()

        scene.elapse(.seconds(2))
        try scene.finish("destroy") { $0.domains = [] }
        scene.step(.operationEnded(dump.id, .dumped(path: "/late.core")))
        scene.answerListings()

        #expect(before.isEmpty)
        #expect(try scene.machine(machine).cause.includes(.dumpTimedOut(seconds: 70)))
        #expect(scene.core.state.events.events.filter { $0.kind.hasPrefix("vm-core-dump") }.count == 1)
    }

    @Test("a forced stop does not wait for a dump, but a normal stop does", arguments: [true, false])
    func isStopped(isForced: Bool) throws {
        var (scene, machine) = try Self.crashed()
        let dump = try #require(scene.takeOperations().first)

        _ = try scene.submit(.stopMachine(machine, force: isForced))
        scene.elapse(.seconds(1))
        if !isForced {
            #expect(scene.takeOperations().isEmpty)
            scene.step(.operationEnded(dump.id, .dumped(path: "/dump/web01.core")))
            scene.answerListings()
        }
        try scene.finish("destroy") { $0.domains = [] }

        let found = try scene.machine(machine)
        #expect(found.status == .poweredOff && found.placement == nil)
        #expect(scene.core.state.events.events.contains { $0.kind == "vm-core-dumped" } == !isForced)
    }

    @Test("the next run of the agent repeats a dump only if its result is not committed", arguments: [true, false])
    func agentIsStartedAnew(isSaid: Bool) throws {
        var (scene, machine) = try Self.crashed()
        if isSaid { try scene.finish("dump", with: .dumped(path: "/dump/web01.core")) }

        var next = try AgentScene(disk: scene.disk, run: 2)
        next.time = scene.time
        next.domains = [next.domain(machine, .ended(.crash))]
        next.elapse(.seconds(5))

        let operations = next.takeOperations().map(\.operation)
        #expect(operations == [isSaid ? .destroy(domain: 1) : .dumpCore(domain: 1)])
    }
}

extension AgentScene {
    /// Ends the only waiting operation, which must be of this kind. `change` changes the scene before that, for example the domains.
    mutating func finish(
        _ kind: String, with result: DomainOperationResult = .done, _ change: (inout AgentScene) -> Void = { _ in }
    ) throws {
        let operations = takeOperations()
        let operation = try #require(operations.first)
        #expect(operations.count == 1 && "\(operation.operation)".hasPrefix(kind), "\(operation.operation)")
        change(&self)
        step(.operationEnded(operation.id, result))
        answerListings()
    }
}
