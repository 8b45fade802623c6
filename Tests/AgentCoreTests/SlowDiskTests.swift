import AgentCore
import PoolModel
import PoolStateMachine
import Testing

@Suite("A disk that is too slow for elections is reported (hazard L11)")
struct SlowDiskTests {
    /// Submits writes one after the other. The disk needs the same time for each of them.
    private static func write(_ count: Int, each time: Duration, in scene: inout AgentScene) {
        for _ in 0..<count {
            scene.isDiskSlow = true
            scene.nextClient += 1
            scene.step(
                .submit(
                    ClientRequestID(scene.nextClient), .cancelTask(TaskID(1)), principal: AgentScene.admin, reason: "", idempotency: nil))
            scene.time = scene.time + time
            scene.isDiskSlow = false
            for _ in 0..<8 { scene.completeWrite() }
            scene.elapse(.milliseconds(300))
        }
    }

    private static func warnings(_ scene: AgentScene) -> [Message] {
        scene.effects.compactMap { effect in
            guard case .notice(.warning, let sentence) = effect, sentence.includes(.diskIsSlow) else { return nil }
            return sentence
        }
    }

    @Test("the agent logs it once, and the pool knows the time of a write until the disk is fast again")
    func reports() throws {
        var scene = try ReconciliationTests.serving()

        Self.write(10, each: .milliseconds(20), in: &scene)
        let whenFast = (Self.warnings(scene), scene.core.state.servers[ServerID(1)]?.facts?.slowWriteTime)
        Self.write(40, each: .milliseconds(600), in: &scene)
        let whenSlow = scene.core.state.servers[ServerID(1)]?.facts?.slowWriteTime
        Self.write(40, each: .milliseconds(1), in: &scene)

        #expect(whenFast.0 == [] && whenFast.1 == nil)
        #expect(Self.warnings(scene).count == 1)
        #expect(Self.warnings(scene).first?.includes(.diskIsSlow(milliseconds: 125)) == true)
        #expect((whenSlow ?? .zero) > .milliseconds(250) && (whenSlow ?? .zero) <= .milliseconds(600))
        #expect(scene.core.state.servers[ServerID(1)]?.facts == AgentScene.facts)
    }

    @Test("one long write is no slow disk")
    func toleratesOneStall() throws {
        var scene = try ReconciliationTests.serving()

        Self.write(1, each: .milliseconds(900), in: &scene)

        #expect(Self.warnings(scene) == [])
    }
}
