/// One virtual machine (`GET /v1/vms/{name}`).
package struct MachineDocument: Codable, Hashable, Sendable {
    package var name: String
    package var id: UInt64
    package var uuid: String
    /// The status, as in Oracle's manuals: `Initializing`, `Running`, `ShuttingDown`, `Rebooting`, `Pausing`, `Unpausing`, `Suspending`,
    /// `Suspended`, `Resuming`, `Migrating`, `PoweredOff`, `Paused`, `Error`, `Unknown`.
    package var status: String
    /// A sentence about the cause of the status; absent if there is none.
    package var cause: String?
    /// The status that its users requested: `running`, `stopped`, `paused`, `rebooting` or `suspended`.
    package var intent: String
    /// The server of the machine's placement; absent without a placement.
    package var server: String?
    /// Unmanaged domains of the machine. The pool does not start the machine while there is one. Absent if there are none.
    package var unmanagedDomains: [MachineCopyDocument]?
    /// The number of the machine's latest placement.
    package var epoch: UInt64
    package var requirements: RequirementsDocument
    /// The names of the preferred servers; an empty list means all servers of the pool.
    package var preferredServers: [String]
    package var tagCount: Int
    /// The names of the rules that apply to the machine, by name or by tag. Only in the answer about a single machine.
    package var rules: [String]?
    /// The task that is working on the machine; absent if there is none.
    package var task: UInt64?
    /// The vm.cfg text. Only in the answer about a single machine.
    package var configuration: String?
    /// Identifies the configuration. Send it with a new vm.cfg, so that a change in the meantime is not lost. Only in the answer about a
    /// single machine.
    package var configurationVersion: String?
    /// Settings of the vm.cfg that the hypervisor ignores or handles differently. Without a placement, this is checked for all servers on
    /// which the machine may run. Only in the answer about a single machine, and absent if there are none.
    package var warnings: [ConfigurationWarningDocument]?
    /// The disks and CD drives, in the order of the vm.cfg. Only in the answer about a single machine.
    package var disks: [MachineDiskDocument]?
    /// The network interfaces, in the order of the vm.cfg. Only in the answer about a single machine.
    package var interfaces: [MachineInterfaceDocument]?
    /// Whether the vm.cfg asks for a display by VNC. Only in the answer about a single machine.
    package var asksForDisplay: Bool?
    /// The operations that the status allows: `start`, `stop`, `reboot`, `pause`, `unpause`, `suspend`, `resume`, `migrate`, `resize`,
    /// `change-devices`, `rename`, `delete`, `reset-status`.
    package var operations: [String]
    /// The location of the machine's saved state, also while the saved state is being written or read. Absent if there is no saved state.
    package var savedState: SavedStateDocument?
    /// The location to which a suspend would write the memory now. Only in the answer about a single machine that can be suspended.
    package var suspendsTo: SavedStateDocument?
    /// The current migration; absent if there is none.
    package var migration: MigrationDocument?
    /// The servers that still have to remove leftovers of ended migrations; absent if there are none.
    package var leftoversOn: [String]?
    /// Whether the pool starts the machine again by itself after its server was off.
    package var autostart: Bool
    /// The place in the sequence of automatic starts, 0 (first) to 9.
    package var startOrder: Int
    /// The seconds from the automatic start of this machine until the next order begins.
    package var startDelaySeconds: Int
    /// The reason why the machine is off although it should run; absent for every other machine.
    package var blockedReason: String?
    /// Whether the machine is locked: it can be started and migrated, but not stopped, changed or deleted.
    package var locked: Bool
    /// The name of the account that the machine belongs to; absent if it belongs to none.
    package var owner: String?
    /// The name of the group that shares the machine; absent if there is none.
    package var group: String?

    package init(
        name: String, id: UInt64, uuid: String, status: String, cause: String?, intent: String, server: String?, epoch: UInt64,
        requirements: RequirementsDocument, preferredServers: [String], tagCount: Int, task: UInt64?, configuration: String?,
        operations: [String], unmanagedDomains: [MachineCopyDocument]? = nil, warnings: [ConfigurationWarningDocument]? = nil,
        rules: [String]? = nil,
        savedState: SavedStateDocument? = nil, suspendsTo: SavedStateDocument? = nil, migration: MigrationDocument? = nil,
        leftoversOn: [String]? = nil,
        autostart: Bool = true, startOrder: Int = 5, startDelaySeconds: Int = 0, blockedReason: String? = nil,
        locked: Bool = false, owner: String? = nil, group: String? = nil
    ) {
        self.name = name
        self.id = id
        self.uuid = uuid
        self.status = status
        self.cause = cause
        self.intent = intent
        self.server = server
        self.epoch = epoch
        self.requirements = requirements
        self.preferredServers = preferredServers
        self.tagCount = tagCount
        self.task = task
        self.configuration = configuration
        self.operations = operations
        self.unmanagedDomains = unmanagedDomains
        self.warnings = warnings
        self.rules = rules
        self.savedState = savedState
        self.suspendsTo = suspendsTo
        self.migration = migration
        self.leftoversOn = leftoversOn
        self.autostart = autostart
        self.startOrder = startOrder
        self.startDelaySeconds = startDelaySeconds
        self.blockedReason = blockedReason
        self.locked = locked
        self.owner = owner
        self.group = group
    }
}

/// The location of a suspended virtual machine's saved state.
package struct SavedStateDocument: Codable, Hashable, Sendable {
    /// The server that wrote it.
    package var server: String
    /// The shared storage root of the saved state. Absent if the saved state is on the server's own disk: only that server can resume the
    /// machine.
    package var sharedRoot: String?

    package init(server: String, sharedRoot: String?) {
        self.server = server
        self.sharedRoot = sharedRoot
    }
}

/// An unmanaged domain of a virtual machine, as its server reports it.
package struct MachineCopyDocument: Codable, Hashable, Sendable {
    package var server: String
    /// The domain ID on that server.
    package var domain: UInt32

    package init(server: String, domain: UInt32) {
        self.server = server
        self.domain = domain
    }
}

/// The resources that a virtual machine needs.
package struct RequirementsDocument: Codable, Hashable, Sendable {
    /// `pv`, `pvh` or `hvm`.
    package var domainType: String
    package var memoryMiB: Int
    package var virtualCPUs: Int
    package var interfaces: [InterfaceDocument]
    /// The host paths of the disks, without empty CD drives.
    package var diskPaths: [String]
    /// The space for disk images that have not been created yet, in MiB.
    package var newImageMiB: Int
    /// The limits up to which memory and virtual CPUs can grow while the machine runs.
    package var maximumMemoryMiB: Int
    package var maximumVirtualCPUs: Int
    /// The action when the guest ends by itself: `destroy`, `restart`, `preserve`, `coredump-destroy` or `coredump-restart`.
    package var onPowerOff: String
    package var onReboot: String
    package var onCrash: String

    package init(
        domainType: String, memoryMiB: Int, virtualCPUs: Int, interfaces: [InterfaceDocument], diskPaths: [String], newImageMiB: Int,
        maximumMemoryMiB: Int, maximumVirtualCPUs: Int, onPowerOff: String, onReboot: String, onCrash: String
    ) {
        self.domainType = domainType
        self.memoryMiB = memoryMiB
        self.virtualCPUs = virtualCPUs
        self.interfaces = interfaces
        self.diskPaths = diskPaths
        self.newImageMiB = newImageMiB
        self.maximumMemoryMiB = maximumMemoryMiB
        self.maximumVirtualCPUs = maximumVirtualCPUs
        self.onPowerOff = onPowerOff
        self.onReboot = onReboot
        self.onCrash = onCrash
    }
}

/// The requirements of a virtual network interface.
package struct InterfaceDocument: Codable, Hashable, Sendable {
    package var bridge: String
    /// The bandwidth in kilobits (1,000 bits) per second.
    package var rateKbps: Int

    package init(bridge: String, rateKbps: Int) {
        self.bridge = bridge
        self.rateKbps = rateKbps
    }
}

/// All virtual machines, ordered by name (`GET /v1/vms`).
package struct MachineListDocument: PagedDocument, Hashable {
    package var machines: [MachineDocument]
    /// The value of `after` for the following page.
    package var next: String?

    package init(machines: [MachineDocument], next: String? = nil) {
        self.machines = machines
        self.next = next
    }

    package mutating func append(_ page: MachineListDocument) {
        machines += page.machines
        next = page.next
    }
}

/// A new virtual machine and the warnings about its configuration (`POST /v1/vms`).
package struct MachineCreatedDocument: Codable, Hashable, Sendable {
    package var machine: MachineDocument
    package var warnings: [ConfigurationWarningDocument]
    /// The task that makes its disks; absent if it has no new disks.
    package var task: UInt64?

    package init(machine: MachineDocument, warnings: [ConfigurationWarningDocument], task: UInt64? = nil) {
        self.machine = machine
        self.warnings = warnings
        self.task = task
    }
}

/// A warning about a setting in a vm.cfg. The setting was accepted.
package struct ConfigurationWarningDocument: Codable, Hashable, Sendable {
    /// Counted from 1.
    package var line: Int
    /// Counted from 1 in Unicode scalars.
    package var column: Int
    package var message: String

    package init(line: Int, column: Int, message: String) {
        self.line = line
        self.column = column
        self.message = message
    }
}

/// The server on which a virtual machine would start, and the reasons (`GET /v1/vms/{name}/explain`).
package struct ExplanationDocument: Codable, Hashable, Sendable {
    package var machine: String
    /// The name of the server that a start would choose; absent if every server is refused.
    package var chosen: String?
    /// The refusal of a start now, whatever the servers are. Absent if there is none.
    package var blockedReason: String?
    /// The advice if no server is chosen. Absent if there is an obstacle, or if the question changes the machine or the servers.
    package var remedy: String?
    /// All servers: first the candidates, best first, then the refused servers, ordered by name.
    package var servers: [ServerExplanationDocument]

    package init(machine: String, chosen: String?, blockedReason: String? = nil, servers: [ServerExplanationDocument]) {
        self.machine = machine
        self.chosen = chosen
        self.blockedReason = blockedReason
        self.servers = servers
    }
}

/// The score of one server, or the first reason against it.
package struct ServerExplanationDocument: Codable, Hashable, Sendable {
    package var server: String
    /// The smallest of the shares, in millionths; absent if the server is refused.
    package var score: Int?
    /// Absent if the server is refused.
    package var shares: SharesDocument?
    /// Absent if the server is a candidate.
    package var refusal: RefusalDocument?
    /// The soft rules that a start on this server would break; absent if there are none. A server that breaks fewer rules is better,
    /// whatever its score is.
    package var brokenRules: [BrokenRuleDocument]?

    package init(
        server: String, score: Int?, shares: SharesDocument?, refusal: RefusalDocument?, brokenRules: [BrokenRuleDocument]? = nil
    ) {
        self.server = server
        self.score = score
        self.shares = shares
        self.refusal = refusal
        self.brokenRules = brokenRules
    }
}

/// The share of each resource that would remain free after the start, in millionths.
package struct SharesDocument: Codable, Hashable, Sendable {
    package var memory: Int
    package var virtualCPUs: Int
    package var network: Int
    package var disk: Int

    package init(memory: Int, virtualCPUs: Int, network: Int, disk: Int) {
        self.memory = memory
        self.virtualCPUs = virtualCPUs
        self.network = network
        self.disk = disk
    }
}

/// The reason why a server is refused.
package struct RefusalDocument: Codable, Hashable, Sendable {
    /// A stable identifier, such as `not-enough-memory`.
    package var type: String
    /// A sentence with the figures.
    package var message: String

    package init(type: String, message: String) {
        self.type = type
        self.message = message
    }
}
