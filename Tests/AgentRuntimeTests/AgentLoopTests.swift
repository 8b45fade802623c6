import NIOCore
import EventLoops
import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine
import Synchronization
import Testing

@testable import AgentRuntime

@Suite("The event loop of an agent", .timeLimit(.minutes(2)))
struct AgentLoopTests {
    private let scene: LoopScene

    init() throws { scene = try LoopScene() }

    @Test("a write is answered only after it is stored, and writes reach the storage in order")
    func storesBeforeAnswering() async throws {
        let running = Task { [scene] in try await scene.loop.run() }
        try await LoopScene.eventually("the agent to serve") { await scene.read() == "" }
        scene.storage.hold()
        let isAnswered = Mutex(false)
        let storage = scene.storage

        async let answer = {
            let answer = try await scene.write()
            isAnswered.withLock { $0 = true }
            return answer
        }()
        try await LoopScene.eventually("the write to reach storage") { storage.heldCount > 0 }
        // The loop has completed a turn since then, so an early answer would have arrived.
        let unread = await scene.loop.read(.stale) { state, _ in state.machines.count }
        #expect(!isAnswered.withLock { $0 })
        storage.letGo()

        guard case .outcome(.done(.machine), _) = try await answer else { throw FakePast.Unexpected() }
        guard case .value(0, _) = unread else { throw FakePast.Unexpected() }
        #expect(await scene.read() == "web01")
        let sequences = storage.sequences
        #expect(sequences == (1...UInt64(sequences.count)).map { $0 })
        scene.loop.stop()
        try await running.value
    }

    @Test("a command that no agent could decode does not reach the log")
    func refusesUnreadableCommand() async throws {
        let command = PoolCommand.changeSettings(PoolSettingsChange(overcommitRatio: -1))

        let written = await scene.loop.write(command, principal: .root(ServerID(1)), reason: "", idempotency: nil, expected: nil)

        guard case .outcome(.refused(let refusal), _) = written.answer else { throw FakePast.Unexpected() }
        #expect(refusal.type == .invalidValue && scene.storage.sequences.isEmpty)
    }

    @Test("the work of a read never runs on the agent's event loop", arguments: [ReadConsistency.stale, .linearizable])
    func readsAside(consistency: ReadConsistency) async throws {
        let running = Task { [scene] in try await scene.loop.run() }
        try await LoopScene.eventually("the agent to serve") { await scene.read() == "" }

        let read = await scene.loop.read(consistency) { [executor = scene.loop.executor] _, _ in executor.eventLoop.inEventLoop }

        guard case .value(false, _) = read else { throw FakePast.Unexpected() }
        scene.loop.stop()
        try await running.value
    }

    @Test("a disk failure ends the agent with the cause, and waiting clients get an unknown outcome; nothing is stored afterwards")
    func haltsOnStorageError() async throws {
        let running = Task { [scene] in try await scene.loop.run() }
        try await LoopScene.eventually("the agent to serve") { await scene.read() == "" }
        let failure = LogStoreError.inputOutput(path: "/var/lib/ovm/pool.sqlite", code: 1_034)
        let storage = scene.storage
        storage.hold()
        storage.fail(failure)

        async let answer = scene.write()
        try await LoopScene.eventually("the write to reach storage") { storage.heldCount > 0 }
        storage.letGo()

        await #expect(throws: AgentHalt(message: failure.message)) { try await running.value }
        #expect(try await answer == .unknown(cause: .agentIsStopping))
        let stored = storage.sequences
        scene.loop.submit(.timePassed)
        #expect(try await scene.write() == .notTaken(cause: .agentIsStopping))
        #expect(storage.sequences == stored)
    }

    @Test("log entries that are only on the disk are read for the agent")
    func readsEntries() async throws {
        let scene = try LoopScene(entriesInMemory: 1)
        let running = Task { try await scene.loop.run() }

        try await LoopScene.eventually("the agent to serve") { await scene.read() == "" }

        scene.loop.stop()
        try await running.value
    }

    @Test("a log that cannot be read ends the agent with the cause")
    func haltsOnDamagedLog() async throws {
        let scene = try LoopScene(entriesInMemory: 1)
        let failure = LogStoreError.damaged(path: "/var/lib/ovm/pool.sqlite", row: "log[1]")
        scene.storage.failReads(failure)

        await #expect(throws: AgentHalt(message: failure.message)) { try await scene.loop.run() }
    }

    @Test("an agent that stops sends GOODBYE, answers all waiting clients, and ends all streams of indexes")
    func answersAtTheEnd() async throws {
        let storage = scene.storage
        // Without its vote on the disk the agent never becomes the leader, so the clients wait.
        storage.hold()
        let running = Task { [scene] in try await scene.loop.run() }
        let watching = Task { [scene] in for await _ in scene.loop.appliedIndexes() {} }
        async let written = scene.write()
        async let read = scene.read()
        try await LoopScene.eventually("both to wait") { await scene.loop.writes.count + scene.loop.reads.count == 2 }

        scene.loop.stop()
        try await running.value

        #expect(try await written == .notTaken(cause: .agentIsStopping))
        #expect(await read == "refused: agent-is-stopping")
        await watching.value
        #expect(scene.peers.asked.first == "peers" && scene.peers.asked.last == "goodbye")
        #expect(await scene.read() == "refused: agent-is-stopping")
        #expect(try await scene.write() == .notTaken(cause: .agentIsStopping))
    }
}
