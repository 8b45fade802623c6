import RaftCore
package import AgentCore
package import AgentPorts
package import PoolModel
package import PoolStateMachine

extension AgentLoop: PoolGateway {
    package func write(
        _ command: PoolCommand, principal: Principal, reason: String, idempotency: IdempotencyKey?, expected: LogIndex?
    ) async -> GatewayWrite {
        await withCheckedContinuation { continuation in
            startWrite(command, principal, reason, idempotency, expected) { continuation.resume(returning: $0) }
        }
    }

    package nonisolated(nonsending) func read<Value: Sendable>(
        _ consistency: ReadConsistency, _ body: @escaping @Sendable (PoolState, AnswerContext) -> Value
    ) async -> GatewayRead<Value> {
        await copy(consistency) { state, _ in state.forReaders() }.map(body)
    }

    package nonisolated(nonsending) func rehearse(_ entry: PoolEntry) async -> GatewayRead<PoolRefusal?> {
        await copy(.linearizable) { state, _ in state.forReaders(trying: entry) }.map { state, _ in state.refusal(of: entry) }
    }

    /// The only part of a read that runs on the loop. A copy shares its tables with the state, so its cost does not grow with the pool.
    private func copy(_ consistency: ReadConsistency, _ body: @escaping @Sendable (PoolState, AnswerContext) -> PoolState) async
        -> GatewayRead<PoolState>
    {
        if consistency == .stale { return lookStale(body) }
        let client = makeClient()
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                startRead(client, body) { continuation.resume(returning: $0) }
            }
        } onCancel: {
            // The read is already registered, because that happened on the loop without a suspension.
            onLoop { $0.abandonRead(client) }
        }
    }

    private func startWrite(
        _ command: PoolCommand, _ principal: Principal, _ reason: String, _ idempotency: IdempotencyKey?, _ expected: LogIndex?,
        _ done: @escaping @Sendable (GatewayWrite) -> Void
    ) {
        // An agent that has ended would never answer.
        guard !hasEnded else { return done(GatewayWrite(answer: .notTaken(cause: Self.endingCause), context: answerContext(age: nil))) }
        let client = makeClient()
        writes[client] = done
        take(.submit(client, command, principal: principal, reason: reason, idempotency: idempotency, expected: expected))
    }

    private func lookStale<Value: Sendable>(_ body: @Sendable (PoolState, AnswerContext) -> Value) -> GatewayRead<Value> {
        guard !hasEnded else { return .refused(cause: Self.endingCause, answerContext(age: nil)) }
        let context = answerContext(age: core.stateAge(at: ports.clock.now()))
        return .value(core.lookStale { body($0, context) }, context)
    }

    private func startRead<Value: Sendable>(
        _ client: ClientRequestID, _ body: @escaping @Sendable (PoolState, AnswerContext) -> Value,
        _ done: @escaping @Sendable (GatewayRead<Value>) -> Void
    ) {
        guard !hasEnded else { return done(.refused(cause: Self.endingCause, answerContext(age: nil))) }
        reads[client] = { loop, answer in
            switch answer {
            case .ready(let age):
                let context = loop.answerContext(age: age)
                done(.value(loop.core.look { body($0, context) }, context))
            case .refused(let cause): done(.refused(cause: cause, loop.answerContext(age: nil)))
            }
        }
        take(.read(client, .linearizable))
    }

    /// Discards a read whose client no longer waits.
    private func abandonRead(_ client: ClientRequestID) {
        guard let answer = reads.removeValue(forKey: client) else { return }
        take(.abandoned(client))
        answer(self, .refused(cause: "the client has disconnected"))
    }

    package func taskProgress() async -> [TaskProgress] {
        guard !hasEnded else { return [] }
        return await withCheckedContinuation { continuation in
            let client = makeClient()
            progressReads[client] = continuation
            take(.readProgress(client))
        }
    }

    package func context() async -> AnswerContext { answerContext(age: nil) }

    package nonisolated func appliedIndexes() -> AsyncStream<LogIndex> {
        let (stream, continuation) = AsyncStream<LogIndex>.makeStream(bufferingPolicy: .bufferingNewest(1))
        addWatcher(continuation)
        return stream
    }

    package func transferMastership(to target: ServerID?) async { take(.transferMastership(target: target)) }

    func answerContext(age: Duration?) -> AnswerContext {
        AnswerContext(
            answeredBy: core.identity.server, mastership: core.mastershipStatus, index: core.state.appliedIndex, age: age,
            isStopping: core.isStopping, voters: core.raft.configuration.voters)
    }

    private func makeClient() -> ClientRequestID {
        defer { nextClient += 1 }
        return ClientRequestID(nextClient)
    }

    private nonisolated func addWatcher(_ continuation: AsyncStream<LogIndex>.Continuation) {
        onLoop { loop in
            guard !loop.hasEnded else { return continuation.finish() }
            let number = loop.nextClient
            loop.nextClient += 1
            loop.watchers[number] = continuation
            continuation.onTermination = { _ in self.onLoop { $0.watchers[number] = nil } }
            // A reader that ended before this does not call the closure.
            if case .terminated = continuation.yield(loop.core.state.appliedIndex) { loop.watchers[number] = nil }
        }
    }
}

extension GatewayRead {
    fileprivate func map<Other>(_ body: (Value, AnswerContext) -> Other) -> GatewayRead<Other> {
        switch self {
        case .value(let value, let context): .value(body(value, context), context)
        case .refused(let cause, let context): .refused(cause: cause, context)
        }
    }
}
