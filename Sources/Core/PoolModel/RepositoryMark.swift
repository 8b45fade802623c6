/// A record that a server writes into a shared repository while it uses it. Storage without the mark that the log has is an old copy
/// (hazard B23).
package struct RepositoryMark: Hashable, Sendable {
    /// The writer. Each server has a block of its own, so no mark overwrites that of a rival.
    package let server: ServerID
    /// Grows with each mark of the writer, also while the log stands still.
    package let serial: UInt64
    /// The index that the writer had applied.
    package let index: LogIndex
    /// Tells an operator the age of a copy, and decides nothing.
    package let time: PoolTime

    package init(server: ServerID, serial: UInt64, index: LogIndex, time: PoolTime) {
        self.server = server
        self.serial = serial
        self.index = index
        self.time = time
    }

    /// Whether storage has received this mark.
    ///
    /// - Parameter found: the content of the writer's block there. A later writer has checked the storage before it wrote.
    package func isProven(by found: RepositoryMark?) -> Bool {
        guard let found, found.index >= index else { return false }
        return found.server != server || found.serial >= serial
    }
}

/// The storage of a server lacks the mark of a repository. The server counts as one that does not see the repository.
package struct OldCopy: Hashable, Sendable {
    /// The identity of the repository.
    package let repository: UniqueIdentifier
    /// The time of the newest mark in the copy. Nil if it has none.
    package var writtenAt: PoolTime?
    package var foundAt: PoolTime
    /// The session in which the server may make this copy the repository, because an operator has accepted it.
    package var acceptedIn: SessionNumber?

    package init(repository: UniqueIdentifier, writtenAt: PoolTime?, foundAt: PoolTime) {
        self.repository = repository
        self.writtenAt = writtenAt
        self.foundAt = foundAt
    }

    /// The age in whole seconds, at least 1. Nil if the copy has no mark, or one from the future.
    package func age(at time: PoolTime) -> Int64? {
        guard let writtenAt, writtenAt <= time + .seconds(3_600) else { return nil }
        return max(1, time.milliseconds / 1_000 - writtenAt.milliseconds / 1_000)
    }
}

/// A server's report about the mark of a repository.
package struct MarkReport: Hashable, Sendable {
    package enum Finding: Hashable, Sendable {
        /// The server's storage has the recorded mark.
        case current
        /// It lacks that mark. `writtenAt` is the time of its newest one.
        case old(writtenAt: PoolTime?)
        /// It has a newer mark of this server, which the log should record.
        case renewed(RepositoryMark)
    }

    package let server: ServerID
    package let session: SessionNumber
    /// The mark that the server has looked for. The report is void if the log has another one by now.
    package let recorded: RepositoryMark?
    package let finding: Finding

    package init(server: ServerID, session: SessionNumber, recorded: RepositoryMark?, _ finding: Finding) {
        self.server = server
        self.session = session
        self.recorded = recorded
        self.finding = finding
    }
}

extension Server {
    /// Nil unless the pool knows that this server has an old copy of the repository.
    package func oldCopy(of repository: UniqueIdentifier) -> OldCopy? { oldCopies.first { $0.repository == repository } }
}
