/// The limits of a pool. They are checked when commands are applied, so they are part of the format version. Another value needs a new
/// version.
package enum PoolLimits {
    package static let servers = 64
    package static let machines = 10_000
    package static let configurationBytes = 64 * 1024
    /// All vm.cfg texts together. SQLite stores at most 1,000,000,000 bytes in one row, and a snapshot is one row.
    package static let allConfigurationBytes = 256 * 1024 * 1024
    package static let virtualCPUs = 512
    /// Those of an HVM or PVH domain (`HVM_MAX_VCPUS` in Xen's hvm_info_table.h).
    package static let hardwareVirtualCPUs: Int = 128
    /// 64 TiB.
    package static let memoryMebibytes = 64 * 1024 * 1024
    /// The memory that a running machine keeps. xl starts a machine with as much if its vm.cfg does not say.
    package static let runningMebibytes = 32
    package static let diskPaths = 256
    package static let interfaces = 64
    /// In kilobits per second. With this limit the sum over all machines of a pool cannot overflow.
    package static let interfaceRate = 1 << 40
    package static let tagValueBytes = 1_024
    package static let tagsPerMachine = 32_768
    package static let tagBytes = 64 * 1024 * 1024
    package static let rules = 1_000
    /// The machines that one rule can name, and the tags by which one rule can select machines.
    package static let machinesPerRule = 128
    package static let tagsPerRule = 16
    /// The rules to which one change can add a virtual machine, or from which it can remove the machine.
    package static let rulesPerChange = 64
    package static let tokens = 1_000
    package static let accounts = 1_000
    package static let groups = 1_000
    package static let groupsPerAccount = 64
    /// The tokens of one account, with those of its sessions.
    package static let tokensPerAccount = 64
    package static let tokenLabelBytes = 64
    /// The time after a login in which its session may create credentials that last longer than the session.
    package static let freshLogin: Duration = .seconds(600)
    package static let externalIdentityBytes = 1...255
    package static let repositories = 256
    package static let volumes = 100_000
    package static let templates = 1_000
    /// The new volumes of one machine or template.
    package static let volumesPerCommand = 64
    /// The storage jobs that have not ended.
    package static let storageJobs = 10_000
    /// 1 PiB.
    package static let volumeMebibytes = 1 << 30
    package static let urlBytes = 2_048
    package static let descriptionBytes = 1_024
    /// The public SSH keys of a first boot: their number, and their size in all.
    package static let firstBootKeys = 32
    package static let firstBootKeyBytes = 16 * 1_024
    package static let nameServers = 8
    /// The disk images in a package.
    package static let packageMembers = 64
    package static let tasks = 1_000
    package static let events = 10_000
    package static let eventBytes = 16 * 1024 * 1024
    /// The events of tags. They have a limit of their own.
    package static let tagEvents = 2_000
    package static let tagEventBytes = 2 * 1024 * 1024
    package static let requestsPerMember = 16_384
    /// The maximum distance between the number of a member's write and the lowest number that the member still waits for.
    package static let requestStep: UInt64 = 1 << 32
    package static let idempotencyKeys = 100_000
    /// The keys that each principal may store although others have filled the table.
    package static let idempotencyKeysOfPrincipal = 100
    package static let idempotencyLifetimeMilliseconds: Int64 = 24 * 60 * 60 * 1_000
    /// The minimum time for which a key is kept, however many newer keys there are.
    package static let leastIdempotencyMilliseconds: Int64 = 60 * 1_000
    package static let tokenLifetimeMilliseconds: ClosedRange<Int64> = 60_000...(30 * 24 * 60 * 60 * 1_000)
    /// 1 minute to 3,650 days.
    package static let accountLifetimeMilliseconds: ClosedRange<Int64> = 60_000...(3_650 * 24 * 60 * 60 * 1_000)
    package static let reasonBytes = 256
    /// The size of an authority's certificate, and of its key, as PEM text.
    package static let authorityBytes = 1...4_096
    package static let addressBytes = 260
    /// The length of a path on a server, as in Linux (PATH_MAX).
    package static let pathBytes = 4_096
    /// The length of a name that a server reports: a card, a bridge, its hypervisor, its agent's version.
    package static let factBytes = 255
    package static let cards = 256
    package static let bridges = 1_024
    package static let storageRoots = 256
    /// The number of faults that the checks of one server report.
    package static let failedChecks = 64
    /// The size of all facts that a server reports. Its HELLO must fit into one log entry.
    package static let factsBytes = 256 * 1024
    /// The size of a log entry, with its envelope. It is half of the frame (1 MiB) that carries the entry to the other servers.
    package static let entryBytes = 512 * 1024
    /// The bytes around an encoded command in an append: index, term, size and lengths, each at its longest.
    package static let entryEnvelopeBytes = 40
    /// The timeout for a guest that was asked to shut down.
    package static let stopTimeout: ClosedRange<Duration> = .seconds(1)...(.seconds(24 * 60 * 60))
    package static let overcommitRatio = 1...64
    /// Devices and folders that are released to users.
    package static let allowedDiskPaths = 64
    /// The values of `Repository.overcommitPercent`.
    package static let overcommitPercents = 100...10_000
    package static let usualOvercommitPercent = 200
    /// The values of `RepositoryRequest.limitCopies`.
    package static let copyLimits: ClosedRange<Int> = 0...1_000_000
    /// The parts of one disk claim, and its files.
    package static let claimParts = 64
    /// The settings that a refusal names because only an administrator may choose them.
    package static let hostSettings = 64
    package static let voterLimits = [1, 3, 5, 7]
    /// In whole seconds. The minimum is longer than the silence of a server that restarts.
    package static let voterReplacementSeconds = 10...2_592_000
    /// The size of one element of a configuration's `disk` or `vif`, and the length of its device name.
    package static let deviceElementBytes = 8 * 1_024
    package static let deviceNameBytes = 64
    /// One text in a `Message`.
    package static let causeBytes = 1_024
    /// The size and the depth of a reported message, of a refusal and of an event. `Message.bounded` shortens a larger one.
    package static let messageBytes = 4_096
    package static let messageDepth = 12
    package static let shortTextBytes = 128
    package static let shortListLength = 10
    /// The size and the depth of any message. The state puts a few reported messages into one of its own, so these are larger.
    package static let storedMessageBytes = 64 * 1_024
    package static let storedMessageDepth = 24
    /// The leftovers of one machine's migrations that their servers have not deleted yet.
    package static let leftovers = 8
    /// The simultaneous migrations of an evacuation or a return.
    package static let migrationsOfJob = 2
    /// The time that a guest has to shut down before a shutdown or a reboot of its server.
    package static let restartTimeout: Duration = .seconds(180)
    /// The places in the sequence of automatic starts.
    package static let startOrders = 0...9
    /// The time from an automatic start until the next order begins, in whole seconds.
    package static let startDelaySeconds = 0...600
    /// The number of times that the pause between automatic starts can double.
    package static let pauseDoublings = 16
    /// The machines that one server starts automatically at the same time.
    package static let automaticStartsOfServer = 2
    /// The length of the cause of one failed automatic start.
    package static let failedStartBytes = 256

    /// Returns a text from outside the pool, cut to the limit.
    package static func bounded(_ text: String) -> String {
        text.cut(toBytes: causeBytes)
    }
}
