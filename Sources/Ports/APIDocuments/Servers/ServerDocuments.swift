package struct ServerDocument: PageElement {
    package var id: UInt64
    package var name: String
    package var roles: [String]
    package var status: String
    package var isMaster: Bool
    package var isVoter: Bool?
    package var isReachable: Bool
    package var inMaintenance: Bool
    package var peerAddress: String
    package var apiAddress: String
    package var blockedReason: String?
    package var remedy: RemedyDocument?
    package var key: String
    package var session: SessionDocument?
    package var facts: ServerFactsDocument?
    package var capacity: ResourcesDocument
    package var free: ResourcesDocument
    package var overcommittedMiB: Int?
    package var lease: ServerLeaseDocument?
    package var machineCount: Int
    package var joinedAt: APITime
    package var hardware: String?
    package var initiator: String?
    package var machines: [PlacedMachineDocument]?
    package var unmanagedDomains: [UnmanagedDomainDocument]?
    package var processorGaps: [ProcessorGapDocument]?
    package var hiddenFeatures: [String]?
    package var failedChecks: [FailedCheckDocument]?
    package var rebootReasons: [String]?
    package var isGoingDown: Bool?
    package var evacuated: [String]?
    package var majorityWarning: FindingDocument?

    package static let listKey = "servers"
    package static let schema = SchemaNotes(
        "Server", "One Oracle VM Server.",
        [
            Field("id", "The server's number."),
            Field("name", "The server's name."),
            Field("roles", .role, "The server's roles. Empty for a witness, which only votes."),
            Field(
                "status", .serverStatus,
                """
                `active`, `maintenance`, `unreachable`, `blocked` (the agent waits for an operator), `dead` (an operator declared the \
                server dead), `fenced` (its protected machines were freed), `stopped` (the agent was stopped in good order), or `joining` \
                (the agent has not opened its first session yet).
                """),
            Field("isMaster", "Whether the server is the Server Pool Master."),
            Field("isVoter", "Whether the server votes in the election of the master. Absent in former states."),
            Field("isReachable", "Whether the master reaches the server."),
            Field("inMaintenance", "Whether the server is in maintenance. No virtual machine starts there then."),
            Field(
                "rebootReasons", .words(["xen", "kernel", "packages"]),
                "The installed updates that only a reboot puts into use. Absent if the server needs no reboot."),
            Field("isGoingDown", "True from the beginning of an orderly shutdown or reboot until the agent is back. Absent otherwise."),
            Field("evacuated", "The evacuated virtual machines that run on other servers now, ordered by name. Absent if there are none."),
            Field("majorityWarning", "The warning that the majority needs this server. Only for a server in maintenance, or going down."),
            Field("peerAddress", "The server's `HOST:PORT` on the peer network."),
            Field("apiAddress", "The `HOST:PORT` of the server's query port."),
            Field(
                "blockedReason",
                """
                The reason why the server does not work. Empty if `remedy` says all. Absent if the server works.
                """),
            Field("remedy", "The next step for an operator, so that the server works again. Absent if there is none."),
            Field("key", "The SHA-256 of the server's public key, in hexadecimal. Clients identify the server by it."),
            Field("session", "The last run of the agent. Absent until the agent has opened its first session."),
            Field("facts", "The hardware and the hypervisor. Absent until the agent has opened its first session."),
            Field("capacity", "The resources for all virtual machines together."),
            Field("free", "The part of the capacity that no machine reserves. Only an active server offers it."),
            Field("overcommittedMiB", "The reserved memory above the capacity, in MiB; absent if there is none."),
            Field("lease", "The lease for protected virtual machines. Absent if the pool has no leases, and for a witness."),
            Field("machineCount", "The number of virtual machines that are placed on this server."),
            Field("joinedAt", "The time at which the server joined the pool."),
            Field("hardware", "The SMBIOS UUID of the server's mainboard; absent until the firmware has reported one."),
            Field("initiator", "The name of its iSCSI initiator; absent if it has none."),
            Field("machines", "The virtual machines that are placed on this server, ordered by name, at most 1,000. Absent in lists."),
            Field(
                "unmanagedDomains",
                "Unmanaged domains of the pool's virtual machines in the server's last report, ordered by name; absent if there are none."),
            Field(
                "processorGaps",
                """
                The servers to which a guest with all CPU features of this server cannot migrate, ordered by name. Absent if there are \
                none, and in lists.
                """),
            Field("hiddenFeatures", "The CPU features of this server that the baseline hides. Absent if there are none, and in lists."),
            Field(
                "failedChecks",
                """
                The checks of `ovm doctor` that fail in the server's agent, ordered by code. Absent if there are none, or if the agent is \
                silent.
                """),
        ])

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

package struct UnmanagedDomainDocument: APIObject {
    package var vm: String
    package var domain: UInt32

    package static let schema = SchemaNotes(
        "UnmanagedDomain", "An unmanaged domain of a virtual machine: the pool did not start it there.",
        [
            Field("vm", "The name of the virtual machine."),
            Field("domain", "The domain ID on the server."),
        ])

    package init(vm: String, domain: UInt32) {
        self.vm = vm
        self.domain = domain
    }
}

package struct PlacedMachineDocument: APIObject {
    package var name: String
    package var status: String
    package var blockedReason: String?

    package static let schema = SchemaNotes(
        "PlacedMachine", "A virtual machine that is placed on a server.",
        [
            Field("name", "The name of the virtual machine."),
            Field("status", .machineStatus, "The status, as in the virtual machine's document."),
            Field(
                "blockedReason",
                "The reason why no other server could run this machine now; absent if one could. Each machine is checked alone."),
        ])

    package init(name: String, status: String, blockedReason: String?) {
        self.name = name
        self.status = status
        self.blockedReason = blockedReason
    }
}

package struct SessionDocument: APIObject {
    package var number: UInt64
    package var boot: String
    package var agentVersion: String
    package var isOpen: Bool

    package static let schema = SchemaNotes(
        "Session", "One run of a server's agent.",
        [
            Field("number", "The number of the session. It grows with each run."),
            Field("boot", "The identifier of the server's boot."),
            Field("agentVersion", "The version of the agent."),
            Field("isOpen", "Whether the session is open. A stop in good order closes it."),
        ])

    package init(number: UInt64, boot: String, agentVersion: String, isOpen: Bool) {
        self.number = number
        self.boot = boot
        self.agentVersion = agentVersion
        self.isOpen = isOpen
    }
}

package struct ServerFactsDocument: APIObject {
    package var totalMemoryMiB: Int
    package var reservedMemoryMiB: Int
    package var processors: Int
    package var cards: [CardDocument]
    package var bridges: [BridgeDocument]
    package var storageRoots: [StorageRootDocument]
    package var domainTypes: [String]
    package var hypervisor: String
    package var processor: ProcessorDocument?
    package var slowWriteMilliseconds: Int64?
    package var migrationAddress: String?

    package static let schema = SchemaNotes(
        "ServerFacts", "The hardware and hypervisor of a server.",
        [
            Field("totalMemoryMiB", "The memory of the server."),
            Field("reservedMemoryMiB", "The memory of Xen itself, Domain-0 and domains outside the pool."),
            Field("processors", "Physical CPUs (hardware threads)."),
            Field("cards", "The network interface cards."),
            Field("bridges", "The bridges."),
            Field("storageRoots", "The directories and devices for disks."),
            Field("domainTypes", .domainType, "The supported domain types: `pv`, `pvh`, `hvm`."),
            Field("hypervisor", "Xen's version, or `simulated`."),
            Field("processor", "The CPUs; absent if the agent does not report them."),
            Field(
                "slowWriteMilliseconds",
                "The average time that the agent's disk needs for a write; absent if the disk is fast enough for elections."),
            Field("migrationAddress", "The server's IP address in the pool's migration network; absent if it has none."),
        ])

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

package struct CardDocument: APIObject {
    package var name: String
    package var speedKbps: Int

    package static let schema = SchemaNotes(
        "Card", "A network interface card.",
        [
            Field("name", "The name in Linux, such as `eth0`."),
            Field("speedKbps", "The speed in kilobits (1,000 bits) per second."),
        ])

    package init(name: String, speedKbps: Int) {
        self.name = name
        self.speedKbps = speedKbps
    }
}

package struct BridgeDocument: APIObject {
    package var name: String
    package var cards: [String]

    package static let schema = SchemaNotes(
        "Bridge", "A bridge and its network interface cards.",
        [
            Field("name", "The name in Linux, such as `xenbr0`."),
            Field("cards", "The names of the network interface cards behind the bridge."),
        ])

    package init(name: String, cards: [String]) {
        self.name = name
        self.cards = cards
    }
}

package struct StorageRootDocument: APIObject {
    package var path: String
    package var isShared: Bool
    package var capacityMiB: Int
    package var identity: String?

    package static let schema = SchemaNotes(
        "StorageRoot", "A directory for disk images, or a device with an identity of its own.",
        [
            Field("path", "The absolute path on the server."),
            Field("isShared", "Whether other servers have the same files there."),
            Field("capacityMiB", "The size of the storage."),
            Field(
                "identity",
                """
                The identity that a device reports itself. Servers with the same one at the same path have the same disk. Absent for \
                directories.
                """),
        ])

    package init(path: String, isShared: Bool, capacityMiB: Int, identity: String? = nil) {
        self.path = path
        self.isShared = isShared
        self.capacityMiB = capacityMiB
        self.identity = identity
    }
}

package struct DeclareDeadRequest: APIObject {
    package var session: UInt64

    package static let schema = SchemaNotes(
        "DeclareDead", "Declares that a server is off.",
        [
            Field(
                "session", .positive,
                """
                The number of the server's last session, as its document shows it. The pool refuses the request if the server was on after \
                it.
                """)
        ])

    package init(session: UInt64) { self.session = session }
}
