import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine
import Testing

@testable import AgentRuntime

@Suite("Periodic duties", .timeLimit(.minutes(1)))
struct CadenceTests {
    @Test("duties that end at different times wake together, and a short wait stays as it is", arguments: [760, 1_000, 1_003, 1_240])
    func wakeTogether(milliseconds: Int) {
        let passed = Duration.milliseconds(milliseconds)

        #expect(Cadence.end(of: .milliseconds(500), after: passed) == .milliseconds(1_500))
        #expect(Cadence.end(of: .seconds(5), after: passed) == .seconds(6))
        #expect(Cadence.end(of: .milliseconds(100), after: passed) == .milliseconds(milliseconds + 100))
    }

    @Test("an idle duty wakes at a change of the state, and ends at a cancellation", arguments: [true, false])
    func wakesIdleDuty(isChanged: Bool) async throws {
        let scene: LoopScene = try LoopScene()
        let running = Task { try await scene.loop.run() }
        try await LoopScene.eventually("the agent to serve") { await scene.read() == "" }

        // The agent's own reports may change the state too. So the duty waits again, until it sees the machine.
        let duty = Task { () -> Bool in
            while case .value(0, let context) = await scene.loop.read(.stale, { state, _ in state.machines.count }) {
                guard await Cadence.wait(.zero, idleAt: context.index, in: scene.loop, review: .seconds(3_600)) else { return false }
            }
            return true
        }
        try await LoopScene.eventually("the duty to sleep") { await !scene.loop.watchers.isEmpty }
        if isChanged { _ = try await scene.write() } else { duty.cancel() }

        #expect(await duty.value == isChanged)
        scene.loop.stop()
        try await running.value
    }
}
