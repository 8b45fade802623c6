import MachineLifecycle
import Placement
import PoolModel
import PoolStateMachine
import Testing

@Suite("After a server was off, its machines start again automatically")
struct AutostartTests {
    private static let master = Principal.master(PoolScene.one)

    /// A pool of three servers. `beta` has lost its power with these machines, and has booted again. Every server can take them.
    private static func afterPowerCut(_ names: String..., facts: ServerFacts = PoolScene.facts()) throws -> PoolScene {
        var scene = try PoolScene(servers: 3)
        for name in names {
            let id = try scene.runMachine(name, on: PoolScene.two)
            scene.apply(.changeMachine(id, MachineChange(preferredServers: [])))
        }
        scene.open(PoolScene.two, boot: 2, facts: facts)
        return scene
    }

    private static func machine(_ name: String, in scene: PoolScene) throws -> VirtualMachine {
        let name = try #require(VirtualMachineName(name))
        return try #require(scene.state.machine(named: name))
    }

    /// Brings a running machine into one of the cases of the test below.
    private static func prepare(_ id: VirtualMachineID, _ state: String, _ scene: inout PoolScene) throws {
        switch state {
        case "paused":
            scene.apply(.pauseMachine(id))
            scene.observe(id, .paused)
        case "being stopped": try scene.stop(id)
        case "being suspended": scene.apply(.suspendMachine(id))
        case "being rebooted": scene.apply(.rebootMachine(id, force: false))
        case "being migrated": scene.apply(.migrateMachine(id, MigrationRequest()))
        case "powered off by its guest": scene.observe(id, .ended(.poweredOffItself, isTooSoon: false))
        case "rebooted by its guest": scene.observe(id, .ended(.rebootedItself, isTooSoon: false))
        case "opted out": scene.apply(.changeMachine(id, MachineChange(autostart: AutostartChange(isOn: false))))
        default: break
        }
    }

    /// A state of a machine before its server goes off.
    struct Row: CustomTestStringConvertible, Sendable {
        let state: String
        /// Whether the machine should run again.
        let isWanted: Bool

        var testDescription: String { state }
    }

    static let rows: [Row] =
        ["running", "being rebooted", "being migrated", "rebooted by its guest"].map { Row(state: $0, isWanted: true) }
        + ["paused", "being stopped", "being suspended", "powered off by its guest", "opted out"].map { Row(state: $0, isWanted: false) }

    @Test("a machine should run again if it ran and nobody wanted anything else", arguments: rows, [true, false])
    func remembers(row: Row, isDeclaredDead: Bool) throws {
        var scene = try PoolScene(servers: 3)
        let id = try scene.runMachine(on: PoolScene.two)
        scene.apply(.changeMachine(id, MachineChange(preferredServers: [])))
        try Self.prepare(id, row.state, &scene)

        if isDeclaredDead {
            scene.reach(PoolScene.two, false)
            try #require(scene.apply(.declareDead(server: PoolScene.two, session: SessionNumber(1))) == .done(.none))
        } else {
            scene.open(PoolScene.two, boot: 2)
        }

        let machine = try #require(scene.state.machines[id])
        #expect(machine.status == .poweredOff && machine.waitsForStart == row.isWanted)
        #expect(machine.intent == (row.isWanted ? .running : .stopped))
        #expect(scene.state.awaitedStarts == (row.isWanted ? [5: [id]] : [:]))
        #expect(scene.state.inconsistency == nil)
    }

    @Test("the master starts it by an ordinary start on any server; when it runs, nothing waits any more")
    func starts() throws {
        var scene = try Self.afterPowerCut("web")
        let id = try Self.machine("web", in: scene).id

        let outcome = scene.apply(.startMachine(id), by: Self.master)
        let started = try Self.machine("web", in: scene)
        let again = scene.apply(.startMachine(id), by: Self.master)
        scene.observe(id, .running)

        guard case .done(.task(let task)) = outcome else { throw SceneError(outcome: outcome) }
        #expect(started.status == .initializing && started.epoch == PlacementEpoch(2) && started.awaitedStart != nil)
        #expect(scene.state.tasks[task]?.principal == .master(PoolScene.one) && scene.state.tasks[task]?.state == .done)
        expectRefused(again, .notAllowed)
        #expect(try Self.machine("web", in: scene).awaitedStart == nil && scene.state.awaitedStarts.isEmpty)
        #expect(scene.state.inconsistency == nil)
    }

    @Test("the master starts no machine that an operator has stopped or started meanwhile, nor one that never ran")
    func obeysOperators() throws {
        var scene = try Self.afterPowerCut("web", "db")
        let (web, db) = (try Self.machine("web", in: scene), try Self.machine("db", in: scene))
        let other = try scene.createMachine("mail")

        try scene.stop(web.id)
        try scene.start(db.id)

        #expect(web.allowedOperations.contains(.stop))
        #expect(try Self.machine("web", in: scene).status == .poweredOff)
        for id in [web.id, db.id, other] {
            expectRefused(scene.apply(.startMachine(id), by: Self.master), .notAllowed)
            #expect(scene.state.machines[id]?.awaitedStart == nil)
        }
    }

    @Test("a server starts two machines at a time in this way; an operator's start does not wait")
    func limitsRate() throws {
        var scene = try PoolScene(servers: 2)
        let ids = try ["a", "b", "c", "d"].map { try scene.runMachine($0, on: PoolScene.two) }
        scene.open(PoolScene.two, boot: 2)
        func outlook(_ id: VirtualMachineID) throws -> StartOutlook {
            scene.state.outlook(ofStarting: try #require(scene.state.machines[id]))
        }

        let planned = scene.state.outlook(ofStarting: try #require(scene.state.machines[ids[0]]), planned: [PoolScene.two: 2])
        for id in ids.prefix(2) {
            guard case .done(.task) = scene.apply(.startMachine(id), by: Self.master) else { throw StartRefused() }
        }
        let full = try outlook(ids[2])
        let third = scene.apply(.startMachine(ids[2]), by: Self.master)
        let blockedReason = scene.state.blockedReason(toStarting: try Self.machine("c", in: scene))
        try scene.start(ids[3])
        scene.observe(ids[0], .running)

        #expect(planned == .busy && full == .busy)
        expectRefused(third, .noServerFits)
        #expect(blockedReason == .othersStartFirst)
        #expect(try outlook(ids[2]) == .ready(on: PoolScene.two))
        #expect(scene.state.inconsistency == nil)
    }

    @Test("a failed start is retried for ever, on each server in turn, and its record stays small")
    func retriesForEver() throws {
        var scene = try Self.afterPowerCut("web")
        let id = try Self.machine("web", in: scene).id
        var servers: [ServerID] = []

        for number in 1...30 {
            guard case .done(.task) = scene.apply(.startMachine(id), by: Self.master) else { throw StartRefused() }
            servers.append(try #require(scene.state.machines[id]?.placement?.server))
            scene.observe(id, .stopped(.startFailed, cause: .foreign("Fault \(number).")))
        }

        let machine = try Self.machine("web", in: scene)
        #expect(Set(servers.prefix(3)).count == 3 && servers.dropFirst(3).elementsEqual(servers.dropLast(3)))
        #expect(machine.awaitedStart?.failures.count == 3 && machine.awaitedStart?.doublings == PoolLimits.pauseDoublings)
        #expect(!scene.state.events.events.contains { $0.message.includes(.fitsRulesBest) })
        #expect(scene.state.blockedReason(toStarting: machine)?.includes(.foreign("Fault 30.")) == true)
        #expect(machine.status == .poweredOff && machine.waitsForStart && scene.state.inconsistency == nil)
    }

    @Test("an overdue start keeps its placement, but not its share of the server")
    func passesOverdueStart() throws {
        var scene = try PoolScene(servers: 2)
        let ids = try ["a", "b", "c"].map { try scene.runMachine($0, on: PoolScene.two) }
        scene.open(PoolScene.two, boot: 2)
        for id in ids.prefix(2) { scene.apply(.startMachine(id), by: Self.master) }

        scene.observe(ids[0], .startOverdue)

        #expect(try scene.state.outlook(ofStarting: Self.machine("c", in: scene)) == .ready(on: PoolScene.two))
        expectRefused(scene.apply(.startMachine(ids[0]), by: Self.master), .notAllowed)
        scene.apply(.changeMachine(ids[2], MachineChange(preferredServers: [])))
        #expect(try scene.state.outlook(ofStarting: Self.machine("c", in: scene), planned: [PoolScene.one: 2]) == .busy)
    }

    private struct StartRefused: Error {}

    @Test("a start also counts as failed if its server goes off meanwhile: the machine may be the reason")
    func countsLostServers() throws {
        var scene = try PoolScene()
        let id = try scene.runMachine(on: PoolScene.one)

        for boot in 2...5 as ClosedRange<UInt64> {
            scene.open(PoolScene.one, boot: boot)
            scene.apply(.startMachine(id), by: Self.master)
        }

        let machine = try #require(scene.state.machines[id])
        #expect(machine.status == .initializing && machine.awaitedStart?.doublings == 2)
        let failure = try #require(machine.awaitedStart?.failures.last)
        #expect(failure.cause.includes(.serverWasOff(server: "alpha", event: Message.wasPoweredOff)))
    }

    @Test("a machine waits while its network storage is not mounted, although the empty folder looks like local storage")
    func waitsForStorage() throws {
        var scene = try PoolScene()
        let id = try scene.runMachine(on: PoolScene.one)
        func outlook() throws -> StartOutlook { scene.state.outlook(ofStarting: try #require(scene.state.machines[id])) }

        scene.open(PoolScene.one, boot: 2, facts: PoolScene.facts(root: false))
        let early = try outlook()
        let blockedReason = scene.state.blockedReason(toStarting: try #require(scene.state.machines[id]))
        let refused = scene.apply(.startMachine(id), by: Self.master)
        let session = try #require(scene.state.servers[PoolScene.one]?.session)
        scene.apply(.serverFacts(server: PoolScene.one, session: session, PoolScene.facts()), by: .server(PoolScene.one))

        #expect(early == .impossible)
        #expect(blockedReason?.includes(.serverRefuses(server: "alpha", reason: Message.lacksMount(path: "/OVS"))) == true)
        expectRefused(refused, .noServerFits)
        #expect(try outlook() == .ready(on: PoolScene.one))
    }

    @Test("a machine that waits, and is larger than every server, is told to become smaller")
    func namesLargestServer() throws {
        var scene = try PoolScene(servers: 2)
        let id = try scene.runMachine("large", memory: 7_000, on: PoolScene.two)
        for server in [PoolScene.one, PoolScene.two] { scene.open(server, boot: 2, facts: PoolScene.facts(total: 4_000)) }

        let blockedReason = scene.state.blockedReason(toStarting: try #require(scene.state.machines[id]))

        #expect(blockedReason?.includes(.tooMuchMemoryForServers(memory: Mebibytes(7_000), capacity: Mebibytes(2_000))) == true)
        #expect(blockedReason?.includes(.makeSmaller(vm: "large", mebibytes: 2_000)) == true)
    }

    @Test("the reason of a machine that waits names missing room, earlier machines or missing servers")
    func explains() throws {
        var scene = try PoolScene(servers: 3)
        let large = try scene.runMachine("large", memory: 7_000, on: PoolScene.two)
        let first = try scene.runMachine("first", memory: 100, on: PoolScene.two)
        let last = try scene.runMachine("last", memory: 100, on: PoolScene.two)
        scene.apply(.changeMachine(first, MachineChange(autostart: AutostartChange(order: 1))))
        scene.open(PoolScene.two, boot: 2, facts: PoolScene.facts(total: 4_000))
        scene.reach(PoolScene.three, false)
        func blockedReason(_ id: VirtualMachineID) throws -> Message {
            scene.state.blockedReason(toStarting: try #require(scene.state.machines[id])) ?? .empty
        }

        let room = try blockedReason(large)
        let order = try blockedReason(last)
        let servers = try blockedReason(first)
        scene.apply(.startMachine(first), by: Self.master)
        let started = try blockedReason(first)

        #expect(
            room.includes(.serverRefuses(server: "beta", reason: Message.lacksMemory(free: Mebibytes(2_000), needed: Mebibytes(7_000)))))
        #expect(room.includes(.noServerNow(vm: "large")))
        #expect(order == .waitingForTurn(order: 1))
        #expect(servers == .waitingForServers(count: 1, server: "gamma"))
        #expect(started.isEmpty)
    }

    @Test("the settings are checked, an event describes their change, and the same again changes nothing")
    func changesSettings() throws {
        var scene = try PoolScene()
        let id = try scene.createMachine()
        func change(_ change: AutostartChange) -> CommandOutcome { scene.apply(.changeMachine(id, MachineChange(autostart: change))) }

        for wrong in [
            AutostartChange(order: 10), AutostartChange(order: -1), AutostartChange(delay: .seconds(601)),
            AutostartChange(delay: .seconds(-1)), AutostartChange(delay: .milliseconds(1_500)),
        ] {
            expectRefused(change(wrong), .invalidValue)
        }
        #expect(change(AutostartChange(order: 0, delay: .seconds(30))) == .done(.none))
        let (machine, event) = (try #require(scene.state.machines[id]), scene.state.events.events.last?.message)
        #expect(change(AutostartChange(order: 0)) == .done(.none))

        #expect(machine.autostart.isOn && machine.autostart.order == 0 && machine.autostart.delay == .seconds(30))
        #expect(event == .machineWasChanged(vm: "web", changes: [Message.autostartOn(order: 0, seconds: 30)]))
        #expect(scene.state.machines[id] == machine)
    }

    @Test("switching automatic starts off ends the wait; the order moves it")
    func optsOutLater() throws {
        var scene = try Self.afterPowerCut("web", "db")
        let (web, db) = (try Self.machine("web", in: scene).id, try Self.machine("db", in: scene).id)

        scene.apply(.changeMachine(web, MachineChange(autostart: AutostartChange(isOn: false))))
        scene.apply(.changeMachine(db, MachineChange(autostart: AutostartChange(order: 2))))

        #expect(scene.state.awaitedStarts == [2: [db]])
        #expect(scene.state.machines[web]?.intent == .stopped)
        #expect(scene.state.inconsistency == nil)
    }

    @Test("settings and waiting machines are part of the digest and of snapshots; the usual settings add nothing")
    func countsInDigest() throws {
        var scene = try Self.afterPowerCut("web")
        let id = try Self.machine("web", in: scene).id
        scene.apply(.startMachine(id), by: Self.master)
        scene.observe(id, .stopped(.startFailed, cause: .foreign("It failed.")))

        let restored = try PoolState(restoring: scene.state.parts)
        func digest(_ change: (inout VirtualMachine) -> Void) throws -> UInt64 {
            var parts = scene.state.parts
            change(&parts.machines[0])
            return try PoolState(restoring: parts).digest
        }
        let others = [
            try digest { $0.awaitedStart = nil }, try digest { $0.awaitedStart?.failures = [] }, try digest { $0.autostart.isOn = false },
            try digest { $0.autostart.order = 6 }, try digest { $0.autostart.delay = .seconds(1) },
        ]

        #expect(restored.digest == scene.state.digest && restored.machines == scene.state.machines)
        #expect(Set(others + [restored.digest]).count == 6)
    }
}
