package import MachineLifecycle
package import PoolModel
package import RaftCore

/// The identity of an agent and of its present run.
package struct AgentIdentity: Hashable, Sendable {
    package let pool: PoolID
    package let generation: PoolGeneration
    package let server: ServerID
    /// The identifier of the data directory. It is created with the directory (hazard B15).
    package let storage: UniqueIdentifier
    /// The SMBIOS UUID of the mainboard. Nil if the firmware has none.
    package let hardware: UniqueIdentifier?
    /// The identifier of the server's present boot.
    package let boot: UniqueIdentifier
    /// The random identifier of this run of the agent.
    package let run: UniqueIdentifier
    /// The agent's version, for operators.
    package let version: String

    package init(
        pool: PoolID, server: ServerID, storage: UniqueIdentifier, hardware: UniqueIdentifier?, boot: UniqueIdentifier,
        run: UniqueIdentifier, version: String, generation: PoolGeneration = .first
    ) {
        self.generation = generation
        self.pool = pool
        self.server = server
        self.storage = storage
        self.hardware = hardware
        self.boot = boot
        self.run = run
        self.version = version
    }
}

/// The times and limits of an agent.
package struct AgentSettings: Hashable, Sendable {
    package var raft = RaftSettings()
    /// The addresses that this server reports to the pool. Nil keeps those with which it joined.
    package var addresses: ServerAddresses?
    /// The placements whose guests `ovm agent stop-guests` has shut down. Their domains have not vanished by a fault.
    package var stoppedGuests: Set<DomainOwnership> = []
    /// The time that the former runs of this agent have seen pass.
    package var observedTime: ObservedTime = ObservedTime()
    /// The time between two checks of the duties that have no deadline of their own.
    package var dutyInterval: Duration = .milliseconds(250)
    /// The time between two listings of the domains, if nothing requires an earlier one.
    package var listInterval: Duration = .seconds(1)
    /// The silence after which the master commits that a server is unreachable.
    package var unreachableAfter: Duration = .seconds(3)
    /// The time after which a report of this server is sent again, if it is not applied yet.
    package var proposalRetry: Duration = .milliseconds(500)
    /// The time after which a client's write ends without an outcome.
    package var writeTimeout: Duration = .seconds(10)
    /// The time after which a linearizable read is refused, because no master has answered.
    package var readTimeout: Duration = .seconds(5)
    /// The same time on a server that has known no leader for `readTimeout`. It is long enough for an election.
    package var isolatedReadTimeout: Duration = .milliseconds(500)
    /// The time after which a follower asks the leader again whether its state is the newest.
    package var freshnessInterval: Duration = .seconds(1)
    /// The time after which a request for the progress of tasks gets an empty answer, because the master is silent.
    package var progressTimeout: Duration = .milliseconds(500)
    /// The pause before a refused read, or a refused forwarded write, is repeated.
    package var requestRetry: Duration = .milliseconds(20)
    package var operations = OperationLimits()
    package var starts = StartLimits()
    /// The number of storage operations that run at once, without uploads. More of them would only slow down running machines.
    package var storageOperations = 4
    /// The maximum number of waiting writes of clients. The same limit applies to their reads.
    package var pendingRequests = 4_096
    /// The number of applied entries after which a snapshot is taken. Some servers take theirs earlier, so that not all disks are busy at
    /// once.
    package var stateSnapshotEntries: UInt64 = 50_000
    /// The size of the applied entries after which a snapshot is taken, in bytes. Some servers take theirs earlier.
    package var stateSnapshotBytes = 16 * 1024 * 1024
    /// State digests are compared at each multiple of this index.
    package var digestInterval: UInt64 = 1_000
    /// The time that a difference between digests waits for a majority. After that, the master's state decides.
    package var digestTimeout: Duration = .seconds(5)
    /// How far a member's clock may be ahead of the master's, and the master's clock away from those of the other voters.
    package var clockTolerance: Duration = .seconds(30)
    /// The time between two reports of a voter's clock to the other voters.
    package var clockReport: Duration = .seconds(10)
    /// The time after which another member's list expires, if this server's log has not reached the index of the list.
    package var membersTimeout: Duration = .seconds(60)
    /// The time without a leader after which a server reports that, with the commands that help.
    package var isolationReport: Duration = .seconds(300)
    /// The time for which machines migrate away when the server shuts down.
    package var evacuationTime = PowerKeeper.standardEvacuation
    /// The time after which a stopping agent ends, even if the stop is not complete.
    package var stopTimeout: Duration = .seconds(5)

    package init() {}
}
