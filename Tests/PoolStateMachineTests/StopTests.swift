import PoolModel
import PoolStateMachine
import Testing

@Suite("Stops and cancellations")
struct StopTests {
    @Test("a stop continues until the server reports that the machine is gone")
    func stops() throws {
        var scene = try PoolScene()
        let id = try scene.runMachine(on: PoolScene.one)

        let task = try scene.stop(id)
        #expect(scene.state.machines[id]?.status == .shuttingDown)
        #expect(scene.state.machines[id]?.intent == .stopped)
        #expect(scene.state.machines[id]?.shutdownMode == .ask)
        #expect(scene.state.machines[id]?.placement != nil)
        #expect(scene.state.tasks[task]?.state == .running)
        scene.observe(id, .stopped(.requested, cause: .foreign("The virtual machine was stopped as requested.")))

        #expect(scene.state.machines[id]?.status == .poweredOff)
        #expect(scene.state.machines[id]?.placement == nil)
        #expect(scene.state.tasks[task]?.state == .done)
    }

    @Test("a report that the machine still runs does not undo a stop")
    func keepsStopping() throws {
        var scene = try PoolScene()
        let id = try scene.runMachine(on: PoolScene.one)
        let task = try scene.stop(id)

        scene.observe(id, .running)

        #expect(scene.state.machines[id]?.status == .shuttingDown)
        #expect(scene.state.machines[id]?.intent == .stopped)
        #expect(scene.state.tasks[task]?.state == .running)
    }

    @Test("a forced stop replaces a normal one; a repeated stop has the same task")
    func forces() throws {
        var scene = try PoolScene()
        let id = try scene.runMachine(on: PoolScene.one)

        let gentle = try scene.stop(id)
        let same = try scene.stop(id)
        let forced = try scene.stop(id, force: true)
        let after = try scene.stop(id)

        #expect(same == gentle)
        #expect(forced != gentle)
        #expect(after == forced)
        #expect(scene.state.machines[id]?.shutdownMode == .destroy)
        #expect(scene.state.tasks[gentle]?.state == .cancelled)
        #expect(scene.state.tasks[forced]?.state == .running)
    }

    @Test("a forced stop with a time limit asks the guest first, and destroys the domain only after that time")
    func forcesAfterTime() throws {
        var scene = try PoolScene()
        let id = try scene.runMachine(on: PoolScene.one)

        let outcome = scene.apply(.stopMachine(id, force: true, timeout: .seconds(60)))
        let asked = scene.state.machines[id]
        let again = scene.apply(.stopMachine(id, force: true, timeout: .seconds(60)))
        let forced = scene.apply(.stopMachine(id, force: true))

        #expect(asked?.shutdownMode == .askThenDestroy(after: .seconds(60)))
        #expect(scene.state.events.events.contains { $0.message.includes(.willShutDownWithTimeout(seconds: 60)) })
        #expect(again == outcome)
        #expect(forced != outcome)
        #expect(scene.state.machines[id]?.shutdownMode == .destroy)
    }

    @Test("a machine without a server has nothing to stop")
    func refusesStopped() throws {
        var scene = try PoolScene()
        let id = try scene.createMachine()

        expectRefused(scene.apply(.stopMachine(id, force: false)), .machineStateForbids)
        expectRefused(scene.apply(.stopMachine(VirtualMachineID(9), force: true)), .machineNotFound)
    }

    @Test("if the server goes silent during a stop, the task says so and what to do, until the server is back")
    func explainsSilence() throws {
        for isStopped in [false, true] {
            var scene = try PoolScene(servers: 2)
            let id = try scene.runMachine(on: PoolScene.two)
            let task = try scene.stop(id)
            let session = try #require(scene.state.servers[PoolScene.two]?.session)

            if isStopped {
                scene.apply(.released(server: PoolScene.two, session: session), by: .server(PoolScene.two))
            } else {
                scene.reach(PoolScene.two, false)
            }
            let silent = scene.state.tasks[task]
            scene.open(PoolScene.two)

            #expect(silent?.state == .running && silent?.cause.includes(.taskInterrupted(operation: "stop")) == true)
            #expect(silent?.cause.includes(.startAgentOrDeclareDead(server: "beta")) == true)
            #expect(scene.state.tasks[task]?.cause == .taskContinues(server: "beta"))
        }
    }

    @Test("a stop on an unreachable server waits with a reason, and the machine stays Unknown")
    func waits() throws {
        var scene = try PoolScene()
        let id = try scene.runMachine(on: PoolScene.one)
        scene.reach(PoolScene.one, false)

        let task = try scene.stop(id)

        #expect(scene.state.machines[id]?.status == .unknown)
        #expect(scene.state.machines[id]?.intent == .stopped)
        #expect(scene.state.tasks[task]?.state == .waiting)
        #expect(scene.state.tasks[task]?.cause["server"] == .text("alpha"))
    }

    @Test("a stop during a start ends the task of the start, but not the placement")
    func stopsStart() throws {
        var scene = try PoolScene()
        let id = try scene.createMachine()
        let start = try scene.start(id)

        let stop = try scene.stop(id)

        #expect(scene.state.tasks[start]?.state == .cancelled)
        #expect(scene.state.tasks[stop]?.state == .running)
        #expect(scene.state.machines[id]?.placement != nil)
        scene.observe(id, .stopped(.requested, cause: .foreign("The virtual machine was stopped as requested.")))
        #expect(scene.state.tasks[stop]?.state == .done)
    }

    @Test("a cancelled start keeps its placement until the server reports that nothing of it is left")
    func cancelsStart() throws {
        var scene = try PoolScene()
        let id = try scene.createMachine()
        let task = try scene.start(id)

        #expect(scene.apply(.cancelTask(task)) == .done(.none))
        #expect(scene.state.tasks[task]?.state == .cancelled)
        #expect(scene.state.machines[id]?.intent == .stopped)
        #expect(scene.state.machines[id]?.shutdownMode == .destroy)
        expectRefused(scene.apply(.startMachine(id)), .machineStateForbids)
        scene.observe(id, .stopped(.requested, cause: .foreign("The virtual machine was stopped as requested.")))

        #expect(scene.state.machines[id]?.status == .poweredOff)
        try scene.start(id)
    }

    @Test("a task that has ended, is under way or is unknown cannot be cancelled")
    func refusesCancelling() throws {
        var scene = try PoolScene()
        let id = try scene.createMachine()
        let start = try scene.start(id)
        scene.observe(id, .running)
        let stop = try scene.stop(id)

        expectRefused(scene.apply(.cancelTask(start)), .taskNotCancellable)
        expectRefused(scene.apply(.cancelTask(stop)), .taskNotCancellable)
        expectRefused(scene.apply(.cancelTask(TaskID(999))), .taskNotFound)
        #expect(scene.state.machines[id]?.intent == .stopped)
    }

    @Test("a waiting stop can be cancelled: the machine should run again")
    func cancelsWaitingStop() throws {
        var scene = try PoolScene()
        let id = try scene.runMachine(on: PoolScene.one)
        scene.reach(PoolScene.one, false)
        let task = try scene.stop(id, force: true)

        #expect(scene.apply(.cancelTask(task)) == .done(.none))

        #expect(scene.state.machines[id]?.intent == .running)
        #expect(scene.state.machines[id]?.shutdownMode == nil)
        #expect(scene.state.tasks[task]?.state == .cancelled)
        #expect(scene.state.machines[id]?.status == .unknown)
    }

    @Test("the newest 1,000 ended tasks are kept, and all tasks that have not ended")
    func boundsTasks() throws {
        var scene = try PoolScene(servers: 2)
        let going = try scene.createMachine("db", preferred: [PoolScene.two])
        let first = try scene.start(going)
        let id = try scene.createMachine(preferred: [PoolScene.one])

        var ended: [TaskID] = []
        for _ in 0..<1_005 {
            ended.append(try scene.start(id))
            scene.observe(id, .stopped(.startFailed, cause: .foreign("The start failed.")))
        }

        #expect(scene.state.tasks.count == 1_001)
        #expect(scene.state.tasks[first]?.state == .running)
        #expect(scene.state.tasks[ended[4]] == nil)
        #expect(scene.state.tasks[ended[5]] != nil)
    }
}
