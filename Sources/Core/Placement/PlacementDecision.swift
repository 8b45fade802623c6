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
    case seenOutside = "seen-outside"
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
    case bridgeMissing = "bridge-missing"
    case keptTogether = "kept-together"
    case keptApart = "kept-apart"
    case notEnoughMemory = "not-enough-memory"
    case notEnoughProcessors = "not-enough-processors"
    case notEnoughNetwork = "not-enough-network"
    case notEnoughDisk = "not-enough-disk"
}

/// The reason why a server cannot take a virtual machine. The rules have a fixed order, and the first one that refuses gives the reason.
package enum PlacementRefusal: Hashable, Sendable {
    /// An unmanaged domain of the machine already exists somewhere in the pool.
    case seenOutside(MachineSighting)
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
    case domainTypeNotSupported(DomainType)
    case storageNotSeen(path: String)
    /// The server has not mounted the network storage on which the machine ran.
    case storageNotMounted(root: String)
    case bridgeMissing(String)
    /// The machine would break a hard rule.
    case brokenRule(RuleConflict)
    case notEnoughMemory(needed: Mebibytes, free: Mebibytes)
    case notEnoughProcessors(needed: Int, free: Int)
    case notEnoughNetwork(bridge: String, needed: KilobitsPerSecond, free: KilobitsPerSecond)
    case notEnoughDisk(needed: Mebibytes, free: Mebibytes)

    package var type: PlacementRefusalType {
        switch self {
        case .seenOutside: .seenOutside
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
        case .bridgeMissing: .bridgeMissing
        case .brokenRule(let conflict): conflict.kind == .affinity ? .keptTogether : .keptApart
        case .notEnoughMemory: .notEnoughMemory
        case .notEnoughProcessors: .notEnoughProcessors
        case .notEnoughNetwork: .notEnoughNetwork
        case .notEnoughDisk: .notEnoughDisk
        }
    }

    /// The maximum number of features in a reason.
    private static let namedFeatures = 8

    private static func words(_ gap: ProcessorGap, _ server: ServerName) -> String {
        if let vendor = gap.vendor {
            return "has \(vendor) CPUs, but the guest has been running on another vendor's CPUs (server \(server))"
        }
        let rest = gap.features.count - namedFeatures
        let names = gap.features.prefix(namedFeatures).joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
        return "lacks CPU features that the machine may need (\(names))"
    }

    /// The reason with its figures, as a text that follows a server's name.
    package var message: String {
        switch self {
        case .seenOutside(let sighting):
            """
            cannot start the virtual machine, because another instance of it is running outside the pool's control (domain \
            \(sighting.domain) on server \(sighting.name))
            """
        case .notPreferred: "is not a preferred server of this virtual machine"
        case .leftOut: "is ignored, as you requested"
        case .inMaintenance: "is in maintenance"
        case .lost: "is unreachable"
        case .stopped: "is unavailable, because its agent is stopped"
        case .joining: "is still joining the pool"
        case .dead: "was declared dead"
        case .withoutRole: "does not have the role `vm`"
        case .savedStateNotReached(let image):
            image.root.map { "does not have the shared storage \($0), which holds the saved memory" }
                ?? "cannot read the machine's saved memory, which is on the local disk of server \(image.name)"
        case .processorDiffers(let gap, let server): Self.words(gap, server)
        case .runsThere: "already hosts the machine"
        case .hypervisorOlder(let there, let server, let here): "has Xen \(there), which is older than Xen \(here) on server \(server)"
        case .storageNotShared(let path, let server):
            "cannot use the disk \(path), which is not on storage shared with the machine's current server (\(server))"
        case .diskElsewhere(let path, let server): "cannot use \(path), because the pool treats it as a local disk of server \(server)"
        case .diskServerUnknown(let path):
            "cannot safely use \(path), because the pool does not know whether this path is the same disk on every server"
        case .diskInUse(let holder): "cannot open \(holder.path), because \(holder.words)"
        case .volumeIncomplete(let volume, let defect): "cannot use the disk or ISO file \"\(volume)\", which \(defect.words)"
        case .repositoryNotSeen(let repository, let path): "does not see the repository \"\(repository)\", which contains \(path)"
        case .domainTypeNotSupported(let type): "cannot run \(type.rawValue) domains"
        case .storageNotSeen(let path): "cannot use \(path), because that path is outside the server's mounted storage folders"
        case .storageNotMounted(let root): "has not mounted the shared storage \(root)"
        case .bridgeMissing(let bridge): "has no bridge \(bridge)"
        case .brokenRule(let conflict): conflict.refusal
        case .notEnoughMemory(let needed, let free): "has \(free) of memory free, but the machine needs \(needed)"
        case .notEnoughProcessors(let needed, let free): "has room for \(free) virtual CPUs, but the machine needs \(needed)"
        case .notEnoughNetwork(let bridge, let needed, let free): "has \(free) free on bridge \(bridge), but the machine needs \(needed)"
        case .notEnoughDisk(let needed, let free): "has \(free) of local storage free, but the machine needs \(needed)"
        }
    }
}
