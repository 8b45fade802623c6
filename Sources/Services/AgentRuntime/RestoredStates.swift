import PoolModel
import PoolStateMachine

/// A former state, from which another replay can continue.
struct RestoredState: Sendable {
    let state: PoolState
    /// The term of its last entry. If the log still has this term at this index, it has the same entries up to there (Raft §5.3).
    let term: Term
    /// The first index of the history at the time of the replay.
    let firstKept: LogIndex

    var index: LogIndex { state.appliedIndex }
}

/// The states of the latest replays. People move through the history in small steps, and read each state in several pages.
struct RestoredStates: Sendable {
    /// A replay also keeps the states that are so many entries before its end, because no replay can go backwards.
    static let checkpointDistances: [UInt64] = [256, 1_024, 2_048, 4_096, 8_192]
    private static let checkpointLimit = 5
    private static let resultLimit = 2
    /// From a state that is more entries away, the replay may take longer than from a snapshot.
    private static let distanceLimit: UInt64 = 8_192

    private var results: [RestoredState] = []
    private var checkpoints: [RestoredState] = []

    /// The newest state at or before this index. Nil if none is near enough.
    func nearest(to index: LogIndex) -> RestoredState? {
        (results + checkpoints).filter { $0.index <= index && index.number - $0.index.number <= Self.distanceLimit }
            .max { $0.index < $1.index }
    }

    /// - Parameter states: the checkpoints of one replay, and then its result.
    mutating func add(_ states: [RestoredState]) {
        guard let result = states.last else { return }
        results = (results.filter { $0.index != result.index } + [result]).suffix(Self.resultLimit)
        checkpoints = (checkpoints + states).filter { $0.index < result.index }.sorted { $0.index < $1.index }.suffix(Self.checkpointLimit)
    }
}
