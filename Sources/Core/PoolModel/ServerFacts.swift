/// The roles of an Oracle VM Server. Any server can also become the Server Pool Master, whatever its roles are.
package struct ServerRoles: OptionSet, Hashable, Sendable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// Runs virtual machines.
    package static let virtualMachine = ServerRoles(rawValue: 1)
    /// Does the heavy file operations: create, clone, import, convert, delete.
    package static let utility = ServerRoles(rawValue: 2)
    package static let all: ServerRoles = [.virtualMachine, .utility]

    /// The words of the command line and the API, in a fixed order: `vm`, `utility`.
    package var words: [String] {
        (contains(.virtualMachine) ? ["vm"] : []) + (contains(.utility) ? ["utility"] : [])
    }

    /// Reads one of the words above.
    package init?(word: some StringProtocol) {
        switch word {
        case "vm": self = .virtualMachine
        case "utility": self = .utility
        default: return nil
        }
    }
}

/// The virtualization mode of a domain.
package enum DomainType: String, Hashable, Sendable, CaseIterable {
    /// Paravirtualized.
    case pv
    /// Paravirtualized within a hardware container, without a device model.
    case pvh
    /// Hardware virtualized with a device model (qemu-dm).
    case hvm
}

/// A physical network interface card.
package struct NetworkInterfaceCard: Hashable, Sendable {
    package let name: String
    package let speed: KilobitsPerSecond

    package init(name: String, speed: KilobitsPerSecond) {
        self.name = name
        self.speed = speed
    }
}

/// A bridge that virtual network interfaces attach to, and the cards behind it.
package struct NetworkBridge: Hashable, Sendable {
    package let name: String
    /// Names of `NetworkInterfaceCard`s of the same server.
    package let cards: [String]
    /// Whether the name is that of a network of the pool, and of no device. The pool may have deleted that network since the report.
    package let isNetwork: Bool

    package init(name: String, cards: [String], isNetwork: Bool = false) {
        self.name = name
        self.cards = cards
        self.isNetwork = isNetwork
    }
}

/// A directory or a block device that has the images of virtual machines.
package struct StorageRoot: Hashable, Sendable {
    /// An absolute path without a trailing slash.
    package let path: String
    /// Whether the directory is on a network file system, which has the same files on all servers.
    package let isShared: Bool
    /// The space for new images.
    package let capacity: Mebibytes
    /// The identity that a device reports itself, such as its WWN. Servers with the same identity at the same path have the same disk. Nil
    /// for directories.
    package let identity: String?

    package init(path: String, isShared: Bool, capacity: Mebibytes, identity: String? = nil) {
        self.path = path
        self.isShared = isShared
        self.capacity = capacity
        self.identity = identity
    }
}

/// The resources of a server. The server commits them to the log when they change. Lists are sorted by name, so that equal facts are equal
/// values.
package struct ServerFacts: Hashable, Sendable {
    /// The total memory of the server.
    package let totalMemory: Mebibytes
    /// The memory that Xen, Domain-0 and domains outside the pool use.
    package private(set) var reservedMemory: Mebibytes
    /// The number of physical CPUs (hardware threads), as `xl info` counts them.
    package let processors: Int
    package let cards: [NetworkInterfaceCard]
    /// With the pool's networks that are ready on the server, under their own names.
    package private(set) var bridges: [NetworkBridge]
    /// The other networks of the pool.
    package private(set) var networkFaults: [NetworkFault] = []
    package let storageRoots: [StorageRoot]
    /// The domain types that the hypervisor can run, in the order of their declaration.
    package let domainTypes: [DomainType]
    /// `simulated`, or Xen's version as `xl info` prints it.
    package let hypervisor: String
    /// The server's CPUs. Nil if the agent does not report them.
    package let processor: ProcessorFacts?
    /// The average time that the disk of the agent needs for a write, in whole milliseconds. Nil if the disk is fast enough for elections.
    package var slowWriteTime: Duration?
    /// The repositories of the pool that the server sees, sorted by identity.
    package var repositories: [RepositorySighting]
    package var failedChecks: FailedChecks
    package var connections = ConnectionFacts()
    /// Sorted by address.
    package var devices: [HostDevice] = []
    /// Whether each machine takes its `GuestOverhead` from `capacity`. Otherwise `reservedMemory` has that of the guests that run.
    package var chargesOverhead: Bool = false
    /// The public key with which the server carries private networks: `NetworkLimits.tunnelKeyBytes` bytes, or none.
    package var tunnelKey: [UInt8] = []
    /// The address in the pool's migration network at which the agent listens too, on the port of its peer address.
    package var migrationAddress: IPAddress?

    package init(
        totalMemory: Mebibytes, reservedMemory: Mebibytes, processors: Int, cards: [NetworkInterfaceCard], bridges: [NetworkBridge],
        storageRoots: [StorageRoot], domainTypes: [DomainType], hypervisor: String, processor: ProcessorFacts? = nil,
        repositories: [RepositorySighting] = [], failedChecks: FailedChecks = .none
    ) {
        self.totalMemory = totalMemory
        self.reservedMemory = reservedMemory
        self.processors = processors
        self.cards = cards.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
        self.bridges = bridges.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
        self.storageRoots = storageRoots.sorted { $0.path.utf8.lexicographicallyPrecedes($1.path.utf8) }
        self.domainTypes = DomainType.allCases.filter { domainTypes.contains($0) }
        self.hypervisor = hypervisor
        self.processor = processor
        self.repositories = repositories.sorted { $0.identity < $1.identity }
        self.failedChecks = failedChecks
    }

    /// The maximum size of the lists in bytes, on a disk and on the wire.
    package var listedBytes: Int {
        let perItem = 24
        let cards = cards.reduce(0) { $0 + $1.name.utf8.count + perItem }
        let bridges = bridges.reduce(0) { sum, bridge in
            sum + bridge.cards.reduce(bridge.name.utf8.count + perItem) { $0 + $1.utf8.count + perItem }
        }
        let roots = storageRoots.reduce(connections.listedBytes) { $0 + $1.path.utf8.count + ($1.identity?.utf8.count ?? 0) + perItem }
        let devices = devices.reduce(0) { $0 + $1.label.utf8.count + 5 * perItem }
        let equipment = cards + bridges + roots + devices + tunnelKey.count + (migrationAddress == nil ? 0 : 2 * perItem)
        return equipment + domainTypes.count * perItem + hypervisor.utf8.count + (processor?.listedBytes ?? 0)
            + (repositories.count * 2 + failedChecks.listedRepositories) * perItem
            + failedChecks.codes.reduce(0) { $0 + $1.utf8.count + perItem }
            + networkFaults.reduce(0) { $0 + $1.cause.utf8.count + 2 * perItem }
    }

    /// Returns the same facts with additional memory that the pool cannot use.
    package func reserving(_ more: Mebibytes) -> ServerFacts {
        var facts = self
        facts.reservedMemory = reservedMemory + more
        return facts
    }

    /// Returns the same facts with the repositories that the server sees now.
    package func seeing(_ repositories: [RepositorySighting]) -> ServerFacts {
        var facts = self
        facts.repositories = repositories.sorted { $0.identity < $1.identity }
        return facts
    }

    /// The names of the bridges that the server has without the pool.
    package var ownBridges: [String] { bridges.filter { !$0.isNetwork }.map(\.name) }

    /// Returns the same facts with other bridges.
    package func offering(_ bridges: [NetworkBridge], except faults: [NetworkFault]) -> ServerFacts {
        var facts = self
        facts.bridges = bridges.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
        facts.networkFaults = faults.sorted { $0.network < $1.network }
        return facts
    }

    /// The memory that all virtual machines of the pool may use together.
    package var capacity: Mebibytes { totalMemory - reservedMemory }
}
