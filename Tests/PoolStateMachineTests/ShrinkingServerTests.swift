import PoolModel
import PoolStateMachine
import Testing

@Suite("A server with less memory than is reserved there")
struct ShrinkingServerTests {
    private static func change(_ scene: inout PoolScene, total: Int) -> Message {
        let session = scene.state.servers[PoolScene.one]?.session ?? .none
        scene.apply(.serverFacts(server: PoolScene.one, session: session, PoolScene.facts(total: total)), by: .server(PoolScene.one))
        return scene.state.events.events.last?.message ?? .empty
    }

    @Test("the event names the deficit and the reservations; running machines stay, and a start is refused with the figures")
    func shrinks() throws {
        var scene = try PoolScene()
        let running = try scene.runMachine(memory: 3_000, on: PoolScene.one)
        let other = try scene.createMachine("other", memory: 500)
        let before = scene.state.machines[running]

        let message = Self.change(&scene, total: 4_500)
        let start = scene.apply(.startMachine(other))

        #expect(message.includes(.serverReportsFacts(memory: Mebibytes(2_500))))
        #expect(message.includes(.memoryOvercommitted(memory: Mebibytes(3_000), missing: Mebibytes(500))))
        #expect(scene.state.overcommittedMemory(on: PoolScene.one) == Mebibytes(500))
        #expect(scene.state.machines[running] == before)
        expectRefused(start, .noServerFits)
        guard case .refused(let refusal) = start else { return }
        #expect(refusal.message.includes(.lacksMemory(free: Mebibytes(0), needed: Mebibytes(500))))
    }

    @Test("an event says when the reservations fit again")
    func growsAgain() throws {
        var scene = try PoolScene()
        _ = try scene.runMachine(memory: 3_000, on: PoolScene.one)
        _ = Self.change(&scene, total: 4_500)

        let less = Self.change(&scene, total: 4_600)
        let enough = Self.change(&scene, total: 5_000)
        let more = Self.change(&scene, total: 6_000)

        #expect(less.includes(.memoryOvercommitted(missing: Mebibytes(400))))
        #expect(enough.includes(.memorySufficient) && !enough.includes(.memoryOvercommitted))
        #expect(more.code == Message.serverReportsFacts.code)
        #expect(scene.state.overcommittedMemory(on: PoolScene.one) == .zero)
    }

    @Test("a restarted agent with less memory adds the same event; after a new boot nothing is placed there")
    func shrinksWhileAway() throws {
        var scene = try PoolScene()
        _ = try scene.runMachine(memory: 3_000, on: PoolScene.one)
        var booted = scene

        scene.open(PoolScene.one, facts: PoolScene.facts(total: 4_500))
        booted.open(PoolScene.one, boot: 2, facts: PoolScene.facts(total: 4_500))

        #expect(scene.state.events.events.last?.message.includes(.memoryOvercommitted(missing: Mebibytes(500))) == true)
        #expect(booted.state.overcommittedMemory(on: PoolScene.one) == .zero)
        #expect(!booted.state.events.events.contains { $0.message.includes(.memoryOvercommitted) })
    }
}
