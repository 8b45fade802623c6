package import PoolModel

/// The used space of each repository on each of the last days, and the growth that follows from it.
package struct SpaceHistory: Hashable, Sendable {
    package struct Note: Hashable, Sendable {
        /// Since 1970.
        package let minute: Int64
        package let mebibytes: Int64

        /// The bounds prevent an overflow. No clock and no storage reaches them.
        package init(minute: Int64, mebibytes: Int64) {
            self.minute = min(max(0, minute), 1 << 40)
            self.mebibytes = min(max(0, mebibytes), 1 << 44)
        }

        fileprivate var day: Int64 { minute / SpaceHistory.minutesOfDay }
    }

    /// The notes around seven days.
    private static let mostNotes: Int = 8
    /// So many days of the largest and of the smallest growth do not count. Single imports and cleanups then change no prediction.
    private static let ignoredDays: Int = 2
    private static let minutesOfDay: Int64 = 1_440

    /// The oldest first.
    package private(set) var notes: [RepositoryID: [Note]] = [:]

    package init() {}

    /// Restores the history from a state snapshot. Nil if no commands can have made it.
    package init?(_ notes: [RepositoryID: [Note]]) {
        for list in notes.values {
            guard list.count <= Self.mostNotes, zip(list, list.dropFirst()).allSatisfy({ $0.minute < $1.minute }) else { return nil }
        }
        self.notes = notes
    }

    /// The history with today's note of each repository that lacks it.
    func noting(_ state: PoolState, at time: PoolTime) -> SpaceHistory {
        var next: SpaceHistory = SpaceHistory()
        for repository in state.repositories.values {
            let former: [Note]? = notes[repository.id]
            next.notes[repository.id] = former
            // A note waits for the end of the jobs in the repository. So an import of several days counts as one day.
            guard let space: RepositorySpace = state.presentSpace(of: repository), space.reserved == .zero else { continue }
            let note: Note = Note(minute: time.milliseconds / 60_000, mebibytes: Int64((space.capacity - space.free).count))
            guard note.day != former?.last?.day else { continue }
            // A later note is from a clock that was ahead.
            let earlier: [Note] = (former ?? []).filter { $0.day < note.day }
            next.notes[repository.id] = Array(earlier.suffix(Self.mostNotes - 1)) + [note]
        }
        return next
    }

    /// In MiB a day; negative if the repository gets emptier. Nil during its first week.
    func growth(of repository: RepositoryID) -> Int64? {
        guard let list: [Note] = notes[repository], list.count == Self.mostNotes else { return nil }
        var steps: [(mebibytes: Int64, minutes: Int64)] = []
        for (earlier, later) in zip(list, list.dropFirst()) {
            steps.append((mebibytes: later.mebibytes - earlier.mebibytes, minutes: later.minute - earlier.minute))
        }
        steps.sort { ($0.mebibytes, $0.minutes) < ($1.mebibytes, $1.minutes) }
        steps.removeLast(Self.ignoredDays)
        steps.removeFirst(Self.ignoredDays)
        let mebibytes: Int64 = steps.reduce(0) { $0 + $1.mebibytes }
        let minutes: Int64 = steps.reduce(0) { $0 + $1.minutes }
        return mebibytes * Self.minutesOfDay / minutes
    }
}

extension PoolState {
    /// Whether all agents know the alerts about load and growth.
    package var watchesLoad: Bool { context.decides(by: .poolWatchesLoad) }

    /// Whether `AlertCommand.noteSpace` would change the state.
    package func isSpaceNoteDue(at time: PoolTime) -> Bool { watchesLoad && alerts.space.noting(self, at: time) != alerts.space }

    mutating func noteSpace() -> CommandResult {
        let history: SpaceHistory = alerts.space.noting(self, at: context.proposedAt)
        alerts.space = history
        return .none
    }

    /// Nil if the storage reports no space, or if no server that is up sees it.
    func presentSpace(of repository: Repository) -> RepositorySpace? {
        guard servers(seeing: repository).contains(where: \.isUp), let space: RepositorySpace = space(of: repository) else { return nil }
        return space.isMeasured ? space : nil
    }
}
