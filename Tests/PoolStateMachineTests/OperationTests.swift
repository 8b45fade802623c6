import MachineLifecycle
import Placement
import PoolModel
import PoolStateMachine
import Testing

@Suite("Operations of operators, and events in guests")
struct OperationTests {
    private struct Running {
        var scene: PoolScene
        let id: VirtualMachineID

        init(_ requirements: (inout MachineRequirements) -> Void = { _ in }) throws {
            scene = try PoolScene()
            var needed = MachineRequirements(
                domainType: .pv, memory: Mebibytes(1_000), virtualCPUs: 1, maximumMemory: Mebibytes(9_000), maximumVirtualCPUs: 4)
            requirements(&needed)
            let definition = MachineDefinition(
                name: try #require(VirtualMachineName("web")), uuid: UniqueIdentifier(high: 7, low: 7), configuration: "name = 'web'",
                requirements: needed, preferredServers: [.numbered(PoolScene.one)])
            guard case .done(.machine(let id)) = scene.apply(.createMachine(definition)) else { throw SceneError(outcome: .done(.none)) }
            self.id = id
            try scene.start(id)
            scene.observe(id, .running)
        }

        var machine: VirtualMachine { scene.state.machines[id] ?? VirtualMachine(id: id, OperationTests.none, preferredServers: []) }
        var reserved: Mebibytes { scene.state.reservations(on: PoolScene.one).memory }

        mutating func task(_ command: PoolCommand) throws -> TaskID {
            guard case .done(.task(let task)) = scene.apply(command) else { throw SceneError(outcome: .done(.none)) }
            return task
        }
        func state(of task: TaskID) -> PoolTaskState? { scene.state.tasks[task]?.state }
    }

    private static let none = MachineDefinition(
        name: VirtualMachineName("none") ?? { preconditionFailure("a name is wrong") }(), uuid: UniqueIdentifier(high: 0, low: 1),
        configuration: "", requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(1), virtualCPUs: 1), preferredServers: [])

    @Test("a reboot uses a new epoch on the same server, and its task ends when the machine runs again")
    func reboots() throws {
        var pool = try Running()
        let epoch = pool.machine.epoch

        let task = try pool.task(.rebootMachine(pool.id, force: false))
        let asked = pool.machine
        pool.scene.observe(pool.id, .stopped(.requested, cause: .foreign("The virtual machine was stopped for a reboot.")))
        let between = pool.machine
        pool.scene.observe(pool.id, .running)

        #expect(asked.status == .rebooting && asked.intent == .rebooting && asked.epoch == epoch)
        #expect(between.epoch == epoch.next && between.placement?.server == PoolScene.one && between.placement?.isStarted == false)
        #expect(between.status == .rebooting && between.intent == .running)
        #expect(pool.machine.status == .running && pool.state(of: task) == .done && pool.reserved == Mebibytes(1_000))
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("a reboot that is interrupted by the end of the agent continues in the next session")
    func rebootOutlivesAgent() throws {
        var pool = try Running()
        let task = try pool.task(.rebootMachine(pool.id, force: false))
        pool.scene.observe(pool.id, .stopped(.requested, cause: .foreign("The virtual machine was stopped for a reboot.")))
        let begun = pool.machine

        pool.scene.open(PoolScene.one)
        pool.scene.observe(pool.id, .stopped(.startInterrupted, cause: MachineStopReason.startInterrupted.message))
        let again = pool.machine
        let session = pool.scene.state.servers[PoolScene.one]?.session
        pool.scene.observe(pool.id, .running)

        #expect(again.status == .rebooting && again.intent == .running && again.task == task && again.epoch == begun.epoch.next)
        #expect(again.placement?.session == session && again.placement?.isStarted == false)
        #expect(pool.machine.status == .running && pool.state(of: task) == .done && pool.reserved == Mebibytes(1_000))
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("an interrupted automatic restart continues too; an interrupted start by an operator ends with the reason")
    func restartOutlivesAgent() throws {
        var pool = try Running { $0.endActions.onCrash = .restart }
        pool.scene.observe(pool.id, .ended(.crashed, isTooSoon: false))
        pool.scene.observe(pool.id, .stopped(.crashed, cause: MachineStopReason.crashed.message))

        pool.scene.open(PoolScene.one)
        pool.scene.observe(pool.id, .stopped(.startInterrupted, cause: MachineStopReason.startInterrupted.message))
        let again = pool.machine
        pool.scene.observe(pool.id, .stopped(.startFailed, cause: .foreign("The start failed: no such kernel.")))
        let task = try pool.task(.startMachine(pool.id))
        pool.scene.observe(pool.id, .stopped(.startInterrupted, cause: MachineStopReason.startInterrupted.message))

        #expect(again.status == .rebooting && again.intent == .running && again.placement != nil)
        #expect(pool.machine.status == .poweredOff && pool.machine.placement == nil && pool.state(of: task) == .failed)
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("on_poweroff, on_reboot and on_crash decide what follows the end of a guest", arguments: MachineEndAction.allCases)
    func honoursActions(_ action: MachineEndAction) throws {
        for reason in [MachineStopReason.poweredOffItself, .rebootedItself, .crashed] {
            var pool = try Running { $0.endActions = MachineEndActions(onPowerOff: action, onReboot: action, onCrash: action) }
            let epoch = pool.machine.epoch

            pool.scene.observe(pool.id, .ended(reason, isTooSoon: false))
            if action == .preserve {
                #expect(pool.machine.status == .error && pool.machine.placement?.epoch == epoch && pool.reserved == Mebibytes(1_000))
                #expect(pool.machine.allowedOperations == [.stop])
                continue
            }
            pool.scene.observe(pool.id, .stopped(reason, cause: reason.message))

            if action.isRestart {
                #expect(pool.machine.status == .rebooting && pool.machine.epoch == epoch.next)
            } else {
                #expect(pool.machine.status == (reason == .crashed ? .error : .poweredOff) && pool.machine.placement == nil)
            }
            #expect(pool.scene.state.inconsistency == nil)
        }
    }

    @Test("the result of a core dump is stored and reported once, and is part of the state")
    func keepsDump() throws {
        var pool = try Running { $0.endActions.onCrash = .coreDumpDestroy }
        let path = "/var/lib/xen/dump/web-20261127T114501Z.core"

        pool.scene.observe(pool.id, .dumped(.made(path: "too early")))
        pool.scene.observe(pool.id, .ended(.crashed, isTooSoon: false))
        let ended = pool.machine
        pool.scene.observe(pool.id, .dumped(.made(path: path)))
        pool.scene.observe(pool.id, .dumped(.failed(cause: .foreign("It is said twice."))))

        #expect(ended.status == .shuttingDown && ended.isDumpAwaited && ended.allowedOperations == [.stop])
        #expect(pool.machine.placement?.end?.dump == .made(path: path) && !pool.machine.isDumpAwaited)
        let events = pool.scene.state.events.events.filter { $0.kind.hasPrefix("vm-core-dump") }
        #expect(events.map(\.message) == [.coreDumped(vm: "web", path: path, server: "alpha")])
        #expect(pool.scene.state.inconsistency == nil)
        pool.scene.observe(pool.id, .stopped(.crashed, cause: .foreign("The guest crashed.")))
        #expect(pool.machine.status == .error && pool.machine.placement?.end == nil)
    }

    @Test("a guest that ends at once is not restarted for ever")
    func doesNotLoop() throws {
        var pool = try Running { $0.endActions.onCrash = .restart }

        pool.scene.observe(pool.id, .ended(.crashed, isTooSoon: true))
        pool.scene.observe(pool.id, .stopped(.crashed, cause: .foreign("The guest crashed.")))

        #expect(pool.machine.status == .error && pool.machine.placement == nil)
    }

    @Test("pause and unpause are tasks that end with the server's report")
    func pauses() throws {
        var pool = try Running()

        let pause = try pool.task(.pauseMachine(pool.id))
        let pausing = pool.machine.status
        pool.scene.observe(pool.id, .paused)
        let paused = pool.machine.status
        let unpause = try pool.task(.unpauseMachine(pool.id))
        pool.scene.observe(pool.id, .running)

        #expect(pausing == .pausing && paused == .paused && pool.machine.status == .running)
        #expect(pool.state(of: pause) == .done && pool.state(of: unpause) == .done)
    }

    @Test("a failed operation ends its task with the reason, and changes nothing else")
    func fails() throws {
        var pool = try Running()
        let task = try pool.task(.pauseMachine(pool.id))

        pool.scene.observe(pool.id, .failed(task, cause: .foreign("xenstored did not answer.")))
        pool.scene.observe(pool.id, .failed(TaskID(999), cause: .foreign("Another one.")))

        #expect(pool.state(of: task) == .failed && pool.machine.status == .running && pool.machine.intent == .running)
        #expect(pool.machine.cause.includes(.foreign("xenstored did not answer.")))
    }

    @Test("a resize reserves the larger size until it is done, and a failure releases the difference")
    func resizes() throws {
        var pool = try Running()

        let grow = try pool.task(.changeMachine(pool.id, MachineChange(memory: Mebibytes(3_000))))
        let growing = pool.reserved
        pool.scene.observe(pool.id, .failed(grow, cause: .foreign("The guest does not balloon.")))
        let afterFailure = (pool.reserved, pool.machine.requirements.memory)
        _ = try pool.task(.changeMachine(pool.id, MachineChange(memory: Mebibytes(500), virtualCPUs: 2)))
        let shrinking = pool.reserved
        pool.scene.observe(pool.id, .resized)

        #expect(growing == Mebibytes(3_000) && afterFailure == (Mebibytes(1_000), Mebibytes(1_000)))
        #expect(shrinking == Mebibytes(1_000) && pool.reserved == Mebibytes(500))
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("a running machine can lose more than half of its memory only with force, but a machine that is off can have any size")
    func confirmsLoss() throws {
        var pool = try Running { $0.memory = Mebibytes(6_000) }

        let refused = pool.scene.apply(.changeMachine(pool.id, MachineChange(memory: Mebibytes(32))))
        expectRefused(pool.scene.apply(.changeMachine(pool.id, MachineChange(memory: Mebibytes(31), isForced: true))), .invalidValue)
        let kept = pool.machine.requirements.memory
        _ = try pool.task(.changeMachine(pool.id, MachineChange(memory: Mebibytes(3_000))))
        expectRefused(pool.scene.apply(.changeMachine(pool.id, MachineChange(memory: Mebibytes(2_999)))), .forceNeeded)
        pool.scene.observe(pool.id, .resized)
        _ = try pool.task(.changeMachine(pool.id, MachineChange(memory: Mebibytes(32), isForced: true)))
        pool.scene.observe(pool.id, .resized)
        let least = pool.reserved
        try pool.scene.stop(pool.id)
        pool.scene.observe(pool.id, .stopped(.requested, cause: .foreign("It was stopped.")))

        expectRefused(refused, .forceNeeded)
        guard case .refused(let refusal) = refused else { return }
        #expect(refusal.message == .memoryLossNeedsForce(vm: "web", present: Mebibytes(6_000), memory: Mebibytes(32), mebibytes: 32))
        #expect(kept == Mebibytes(6_000) && least == Mebibytes(32))
        #expect(pool.scene.apply(.changeMachine(pool.id, MachineChange(memory: Mebibytes(1)))) == .done(.none))
    }

    @Test("a running machine grows neither above its maximum nor above the resources of its server")
    func boundsResize() throws {
        var pool = try Running()

        expectRefused(pool.scene.apply(.changeMachine(pool.id, MachineChange(memory: Mebibytes(9_001)))), .machineStateForbids)
        expectRefused(pool.scene.apply(.changeMachine(pool.id, MachineChange(virtualCPUs: 5))), .machineStateForbids)
        expectRefused(pool.scene.apply(.changeMachine(pool.id, MachineChange(memory: Mebibytes(8_500)))), .noServerFits)

        #expect(pool.reserved == Mebibytes(1_000) && pool.machine.task == nil)
    }

    @Test("a refusal names the state, the operation, and a command that helps")
    func refuses() throws {
        var pool = try Running()
        guard case .refused(let unpause) = pool.scene.apply(.unpauseMachine(pool.id)) else { return #expect(Bool(false)) }
        _ = try pool.task(.pauseMachine(pool.id))
        pool.scene.observe(pool.id, .paused)

        guard case .refused(let reboot) = pool.scene.apply(.rebootMachine(pool.id, force: true)) else { return #expect(Bool(false)) }
        guard case .refused(let start) = pool.scene.apply(.startMachine(pool.id)) else { return #expect(Bool(false)) }
        expectRefused(pool.scene.apply(.deleteMachine(pool.id)), .machineStateForbids)
        expectRefused(pool.scene.apply(.stopMachine(pool.id, force: false, timeout: .zero)), .invalidValue)

        #expect(unpause.message["operation"] == .text("unpause"))
        #expect(unpause.message.includes(.becauseOfStatusOnServer(status: MachineStatus.running)))
        #expect(reboot.message["operation"] == .text("reboot"))
        #expect(reboot.message.includes(.becauseOfStatusOnServer(status: MachineStatus.paused)))
        #expect(reboot.message.includes(.otherOperationFirst(operation: "unpause", vm: "web")))
        #expect(start.message.includes(.otherOperationInstead(operation: "unpause", vm: "web")))
    }
}
