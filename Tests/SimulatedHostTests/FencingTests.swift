import AgentCore
import PoolModel
import Testing

@testable import SimulatedHost

@Suite("Pause counts, watchdog and bar of a simulated host")
struct FencingTests {
    @Test("a late unpause of the agent does not start a domain that has a second pause")
    func countsPauses() throws {
        var scene = Scene()
        _ = scene.perform(.createPaused(try Scene.specification(1)))
        scene.model.addPause(to: 1, now: scene.now)

        let result = scene.perform(.unpause(domain: 1))
        let frozen = scene.state(of: 1)
        scene.model.removePause(from: 1, now: scene.now)

        #expect(result == .done)
        #expect(frozen == .paused)
        #expect(scene.state(of: 1) == .running)
        #expect(scene.model.pauseCount(of: 1) == 0)
    }

    @Test("the host has two timers, and the earlier one resets it")
    func resets() throws {
        var scene = Scene()
        _ = try scene.runningDomain(1)
        let timers = [5, 3, 1].map { scene.model.setWatchdog(0, to: .seconds($0), now: scene.now) }
        scene.model.setBar(true, now: scene.now)

        let before = scene.elapse(2_999)
        let after = scene.elapse(10_000)

        #expect(timers == [1, 2, nil])
        #expect(before.events == ["102 ms: barred"])
        #expect(after.events == ["3102 ms: reset", "3102 ms: stopped 1"])
        #expect(!scene.model.isBarred && scene.model.nextDeadline == nil)
    }

    @Test("a timer can be moved and freed until it ends")
    func movesTimers() {
        var scene = Scene()
        _ = scene.model.setWatchdog(0, to: .seconds(1), now: scene.now)

        let moved = scene.model.setWatchdog(1, to: .seconds(9), now: scene.now)
        let changes = scene.elapse(8_000)
        let freed = scene.model.setWatchdog(1, to: .zero, now: scene.now)
        let unknown = scene.model.setWatchdog(1, to: .seconds(1), now: scene.now)

        #expect([moved, freed, unknown] == [1, 1, nil])
        #expect(changes == [] && scene.model.watchdogDeadline == nil)
    }
}
