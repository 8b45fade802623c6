/// One attempt to migrate a virtual machine to another server. It ends when the machine is handed over or the attempt is abandoned. The
/// first of the two that is committed counts. The other one is void (fencing: migration).
package struct MachineMigration: Hashable, Sendable {
    /// The receiving server, and its session when it was asked.
    package let target: ServerID
    package let session: SessionNumber
    /// The epoch of the placement on the receiving server. No other attempt and no other placement has it.
    package let epoch: PlacementEpoch
    /// Whether the guest runs while its memory is sent.
    package let isLive: Bool
    /// The limit in MiB per second. Nil means no limit.
    package let bandwidth: Int?
    /// Nil if the migration finishes, however long the guest pauses.
    package let pauseLimit: PauseLimit?

    package init(
        target: ServerID, session: SessionNumber, epoch: PlacementEpoch, isLive: Bool, bandwidth: Int?, pauseLimit: PauseLimit? = nil
    ) {
        self.pauseLimit = pauseLimit
        self.target = target
        self.session = session
        self.epoch = epoch
        self.isLive = isLive
        self.bandwidth = bandwidth
    }
}

/// An operator's request to migrate a virtual machine.
package struct MigrationRequest: Hashable, Sendable {
    /// The receiving server. Nil if Placement chooses it.
    package let target: MemberReference?
    /// The limit in MiB per second, 1 to ``mostBandwidth``. Nil means no limit.
    package let bandwidth: Int?
    /// The repository for the disks that the receiving server does not see. With nil, the pool chooses one of that server for local disks.
    package var repository: RepositoryReference?
    /// Nil if the migration finishes, however long the guest pauses.
    package var pauseLimit: PauseLimit?

    package static let mostBandwidth = 100_000

    package init(target: ServerID? = nil, bandwidth: Int? = nil) {
        self.init(to: target.map { .numbered($0) }, bandwidth: bandwidth)
    }

    package init(to target: MemberReference?, bandwidth: Int?, repository: RepositoryReference? = nil) {
        self.target = target
        self.bandwidth = bandwidth
        self.repository = repository
    }
}

/// The leftover of an ended migration on a server: the copy of an abandoned attempt, or the suspended domain after the handover. It never
/// runs again. Its server destroys it and then reports that.
package struct MachineLeftover: Hashable, Sendable {
    package let server: ServerID
    package let epoch: PlacementEpoch
    /// The memory that the leftover may still use.
    package let memory: Mebibytes

    package init(server: ServerID, epoch: PlacementEpoch, memory: Mebibytes) {
        self.server = server
        self.epoch = epoch
        self.memory = memory
    }
}

/// The receiving server's report about a migration.
package enum MigrationReport: Hashable, Sendable {
    /// The server has received the whole guest. The guest's domain is paused.
    case received
    /// The server cannot receive the guest. `cause` is a sentence.
    case failed(cause: Message)
}
