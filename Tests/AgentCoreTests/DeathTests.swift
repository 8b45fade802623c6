import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@Suite("An agent whose server was declared dead by mistake (fencing: declare-dead)")
struct DeathTests {
    private static let alpha = ServerID(1)

    /// A scene with a machine that runs.
    private static func running() throws -> (scene: AgentScene, machine: VirtualMachineID) {
        var scene = try ReconciliationTests.serving()
        let machine = try scene.startMachine()
        try scene.finish("create") { $0.domains = [$0.domain(machine, .paused)] }
        try scene.finish("unpause") { $0.domains = [$0.domain(machine, .running)] }
        return (scene, machine)
    }

    /// The commands by which others declare `alpha` dead while it is cut off.
    private static func declaration(in scene: AgentScene) throws -> [(command: PoolCommand, principal: Principal)] {
        let session = try #require(scene.core.state.servers[alpha]?.session)
        return [
            (.reachability(server: alpha, session: session, isReachable: false), .master(alpha)),
            (.declareDead(server: alpha, session: session), AgentScene.admin),
        ]
    }

    /// Applies both commands in one step, so that the agent learns of the declaration from the log.
    private static func declareDead(_ scene: inout AgentScene) throws {
        let writes = try declaration(in: scene).enumerated().map { number, entry in
            AgentInput.submit(
                ClientRequestID(200 + UInt64(number)), entry.command, principal: entry.principal, reason: "", idempotency: nil)
        }
        scene.step(.together(writes))
        try #require(scene.core.state.servers[alpha]?.death != nil)
    }

    private static func notices(_ level: NoticeLevel, _ scene: AgentScene) -> [Message] {
        scene.effects.compactMap { if case .notice(level, let sentence) = $0 { sentence } else { nil } }
    }

    @Test("it destroys only the domain of the placement that ended, and reports why it opens no session")
    func destroysGivenAway() throws {
        var (scene, machine) = try Self.running()
        let others = [
            scene.domain(machine, .running, epoch: 7, number: 2),
            DomainReport(
                domain: 3, name: "web01", uuid: UniqueIdentifier(high: 5, low: 5), state: .running, memory: Mebibytes(512), ownership: nil),
            DomainReport(
                domain: 4, name: "web01", uuid: UniqueIdentifier(high: 6, low: 6), state: .running, memory: Mebibytes(512),
                ownership: DomainOwnership(pool: UniqueIdentifier(high: 88, low: 88), machine: machine, epoch: PlacementEpoch(1))),
        ]
        scene.domains += others
        scene.elapse(.seconds(2))
        try #require(scene.takeOperations().isEmpty)

        try Self.declareDead(&scene)
        let operations = scene.takeOperations()
        scene.domains = others
        for operation in operations { scene.step(.operationEnded(operation.id, .done)) }
        scene.elapse(.seconds(5))

        #expect(operations.map(\.operation) == [.destroy(domain: 1)])
        #expect(scene.takeOperations().isEmpty)
        let server = try #require(scene.core.state.servers[Self.alpha])
        #expect(!server.isSessionOpen && server.session == SessionNumber(1))
        #expect(server.blockedReason == server.refusalOfDeadBoot)
        #expect(Self.notices(.error, scene).filter { $0 == server.refusalOfDeadBoot }.count == 1)
        #expect(!scene.core.isHalted)
    }

    @Test("a destruction that fails is repeated after a pause")
    func insists() throws {
        var (scene, _) = try Self.running()
        try Self.declareDead(&scene)
        let first = try #require(scene.takeOperations().first)

        scene.step(.operationEnded(first.id, .failed(cause: "The hypervisor failed.")))
        scene.elapse(.seconds(1))
        let early = scene.takeOperations()
        scene.elapse(.seconds(2))

        #expect(early.isEmpty)
        #expect(scene.takeOperations().map(\.operation) == [.destroy(domain: 1)])
    }

    @Test("the next run of the agent in the same boot does the same; after a reboot the server is back")
    func goesOnInTheNextRun() throws {
        var (scene, machine) = try Self.running()
        try Self.declareDead(&scene)

        var next = try AgentScene(disk: scene.disk, run: 2)
        next.domains = [next.domain(machine, .running)]
        next.answerListings()
        next.elapse(.seconds(1))
        let operations = next.takeOperations()
        var booted = try AgentScene(disk: next.disk, run: 3, boot: UniqueIdentifier(high: 3, low: 4))
        booted.answerListings()
        booted.elapse(.seconds(2))

        #expect(operations.map(\.operation) == [.destroy(domain: 1)])
        #expect(next.core.state.servers[Self.alpha]?.session == SessionNumber(1))
        let server = try #require(booted.core.state.servers[Self.alpha])
        #expect(server.isSessionOpen && server.death == nil && server.blockedReason == nil)
        #expect(booted.takeOperations().isEmpty)
    }

    @Test("an agent that learns of its removal at the same time destroys the domain before it ends")
    func destroysBeforeItEnds() throws {
        var (scene, machine) = try Self.running()
        let token = JoinToken(secret: try AgentScene.digest(9), roles: .all, lifetimeMilliseconds: 3_600_000)
        guard case .done(.token(let id)) = try scene.submit(.createToken(token)) else { throw AgentScene.NoAnswer() }
        let beta = NewServer(
            name: try #require(ServerName("beta")), peerAddress: "127.0.0.1:3", apiAddress: "127.0.0.1:4", roles: .all,
            key: try AgentScene.digest(8), storage: UniqueIdentifier(high: 2, low: 8))
        let join = JoinRequest(token: id, secret: try AgentScene.digest(9), server: beta)
        var commands = try Self.declaration(in: scene)
        commands.insert((command: .join(join), principal: .joiner(id)), at: 0)
        commands.append((command: .removeServer(Self.alpha), principal: AgentScene.admin))
        var contents = commands.map { command, principal in
            RaftEntryContent.command(PoolEntry(command: command, principal: principal, proposedAt: PoolTime(milliseconds: 1_001)))
        }
        contents.append(.configuration(RaftConfiguration(voters: [ServerID(2)])))
        let known = try #require(scene.disk.entries.last)
        let entries = contents.enumerated().map { position, content in
            RaftEntry(index: known.index.advanced(by: position + 1), term: known.term, content: content, size: 100)
        }
        let last = try #require(entries.last)
        var next = try AgentScene(
            disk: RaftStoredState(hardState: scene.disk.hardState, stateSnapshot: nil, entries: scene.disk.entries + entries), run: 2)
        next.domains = [next.domain(machine, .running)]

        // The leader's last message commits all of these entries.
        let committed = RaftMessageBody.append(previousIndex: last.index, previousTerm: last.term, entries: [], commit: last.index)
        next.step(.received(.raft(RaftMessage(term: last.term.next, body: committed)), from: ServerID(2)))
        next.answerListings()
        let (operations, wasHalted) = (next.takeOperations(), next.core.isHalted)
        next.domains = []
        for operation in operations { next.step(.operationEnded(operation.id, .done)) }
        next.answerListings()

        #expect(operations.map(\.operation) == [.destroy(domain: 1)])
        #expect(!wasHalted && next.core.isHalted)
        #expect(next.halts.first?.includes(.thisServerRemoved) == true)
    }

    @Test("a server that hears of its removal destroys the pool's domains, and only then retires its data directory")
    func leavesAfterDismissal() throws {
        var (scene, _) = try Self.running()
        let foreign = DomainReport(
            domain: 3, name: "other", uuid: UniqueIdentifier(high: 6, low: 6), state: .running, memory: Mebibytes(512), ownership: nil)
        scene.domains.append(foreign)
        scene.elapse(.seconds(2))

        scene.step(.dismissed(by: ServerID(2)))
        let (operations, wasHalted) = (scene.takeOperations(), scene.core.isHalted)
        scene.domains = [foreign]
        for operation in operations { scene.step(.operationEnded(operation.id, .done)) }
        scene.answerListings()

        #expect(operations.map(\.operation) == [.destroy(domain: 1)] && !wasHalted)
        #expect(scene.effects.contains { if case .retire = $0 { true } else { false } })
    }
}
