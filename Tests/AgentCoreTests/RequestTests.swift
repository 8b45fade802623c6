import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@Suite("An agent answers its clients")
struct RequestTests {
    @Test("a write without a session waits, and is refused after its timeout")
    func refusesWithoutSession() throws {
        var scene = try AgentScene()

        scene.step(
            .submit(ClientRequestID(1), .deleteMachine(VirtualMachineID(1)), principal: AgentScene.admin, reason: "", idempotency: nil))
        for _ in 0..<200 {
            scene.time = scene.time + .milliseconds(100)
            scene.step(.timePassed)
        }

        let answers = scene.effects.compactMap { if case .answerWrite(_, let answer) = $0 { answer } else { nil } }
        #expect(answers == [.notTaken(cause: .masterNotFoundInTime)])
    }

    @Test("a refused command is answered with the cause, and with what to do")
    func answersRefusals() throws {
        var scene = try ReconciliationTests.serving()

        guard case .refused(let refusal) = try scene.submit(.startMachine(VirtualMachineID(9))) else { return #expect(Bool(false)) }

        #expect(refusal.type == .machineNotFound)
        #expect(refusal.message.includes(.machineIsGone))
    }

    @Test("a waiting write that the pool has as answered gets an unknown outcome, and the next write is carried out")
    func survivesForgedNumbers() throws {
        var scene = try ReconciliationTests.serving()
        let session = try #require(scene.core.state.servers[ServerID(1)]?.session)
        let command = PoolCommand.deleteMachine(VirtualMachineID(9))
        let forged = PoolEntry(
            command: command, principal: AgentScene.admin, proposedAt: PoolTime(milliseconds: 1_000),
            request: RequestIdentity(member: ServerID(1), session: session, sequence: 1_000, firstOutstanding: 1_000))
        let now = AgentTime(monotonic: scene.time, wall: PoolTime(milliseconds: 1_000))

        var effects = scene.core.step(.received(.forward(forged), from: ServerID(1)), at: now)
        let submission = AgentInput.submit(ClientRequestID(90), command, principal: AgentScene.admin, reason: "", idempotency: nil)
        effects += scene.core.step(submission, at: now)
        for case .write(let write) in effects { scene.step(.writeCompleted(sequence: write.sequence)) }
        let answers = scene.effects.compactMap { if case .answerWrite(ClientRequestID(90), let answer) = $0 { answer } else { nil } }
        let later = try scene.submit(command)

        guard case .unknown? = answers.first else { return #expect(Bool(false), "\(answers)") }
        guard case .refused(let refusal) = later else { return #expect(Bool(false)) }
        #expect(refusal.type == .machineNotFound)
    }

    @Test("writes that arrive together share one write to the disk, and each gets its own answer")
    func answersGatheredWrites() throws {
        var scene = try ReconciliationTests.serving()
        let before = scene.effects.count
        let writes = (1...3).map { number in
            AgentInput.submit(
                ClientRequestID(90 + number), .deleteMachine(VirtualMachineID(number)), principal: AgentScene.admin, reason: "",
                idempotency: nil)
        }

        let effects = scene.core.step(.together(writes), at: AgentTime(monotonic: scene.time, wall: PoolTime(milliseconds: 1_000)))
        let stored = effects.compactMap { if case .write(let write) = $0 { write } else { nil } }
        for write in stored { scene.step(.writeCompleted(sequence: write.sequence)) }

        let answered = scene.effects.dropFirst(before).compactMap { effect in
            if case .answerWrite(let client, .outcome) = effect { client.number } else { nil }
        }
        #expect(stored.map(\.entries.count) == [3])
        #expect(answered == [91, 92, 93])
    }

    @Test("a graceful stop releases the session and leaves the domains running")
    func stopsInGoodOrder() throws {
        var scene = try ReconciliationTests.serving()

        scene.step(.stop)
        scene.elapse(.seconds(1))

        #expect(scene.core.state.servers[ServerID(1)]?.isSessionOpen == false)
        #expect(scene.effects.contains { if case .stopped = $0 { true } else { false } })
        #expect(scene.takeOperations().isEmpty)
    }
}
