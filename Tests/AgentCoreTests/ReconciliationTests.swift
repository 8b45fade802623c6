import AgentCore
import PoolModel
import PoolStateMachine
import Testing

@Suite("An agent closes the difference between the log and its hypervisor")
struct ReconciliationTests {
    /// A scene whose agent is master and has its session open.
    static func serving() throws -> AgentScene {
        var scene = try AgentScene()
        scene.elapse(.seconds(2))
        try #require(scene.core.mastershipStatus.isMaster)
        return scene
    }

    @Test("the agent opens its session with HELLO after it has listed its domains")
    func opensSession() throws {
        let scene = try Self.serving()

        let server = try #require(scene.core.state.servers[ServerID(1)])
        #expect(server.session == SessionNumber(1))
        #expect(server.isSessionOpen)
        #expect(server.facts == AgentScene.facts)
    }

    @Test("an agent starts nothing before its HELLO is applied (fencing: sessions)")
    func startsNothingWithoutSession() throws {
        var scene = try Self.serving()
        let machine = try scene.startMachine()
        _ = scene.takeOperations()

        // The agent ends. The hypervisor does not answer its next run, which therefore cannot send HELLO.
        var next = try AgentScene(disk: scene.disk, run: 2)
        for _ in 0..<100 {
            next.time = next.time + .milliseconds(100)
            next.step(.timePassed)
        }

        #expect(next.takeOperations().isEmpty)
        #expect(try next.machine(machine).placement?.session == SessionNumber(1))
    }

    @Test("a domain is created paused, then unpaused, then reported as running")
    func startsMachine() throws {
        var scene = try Self.serving()
        let machine = try scene.startMachine()

        let creation = try #require(scene.takeOperations().first)
        guard case .createPaused(let specification) = creation.operation else { return #expect(Bool(false), "\(creation)") }
        #expect(specification.ownership == DomainOwnership(pool: AgentScene.pool, machine: machine, epoch: PlacementEpoch(1)))
        scene.domains = [scene.domain(machine, .paused)]
        scene.step(.operationEnded(creation.id, .done))
        scene.answerListings()

        let unpausing = try #require(scene.takeOperations().first)
        #expect(unpausing.operation == .unpause(domain: 1))
        scene.domains = [scene.domain(machine, .running)]
        scene.step(.operationEnded(unpausing.id, .done))
        scene.answerListings()

        let running = try scene.machine(machine)
        #expect(running.status == .running)
        #expect(running.placement?.isStarted == true)
        #expect(running.task == nil)
    }

    /// A machine whose start is committed while the disk is slow, so that reports of this server wait.
    private static func startedOnSlowDisk(seeing unmanagedDomain: DomainReport?) throws -> (scene: AgentScene, machine: VirtualMachineID) {
        var scene = try serving()
        guard case .done(.machine(let machine)) = try scene.submit(.createMachine(try AgentScene.definition())) else {
            throw AgentScene.NoAnswer()
        }
        scene.isDiskSlow = true
        scene.step(.submit(ClientRequestID(99), .startMachine(machine), principal: AgentScene.admin, reason: "", idempotency: nil))
        scene.domains = [unmanagedDomain].compactMap { $0 }
        scene.step(.domainsChanged)
        scene.answerListings()
        scene.completeWrite()
        try #require(try scene.machine(machine).placement != nil)
        return (scene, machine)
    }

    @Test("a placement that was reported as stopped is never started, even if nothing prevents it any more (fencing: sessions)")
    func startsNothingReportedAsStopped() throws {
        let unmanagedDomain = DomainReport(
            domain: 7, name: "by-hand", uuid: UniqueIdentifier(high: 5, low: 5), state: .running, memory: Mebibytes(512), ownership: nil)
        var (scene, machine) = try Self.startedOnSlowDisk(seeing: unmanagedDomain)

        scene.domains = []
        scene.step(.domainsChanged)
        scene.answerListings()
        let early = scene.takeOperations().map(\.operation)
        scene.isDiskSlow = false
        for _ in 0..<5 { scene.completeWrite() }
        scene.elapse(.seconds(3))

        #expect(early.isEmpty && scene.takeOperations().isEmpty)
        #expect(try scene.machine(machine).placement == nil)
    }

    @Test("a domain that appears after its placement was reported as stopped is destroyed and never runs (fencing: sessions)")
    func runsNothingReportedAsStopped() throws {
        var (scene, machine) = try Self.startedOnSlowDisk(seeing: nil)
        let creation = try #require(scene.takeOperations().first)
        // Its creation is reported as done, but the domain is listed late.
        scene.step(.operationEnded(creation.id, .done))
        scene.answerListings()

        scene.domains = [scene.domain(machine, .paused)]
        scene.step(.domainsChanged)
        scene.answerListings()

        #expect(scene.takeOperations().map(\.operation) == [.destroy(domain: 1)])
    }

    @Test("a start that fails shows Error with the hypervisor's cause, and is not repeated")
    func reportsFailedStart() throws {
        var scene = try Self.serving()
        let machine = try scene.startMachine()
        let creation = try #require(scene.takeOperations().first)

        scene.step(.operationEnded(creation.id, .failed(cause: "no such kernel.")))
        scene.answerListings()
        scene.elapse(.seconds(3))

        let failed = try scene.machine(machine)
        #expect(failed.status == .error)
        #expect(failed.cause.description.contains("no such kernel"))
        #expect(failed.placement == nil)
        #expect(scene.takeOperations().isEmpty)
    }

    /// A machine whose domain is built, but could not be unpaused.
    private static func refusedUnpause() throws -> (scene: AgentScene, machine: VirtualMachineID) {
        var scene = try Self.serving()
        let machine = try scene.startMachine()
        let creation = try #require(scene.takeOperations().first)
        scene.domains = [scene.domain(machine, .paused)]
        scene.step(.operationEnded(creation.id, .done))
        scene.answerListings()
        let unpausing = try #require(scene.takeOperations().first)
        try #require(unpausing.operation == .unpause(domain: 1))
        scene.step(.operationEnded(unpausing.id, .failed(cause: "no CPU is left.")))
        return (scene, machine)
    }

    @Test("a domain that cannot be unpaused is destroyed, and the start fails with the hypervisor's cause")
    func takesDownWhatMayNotRun() throws {
        var (scene, machine) = try Self.refusedUnpause()

        scene.answerListings()
        let destruction = try #require(scene.takeOperations().first)
        let meanwhile = try scene.machine(machine)
        scene.step(.operationEnded(destruction.id, .failed(cause: "busy.")))
        scene.elapse(.seconds(3))
        let again = try #require(scene.takeOperations().first)
        scene.domains = []
        scene.step(.operationEnded(again.id, .done))
        scene.elapse(.seconds(3))

        #expect(destruction.operation == .destroy(domain: 1) && again.operation == .destroy(domain: 1))
        #expect(meanwhile.placement != nil)
        let failed = try scene.machine(machine)
        #expect(failed.status == .error && failed.cause.description.contains("no CPU is left") && failed.placement == nil)
        #expect(scene.takeOperations().isEmpty)
    }

    @Test("a domain that runs counts as running, even if its unpause was reported as failed")
    func believesTheListing() throws {
        var (scene, machine) = try Self.refusedUnpause()

        scene.domains = [scene.domain(machine, .running)]
        scene.answerListings()
        scene.elapse(.seconds(3))

        #expect(try scene.machine(machine).status == .running)
        #expect(scene.takeOperations().isEmpty)
    }

    @Test("after an agent was killed between create and unpause, its next run destroys the domain and reports that")
    func endsInterruptedStart() throws {
        var scene = try Self.serving()
        let machine = try scene.startMachine()
        _ = scene.takeOperations()

        var next = try AgentScene(disk: scene.disk, run: 2)
        next.domains = [next.domain(machine, .paused)]
        next.answerListings()
        next.elapse(.seconds(2))
        let operations = next.takeOperations()
        let destruction = try #require(operations.first)
        #expect(operations.count == 1)
        #expect(destruction.operation == .destroy(domain: 1))
        next.domains = []
        next.step(.operationEnded(destruction.id, .done))
        next.elapse(.seconds(2))

        let ended = try next.machine(machine)
        #expect(ended.status == .poweredOff)
        #expect(ended.cause.includes(.startWasInterrupted))
        #expect(ended.placement == nil)
    }

    @Test("a running domain is adopted by the next run, in its session")
    func adoptsRunningDomain() throws {
        var scene = try Self.serving()
        let machine = try scene.startMachine()
        scene.domains = [scene.domain(machine, .running)]
        for operation in scene.takeOperations() { scene.step(.operationEnded(operation.id, .done)) }
        scene.answerListings()
        #expect(try scene.machine(machine).status == .running)

        var next = try AgentScene(disk: scene.disk, run: 2)
        next.domains = scene.domains
        next.answerListings()
        next.elapse(.seconds(2))

        let adopted = try next.machine(machine)
        #expect(adopted.status == .running)
        #expect(adopted.placement?.session == SessionNumber(2))
        #expect(next.takeOperations().isEmpty)
    }

    @Test("the domain of a guest that powers itself off is destroyed, and the machine is PoweredOff")
    func followsPowerOff() throws {
        var scene = try Self.serving()
        let machine = try scene.startMachine()
        scene.domains = [scene.domain(machine, .running)]
        for operation in scene.takeOperations() { scene.step(.operationEnded(operation.id, .done)) }
        scene.answerListings()

        scene.domains = [scene.domain(machine, .ended(.powerOff))]
        scene.step(.domainsChanged)
        scene.answerListings()
        let destruction = try #require(scene.takeOperations().first)
        scene.domains = []
        scene.step(.operationEnded(destruction.id, .done))
        scene.elapse(.seconds(2))

        let ended = try scene.machine(machine)
        #expect(ended.status == .poweredOff)
        #expect(ended.cause == .guestPoweredOff)
    }

    @Test("a machine whose domain vanishes shows Error, and is not started again")
    func reportsVanishedDomain() throws {
        var scene = try Self.serving()
        let machine = try scene.startMachine()
        scene.domains = [scene.domain(machine, .running)]
        for operation in scene.takeOperations() { scene.step(.operationEnded(operation.id, .done)) }
        scene.answerListings()

        scene.domains = []
        scene.elapse(.seconds(3))

        #expect(try scene.machine(machine).status == .error)
        #expect(scene.takeOperations().isEmpty)
    }

    @Test("a guest that `stop-guests` has shut down is off for the next agent, without an error")
    func reportsStoppedGuest() throws {
        var scene = try Self.serving()
        let machine = try scene.startMachine()
        scene.domains = [scene.domain(machine, .running)]
        for operation in scene.takeOperations() { scene.step(.operationEnded(operation.id, .done)) }
        scene.elapse(.seconds(2))
        var settings = AgentSettings()
        settings.stoppedGuests = Set(scene.domains.compactMap(\.ownership))

        var next = try AgentScene(disk: scene.disk, run: 2, settings: settings)
        next.elapse(.seconds(5))

        let stopped = try next.machine(machine)
        #expect(stopped.status == .poweredOff && stopped.cause == .guestStoppedOnServer)
    }

    @Test("domains that the pool did not create, and leftovers of older placements, are never touched")
    func leavesOthersAlone() throws {
        var scene = try Self.serving()
        scene.domains = [
            DomainReport(
                domain: 4, name: "by-hand", uuid: UniqueIdentifier(high: 8, low: 8), state: .running, memory: Mebibytes(1), ownership: nil),
            scene.domain(VirtualMachineID(77), .running, epoch: 3, number: 5),
        ]

        scene.elapse(.seconds(5))

        #expect(scene.takeOperations().isEmpty)
    }

    @Test("an operation that hangs delays no writes")
    func goesOnWhileAnOperationHangs() throws {
        var scene = try Self.serving()
        let machine = try scene.startMachine()
        _ = scene.takeOperations()

        scene.elapse(.seconds(30))

        #expect(try scene.submit(.putTag(machine, key: try #require(TagKey("a")), value: "b")) == .done(.none))
        #expect(scene.takeOperations().isEmpty)
        #expect(try scene.machine(machine).status == .initializing)
    }

    @Test("a stop fails with the reason if the guest cannot be asked, and the machine stays running")
    func failsStop() throws {
        var scene = try Self.serving()
        let machine = try Self.running(&scene)
        _ = try scene.submit(.stopMachine(machine, force: false))
        let first = try #require(scene.takeOperations().first)

        scene.step(.operationEnded(first.id, .failed(cause: "xenstored did not answer.")))
        scene.answerListings()
        scene.elapse(.seconds(3))

        #expect(scene.takeOperations().isEmpty)
        let now = try scene.machine(machine)
        #expect(now.status == .running && now.intent == .running && now.cause.includes(.foreign("xenstored did not answer.")))
        #expect(scene.core.state.tasksInOrder.first?.state == .failed)
    }

    @Test("a guest that was asked to shut down is not asked twice")
    func asksOnceForShutdown() throws {
        var scene = try Self.serving()
        let machine = try Self.running(&scene)
        _ = try scene.submit(.stopMachine(machine, force: false))
        let first = try #require(scene.takeOperations().first)

        scene.step(.operationEnded(first.id, .done))
        scene.elapse(.seconds(10))

        #expect(first.operation == .shutdown(domain: 1))
        #expect(scene.takeOperations().isEmpty)
    }

    @Test("an operation that keeps failing is repeated, but not at every listing")
    func pacesFailingOperations() throws {
        var scene = try Self.serving()
        let machine = try Self.running(&scene)
        _ = try scene.submit(.stopMachine(machine, force: true))

        var tries = 0
        for _ in 0..<100 {
            for operation in scene.takeOperations() {
                #expect(operation.operation == .destroy(domain: 1))
                tries += 1
                scene.step(.operationEnded(operation.id, .failed(cause: "The domain does not die.")))
            }
            scene.answerListings()
            scene.elapse(.milliseconds(100))
        }

        #expect((3...10).contains(tries), "\(tries)")
    }

    /// A machine whose domain runs.
    private static func running(_ scene: inout AgentScene) throws -> VirtualMachineID {
        let machine = try scene.startMachine()
        scene.domains = [scene.domain(machine, .running)]
        for operation in scene.takeOperations() { scene.step(.operationEnded(operation.id, .done)) }
        scene.answerListings()
        #expect(try scene.machine(machine).status == .running)
        return machine
    }
}
