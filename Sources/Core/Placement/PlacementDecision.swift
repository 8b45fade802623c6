package import PoolModel

/// The answer to a placement question, with the reasons for every server.
package struct PlacementDecision: Hashable, Sendable {
    /// The server for the start. Nil if every candidate is refused.
    package let chosen: ServerID?
    /// One verdict for each server: the best server first, then the refused servers by name.
    package let verdicts: [PlacementVerdict]

    package init(chosen: ServerID?, verdicts: [PlacementVerdict]) {
        self.chosen = chosen
        self.verdicts = verdicts
    }
}

/// The finding about one server.
package struct PlacementVerdict: Hashable, Sendable {
    package let server: ServerID
    package let name: ServerName
    package let finding: PlacementFinding
    /// The soft rules that the machine would break there, sorted by name. Empty if the server is refused.
    package let brokenRules: [RuleConflict]

    package init(server: ServerID, name: ServerName, finding: PlacementFinding, brokenRules: [RuleConflict] = []) {
        self.server = server
        self.name = name
        self.finding = finding
        self.brokenRules = brokenRules
    }
}

/// A score, or the reason of the first rule that refused.
package enum PlacementFinding: Hashable, Sendable {
    case score(PlacementScore)
    case refused(PlacementRefusal)
}

/// The free shares of a server after the start, in millionths, rounded down.
package struct PlacementScore: Hashable, Sendable {
    package let memory: Int
    package let processors: Int
    package let network: Int
    package let disk: Int
    /// The number of virtual machines that are already placed there.
    package let machines: Int

    package init(memory: Int, processors: Int, network: Int, disk: Int, machines: Int) {
        self.memory = memory
        self.processors = processors
        self.network = network
        self.disk = disk
        self.machines = machines
    }

    /// The server's score: the smallest share.
    package var smallest: Int { min(memory, processors, network, disk) }
    /// Decides between servers with equal scores.
    package var sum: Int { memory + processors + network + disk }
}

/// The reason why a server cannot take a virtual machine, as a stable word for programs.
package enum PlacementRefusalType: String, Hashable, Sendable, CaseIterable {
    case runsUnmanaged = "runs-unmanaged"
    case notPreferred = "not-preferred"
    case leftOut = "left-out"
    case inMaintenance = "in-maintenance"
    case lost
    case stopped
    case joining
    case dead
    case withoutRole = "without-role"
    case savedStateNotReached = "image-not-reached"
    case runsThere = "runs-there"
    case hypervisorOlder = "hypervisor-older"
    case processorDiffers = "processor-differs"
    case storageNotShared = "storage-not-shared"
    case diskElsewhere = "disk-elsewhere"
    case diskServerUnknown = "disk-server-unknown"
    case diskInUse = "disk-in-use"
    case volumeIncomplete = "volume-incomplete"
    case domainTypeNotSupported = "domain-type-not-supported"
    case storageNotSeen = "storage-not-seen"
    case oldCopy = "old-copy"
    case bridgeMissing = "bridge-missing"
    case deviceUnavailable = "device-unavailable"
    case cannotProtect = "cannot-protect"
    case affinityRule = "affinity-rule"
    case antiAffinityRule = "anti-affinity-rule"
    case notEnoughMemory = "not-enough-memory"
    case notEnoughProcessors = "not-enough-processors"
    case notEnoughNetwork = "not-enough-network"
    case notEnoughDisk = "not-enough-disk"
}

/// The reason why a server cannot take a virtual machine. The rules have a fixed order, and the first one that refuses gives the reason.
package enum PlacementRefusal: Hashable, Sendable {
    /// An unmanaged domain of the machine already exists somewhere in the pool.
    case runsUnmanaged(MachineSighting)
    case notPreferred
    case leftOut
    case inMaintenance
    case lost
    case stopped
    case joining
    case dead
    case withoutRole
    /// The server cannot read the image from which the machine resumes.
    case savedStateNotReached(SavedStatePlace)
    /// The guest may use features that the server's CPUs lack.
    case processorDiffers(ProcessorGap, from: ServerName)
    /// The machine cannot migrate to the server on which it runs.
    case runsThere
    /// The server has an older version of Xen. A guest can migrate only to the same version or a newer one.
    case hypervisorOlder(String, from: ServerName, String)
    /// One of the disks is local to this server, or to the server on which the machine runs.
    case storageNotShared(path: String, from: ServerName)
    /// One of the disks is not shared, and another server has it.
    case diskElsewhere(path: String, on: ServerName)
    /// One of the disks is not shared, several servers could have it, and no operator has named one.
    case diskServerUnknown(path: String)
    /// Another machine has one of the disks open.
    case diskInUse(DiskHolder)
    /// One of the disks is a volume that nobody can open now.
    case volumeIncomplete(VolumeName, VolumeDefect)
    /// One of the disks is a volume of a repository that the server does not see.
    case repositoryNotSeen(RepositoryName, path: String)
    /// The server's storage lacks the mark of one of the repositories.
    case oldCopy(RepositoryName)
    /// The machine has run on such storage.
    case ranOnOldCopy(RepositoryName)
    case domainTypeNotSupported(DomainType)
    case storageNotSeen(path: String)
    /// The server has not mounted the network storage on which the machine ran.
    case storageNotMounted(root: String)
    case bridgeMissing(String)
    case device(String, DeviceRefusal)
    /// The machine must be protected, and the server has no working lease holder.
    case cannotProtect
    /// The machine would break a hard rule.
    case brokenRule(RuleConflict)
    /// `overhead` is the part of `needed` that is Xen's own memory for the machine.
    case notEnoughMemory(needed: Mebibytes, free: Mebibytes, overhead: Mebibytes = .zero)
    case notEnoughProcessors(needed: Int, free: Int)
    case notEnoughNetwork(bridge: String, needed: KilobitsPerSecond, free: KilobitsPerSecond)
    case notEnoughDisk(needed: Mebibytes, free: Mebibytes)

    package var type: PlacementRefusalType {
        switch self {
        case .runsUnmanaged: .runsUnmanaged
        case .notPreferred: .notPreferred
        case .leftOut: .leftOut
        case .inMaintenance: .inMaintenance
        case .lost: .lost
        case .stopped: .stopped
        case .joining: .joining
        case .dead: .dead
        case .withoutRole: .withoutRole
        case .savedStateNotReached: .savedStateNotReached
        case .processorDiffers: .processorDiffers
        case .runsThere: .runsThere
        case .hypervisorOlder: .hypervisorOlder
        case .storageNotShared: .storageNotShared
        case .diskElsewhere: .diskElsewhere
        case .diskServerUnknown: .diskServerUnknown
        case .diskInUse: .diskInUse
        case .volumeIncomplete: .volumeIncomplete
        case .domainTypeNotSupported: .domainTypeNotSupported
        case .storageNotSeen, .storageNotMounted, .repositoryNotSeen: .storageNotSeen
        case .oldCopy, .ranOnOldCopy: .oldCopy
        case .bridgeMissing: .bridgeMissing
        case .device: .deviceUnavailable
        case .cannotProtect: .cannotProtect
        case .brokenRule(let conflict): conflict.kind == .affinity ? .affinityRule : .antiAffinityRule
        case .notEnoughMemory: .notEnoughMemory
        case .notEnoughProcessors: .notEnoughProcessors
        case .notEnoughNetwork: .notEnoughNetwork
        case .notEnoughDisk: .notEnoughDisk
        }
    }

    /// The maximum number of features in a reason.
    private static let namedFeatures = 8

    private static func message(_ gap: ProcessorGap, _ server: ServerName) -> Message {
        if let vendor = gap.vendor {
            return .hasOtherVendor(vendor: vendor, server: server)
        }
        let rest = max(0, gap.features.count - namedFeatures)
        return .lacksProcessorFeatures(features: Array(gap.features.prefix(namedFeatures)), rest: rest)
    }

    /// The reason with its figures, as a text that follows a server's name.
    package var message: Message {
        switch self {
        case .runsUnmanaged(let sighting): .seesUnmanagedInstance(domain: sighting.domain, server: sighting.name)
        case .notPreferred: .isNotPreferred
        case .leftOut: .isLeftOut
        case .inMaintenance: .isInMaintenance
        case .lost: .isUnreachable
        case .stopped: .hasStoppedAgent
        case .joining: .isJoining
        case .dead: .wasDeclaredDead
        case .withoutRole: .lacksRole
        case .savedStateNotReached(let image):
            image.root.map { Message.lacksSavedStateStorage(path: $0 as String) }
                ?? .cannotReadSavedState(server: image.name)
        case .processorDiffers(let gap, let server): Self.message(gap, server)
        case .runsThere: .hostsMachine
        case .hypervisorOlder(let there, let server, let here): .hasOlderXen(version: there, sourceVersion: here, server: server)
        case .storageNotShared(let path, let server): .diskNotShared(path: path, server: server)
        case .diskElsewhere(let path, let server): .diskIsElsewhere(path: path, server: server)
        case .diskServerUnknown(let path): .diskIsAmbiguous(path: path)
        case .diskInUse(let holder): .diskIsInUse(path: holder.path, holder: holder.message)
        case .volumeIncomplete(let volume, let defect): .volumeIsDefective(volume: volume, defect: defect.message)
        case .repositoryNotSeen(let repository, let path): .lacksRepository(repository: repository, path: path)
        case .oldCopy(let repository): .seesOldCopy(repository: repository)
        case .ranOnOldCopy(let repository): .lacksWritesOfCopy(repository: repository)
        case .domainTypeNotSupported(let type): .lacksDomainType(type: type)
        case .storageNotSeen(let path): .diskOutsideStorage(path: path)
        case .storageNotMounted(let root): .lacksMount(path: root)
        case .bridgeMissing(let bridge): .lacksBridge(bridge: bridge)
        case .device(let name, let refusal): .cannotGiveDevice(device: name, reason: refusal.reason)
        case .cannotProtect: .cannotProtect
        case .brokenRule(let conflict): conflict.refusal
        case .notEnoughMemory(let needed, let free, let overhead) where overhead > .zero:
            .lacksMemoryWithOverhead(free: free, memory: (needed - overhead) as Mebibytes, overhead: overhead)
        case .notEnoughMemory(let needed, let free, _): .lacksMemory(free: free, needed: needed)
        case .notEnoughProcessors(let needed, let free): .lacksProcessors(free: free, needed: needed)
        case .notEnoughNetwork(let bridge, let needed, let free): .lacksNetwork(free: free, bridge: bridge, needed: needed)
        case .notEnoughDisk(let needed, let free): .lacksLocalStorage(free: free, needed: needed)
        }
    }
}
