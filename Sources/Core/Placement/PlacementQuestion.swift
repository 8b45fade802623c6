package import PoolModel

/// A candidate: a server with its resources and its reservations.
package struct PlacementCandidate: Hashable, Sendable {
    package let server: ServerID
    package let name: ServerName
    package let availability: ServerAvailability
    package let roles: ServerRoles
    /// Nil until the server has reported them.
    package let facts: ServerFacts?
    package let reservations: ServerReservations
    /// Whether the machine must be protected, and this server cannot do that.
    package var lacksProtection = false

    package init(
        server: ServerID, name: ServerName, availability: ServerAvailability, roles: ServerRoles, facts: ServerFacts?,
        reservations: ServerReservations
    ) {
        self.server = server
        self.name = name
        self.availability = availability
        self.roles = roles
        self.facts = facts
        self.reservations = reservations
    }
}

/// Whether a server takes new virtual machines.
package enum ServerAvailability: Hashable, Sendable {
    case active
    case inMaintenance
    /// The server is unreachable.
    case lost
    /// The agent was stopped in good order and has not started again.
    case stopped
    /// The server has not opened a session yet.
    case joining
    /// An operator declared the server dead.
    case dead
}

/// The resources that all virtual machines placed on a server use together.
package struct ServerReservations: Hashable, Sendable {
    /// The memory of the guests.
    package var memory = Mebibytes.zero
    /// Xen's own memory for them.
    package var overhead: Mebibytes = .zero
    package var virtualCPUs = 0
    /// By bridge, in kilobits per second.
    package var rates: [String: Int] = [:]
    package var newImages = Mebibytes.zero
    package var machines = 0
    /// The names of the PCI and USB devices that are in use.
    package var devices: Set<String> = []

    package init() {}

    /// The part of a server's capacity that these reservations take.
    package func memory(on facts: ServerFacts) -> Mebibytes { memory + facts.charged(overhead) }

    /// Adds the resources of a machine.
    package mutating func add(_ requirements: MachineRequirements) {
        memory = memory + requirements.memory
        overhead = overhead + requirements.overhead
        virtualCPUs += requirements.virtualCPUs
        // A rate of zero creates no entry. So equal reservations are equal values, whatever was added and removed before.
        for interface in requirements.interfaces where interface.rate > .zero {
            rates[interface.bridge, default: 0] += interface.rate.count
        }
        newImages = newImages + requirements.newImageSize
        machines += 1
        for name in requirements.devices { devices.insert(name) }
    }

    /// Subtracts the resources of a machine.
    package mutating func remove(_ requirements: MachineRequirements) {
        memory = memory - requirements.memory
        overhead = overhead - requirements.overhead
        virtualCPUs = max(0, virtualCPUs - requirements.virtualCPUs)
        for interface in requirements.interfaces {
            let left = (rates[interface.bridge] ?? 0) - interface.rate.count
            rates[interface.bridge] = left > 0 ? left : nil
        }
        newImages = newImages - requirements.newImageSize
        machines = max(0, machines - 1)
        for name in requirements.devices { devices.remove(name) }
    }
}

/// The question on which server a virtual machine can start.
package struct PlacementQuestion: Hashable, Sendable {
    package let requirements: MachineRequirements
    /// The servers that the machine may use. If the list is empty, every server is a candidate.
    package let preferredServers: [ServerID]
    package let candidates: [PlacementCandidate]
    /// Virtual CPUs per physical CPU.
    package let overcommitRatio: Int
    /// Servers that a what-if question treats as gone.
    package let leftOut: [ServerID]
    /// The rules that have this machine as a member, sorted by name. Machines on left-out servers do not count.
    package let rules: [PlacementRule]
    /// An unmanaged domain of the machine. If there is one, no server may start the machine.
    package let sighting: MachineSighting?
    /// The place of the saved state from which the machine resumes. Nil if the machine boots.
    package let savedState: SavedStatePlace?
    /// The place from which the machine migrates. Nil if the machine starts.
    package let move: MovePlace?
    /// The facts about the machine's disks.
    package let disks: DiskSituation
    /// Those of the machine's PCI and USB devices that it may use.
    package let devices: [PoolDevice]
    // These are computed once, and not for each candidate.
    let network: NetworkNeeds
    let contests: [DiskContest]

    package init(
        requirements: MachineRequirements, preferredServers: [ServerID], candidates: [PlacementCandidate], overcommitRatio: Int,
        leftOut: [ServerID] = [], rules: [PlacementRule] = [], sighting: MachineSighting? = nil,
        savedState: SavedStatePlace? = nil, move: MovePlace? = nil, disks: DiskSituation = DiskSituation(), devices: [PoolDevice] = []
    ) {
        self.requirements = requirements
        self.preferredServers = preferredServers
        // The pool's state has them in this order. To sort them again would take longer than to look.
        let areInOrder = candidates.indices.dropFirst().allSatisfy { candidates[$0 - 1].server < candidates[$0].server }
        self.candidates = areInOrder ? candidates : candidates.sorted { $0.server < $1.server }
        self.overcommitRatio = overcommitRatio
        self.leftOut = leftOut
        self.rules = rules.map { $0.leavingOut(leftOut) }.sorted { $0.name < $1.name }
        self.sighting = sighting
        self.savedState = savedState
        self.move = move
        self.disks = disks
        self.devices = devices
        network = NetworkNeeds(requirements.interfaces)
        let isHomeOpen = disks.home == nil && preferredServers.isEmpty && move == nil
        contests = isHomeOpen ? requirements.diskPaths.map { [candidates = self.candidates] in DiskContest($0, disks, candidates) } : []
    }
}

/// The server from which a virtual machine migrates.
package struct MovePlace: Hashable, Sendable {
    package let server: ServerID
    package let name: ServerName
    /// The facts of that server.
    package let facts: ServerFacts
    /// The CPU of the guest. With nil, the guest may have all features of that server.
    package let processor: GuestProcessor?

    package init(server: ServerID, name: ServerName, facts: ServerFacts, processor: GuestProcessor? = nil) {
        self.processor = processor
        self.server = server
        self.name = name
        self.facts = facts
    }

    /// Returns the reason why a machine that runs here cannot migrate to a candidate. Nil if no reason is known.
    func refusal(of candidate: ServerID, _ other: ServerFacts, _ question: PlacementQuestion) -> PlacementRefusal? {
        guard candidate != server else { return .runsThere }
        if let name = question.requirements.devices.first { return .device(name, .guestRuns) }
        if let refusal = other.refusalOfGuest(fromXen: facts.hypervisor, on: name) { return refusal }
        // A running guest keeps using the CPU features that it found at boot.
        let type = question.requirements.domainType
        if let guest = processor ?? facts.processor?.guest(type), let others = other.processor, let gap = guest.gap(to: others, as: type) {
            return .processorDiffers(gap, from: name)
        }
        // Another rule refuses a server without a storage root for the disk.
        for path in question.requirements.diskPaths where PlacementPlanner.root(of: path, other) != nil {
            guard question.disks.isSame(path, on: other, and: facts) else {
                return .storageNotShared(path: path, from: name)
            }
        }
        return nil
    }
}

extension ServerFacts {
    /// Refuses the memory of a guest that ran on a newer release of Xen. Xen reads only what its own or an older release has written.
    fileprivate func refusalOfGuest(fromXen source: String, on server: ServerName) -> PlacementRefusal? {
        guard let here = Self.version(hypervisor), let there = Self.version(source), here < there else { return nil }
        return .hypervisorOlder(hypervisor, from: server, source)
    }

    /// Returns the first two numbers of a version, such as those of `4.20.4`. Nil if there are none.
    private static func version(_ text: String) -> (Int, Int)? {
        let parts = text.split(separator: ".", maxSplits: 2)
        guard parts.count >= 2, let major = Int(parts[0]), let minor = Int(parts[1].prefix { $0.isNumber }) else { return nil }
        return (major, minor)
    }
}

/// The place of a suspended machine's saved state.
package struct SavedStatePlace: Hashable, Sendable {
    /// The server that wrote the saved state.
    package let server: ServerID
    package let name: ServerName
    /// The shared storage root that contains the saved state. Nil if the saved state is on that server's own disk.
    package let root: String?
    /// The CPU of the guest. Nil if it is unknown.
    package let processor: GuestProcessor?
    /// The version of Xen that this server has now. The saved state is from this version or an older one. Nil if it is unknown.
    package let hypervisor: String?

    package init(server: ServerID, name: ServerName, root: String?, processor: GuestProcessor? = nil, hypervisor: String? = nil) {
        self.server = server
        self.name = name
        self.root = root
        self.processor = processor
        self.hypervisor = hypervisor
    }

    /// Returns the reason why a server cannot resume the machine from this saved state. Nil if no reason is known.
    func refusal(of candidate: ServerID, _ facts: ServerFacts, _ type: DomainType) -> PlacementRefusal? {
        guard candidate == server && root == nil || isReached(facts) else { return .savedStateNotReached(self) }
        if candidate != server, let hypervisor, let refusal = facts.refusalOfGuest(fromXen: hypervisor, on: name) { return refusal }
        // A resumed guest keeps using the CPU features that it found at boot. Its own server may have lost some of them since.
        guard let processor, let other = facts.processor, let gap = processor.gap(to: other, as: type) else { return nil }
        // An update has revealed a flaw that the guest was exposed to before. That is no reason to discard its memory.
        if candidate == server, gap.isOnlyAboutFlaws { return nil }
        return .processorDiffers(gap, from: name)
    }

    private func isReached(_ facts: ServerFacts) -> Bool { facts.storageRoots.contains { $0.path == root && $0.isShared } }
}
