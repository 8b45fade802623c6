import AgentCore
import PoolModel
import PoolStateMachine
import Testing

@Suite("An agent suspends guests to saved states, and resumes them")
struct SuspendTests {
    private static let savedState = SavedStateLocation(root: "/OVS", pool: AgentScene.pool, stem: "web01-1", epoch: PlacementEpoch(1))

    /// A machine that has run for a minute.
    private static func running() throws -> (AgentScene, VirtualMachineID) {
        var scene = try ReconciliationTests.serving()
        let machine = try scene.startMachine()
        try scene.finish("create") { $0.domains = [$0.domain(machine, .paused)] }
        try scene.finish("unpause") { $0.domains = [$0.domain(machine, .running)] }
        scene.elapse(.seconds(60))
        return (scene, machine)
    }

    /// A machine that is being suspended.
    private static func suspending() throws -> (AgentScene, VirtualMachineID, TaskID) {
        var (scene, machine) = try running()
        guard case .done(.task(let task)) = try scene.submit(.suspendMachine(machine)) else { throw AgentScene.NoAnswer() }
        return (scene, machine, task)
    }

    @Test("the domain is destroyed only after its saved state is committed, and the guest resumes in a new domain")
    func comesAndGoes() throws {
        var (scene, machine, _) = try Self.suspending()
        let asked = scene.takeOperations()
        #expect(asked.map(\.operation) == [.suspend(domain: 1, to: Self.savedState)])

        scene.domains = [scene.domain(machine, .suspended)]
        scene.step(.operationEnded(try #require(asked.first).id, .done))
        let before = try scene.machine(machine).placement?.order?.action
        scene.answerListings()
        let (written, savedState) = (
            try scene.machine(machine).placement?.order?.action, try #require(try scene.machine(machine).savedState)
        )
        #expect(before == .suspend(savedState, isWhole: false) && written == .suspend(savedState, isWhole: true))
        try scene.finish("destroy") { $0.domains = [] }
        #expect(try scene.machine(machine).status == .suspended)

        _ = try scene.submit(.resumeMachine(machine))
        let resumed = try #require(scene.takeOperations().first)
        guard case .createPaused(let specification) = resumed.operation else { throw AgentScene.NoAnswer() }
        scene.domains = [scene.domain(machine, .paused, epoch: 2, number: 2)]
        scene.step(.operationEnded(resumed.id, .done))
        scene.answerListings()
        try scene.finish("unpause") { $0.domains = [$0.domain(machine, .running, epoch: 2, number: 2)] }

        #expect(specification.savedState == Self.savedState && specification.ownership.epoch == PlacementEpoch(2))
        let running = try scene.machine(machine)
        #expect(running.status == .running && running.placement?.savedState == nil)
    }

    @Test(
        "after a failed suspend the guest runs, even if it had already been suspended", arguments: [true, false])
    func fails(goesOn: Bool) throws {
        var (scene, machine, task) = try Self.suspending()

        try scene.finish("suspend", with: .failed(cause: "The disk is full.")) {
            $0.domains = [$0.domain(machine, goesOn ? .running : .suspended)]
        }
        if !goesOn { try scene.finish("unsuspend") { $0.domains = [$0.domain(machine, .running)] } }

        let found = try scene.machine(machine)
        #expect(found.status == .running && found.savedState == nil && scene.takeOperations().isEmpty)
        #expect(scene.core.state.tasks[task]?.state == .failed && scene.core.state.tasks[task]?.cause == .foreign("The disk is full."))
    }

    @Test("a guest that was suspended when it was asked to shut down is asked again when it runs")
    func asksAgainToStop() throws {
        var (scene, machine) = try Self.running()
        _ = try scene.submit(.stopMachine(machine, force: false))

        // A migration that the stop cancelled had suspended the guest.
        try scene.finish("shutdown") { $0.domains = [$0.domain(machine, .suspended)] }
        try scene.finish("unsuspend") { $0.domains = [$0.domain(machine, .running)] }

        #expect(scene.takeOperations().map(\.operation) == [.shutdown(domain: 1)])
    }

    @Test("a guest that cannot resume is destroyed, and the machine shows the reason")
    func losesGuest() throws {
        var (scene, machine, _) = try Self.suspending()
        try scene.finish("suspend", with: .failed(cause: "The disk is full.")) { $0.domains = [$0.domain(machine, .suspended)] }

        try scene.finish("unsuspend", with: .failed(cause: "It does not."))
        try scene.finish("destroy") { $0.domains = [] }

        let found = try scene.machine(machine)
        #expect(found.status == .error)
        #expect(
            found.cause
                == .guestLeftFrozen(cause: Message.foreign("It does not.")))
    }

    @Test("the next run of the agent repeats a suspend that was interrupted, and completes it")
    func agentIsStartedAnew() throws {
        let (scene, machine, _) = try Self.suspending()
        var next = try AgentScene(disk: scene.disk, run: 2)
        next.time = scene.time
        next.domains = [next.domain(machine, .suspended)]
        next.elapse(.seconds(5))

        let asked = next.takeOperations()
        next.step(.operationEnded(try #require(asked.first).id, .done))
        next.answerListings()
        try next.finish("destroy") { $0.domains = [] }

        #expect(asked.map(\.operation) == [.suspend(domain: 1, to: Self.savedState)])
        #expect(try next.machine(machine).status == .suspended)
    }

    @Test("the next run of the agent destroys a resumed domain that never ran, and the machine gets its saved state back")
    func resumeIsInterrupted() throws {
        var (scene, machine, _) = try Self.suspending()
        try scene.finish("suspend") { $0.domains = [$0.domain(machine, .suspended)] }
        try scene.finish("destroy") { $0.domains = [] }
        _ = try scene.submit(.resumeMachine(machine))
        try scene.finish("create") { $0.domains = [$0.domain(machine, .paused, epoch: 2, number: 2)] }

        var next = try AgentScene(disk: scene.disk, run: 2)
        next.time = scene.time
        next.domains = scene.domains
        next.elapse(.seconds(5))
        try next.finish("destroy") { $0.domains = [] }

        let found = try next.machine(machine)
        #expect(found.status == .suspended && found.savedState?.epoch == PlacementEpoch(1))
    }

    @Test("a discarded saved state is deleted once, and the result is reported", arguments: [nil, "It is read-only."])
    func discards(failure: String?) throws {
        var (scene, machine, _) = try Self.suspending()
        try scene.finish("suspend") { $0.domains = [$0.domain(machine, .suspended)] }
        try scene.finish("destroy") { $0.domains = [] }

        _ = try scene.submit(.stopMachine(machine, force: true))
        scene.elapse(.seconds(5))
        let operations = scene.takeOperations()
        #expect(operations.map(\.operation) == [.removeSavedState(Self.savedState)])
        scene.step(.operationEnded(try #require(operations.first).id, failure.map { .failed(cause: $0) } ?? .done))
        scene.elapse(.seconds(5))

        let found = try scene.machine(machine)
        #expect(found.status == .poweredOff && found.savedState == nil && scene.takeOperations().isEmpty)
        #expect(found.cause.includes(failure.map(Message.foreign) ?? .savedStateWasDeleted))
    }

    @Test("a paused guest is not suspended")
    func refusesPaused() throws {
        var (scene, machine, task) = try Self.suspending()
        _ = scene.takeOperations()
        scene.step(.operationEnded(DomainOperationID(3), .failed(cause: "It is paused.")))
        scene.domains = [scene.domain(machine, .paused)]
        scene.elapse(.seconds(3))

        #expect(scene.core.state.tasks[task]?.state == .failed)
        #expect(try scene.machine(machine).status == .paused)
    }
}
