/// One Oracle VM Server (`GET /v1/servers/{name}`).
package struct ServerDocument: Codable, Hashable, Sendable {
    package var id: UInt64
    package var name: String
    /// `vm`, `utility` or both.
    package var roles: [String]
    /// `active`, `maintenance`, `unreachable`, `blocked` (the agent waits for an operator), `dead` (an operator declared the server dead),
    /// `stopped` (the agent was stopped in good order), or `joining` (the agent has not opened its first session yet).
    package var status: String
    package var isMaster: Bool
    /// Whether the server votes in the election of the master. Absent in former states.
    package var isVoter: Bool?
    package var isReachable: Bool
    package var inMaintenance: Bool
    /// The server's `HOST:PORT` on the peer network.
    package var peerAddress: String
    /// The `HOST:PORT` of the server's query port.
    package var apiAddress: String
    /// The next step for an operator, so that the server works again. If its agent waits for that, this also has the reason. Absent if the
    /// server works.
    package var blockedReason: String?
    /// The SHA-256 of the server's public key, in hexadecimal. Clients identify the server by it.
    package var key: String
    /// Absent until the agent has opened its first session.
    package var session: SessionDocument?
    /// Absent until the agent has opened its first session.
    package var facts: ServerFactsDocument?
    /// The resources for all virtual machines together.
    package var capacity: ResourcesDocument
    /// The free part of the capacity.
    package var free: ResourcesDocument
    /// The reserved memory above the capacity, in MiB; absent if there is none.
    package var overcommittedMiB: Int?
    /// The number of virtual machines that are placed on this server.
    package var machineCount: Int
    package var joinedAt: APITime
    /// The SMBIOS UUID of the server's mainboard; absent until the firmware has reported one.
    package var hardware: String?
    /// The virtual machines that are placed on this server, ordered by name, at most 1,000. Absent in lists.
    package var machines: [PlacedMachineDocument]?
    /// Unmanaged domains of the pool's virtual machines in the server's last report, ordered by name; absent if there are none.
    package var unmanagedDomains: [UnmanagedDomainDocument]?
    /// The servers to which virtual machines cannot migrate live from this server, ordered by name. Absent if there are none, and in lists.
    package var processorGaps: [ProcessorGapDocument]?
    /// The checks of `ovm doctor` that fail in the server's agent, ordered by code. Absent if there are none, or if the agent is silent.
    package var failedChecks: [FailedCheckDocument]?

    package init(
        id: UInt64, name: String, roles: [String], status: String, isMaster: Bool, isReachable: Bool, inMaintenance: Bool,
        peerAddress: String, apiAddress: String, key: String, blockedReason: String? = nil, session: SessionDocument?,
        facts: ServerFactsDocument?, capacity: ResourcesDocument,
        free: ResourcesDocument, overcommittedMiB: Int? = nil, machineCount: Int, joinedAt: APITime,
        hardware: String? = nil, machines: [PlacedMachineDocument]? = nil, unmanagedDomains: [UnmanagedDomainDocument]? = nil,
        processorGaps: [ProcessorGapDocument]? = nil
    ) {
        self.id = id
        self.name = name
        self.roles = roles
        self.status = status
        self.isMaster = isMaster
        self.isReachable = isReachable
        self.inMaintenance = inMaintenance
        self.peerAddress = peerAddress
        self.apiAddress = apiAddress
        self.blockedReason = blockedReason
        self.key = key
        self.session = session
        self.facts = facts
        self.capacity = capacity
        self.free = free
        self.overcommittedMiB = overcommittedMiB
        self.machineCount = machineCount
        self.joinedAt = joinedAt
        self.hardware = hardware
        self.machines = machines
        self.unmanagedDomains = unmanagedDomains
        self.processorGaps = processorGaps
    }
}

/// An unmanaged domain: a domain of a virtual machine of the pool that the pool did not start, or that was left over.
package struct UnmanagedDomainDocument: Codable, Hashable, Sendable {
    package var machine: String
    /// The domain ID on the server.
    package var domain: UInt32

    package init(machine: String, domain: UInt32) {
        self.machine = machine
        self.domain = domain
    }
}

/// A virtual machine that is placed on the server.
package struct PlacedMachineDocument: Codable, Hashable, Sendable {
    package var name: String
    /// The status, as in the virtual machine's document.
    package var status: String
    /// The reason why no other server could run this machine now; absent if one could. Each machine is checked alone.
    package var blockedReason: String?

    package init(name: String, status: String, blockedReason: String?) {
        self.name = name
        self.status = status
        self.blockedReason = blockedReason
    }
}

/// One run of a server's agent.
package struct SessionDocument: Codable, Hashable, Sendable {
    package var number: UInt64
    /// The identifier of the server's boot.
    package var boot: String
    package var agentVersion: String
    /// Whether the session is open. A stop in good order closes it.
    package var isOpen: Bool

    package init(number: UInt64, boot: String, agentVersion: String, isOpen: Bool) {
        self.number = number
        self.boot = boot
        self.agentVersion = agentVersion
        self.isOpen = isOpen
    }
}

/// The hardware, network, storage and hypervisor of a server.
package struct ServerFactsDocument: Codable, Hashable, Sendable {
    package var totalMemoryMiB: Int
    /// The memory of Xen itself, Domain-0 and domains outside the pool.
    package var reservedMemoryMiB: Int
    /// Physical CPUs (hardware threads).
    package var processors: Int
    package var cards: [CardDocument]
    package var bridges: [BridgeDocument]
    package var storageRoots: [StorageRootDocument]
    /// The supported domain types: `pv`, `pvh`, `hvm`.
    package var domainTypes: [String]
    /// `simulated` or Xen's version.
    package var hypervisor: String
    /// Absent if an older agent does not report it.
    package var processor: ProcessorDocument?
    /// The average time that the agent's disk needs for a write; absent if the disk is fast enough for elections.
    package var slowWriteMilliseconds: Int64?

    package init(
        totalMemoryMiB: Int, reservedMemoryMiB: Int, processors: Int, cards: [CardDocument], bridges: [BridgeDocument],
        storageRoots: [StorageRootDocument], domainTypes: [String], hypervisor: String, processor: ProcessorDocument? = nil,
        slowWriteMilliseconds: Int64? = nil
    ) {
        self.totalMemoryMiB = totalMemoryMiB
        self.reservedMemoryMiB = reservedMemoryMiB
        self.processors = processors
        self.cards = cards
        self.bridges = bridges
        self.storageRoots = storageRoots
        self.domainTypes = domainTypes
        self.hypervisor = hypervisor
        self.processor = processor
        self.slowWriteMilliseconds = slowWriteMilliseconds
    }
}

/// A network interface card.
package struct CardDocument: Codable, Hashable, Sendable {
    package var name: String
    /// The speed in kilobits (1,000 bits) per second.
    package var speedKbps: Int

    package init(name: String, speedKbps: Int) {
        self.name = name
        self.speedKbps = speedKbps
    }
}

/// A bridge and the names of the cards behind it.
package struct BridgeDocument: Codable, Hashable, Sendable {
    package var name: String
    package var cards: [String]

    package init(name: String, cards: [String]) {
        self.name = name
        self.cards = cards
    }
}

/// A directory for images, or a device.
package struct StorageRootDocument: Codable, Hashable, Sendable {
    package var path: String
    /// Whether other servers have the same files there.
    package var isShared: Bool
    package var capacityMiB: Int
    /// The identity that a device reports itself. Servers with the same one at the same path have the same disk. Absent for directories.
    package var identity: String?

    package init(path: String, isShared: Bool, capacityMiB: Int, identity: String? = nil) {
        self.path = path
        self.isShared = isShared
        self.capacityMiB = capacityMiB
        self.identity = identity
    }
}

/// The declaration that a server is off (`POST /v1/servers/{name}/declare-dead`).
package struct DeclareDeadRequest: Codable, Hashable, Sendable {
    /// The number of the server's last session, as its document shows it. The pool refuses the request if the server was on after it.
    package var session: UInt64

    package init(session: UInt64) { self.session = session }
}

/// All servers, ordered by name (`GET /v1/servers`).
package struct ServerListDocument: PagedDocument, Hashable {
    package var servers: [ServerDocument]
    /// The value of `after` for the following page.
    package var next: String?

    package init(servers: [ServerDocument], next: String? = nil) {
        self.servers = servers
        self.next = next
    }

    package mutating func append(_ page: ServerListDocument) {
        servers += page.servers
        next = page.next
    }
}
