import AgentCore
import PoolModel

/// The settings of a simulated pool: its size, its faults and its workload.
package struct SimulationSettings: Hashable, Sendable {
    package var seed: UInt64 = 1
    /// The number of servers at the beginning, 1 to 7. More servers join during the run unless `faults.membershipMilliseconds` is 0.
    package var servers = 3
    /// The simulated seconds of faults and work. The repair and the last checks follow after this time.
    package var seconds = 20
    package var faults = SimulationFaults()
    package var workload = SimulationWorkload()
    /// A bug that is injected on purpose to test the checks.
    package var plantedBug: PlantedBug?
    package var protection = SimulatedProtection.off
    /// The length of a lease in a pool with holders. It is short, so that servers are fenced during a run.
    package var leaseMilliseconds = LeaseProfile.fast.milliseconds
    package var leaseMutation: LeaseMutation?
    /// The number of events between two full checks.
    package var fullCheckInterval = 1_000
    /// The times of automatic starts. They are short, so that they pass during a run.
    var starts = SimulationSettings.shortStarts
    /// The newest data format of the program that each server has at first. Nil for that of this program.
    var newestFormat: Int?

    /// The way to the shared repository. Nil for a folder that the operator has mounted.
    var storageProtocol: StorageProtocol? {
        guard workload.variesStorage else { return nil }
        // SMB takes no slots.
        let kinds: [StorageProtocol] = [.san, .ceph, .nfs, hasHolders ? .san : .smb]
        return kinds[Int(seed / 2 % 4)]
    }

    private static var shortStarts: StartLimits {
        var limits = StartLimits()
        limits.timeout = .seconds(4)
        limits.settling = .milliseconds(500)
        limits.longestPause = .seconds(2)
        limits.attempt = .seconds(3)
        limits.review = .seconds(1)
        return limits
    }

    package init() {}

    /// - Precondition: `servers` is 1 to 7.
    package init(seed: UInt64, servers: Int, seconds: Int, faults: SimulationFaults = .init()) {
        precondition((1...7).contains(servers), "a simulation has 1 to 7 servers at the beginning")
        self.seed = seed
        self.servers = servers
        self.seconds = seconds
        self.faults = faults
    }
}

/// The frequency of faults: probabilities in millionths, mean times between faults in simulated milliseconds (0: never).
package struct SimulationFaults: Hashable, Sendable {
    /// The probability that a message is lost.
    package var lossMillionths = 500
    package var duplicationMillionths = 2_000
    /// The probability that a message takes up to 100 ms. Later messages can overtake it.
    package var slownessMillionths = 5_000
    package var crashMilliseconds = 3_000
    /// The probability that an agent crashes just after it has sent a vote. A vote that is not on disk would then be forgotten.
    package var crashAfterVoteMillionths = 50_000
    package var powerCutMilliseconds = 8_000
    /// The probability that an operator declares a server dead after a power cut. The server may be back by then.
    package var declarationMillionths = 500_000
    /// An agent's process pauses for up to 2.5 s, as after SIGSTOP. Clocks and domains continue.
    package var pauseMilliseconds = 6_000
    /// A whole server is suspended for up to 5 s. Its monotonic clock stops too.
    package var suspensionMilliseconds = 8_000
    /// A wall clock is set wrong by up to 30 s in either direction.
    package var clockStepMilliseconds = 5_000
    /// The greatest drift of a server's clock from true time, in millionths; at most 1,000.
    package var clockDriftMillionths = 200
    package var partitionMilliseconds = 4_000
    package var stopMilliseconds = 10_000
    package var transferMilliseconds = 8_000
    package var membershipMilliseconds = 4_000
    /// The probability that a hypervisor operation fails, or succeeds but is reported as failed.
    package var operationFailureMillionths = 20_000
    /// The probability that a hypervisor operation hangs. It continues after at most `operationHangMilliseconds`.
    package var operationHangMillionths = 15_000
    /// The longest hang; 1 ms or more.
    package var operationHangMilliseconds = 4_000
    /// The probability that a hypervisor operation, or only its answer, takes up to 4 s.
    package var operationSlownessMillionths = 100_000
    /// The probability that a guest ignores a request to shut down or reboot.
    package var stubbornGuestMillionths = 100_000
    /// The probability that a storage operation fails at one of its steps, as on a full disk.
    package var storageFailureMillionths = 10_000
    /// The probability that an agent crashes just after a step of a storage operation.
    package var crashDuringStorageMillionths = 20_000
    /// The probability that, at a request about storage, a foreign file appears, or the repository is saved or taken back in time.
    package var foreignFileMillionths = 100_000
    /// A guest powers off, reboots or crashes by itself.
    package var guestEndMilliseconds = 3_000
    /// For up to 3 s, each write to a disk takes up to 200 ms.
    package var slowDiskMilliseconds = 6_000
    /// A disk finishes no write for up to 5 s.
    package var stalledDiskMilliseconds = 8_000
    /// A server's disk is replaced by an older copy. The run counter then prevents the agent from starting, and an operator replaces the
    /// server.
    package var restoredDiskMilliseconds = 7_000
    /// A server loses its power and never returns. An operator replaces it.
    package var serverLossMilliseconds = 15_000
    /// All servers lose their power at once.
    package var blackoutMilliseconds = 15_000
    /// A copy of a virtual machine's domain is started without the pool.
    package var foreignDomainMilliseconds = 5_000
    package var leases = LeaseFaults()

    package init() {}

    /// No faults.
    package static var none: SimulationFaults {
        var faults = SimulationFaults()
        faults.lossMillionths = 0
        faults.duplicationMillionths = 0
        faults.slownessMillionths = 0
        faults.crashMilliseconds = 0
        faults.crashAfterVoteMillionths = 0
        faults.powerCutMilliseconds = 0
        faults.declarationMillionths = 0
        faults.pauseMilliseconds = 0
        faults.suspensionMilliseconds = 0
        faults.clockStepMilliseconds = 0
        faults.clockDriftMillionths = 0
        faults.partitionMilliseconds = 0
        faults.stopMilliseconds = 0
        faults.transferMilliseconds = 0
        faults.membershipMilliseconds = 0
        faults.guestEndMilliseconds = 0
        faults.slowDiskMilliseconds = 0
        faults.stalledDiskMilliseconds = 0
        faults.restoredDiskMilliseconds = 0
        faults.serverLossMilliseconds = 0
        faults.blackoutMilliseconds = 0
        faults.foreignDomainMilliseconds = 0
        faults.operationFailureMillionths = 0
        faults.operationHangMillionths = 0
        faults.operationSlownessMillionths = 0
        faults.stubbornGuestMillionths = 0
        faults.storageFailureMillionths = 0
        faults.crashDuringStorageMillionths = 0
        faults.foreignFileMillionths = 0
        faults.leases = .none
        return faults
    }
}

/// The workload of the clients.
package struct SimulationWorkload: Hashable, Sendable {
    /// The mean time between requests; 0 means no clients.
    package var requestMilliseconds = 25
    /// The number of virtual machine names that clients use.
    package var machines = 6
    /// The share of requests about repositories, volumes and templates, in millionths.
    package var storageMillionths = 120_000
    /// The share of requests about the snapshots of machines, in millionths.
    package var snapshotMillionths = 0
    /// The share of requests that come with a further one about a restore, in millionths.
    package var restoreMillionths = 0
    /// The share of requests that come with a command about backups, in millionths.
    package var backupMillionths = 0
    /// The share of requests that come with a further one for an export, in millionths.
    package var exportMillionths = 0
    /// The share of requests that come with a further one about a network or its machines, in millionths.
    package var networkMillionths = 0
    /// The same for PCI devices and their machines.
    package var passthroughMillionths = 0
    /// Whether further clients move the disks of writing guests.
    package var movesDisks = false
    /// Whether the seed chooses the kinds of the repositories. Otherwise they are folders.
    package var variesStorage = false
    /// Whether the servers have different CPU features.
    package var variesProcessors = false
    /// Whether each domain takes Xen's own memory too. A server is then full before the sizes of its guests add up to its capacity.
    package var chargesOverhead: Bool = false

    package init() {}
}

/// Bugs that are injected on purpose. They are in the simulated environment, never in code that ships. The checks must find each of them.
package enum PlantedBug: String, Hashable, Sendable, CaseIterable {
    /// The disk reports a write as complete before it is durable (hazard B5).
    case acknowledgesBeforeDurable
    /// Term and vote are not written (hazard B5).
    case forgetsHardState
    /// A server restarts with an empty disk and its old identity (hazard B15).
    case emptiesDisk
    /// A restart removes the newest log entries, even committed ones (hazard B16).
    case cutsLogAtRestart
    /// The network raises the term of some messages.
    case raisesTerms
    /// Rejected votes arrive as granted votes.
    case grantsRefusedVotes
    /// Followers receive a new configuration without the joint configuration before it (hazard B1).
    case skipsJoint
    /// A follower acknowledges one entry more than it has.
    case overstatesMatch
    /// A snapshot lacks a tag.
    case dropsTagInStateSnapshot
    /// The state of one server diverges: it restores a different event history, as if it had applied an entry differently.
    case appliesDifferently
    /// A forwarded write is sent twice, the second time with another request identity.
    case forgetsRequestIdentity
    /// The query port answers reads without asking the master.
    case readsStale
    /// The host starts a domain as soon as it is built, without a request.
    case runsUnasked
    /// After a restart of the agent, the starts of its former runs are repeated.
    case replaysStarts
    /// A cold start builds the machine from the saved state of its last resume.
    case reusesSavedStates
    /// The source of a migration resumes its guest without a committed decision.
    case resumesBySelf
    /// The target of a migration starts the guest as soon as it is received.
    case runsReceived
    /// The host reports a domain as destroyed although it still runs.
    case forgetsToDestroy
    /// The query port reads every disk of a vm.cfg as read-only.
    case misreadsDisks
    /// A volume gets its final name before its content is complete.
    case namesUnfinishedVolumes
    /// A deletion takes the name of a file as the proof that the pool has made it.
    case deletesByName
    /// The next attempt of a storage task leaves the drafts of former ones.
    case forgetsDrafts
    /// A mirror ends on the disk that the log does not name.
    case settlesOnOtherDisk
    /// A client receives its answer immediately, before the write is committed.
    case answersEarly
}
