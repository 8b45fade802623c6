import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine
import RaftCore
import Synchronization

/// The pool's state at one moment, for readers on other threads. It shares its tables with the agent's state.
final class StateCopy: Sendable {
    let state: PoolState
    /// The context without an age.
    let context: AnswerContext
    /// The state has every write that was acknowledged before this instant. Nil if that is unknown.
    private let freshSince: MonotonicInstant?

    fileprivate init(_ state: consuming PoolState, _ context: AnswerContext, freshSince: MonotonicInstant? = nil) {
        self.state = state
        self.context = context
        self.freshSince = freshSince
    }

    /// Returns the context with the age that the state has now.
    func context(at now: MonotonicInstant) -> AnswerContext {
        AnswerContext(
            answeredBy: context.answeredBy, mastership: context.mastership, index: context.index, age: freshSince.map { now - $0 },
            isStopping: context.isStopping, voters: context.voters)
    }
}

/// Offers the newest state to other threads between two steps of the agent.
///
/// The agent never waits for a reader. A reader that comes during a step waits for the end of that step.
final class SharedState: Sendable {
    private struct Offer {
        /// Nil during a step.
        var copy: StateCopy?
        var waiters: [CheckedContinuation<StateCopy, Never>] = []
    }

    private let current: Mutex<Offer>
    private let hasEnded = Atomic(false)

    init(_ copy: StateCopy) { current = Mutex(Offer(copy: copy)) }

    /// Returns the newest state, and whether the agent has ended.
    nonisolated(nonsending) func copy() async -> (copy: StateCopy, hasEnded: Bool) {
        let copy = if let offered = current.withLock({ $0.copy }) { offered } else { await next() }
        return (copy, hasEnded.load(ordering: .acquiring))
    }

    private nonisolated(nonsending) func next() async -> StateCopy {
        await withCheckedContinuation { continuation in
            let offered = current.withLock { current in
                if current.copy == nil { current.waiters.append(continuation) }
                return current.copy
            }
            if let offered { continuation.resume(returning: offered) }
        }
    }

    /// Releases the copy. Otherwise the next step would have to copy each table that it changes.
    func withdraw() { _ = current.withLock { $0.copy.take() } }

    func offer(_ copy: StateCopy) {
        let waiters = current.withLock { current in
            defer { current = Offer(copy: copy) }
            return current.waiters
        }
        for waiter in waiters { waiter.resume(returning: copy) }
    }

    func end() { hasEnded.store(true, ordering: .releasing) }
}

// These functions are mutating although they change nothing, because then nothing copies the agent.
extension Agent {
    mutating func answerContext() -> AnswerContext {
        AnswerContext(
            answeredBy: identity.server, mastership: mastershipStatus, index: state.appliedIndex, age: nil, isStopping: isStopping,
            voters: raft.configuration.voters)
    }

    mutating func copyForStaleReads(at now: AgentTime) -> StateCopy {
        StateCopy(lookStale { $0.forReaders() }, answerContext(), freshSince: stateAge(at: now).map { now.monotonic + (.zero - $0) })
    }

    /// Returns the applied state.
    ///
    /// - Parameter entry: an entry that will be tried on the copy.
    mutating func confirmedCopy(trying entry: PoolEntry?) -> StateCopy { StateCopy(look { $0.forReaders(trying: entry) }, answerContext()) }
}
