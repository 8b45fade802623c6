import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@Suite("An agent sends and receives guests, and only the log decides where they run")
struct MigrationTests {
    private static let beta = ServerID(2)

    /// A pool of `alpha`, which is this agent, and `beta`, which has a session and sends nothing.
    private static func scene(format: Int = 1, _ more: [(PoolCommand, Principal)]) throws -> AgentScene {
        let founded = try AgentScene()
        let newcomer = NewServer(
            name: try #require(ServerName("beta")), peerAddress: "127.0.0.1:3", apiAddress: "127.0.0.1:4", roles: .all,
            key: try AgentScene.digest(5), storage: UniqueIdentifier(high: 2, low: 3))
        let token = JoinToken(secret: try AgentScene.digest(6), roles: .all, lifetimeMilliseconds: 3_600_000)
        let join = JoinRequest(token: TokenID(3), secret: try AgentScene.digest(6), server: newcomer)
        let commands: [(PoolCommand, Principal)] =
            [(.createToken(token), AgentScene.admin), (.join(join), .joiner(TokenID(3))), (hello(beta, 1, format: format), .server(beta))]
            + more
        var entries = Array(founded.disk.entries.prefix(2))
        for (position, (command, principal)) in commands.enumerated() {
            let entry = PoolEntry(command: command, principal: principal, proposedAt: PoolTime(milliseconds: 2 + Int64(position)))
            entries.append(
                RaftEntry(index: LogIndex(UInt64(3 + position)), term: Term(1), content: .command(entry), size: 100))
        }
        var scene = try AgentScene(
            disk: RaftStoredState(hardState: founded.disk.hardState, stateSnapshot: nil, entries: entries), run: 7,
            coder: AgentScene.Coding(newestFormat: format))
        scene.elapse(.seconds(1))
        return scene
    }

    private static func hello(_ server: ServerID, _ session: UInt64, format: Int = 1) -> PoolCommand {
        .hello(
            ServerHello(
                server: server, session: SessionNumber(session), boot: UniqueIdentifier(high: 30, low: 1),
                run: UniqueIdentifier(high: 31, low: session), storage: UniqueIdentifier(high: 2, low: 3), formatVersion: format,
                agentVersion: "test", facts: AgentScene.facts))
    }

    private static let machine = VirtualMachineID(1)

    // MARK: The source

    /// A machine that runs here and migrates to `beta`. The agent has requested the transfer of its guest.
    private static func sending() throws -> (scene: AgentScene, task: TaskID, operation: DomainOperationID) {
        var scene = try scene([])
        guard case .done(.machine(let id)) = try scene.submit(.createMachine(try AgentScene.definition())) else {
            throw AgentScene.NoAnswer()
        }
        _ = try scene.submit(.changeMachine(id, MachineChange(preferredServers: [.numbered(ServerID(1))])))
        _ = try scene.submit(.startMachine(id))
        try scene.finish("create") { $0.domains = [$0.domain(id, .paused)] }
        try scene.finish("unpause") { $0.domains = [$0.domain(id, .running)] }
        _ = try scene.submit(.changeMachine(id, MachineChange(preferredServers: [])))
        guard case .done(.task(let task)) = try scene.submit(.migrateMachine(id, MigrationRequest(target: beta))) else {
            throw AgentScene.NoAnswer()
        }
        let asked = try #require(scene.takeOperations().first)
        guard case .sendDomain(1, let transfer) = asked.operation else { throw AgentScene.NoAnswer() }
        #expect(transfer.peer == beta && transfer.epoch == PlacementEpoch(2) && transfer.memory == Mebibytes(512))
        return (scene, task, asked.id)
    }

    /// Delivers a report of `beta` about the migration.
    private static func report(_ word: MigrationReport, _ scene: inout AgentScene, epoch: UInt64 = 2) {
        let entry = PoolEntry(
            command: .migrationReported(machine, server: beta, session: SessionNumber(1), epoch: PlacementEpoch(epoch), word),
            principal: .server(beta), proposedAt: PoolTime(milliseconds: 1_000),
            request: RequestIdentity(member: beta, session: SessionNumber(1), sequence: 1, firstOutstanding: 1))
        scene.step(.received(.forward(entry), from: beta))
    }

    @Test("a guest that was sent stays suspended until the handover is committed, and then its domain is destroyed")
    func handsOver() throws {
        var (scene, _, operation) = try Self.sending()
        scene.domains = [scene.domain(Self.machine, .suspended)]
        scene.step(.operationEnded(operation, .done))
        scene.answerListings()
        scene.elapse(.seconds(1))
        #expect(scene.takeOperations().isEmpty)

        Self.report(.received, &scene)
        scene.answerListings()
        #expect(try scene.machine(Self.machine).leftovers.count == 1)
        try scene.finish("destroy") { $0.domains = [] }
        scene.elapse(.seconds(1))
        #expect(try scene.machine(Self.machine).leftovers.isEmpty && scene.machine(Self.machine).placement?.server == Self.beta)
        #expect(scene.core.state.servers[ServerID(1)]?.unmanagedDomains == [])
    }

    @Test("a guest that could not be sent resumes only after the failure is committed", arguments: [true, false])
    func fails(isSuspended: Bool) throws {
        var (scene, task, operation) = try Self.sending()
        scene.domains = [scene.domain(Self.machine, isSuspended ? .suspended : .running)]
        scene.step(.operationEnded(operation, .failed(cause: "The connection broke.")))
        #expect(scene.takeOperations().isEmpty)
        scene.answerListings()
        #expect(try scene.core.state.tasks[task]?.state == .failed && scene.machine(Self.machine).migration == nil)
        if isSuspended { try scene.finish("unsuspend") { $0.domains = [$0.domain(Self.machine, .running)] } }
        scene.elapse(.seconds(1))
        #expect(try scene.machine(Self.machine).status == .running && scene.takeOperations().isEmpty)
    }

    @Test("a cancelled migration ends the transfer, and a guest that was already sent resumes here")
    func isCancelled() throws {
        var (scene, task, operation) = try Self.sending()
        _ = try scene.submit(.cancelTask(task))
        #expect(scene.effects.contains { if case .cancel(operation) = $0 { true } else { false } })
        scene.elapse(.seconds(1))
        #expect(scene.takeOperations().isEmpty)

        scene.domains = [scene.domain(Self.machine, .suspended)]
        scene.step(.operationEnded(operation, .done))
        scene.answerListings()
        try scene.finish("unsuspend") { $0.domains = [$0.domain(Self.machine, .running)] }
        #expect(try scene.machine(Self.machine).status == .running)
    }

    @Test("an agent that is stopped first gives up its migrations, and leaves its guests running")
    func isStopped() throws {
        var (scene, _, operation) = try Self.sending()
        scene.step(.stop)
        #expect(scene.effects.contains { if case .cancel(operation) = $0 { true } else { false } })
        #expect(scene.core.state.servers[ServerID(1)]?.isSessionOpen == true)
        scene.domains = [scene.domain(Self.machine, .suspended)]
        scene.step(.operationEnded(operation, .failed(cause: "It was cancelled.")))
        scene.answerListings()
        try scene.finish("unsuspend") { $0.domains = [$0.domain(Self.machine, .running)] }
        scene.elapse(.seconds(1))
        #expect(scene.core.state.servers[ServerID(1)]?.isSessionOpen == false)
        #expect(try scene.machine(Self.machine).status == .running)
    }

    @Test("a normal stop resumes a guest that is suspended for its migration and shuts it down; a forced stop destroys it")
    func isStoppedByOperator() throws {
        for force in [false, true] {
            var (scene, _, operation) = try Self.sending()
            _ = try scene.submit(.stopMachine(Self.machine, force: force))
            scene.domains = [scene.domain(Self.machine, .suspended)]
            let early = scene.takeOperations()
            scene.step(.operationEnded(operation, .failed(cause: "It was cancelled.")))
            scene.answerListings()
            guard !force else {
                #expect((early + scene.takeOperations()).map(\.operation).contains(.destroy(domain: 1)))
                continue
            }
            try scene.finish("unsuspend") { $0.domains = [$0.domain(Self.machine, .running)] }
            #expect(scene.takeOperations().map(\.operation) == [.shutdown(domain: 1)])
        }
    }

    @Test("a guest that runs although its resume was reported as failed is not destroyed at its next migration")
    func forgetsALoss() throws {
        var (scene, _, operation) = try Self.sending()
        scene.domains = [scene.domain(Self.machine, .suspended)]
        scene.step(.operationEnded(operation, .failed(cause: "The connection broke.")))
        scene.answerListings()
        try scene.finish("unsuspend", with: .failed(cause: "Nobody knows.")) { $0.domains = [$0.domain(Self.machine, .running)] }
        scene.elapse(.seconds(1))
        _ = scene.takeOperations()

        guard case .done(.task) = try scene.submit(.migrateMachine(Self.machine, MigrationRequest(target: Self.beta))) else {
            throw AgentScene.NoAnswer()
        }
        let again = try #require(scene.takeOperations().first)
        scene.domains = [scene.domain(Self.machine, .suspended)]
        scene.step(.operationEnded(again.id, .done))
        scene.answerListings()
        #expect(scene.takeOperations().isEmpty)
    }

    @Test("the task's progress shows how much was sent")
    func tellsProgress() throws {
        var (scene, task, operation) = try Self.sending()
        scene.step(.operationProgressed(operation, mebibytes: 128))
        scene.elapse(.seconds(2))
        scene.step(.readProgress(ClientRequestID(900)))
        let told = scene.effects.compactMap { effect -> [TaskProgress]? in
            if case .answerProgress(_, let tasks) = effect { tasks } else { nil }
        }
        let progress = try #require(told.last?.first)
        #expect(progress.task == task && progress.phase == .sending && progress.permille == 250)
    }

    // MARK: The target

    /// A machine that runs on `beta` and migrates to this server. The agent has requested to receive its guest.
    private static func receiving(format: Int = 1) throws -> (scene: AgentScene, operation: DomainOperationID) {
        let observed = PoolCommand.observed(
            machine, server: beta, session: SessionNumber(1), epoch: PlacementEpoch(1), .running)
        let definition = try AgentScene.definition()
        let preferring = MachineDefinition(
            name: definition.name, uuid: definition.uuid, configuration: definition.configuration, requirements: definition.requirements,
            preferredServers: [.numbered(beta)])
        var scene = try scene(
            format: format,
            [
                (.createMachine(preferring), AgentScene.admin), (.startMachine(machine), AgentScene.admin), (observed, .server(beta)),
                (.changeMachine(machine, MachineChange(preferredServers: [])), AgentScene.admin),
            ])
        _ = try scene.submit(.migrateMachine(machine, MigrationRequest(target: ServerID(1))))
        let asked = try #require(scene.takeOperations().first)
        guard case .receiveDomain(let specification, let transfer) = asked.operation else { throw AgentScene.NoAnswer() }
        #expect(specification.ownership.epoch == PlacementEpoch(2) && transfer.peer == beta)
        return (scene, asked.id)
    }

    @Test("a received guest stays paused until the handover is committed, and then it runs")
    func receives() throws {
        var (scene, operation) = try Self.receiving()
        scene.domains = [scene.domain(Self.machine, .paused, epoch: 2, number: 4)]
        scene.step(.operationEnded(operation, .done))
        #expect(try scene.machine(Self.machine).placement?.server == Self.beta && scene.takeOperations().isEmpty)
        scene.answerListings()
        #expect(try scene.machine(Self.machine).placement?.server == ServerID(1))
        try scene.finish("unpause") { $0.domains = [$0.domain(Self.machine, .running, epoch: 2, number: 4)] }
        #expect(try scene.machine(Self.machine).status == .running)
        #expect(scene.core.state.servers[ServerID(1)]?.unmanagedDomains == [])
    }

    @Test("the task has the guest's pause up to its unpause, unless an agent of format 1 could not read that", arguments: [1, 2])
    func reportsPause(format: Int) throws {
        var (scene, operation) = try Self.receiving(format: format)
        let task: TaskID = try #require(try scene.machine(Self.machine).task)
        scene.domains = [scene.domain(Self.machine, .paused, epoch: 2, number: 4)]
        scene.step(.guestReceived(operation, GuestPause(.milliseconds(200), slowedFor: .seconds(3), toPercent: 25)))
        scene.step(.operationEnded(operation, .done))
        scene.elapse(.milliseconds(70))

        try scene.finish("unpause") { $0.domains = [$0.domain(Self.machine, .running, epoch: 2, number: 4)] }

        let measured: Message = .guestArrived(server: "alpha", pauseMilliseconds: 270, slowedMilliseconds: 3_000, slowedToPercent: 25)
        let expected: Message = format == 2 ? measured : Message.machineRunsThereNow(server: "alpha")
        #expect(scene.core.state.formatVersion == format && scene.core.state.tasks[task]?.cause == expected)
    }

    @Test("a guest that arrives after its migration was given up never runs, and its domain is destroyed")
    func isGivenUp() throws {
        var (scene, operation) = try Self.receiving()
        let task = try #require(try scene.machine(Self.machine).task)
        _ = try scene.submit(.cancelTask(task))
        #expect(scene.effects.contains { if case .cancel(operation) = $0 { true } else { false } })
        scene.domains = [scene.domain(Self.machine, .paused, epoch: 2, number: 4)]
        scene.step(.operationEnded(operation, .done))
        scene.answerListings()
        scene.elapse(.seconds(1))
        try scene.finish("destroy") { $0.domains = [] }
        scene.elapse(.seconds(1))
        #expect(try scene.machine(Self.machine).leftovers.isEmpty && scene.machine(Self.machine).placement?.server == Self.beta)
        #expect(scene.core.state.servers[ServerID(1)]?.unmanagedDomains == [])
    }

    @Test("an incoming migration is given up if the hypervisor does not answer, and the task fails")
    func givesUpTheSilent() throws {
        var (scene, operation) = try Self.receiving()
        let task = try #require(try scene.machine(Self.machine).task)
        scene.elapse(.seconds(600))
        #expect(scene.effects.contains { if case .cancel(operation) = $0 { true } else { false } })
        #expect(scene.core.state.tasks[task]?.state == .failed)
        #expect(scene.core.state.tasks[task]?.cause.includes(.targetHypervisorSilent) == true)
    }

    @Test("an agent that is stopped after a handover first lets the received guest run")
    func isStoppedAfterwards() throws {
        var (scene, operation) = try Self.receiving()
        scene.domains = [scene.domain(Self.machine, .paused, epoch: 2, number: 4)]
        scene.step(.operationEnded(operation, .done))
        scene.answerListings()
        let unpausing = scene.takeOperations()
        scene.step(.stop)
        scene.elapse(.seconds(1))
        #expect(scene.core.state.servers[ServerID(1)]?.isSessionOpen == true)

        // The hypervisor did not unpause the domain at first, so the agent asks again.
        scene.step(.operationEnded(try #require(unpausing.first).id, .done))
        scene.answerListings()
        try scene.finish("unpause") { $0.domains = [$0.domain(Self.machine, .running, epoch: 2, number: 4)] }
        scene.elapse(.seconds(1))
        #expect(try scene.machine(Self.machine).status == .running)
        #expect(scene.core.state.servers[ServerID(1)]?.isSessionOpen == false)
    }

    @Test("a migration fails with its cause if the guest cannot be received, or if the received domain does not exist")
    func cannotReceive() throws {
        for result in [DomainOperationResult.failed(cause: "There is no memory."), .done] {
            var (scene, operation) = try Self.receiving()
            let task = try #require(try scene.machine(Self.machine).task)
            scene.step(.operationEnded(operation, result))
            scene.answerListings()
            let cause = try #require(scene.core.state.tasks[task]?.cause)
            #expect(scene.core.state.tasks[task]?.state == .failed)
            #expect(cause == (result == .done ? .targetDomainMissing : .foreign("There is no memory.")))
        }
    }
}
