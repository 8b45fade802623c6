import Placement
import PoolModel
import PoolStateMachine
import Testing

@Suite("Suspend to a saved state, and resume from it")
struct SuspendTests {
    private struct Suspended {
        var scene: PoolScene
        let id: VirtualMachineID

        /// - Parameters:
        ///   - isShared: whether the servers have a storage root that others see.
        ///   - isDone: whether it is suspended already.
        init(isShared: Bool = true, isDone: Bool = true) throws {
            scene = try PoolScene(servers: 3)
            if !isShared {
                for server in [PoolScene.one, PoolScene.two, PoolScene.three] { scene.open(server, facts: PoolScene.facts(root: false)) }
            }
            id = try scene.runMachine(on: PoolScene.two)
            scene.apply(.changeMachine(id, MachineChange(preferredServers: [])))
            guard isDone else { return }
            scene.apply(.suspendMachine(id))
            scene.observe(id, .suspended)
            scene.observe(id, .stopped(.requested, cause: .foreign("Its memory is in its saved state.")))
        }

        var machine: VirtualMachine { get throws { try #require(scene.state.machines[id]) } }
        func state(of task: TaskID) -> PoolTaskState? { scene.state.tasks[task]?.state }

        mutating func task(_ command: PoolCommand) throws -> TaskID {
            guard case .done(.task(let task)) = scene.apply(command) else { throw SceneError(outcome: .done(.none)) }
            return task
        }

        mutating func removed(_ failure: String? = nil, epoch: UInt64 = 1) -> CommandOutcome {
            let session = scene.state.servers[PoolScene.two]?.session ?? .none
            return scene.apply(
                .savedStateRemoved(
                    id, server: PoolScene.two, session: session, epoch: PlacementEpoch(epoch), failure: failure.map(Message.foreign)),
                by: .server(PoolScene.two))
        }
    }

    @Test("the memory goes to shared storage, the resources are free without the domain, and the machine resumes on any server")
    func comesAndGoes() throws {
        var pool = try Suspended(isDone: false)

        let suspend = try pool.task(.suspendMachine(pool.id))
        let asked = try pool.machine
        pool.scene.observe(pool.id, .suspended)
        let written = try pool.machine
        pool.scene.observe(pool.id, .stopped(.requested, cause: .foreign("Its memory is in its saved state.")))
        let suspended = try pool.machine
        let free = pool.scene.state.reservations(on: PoolScene.two).memory
        let resume = try pool.task(.resumeMachine(pool.id))
        let resuming = try pool.machine
        pool.scene.observe(pool.id, .running)

        #expect(asked.status == .suspending && asked.savedStatePhase == .writing && asked.savedState?.root == "/OVS")
        #expect(written.status == .suspending && written.savedStatePhase == .whole && written.placement != nil)
        #expect(suspended.status == .suspended && suspended.placement == nil && free == .zero && pool.state(of: suspend) == .done)
        #expect(resuming.status == .resuming && resuming.savedState == nil && resuming.placement?.savedState == suspended.savedState)
        #expect(resuming.epoch == suspended.epoch.next)
        let running = try pool.machine
        #expect(running.status == .running && running.placement?.savedState == nil && pool.state(of: resume) == .done)
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("a saved state on a server's own disk can be resumed only there, and every other server gives the reason")
    func staysOnItsServer() throws {
        var pool = try Suspended(isShared: false)
        #expect(try pool.machine.savedState?.root == nil)
        let decision = pool.scene.state.decidePlacement(for: try pool.machine)

        pool.scene.apply(.maintenance(server: PoolScene.two, isOn: true))
        let refused = pool.scene.apply(.resumeMachine(pool.id))
        let removal = pool.scene.apply(.removeServer(PoolScene.two))
        pool.scene.apply(.maintenance(server: PoolScene.two, isOn: false))
        _ = try pool.task(.resumeMachine(pool.id))

        #expect(decision.chosen == PoolScene.two)
        let words = Message.cannotReadSavedState(server: "beta")
        let refusals = decision.verdicts.compactMap { verdict -> Message? in
            if case .refused(let refusal) = verdict.finding { refusal.message } else { nil }
        }
        #expect(refusals == [words, words])
        expectRefused(refused, .noServerFits)
        expectRefused(removal, .serverInUse)
        #expect(try pool.machine.placement?.server == PoolScene.two)
    }

    @Test("a storage root without enough space for the memory is not used", arguments: [(1_127, nil), (1_128, "/OVS")])
    func needsRoom(capacity: Int, root: String?) throws {
        var pool = try Suspended(isDone: false)
        let session = pool.scene.state.servers[PoolScene.two]?.session ?? .none
        pool.scene.apply(
            .serverFacts(server: PoolScene.two, session: session, PoolScene.facts(root: true, room: capacity)), by: .server(PoolScene.two))

        #expect(pool.scene.state.suspensionTarget(of: try pool.machine)?.root == root)
    }

    @Test("a suspended machine is not started, changed or deleted, and the refusal names the command to use")
    func refusesOthers() throws {
        var pool = try Suspended()

        let start = pool.scene.apply(.startMachine(pool.id))
        let stop = pool.scene.apply(.stopMachine(pool.id, force: false))
        let patient = pool.scene.apply(.stopMachine(pool.id, force: true, timeout: .seconds(60)))
        let change = pool.scene.apply(.changeMachine(pool.id, MachineChange(memory: Mebibytes(500))))

        for outcome in [start, stop, patient] {
            expectRefused(outcome, .machineStateForbids)
            guard case .refused(let refusal) = outcome else { continue }
            #expect(refusal.message.includes(.wouldDiscardSavedState) && refusal.message["busy"] == nil)
        }
        expectRefused(change, .machineStateForbids)
        #expect(try pool.machine.status == .suspended)
    }

    @Test("a forced stop discards the saved state: the server that wrote it deletes the file, and reports only for this image")
    func discards() throws {
        var pool = try Suspended()

        let task = try pool.task(.stopMachine(pool.id, force: true))
        let asked = try pool.machine
        let again = try pool.task(.stopMachine(pool.id, force: true))
        let other = pool.removed(epoch: 2)
        let removed = pool.removed()

        #expect(asked.status == .shuttingDown && asked.savedStatePhase == .discarded && again == task)
        #expect(pool.scene.state.savedStatesToRemove(by: PoolScene.two).isEmpty)
        expectRefused(other, .staleObservation)
        #expect(removed == .done(.none) && pool.state(of: task) == .done)
        let machine = try pool.machine
        #expect(machine.status == .poweredOff && machine.savedState == nil && machine.cause.includes(.savedStateWasDeleted))
        expectRefused(pool.removed(), .staleObservation)
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("a saved state on an unreachable server is given up at once, and the status says that the file remains")
    func discardsUnheard() throws {
        var pool = try Suspended()
        pool.scene.reach(PoolScene.two, false)

        let task = try pool.task(.stopMachine(pool.id, force: true))

        let machine = try pool.machine
        #expect(machine.status == .poweredOff && machine.savedState == nil && pool.state(of: task) == .done)
        #expect(machine.cause.includes(.savedStateOutOfReach(storage: Message.sharedStorage(path: "/OVS"), server: "beta")))
    }

    /// The requests that can replace a task that waits for a stopped agent.
    enum Successor: CaseIterable { case resize, pause, reboot }

    @Test(
        "a request that replaces a waiting suspend or stop removes all of it (simulated seed 202 of 6 servers)",
        arguments: Successor.allCases)
    func leavesNothing(successor: Successor) throws {
        for waiting in ["suspend", "stop"] {
            var pool = try Suspended(isDone: false)
            let session = pool.scene.state.servers[PoolScene.two]?.session ?? .none
            pool.scene.apply(.released(server: PoolScene.two, session: session), by: .server(PoolScene.two))
            let first = try pool.task(waiting == "suspend" ? .suspendMachine(pool.id) : .stopMachine(pool.id, force: true))
            try #require(pool.state(of: first) == .waiting)

            switch successor {
            case .resize: pool.scene.apply(.changeMachine(pool.id, MachineChange(memory: Mebibytes(900))))
            case .pause: pool.scene.apply(.pauseMachine(pool.id))
            case .reboot: pool.scene.apply(.rebootMachine(pool.id, force: false))
            }

            let machine = try pool.machine
            #expect(pool.state(of: first) == .cancelled, "\(waiting)")
            #expect(machine.savedState == nil && machine.shutdownMode != .destroy, "\(waiting)")
            let wanted: [Successor: MachineIntent] = [.resize: .running, .pause: .paused, .reboot: .rebooting]
            #expect(machine.intent == wanted[successor], "\(waiting)")
            #expect(pool.scene.state.inconsistency == nil)
        }
    }

    @Test("the pool does not wait for a removed server to delete a saved state (simulated seed 69 of 7 servers)")
    func discardsOfRemoved() throws {
        var pool = try Suspended()
        let task = try pool.task(.stopMachine(pool.id, force: true))

        #expect(pool.scene.apply(.removeServer(PoolScene.two)) == .done(.none))

        let machine = try pool.machine
        #expect(machine.status == .poweredOff && machine.savedState == nil && pool.state(of: task) == .done)
        let storage = Message.sharedStorage(path: "/OVS")
        #expect(machine.cause.includes(.savedStateMayRemain(storage: storage, server: "beta", event: Message.wasRemovedFromPool)))
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("a failed, interrupted or cancelled resume gives the saved state back, unless the guest may have run")
    func givesBack() throws {
        let reasons: [(MachineStopReason, MachineStatus)] = [
            (.startFailed, .suspended), (.startInterrupted, .suspended), (.vanished, .error), (.crashed, .error),
        ]
        for (reason, status) in reasons {
            var pool = try Suspended()
            let savedState = try pool.machine.savedState
            let task = try pool.task(.resumeMachine(pool.id))
            pool.scene.observe(pool.id, .stopped(reason, cause: .foreign("It ended.")))

            let machine = try pool.machine
            #expect(machine.status == status && machine.savedState == (status == .suspended ? savedState : nil), "\(reason)")
            #expect(machine.placement == nil && pool.state(of: task) == .failed)
            #expect(pool.scene.state.inconsistency == nil)
        }
        var pool = try Suspended()
        let task = try pool.task(.resumeMachine(pool.id))
        pool.scene.apply(.cancelTask(task))
        pool.scene.observe(pool.id, .stopped(.requested, cause: .foreign("The start was cancelled. The virtual machine is not running.")))
        #expect(try pool.machine.status == .suspended && pool.machine.savedStatePhase == .whole)
    }

    @Test("a machine starts cold if its server died during the resume")
    func diesWithItsServer() throws {
        var pool = try Suspended()
        _ = try pool.task(.resumeMachine(pool.id))
        let server = try #require(try pool.machine.placement?.server)

        pool.scene.open(server, boot: 9)

        let machine = try pool.machine
        #expect(machine.status == .poweredOff && machine.savedState == nil && machine.cause.includes(.savedStateLostInResume))
        _ = try pool.scene.start(pool.id)
        #expect(try pool.machine.placement?.savedState == nil)
    }

    @Test("if a server dies before its saved state is complete, the machine is off; after that it is suspended", arguments: [false, true])
    func diesWhileSuspending(isSaid: Bool) throws {
        var pool = try Suspended(isDone: false)
        let task = try pool.task(.suspendMachine(pool.id))
        if isSaid { pool.scene.observe(pool.id, .suspended) }

        pool.scene.open(PoolScene.two, boot: 9)

        let machine = try pool.machine
        #expect(machine.status == (isSaid ? .suspended : .poweredOff) && (machine.savedState != nil) == isSaid)
        #expect(pool.state(of: task) == (isSaid ? .done : .failed))
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("after a failed or cancelled suspend the machine still runs; a guest that crashes meanwhile has crashed")
    func fails() throws {
        var pool = try Suspended(isDone: false)
        let task = try pool.task(.suspendMachine(pool.id))
        pool.scene.observe(pool.id, .failed(task, cause: .foreign("The disk is full.")))
        let failed = try pool.machine
        pool.scene.apply(.released(server: PoolScene.two, session: SessionNumber(1)), by: .server(PoolScene.two))
        let waiting = try pool.task(.suspendMachine(pool.id))
        let cancelled = pool.scene.apply(.cancelTask(waiting))
        pool.scene.open(PoolScene.two)
        pool.scene.observe(pool.id, .running)
        _ = try pool.task(.suspendMachine(pool.id))
        pool.scene.observe(pool.id, .ended(.crashed, isTooSoon: false))

        #expect(failed.status == .running && failed.intent == .running && failed.savedState == nil)
        #expect(failed.cause == .operationFailed(operation: "suspend", cause: Message.foreign("The disk is full.")))
        #expect(cancelled == .done(.none) && pool.state(of: waiting) == .cancelled)
        #expect(try pool.machine.savedState == nil && pool.machine.task == nil)
        pool.scene.observe(pool.id, .stopped(.crashed, cause: .foreign("The guest crashed.")))
        #expect(try pool.machine.status == .error)
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("a forced stop during a suspend or a resume destroys the domain first, then deletes the image", arguments: [false, true])
    func stopsAmid(isResuming: Bool) throws {
        var pool = try Suspended(isDone: isResuming)
        _ = try pool.task(isResuming ? .resumeMachine(pool.id) : .suspendMachine(pool.id))
        expectRefused(pool.scene.apply(.stopMachine(pool.id, force: false)), .machineStateForbids)

        let task = try pool.task(.stopMachine(pool.id, force: true))
        if !isResuming { pool.scene.observe(pool.id, .suspended) }
        pool.scene.observe(pool.id, .stopped(.requested, cause: .foreign("The virtual machine was stopped as requested.")))
        let removing = try pool.machine
        _ = pool.removed()

        #expect(removing.status == .shuttingDown && removing.placement == nil && removing.savedStatePhase == .discarded)
        #expect(try pool.machine.status == .poweredOff && pool.machine.savedState == nil && pool.state(of: task) == .done)
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("a forced stop that is cancelled before its server receives it discards nothing")
    func sparesSavedState() throws {
        for isResuming in [false, true] {
            var pool = try Suspended(isDone: isResuming)
            _ = try pool.task(isResuming ? .resumeMachine(pool.id) : .suspendMachine(pool.id))
            let server = try #require(try pool.machine.placement?.server)
            let session = try #require(pool.scene.state.servers[server]?.session)
            pool.scene.apply(.released(server: server, session: session), by: .server(server))
            let task = try pool.task(.stopMachine(pool.id, force: true))

            let outcome = pool.scene.apply(.cancelTask(task))

            #expect(outcome == .done(.none))
            let machine = try pool.machine
            #expect(machine.intent == .running && machine.savedState == nil && (machine.placement?.savedState != nil) == isResuming)
            #expect(pool.scene.state.inconsistency == nil)
        }
    }

    @Test("a machine is not suspended while its size changes")
    func waitsForResize() throws {
        var pool = try Suspended(isDone: false)
        _ = try pool.task(.changeMachine(pool.id, MachineChange(memory: Mebibytes(900))))

        expectRefused(pool.scene.apply(.suspendMachine(pool.id)), .machineStateForbids)
    }
}
