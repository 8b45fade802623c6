import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine
import Synchronization

/// A pool in one process. It applies each command to a real state at once.
actor FakePool: PoolGateway {
    private(set) var state = PoolState()
    private(set) var entries: [PoolEntry] = []
    private var watchers: [AsyncStream<LogIndex>.Continuation] = []
    private var writeAnswer: WriteAnswer?
    private var sequel: PoolCommand?
    private var rival: PoolCommand?
    private var readRefusal: String?
    private var linearizableRefusal: String?
    private var staleAge: Duration?
    private var staleState: PoolState?
    private var answerer = ServerID(1)
    private var hasMaster = true
    private var isStopping = false
    private var isMasterSilent = false
    private var stopsAfterWrite = false
    /// The number of linearizable reads.
    private(set) var linearizableReads = 0
    nonisolated let clock = FakeClock()
    private var progress: [TaskProgress] = []
    /// The number of requests for the tasks' progress.
    private(set) var progressReads = 0

    func answer(as server: ServerID) { answerer = server }

    func report(_ progress: [TaskProgress]) { self.progress = progress }

    func write(
        _ command: PoolCommand, principal: Principal, reason: String, idempotency: IdempotencyKey?, expected: LogIndex?
    ) async -> GatewayWrite {
        if let writeAnswer { return GatewayWrite(answer: writeAnswer, context: context()) }
        if let rival { apply(rival, Scene.admin) }
        rival = nil
        let outcome = apply(command, principal, reason: reason, idempotency: idempotency, expected: expected)
        let index = state.appliedIndex
        if let sequel { apply(sequel, Scene.admin) }
        sequel = nil
        if stopsAfterWrite { readRefusal = "the agent has stopped" }
        return GatewayWrite(answer: .outcome(outcome, index: index), context: context())
    }

    func read<Value: Sendable>(
        _ consistency: ReadConsistency, _ body: @escaping @Sendable (PoolState, AnswerContext) -> Value
    ) async -> GatewayRead<Value> {
        if let readRefusal { return .refused(cause: .foreign(readRefusal), context()) }
        if consistency == .linearizable {
            linearizableReads += 1
            if let linearizableRefusal { return .refused(cause: .foreign(linearizableRefusal), context()) }
            if isMasterSilent {
                await hang()
                return .refused(cause: .clientDisconnected, context())
            }
        }
        var context = context()
        if consistency == .stale {
            context = AnswerContext(
                answeredBy: context.answeredBy, mastership: context.mastership, index: context.index, age: staleAge, isStopping: isStopping)
        }
        return .value(body(consistency == .stale ? staleState ?? state : state, context), context)
    }

    /// Ignores the data format, as `write` does. Otherwise a request would get another answer after a refused one.
    func rehearse(_ entry: PoolEntry) async -> GatewayRead<PoolRefusal?> {
        await read(.linearizable) { (state, _) -> PoolRefusal? in
            var copy = state.forReaders(trying: entry)
            guard case .refused(let refusal) = copy.apply(entry, at: state.appliedIndex.next).outcome else { return nil }
            return refusal
        }
    }

    func taskProgress() async -> [TaskProgress] {
        progressReads += 1
        return progress
    }

    nonisolated func size(of entry: PoolEntry) -> Int { String(describing: entry.command).utf8.count }

    func context() -> AnswerContext {
        AnswerContext(
            answeredBy: answerer,
            mastership: MastershipStatus(isMaster: hasMaster, master: hasMaster ? ServerID(1) : nil, term: Term(7)),
            index: state.appliedIndex, age: nil)
    }

    nonisolated func appliedIndexes() -> AsyncStream<LogIndex> {
        let (stream, continuation) = AsyncStream.makeStream(of: LogIndex.self, bufferingPolicy: .bufferingNewest(1))
        Task { await watch(continuation) }
        return stream
    }

    func transferMastership(to target: ServerID?) async {}

    // MARK: Setting the scene

    @discardableResult
    func apply(
        _ command: PoolCommand, _ principal: Principal, reason: String = "", idempotency: IdempotencyKey? = nil,
        expected: LogIndex? = nil
    ) -> CommandOutcome {
        let entry = PoolEntry(
            command: command, principal: principal, proposedAt: clock.now().wall, reason: reason, idempotency: idempotency,
            expected: expected)
        entries.append(entry)
        let outcome = state.apply(entry, at: state.appliedIndex.next).outcome
        for watcher in watchers { watcher.yield(state.appliedIndex) }
        return outcome
    }

    func answerWrites(with answer: WriteAnswer?) { writeAnswer = answer }
    /// Applies this command directly after the next write, before the writer reads the state.
    func follow(nextWriteWith command: PoolCommand) { sequel = command }

    /// Applies this command directly before the next write, after the writer has read the state.
    func precede(nextWriteWith command: PoolCommand) { rival = command }
    func refuseReads(_ cause: String?) { readRefusal = cause }
    func refuseLinearizableReads(_ cause: String) { linearizableRefusal = cause }
    func setStaleAge(_ age: Duration?) { staleAge = age }
    /// From now on, stale reads see the state of a server that has applied nothing yet.
    func fallBehind() { staleState = PoolState() }
    /// From now on, stale reads see the present state.
    func stopApplying() { staleState = state }
    func loseMaster() { hasMaster = false }
    /// All reads after the next write are refused.
    func stopAfterNextWrite() { stopsAfterWrite = true }
    func beginStop() { isStopping = true }
    /// From now on, linearizable reads get no answer.
    func silenceMaster() { isMasterSilent = true }
    var watcherCount: Int { watchers.count }

    /// Waits until the client has disconnected.
    private func hang() async {
        let (stream, continuation) = AsyncStream.makeStream(of: Never.self)
        for await _ in stream {}
        continuation.finish()
    }

    private func watch(_ continuation: AsyncStream<LogIndex>.Continuation) {
        watchers.append(continuation)
        continuation.yield(state.appliedIndex)
    }
}

/// A clock that only the test moves.
final class FakeClock: ClockPort {
    private let passed = Mutex<Int64>(0)

    /// - Parameter milliseconds: for the wall clock. The monotonic time does not change.
    func advance(by milliseconds: Int64) { passed.withLock { $0 += milliseconds } }

    static let start: Int64 = 1_309_421_109_120

    static let now = MonotonicInstant.zero

    func now() -> AgentTime { AgentTime(monotonic: Self.now, wall: PoolTime(milliseconds: Self.start + passed.withLock { $0 })) }
}

/// Restores former states of a fake pool from all its entries.
actor FakeArchive: PoolArchive {
    private let pool: FakePool
    private var refusal: ArchiveRefusal?

    init(pool: FakePool) { self.pool = pool }

    func refuse(_ refusal: ArchiveRefusal?) { self.refusal = refusal }

    func span(from first: LogIndex, through last: LogIndex) async throws(ArchiveRefusal) -> PoolSpan {
        if let refusal { throw refusal }
        var state = PoolState()
        var before = state
        var steps: [PoolStep] = []
        for entry in await pool.entries.prefix(Int(last.number)) {
            let index = state.appliedIndex.next
            let outcome = state.apply(entry, at: index).outcome
            if case .done = outcome, index > first {
                steps.append(
                    PoolStep(
                        index: index, time: state.poolTime, principal: entry.principal, reason: entry.reason,
                        events: state.events.since(index.previous, most: 100) ?? []))
            }
            if index == first { before = state }
        }
        return PoolSpan(before: before, after: state, steps: steps, firstKept: LogIndex(1))
    }
}
