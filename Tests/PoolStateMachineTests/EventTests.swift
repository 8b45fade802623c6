import PoolModel
import PoolStateMachine
import Testing

@Suite("Events")
struct EventTests {
    @Test("the event of a change names the user, the time, the reason and the change")
    func notes() throws {
        var scene = try PoolScene()

        scene.apply(.createMachine(try PoolScene.definition()), reason: "a new shop")

        let event = try #require(scene.state.events.events.last)
        #expect(event.index == scene.state.appliedIndex)
        #expect(event.ordinal == 0)
        #expect(event.time == scene.state.poolTime)
        #expect(event.principal == PoolScene.root)
        #expect(event.reason == "a new shop")
        #expect(event.objectKind == "vm")
        #expect(event.object == "web")
        #expect(event.kind == "vm-created")
        #expect(event.message == .machineWasCreated(vm: "web"))
    }

    @Test("the result of a task names the user who asked for it, although a server reported it")
    func namesRequester() throws {
        var scene = try PoolScene()
        let machine = try scene.runMachine("web", on: PoolScene.one)
        scene.apply(.pauseMachine(machine))

        scene.observe(machine, .paused)
        let paused = try #require(scene.state.events.events.last)
        scene.observe(machine, .running)
        let resumed = try #require(scene.state.events.events.last)

        #expect(paused.message.includes(.machineHasStatus(status: MachineStatus.paused)) && paused.principal == PoolScene.root)
        #expect(
            resumed.message.includes(.machineHasStatus(status: MachineStatus.running)) && resumed.principal.kind == .server,
            "nobody asked the pool for this")
    }

    @Test("a refused command adds no event")
    func isSilentAboutRefusals() throws {
        var scene = try PoolScene()
        let before = scene.state.events.events

        scene.apply(.startMachine(VirtualMachineID(9)))

        #expect(scene.state.events.events == before)
    }

    @Test("the events of one entry are numbered from 0")
    func countsOrdinals() throws {
        var scene = try PoolScene()
        _ = try scene.runMachine("web", on: PoolScene.one)
        _ = try scene.runMachine("db", on: PoolScene.one)

        scene.reach(PoolScene.one, false)

        let events = scene.state.events.events.filter { $0.index == scene.state.appliedIndex }
        #expect(events.map(\.ordinal) == [0, 1, 2])
        #expect(events.map(\.object) == ["alpha", "web", "db"])
    }

    @Test("a reader resumes after an index, and learns if it has missed events")
    func resumes() throws {
        var scene = try PoolScene()
        let before = scene.state.appliedIndex
        for number in 0..<10_100 { scene.apply(.maintenance(server: PoolScene.one, isOn: number % 2 == 0)) }

        #expect(scene.state.events.events.count == 10_000)
        #expect(scene.state.events.droppedUpTo > before)
        #expect(scene.state.events.since(before, most: 10) == nil)
        let resumed = try #require(scene.state.events.since(scene.state.events.droppedUpTo, most: 10))
        #expect(resumed.map(\.index) == (1...10).map { scene.state.events.droppedUpTo.advanced(by: $0) })
        #expect(scene.state.events.since(scene.state.appliedIndex, most: 10) == [])
    }

    @Test("changes of tags push out no other events, and the order stays that of the log")
    func keepsChangesOfPeople() throws {
        var scene = try PoolScene()
        let id = try scene.createMachine()
        let before = scene.state.events.events
        for number in 0..<10_100 {
            scene.apply(.putTag(id, key: try PoolScene.tag("k"), value: "\(number)"))
            if number % 1_000 == 0 { scene.apply(.maintenance(server: PoolScene.one, isOn: number % 2_000 == 0)) }
        }

        let history = scene.state.events
        let events = try #require(history.since(.zero, most: 20_000))
        #expect(Array(events.prefix(before.count)) == before)
        #expect(events.count { $0.kind == "tag-set" } == PoolLimits.tagEvents)
        #expect(events.count { $0.kind.hasPrefix("maintenance") } == 11)
        #expect(events.map(\.index) == events.map(\.index).sorted())
        #expect(history.droppedUpTo == .zero)
        #expect(history.tagsDroppedUpTo == events.first { $0.kind == "tag-set" }?.index.previous)
        #expect(try PoolState(restoring: scene.state.parts).digest == scene.state.digest)
    }

    @Test("the size of all events is limited")
    func boundsBytes() throws {
        var scene = try PoolScene()
        let reason = String(repeating: "r", count: 8_000)

        for number in 0..<3_000 { scene.apply(.maintenance(server: PoolScene.one, isOn: number % 2 == 0), reason: reason) }

        let bytes = scene.state.events.events.reduce(0) { $0 + $1.reason.utf8.count + $1.message.size }
        #expect(bytes <= PoolLimits.eventBytes)
        #expect(scene.state.events.events.count > 1_900)
    }
}
