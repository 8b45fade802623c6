import PoolModel
import PoolStateMachine
import Testing

@Suite("The pool keeps a protected guest running")
struct GuestRestartTests {
    @Test(
        "the first restart comes at once, and the later ones after growing pauses", arguments: [MachineStopReason.crashed, .watchdogFired])
    func restarts(reason: MachineStopReason) throws {
        var scene = try PoolScene.protected()
        let id = try scene.runFreely(on: PoolScene.two)
        var doublings: [Int?] = []

        for minutes: Int64 in [0, 1, 1, 11] {
            scene.clock += minutes * 60_000
            scene.observe(id, .ended(reason, isTooSoon: minutes == 1))
            scene.observe(id, .stopped(reason, cause: reason.message))
            doublings.append(scene.state.machines[id]?.awaitedStart?.doublings)
            scene.apply(.startMachine(id), by: .master(PoolScene.one))
            scene.observe(id, .running)
            #expect(scene.state.machines[id]?.status == .running)
        }

        #expect(doublings == [nil, 1, 2, nil] && scene.state.inconsistency == nil)
    }

    @Test("the restarts go on if a fault has cost the protection, but not if an operator has ended it")
    func outlastsLostProtection() throws {
        var scene = try PoolScene.protected()
        let id = try scene.runFreely(on: PoolScene.two)
        scene.observe(id, .ended(.crashed, isTooSoon: false))
        var machine = try #require(scene.state.machines[id])

        machine.placement?.protection = .off
        #expect(machine.restarts(after: .crashed))
        machine.protection = .off
        #expect(!machine.restarts(after: .crashed))
    }

    @Test("an action in the vm.cfg decides")
    func obeysConfiguration() throws {
        var scene = try PoolScene.protected()
        let id = try scene.runFreely(on: PoolScene.two)
        var machine = try #require(scene.state.machines[id])

        machine.requirements.endActions.onCrash = .destroy

        #expect(!machine.restarts(after: .crashed) && !machine.restarts(after: .watchdogFired))
    }

    @Test("a reboot that fails, or that a killed agent has left undone, becomes an automatic start", arguments: [false, true])
    func retriesReboot(isKilled: Bool) throws {
        var scene = try PoolScene.protected()
        let id = try scene.runFreely(on: PoolScene.two)

        if isKilled {
            scene.open(PoolScene.two, facts: PoolScene.sharedFacts())
        } else {
            scene.observe(id, .stopped(.rebootedItself, cause: .empty))
        }
        scene.observe(id, .stopped(isKilled ? .vanished : .startFailed, cause: .empty))

        #expect(scene.state.machines[id]?.waitsForStart == true)
    }

    @Test("a reboot without a master undoes a late report of the guest's end, and keeps the epoch")
    func undoesLateEnd() throws {
        var scene = try PoolScene.protected()
        let id = try scene.runFreely(on: PoolScene.two)

        scene.observe(id, .ended(.rebootedItself, isTooSoon: false))
        scene.observe(id, .rebooted(domain: 7))

        #expect(scene.state.machines[id]?.status == .running && scene.state.machines[id]?.epoch == PlacementEpoch(1))
    }
}
