package struct MachineDocument: PageElement {
    package var name: String
    package var id: UInt64
    package var uuid: String
    package var status: String
    package var cause: String?
    package var remedy: RemedyDocument?
    package var intent: String
    package var server: String?
    package var unmanagedDomains: [UnmanagedDomainLocationDocument]?
    package var epoch: UInt64
    package var requirements: RequirementsDocument
    package var preferredServers: [String]
    package var description: String?
    package var bootedAt: APITime?
    package var bootOrder: String?
    package var waitsForDisks: Bool?
    package var hasNextStart: Bool?
    package var nextStart: NextStartDocument?
    package var tags: [String: String]?
    package var tagCount: Int
    package var rules: [String]?
    package var task: UInt64?
    package var configuration: String?
    package var configurationVersion: String?
    package var warnings: [ConfigurationWarningDocument]?
    package var disks: [MachineDiskDocument]?
    package var interfaces: [MachineInterfaceDocument]?
    package var addresses: [String]?
    package var fixedAddresses: [String]?
    package var reservedAddresses: [String]?
    package var sshUser: String?
    package var firewall: [String]?
    package var cloudInit: CloudInitDocument?
    package var notes: [RemedyDocument]?
    package var generationID: String?
    package var cpu: String?
    package var hiddenFeatures: [String]?
    package var processorGaps: [ProcessorGapDocument]?
    package var migrationTargets: [MigrationTargetsDocument]?
    package var asksForDisplay: Bool?
    package var firmware: String?
    package var os: String?
    package var operations: [String]
    package var savedState: SavedStateDocument?
    package var suspendsTo: SavedStateDocument?
    package var migration: MigrationDocument?
    package var leftoversOn: [String]?
    package var autostart: Bool
    package var startOrder: Int
    package var startDelaySeconds: Int
    package var protection: MachineProtectionDocument?
    package var blockedReason: String?
    package var blockedRemedy: RemedyDocument?
    package var isLocked: Bool
    package var limits: LimitsDocument?
    package var limitFault: RemedyDocument?
    package var setByManager: [String]?
    package var owner: String?
    package var group: String?

    package static let listKey = "machines"
    package static let schema = SchemaNotes(
        "Machine", "One virtual machine.",
        [
            Field("name", "The machine's name."),
            Field("id", "The machine's number. It stays the same when the name changes."),
            Field("uuid", "The UUID of its domains."),
            Field("status", .machineStatus, "The status, as in Oracle's manuals."),
            Field("cause", "A sentence about the cause of the status; absent if there is none."),
            Field("remedy", "The advice that follows `cause`. Absent if there is none."),
            Field("intent", .machineIntent, "The status that its users requested."),
            Field("server", "The server of the machine's placement; absent without a placement."),
            Field(
                "unmanagedDomains",
                "Unmanaged domains of the machine. The pool does not start the machine while there is one. Absent if there are none."),
            Field("epoch", "The number of the machine's latest placement."),
            Field("requirements", "The resources that the machine needs."),
            Field("preferredServers", "The names of the preferred servers; an empty list means all servers of the pool."),
            Field("description", "A text for people; absent if there is none. Only in the answer about a single machine."),
            Field("bootedAt", "The time at which its guest began to run. A migration and a suspend keep it. Absent while it is off."),
            Field("bootOrder", "The letters of the boot devices, if the vm.cfg names them. Only in the answer about a single machine."),
            Field("waitsForDisks", "True while the repository of one of its disks is lost; absent otherwise."),
            Field("hasNextStart", "True while a change is saved for its next start; absent otherwise."),
            Field("nextStart", "The values after the saved change. Only in the answer about a single machine."),
            Field("tags", "Its first 16 tags by key, with the first 64 characters of each value. Absent if it has none, or more than 256."),
            Field("tagCount", "The number of its tags."),
            Field(
                "rules", "The names of the rules that apply to the machine, by name or by tag. Only in the answer about a single machine."),
            Field("task", "The task that is working on the machine; absent if there is none."),
            Field("configuration", "The vm.cfg text. Only in the answer about a single machine."),
            Field(
                "configurationVersion",
                """
                Identifies the configuration. Send it with a new vm.cfg, so that a change in the meantime is not lost. Only in the answer \
                about a single machine, and only for callers who may change it.
                """),
            Field(
                "warnings",
                """
                Settings of the vm.cfg that the hypervisor ignores or handles differently. Without a placement, this is checked for all \
                servers on which the machine may run. Only in the answer about a single machine, and absent if there are none.
                """),
            Field("disks", "The disks and CD drives, in the order of the vm.cfg. Only in the answer about a single machine."),
            Field("interfaces", "The network interfaces, in the order of the vm.cfg. Only in the answer about a single machine."),
            Field(
                "addresses", .ipAddress,
                """
                The fixed IP addresses, then those that the guest was last seen to use, then the shared ones. The guest controls the seen \
                ones. Absent if none is known.
                """),
            Field(
                "fixedAddresses", .ipAddress, "Those of `addresses` that the pool has given to its interfaces; absent if there are none."),
            Field(
                "reservedAddresses", .ipAddress, "Those of `fixedAddresses` that the guest was not seen to use; absent if there are none."),
            Field("sshUser", .guestUser, "The account in the guest that cloud-init gives SSH keys; absent if there are no keys."),
            Field("firewall", .firewallRule, "The machine's own firewall rules. Only in the answer about a single machine."),
            Field("cloudInit", "The cloud-init settings, if there are any. Only in the answer about a single machine."),
            Field("notes", "Sentences about faults of its network or its login, with advice. Only in the answer about a single machine."),
            Field("generationID", .uuid, "The VM generation ID, if the guest gets one. Only in the answer about a single machine."),
            Field("cpu", .processorMode, "The choice of the guest's CPU features. Only in the answer about a single machine."),
            Field(
                "hiddenFeatures",
                "The CPU features of its server that the guest lacks, if any. Only in the answer about a single machine."),
            Field(
                "processorGaps",
                "The servers whose CPUs cannot take the running or suspended guest, if any. Only in the answer about a single machine."),
            Field(
                "migrationTargets",
                """
                The servers after a boot on which the machine could not migrate to all others. Only in the answer about a single machine \
                that is off with `cpu` `host`, or has that value in its saved change.
                """),
            Field("asksForDisplay", "Whether the vm.cfg asks for a display by VNC. Only in the answer about a single machine."),
            Field("firmware", .firmware, "The firmware of an hvm machine. Only in the answer about a single machine."),
            Field("os", .guestSystem, "The operating system, if the vm.cfg names one. Only in the answer about a single machine."),
            Field("operations", .machineOperation, "The operations that are allowed now, by the status, the lock and unmanaged domains."),
            Field(
                "savedState",
                """
                The location of the machine's saved state, also while the saved state is being written or read. Absent if there is no \
                saved state.
                """),
            Field(
                "suspendsTo",
                """
                The location to which a suspend would write the memory now. Only in the answer about a single machine that can be \
                suspended.
                """),
            Field("migration", "The current migration; absent if there is none."),
            Field("leftoversOn", "The servers that still have to remove leftovers of ended migrations; absent if there are none."),
            Field("autostart", "Whether the pool starts the machine again by itself after its server was off."),
            Field("startOrder", "The place in the sequence of automatic starts, 0 (first) to 9."),
            Field("startDelaySeconds", "The seconds from the automatic start of this machine until the next order begins."),
            Field("protection", "The protection against the failure of its server."),
            Field("blockedReason", "The reason why the machine is off although it should run; absent for every other machine."),
            Field("blockedRemedy", "The advice that follows `blockedReason`. Absent if there is none."),
            Field("isLocked", "Whether the machine is locked. `operations` lists what it still allows."),
            Field("limits", "The limits of its CPUs, disks and interfaces, if it has any. Only in the answer about a single machine."),
            Field("limitFault", "The reason why a limit is not in force, with advice; absent if there is none."),
            Field(
                "setByManager", .managersValue,
                """
                The values that a manager has set, and that a user cannot change: `lock`, `preferred-servers`, `protection`, the key \
                of a limit in the vm.cfg, and `tag:KEY` for a tag by which a backup plan or a hard rule selects the machine. Absent if \
                there are none.
                """),
            Field("owner", "The name of the account that the machine belongs to; absent if it belongs to none."),
            Field("group", "The name of the group that shares the machine; absent if there is none."),
        ])

    package init(
        name: String, id: UInt64, uuid: String, status: String, cause: String?, intent: String, server: String?, epoch: UInt64,
        requirements: RequirementsDocument, preferredServers: [String], tagCount: Int, task: UInt64?, configuration: String?,
        operations: [String], unmanagedDomains: [UnmanagedDomainLocationDocument]? = nil, warnings: [ConfigurationWarningDocument]? = nil,
        rules: [String]? = nil,
        savedState: SavedStateDocument? = nil, suspendsTo: SavedStateDocument? = nil, migration: MigrationDocument? = nil,
        leftoversOn: [String]? = nil,
        autostart: Bool = true, startOrder: Int = 5, startDelaySeconds: Int = 0, blockedReason: String? = nil,
        isLocked: Bool = false, owner: String? = nil, group: String? = nil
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
        self.isLocked = isLocked
        self.owner = owner
        self.group = group
    }
}

package struct SavedStateDocument: APIObject {
    package var server: String
    package var sharedRoot: String?

    package static let schema = SchemaNotes(
        "SavedState", "The saved state of a suspended virtual machine. Without `sharedRoot` it is on the server's own disk.",
        [
            Field("server", "The server that wrote it."),
            Field(
                "sharedRoot",
                """
                The shared storage root of the saved state. Absent if the saved state is on the server's own disk: only that server can \
                resume the machine.
                """),
        ])

    package init(server: String, sharedRoot: String?) {
        self.server = server
        self.sharedRoot = sharedRoot
    }
}

package struct UnmanagedDomainLocationDocument: APIObject {
    package var server: String
    package var domain: UInt32

    package static let schema = SchemaNotes(
        "UnmanagedDomainLocation", "An unmanaged domain of a virtual machine.",
        [
            Field("server", "The name of the server that reports the domain."),
            Field("domain", "The domain ID on that server."),
        ])

    package init(server: String, domain: UInt32) {
        self.server = server
        self.domain = domain
    }
}

package struct RequirementsDocument: APIObject {
    package var domainType: String
    package var memoryMiB: Int
    package var virtualCPUs: Int
    package var interfaces: [InterfaceDocument]
    package var diskPaths: [String]
    package var newImageMiB: Int
    package var maximumMemoryMiB: Int
    package var maximumVirtualCPUs: Int
    package var onPowerOff: String
    package var onReboot: String
    package var onCrash: String
    package var onWatchdog: String?
    package var devices: [String]?

    package static let schema = SchemaNotes(
        "Requirements", "The resources that a virtual machine needs.",
        [
            Field("domainType", .domainType, "The type of the domain."),
            Field("memoryMiB", "The memory."),
            Field("virtualCPUs", "The number of virtual CPUs."),
            Field("interfaces", "The network interfaces."),
            Field("diskPaths", "The host paths of the disks, without empty CD drives."),
            Field("newImageMiB", "The space for disk images that have not been created yet, in MiB."),
            Field("maximumMemoryMiB", "The limit up to which the memory can grow while the machine runs."),
            Field("maximumVirtualCPUs", "The limit up to which the virtual CPUs can grow while the machine runs."),
            Field("onPowerOff", .onPowerOff, "The action when the guest powers itself off."),
            Field("onReboot", .endAction, "The action when the guest reboots itself."),
            Field("onCrash", .crashAction, "The action when the guest crashes. `auto` restarts it only if it is protected."),
            Field("onWatchdog", .endAction, "The action when the watchdog of the guest fires. Absent if `onCrash` decides."),
            Field("devices", .deviceName, "The pool's PCI and USB devices that it asks for. Absent if there are none."),
        ])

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

package struct InterfaceDocument: APIObject {
    package var bridge: String
    package var rateKbps: Int
    package var mac: String?

    package static let schema = SchemaNotes(
        "Interface", "The requirements of a virtual network interface.",
        [
            Field("mac", .interfaceName, "The MAC address; absent in a template."),
            Field("bridge", "The name of its network."),
            Field("rateKbps", "The bandwidth in kilobits (1,000 bits) per second."),
        ])

    package init(bridge: String, rateKbps: Int, mac: String? = nil) {
        self.mac = mac
        self.bridge = bridge
        self.rateKbps = rateKbps
    }
}

package struct MachineCreatedDocument: APIObject {
    package var machine: MachineDocument
    package var warnings: [ConfigurationWarningDocument]
    package var notes: [String]?
    package var task: UInt64?

    package static let schema = SchemaNotes(
        "MachineCreated", "The new virtual machine, and the warnings about its vm.cfg.",
        [
            Field("machine", "The new virtual machine."),
            Field("warnings", "The warnings about its vm.cfg."),
            Field("notes", "Sentences about the ways in which it differs from its template or its original; absent if there are none."),
            Field("task", "The task that makes its disks; absent if it has no new disks."),
        ])

    package init(machine: MachineDocument, warnings: [ConfigurationWarningDocument], task: UInt64? = nil) {
        self.machine = machine
        self.warnings = warnings
        self.task = task
    }
}

package struct ConfigurationWarningDocument: APIObject {
    package var line: Int
    package var column: Int
    package var message: String

    package static let schema = SchemaNotes(
        "ConfigurationWarning", "A warning about a setting in a vm.cfg. The setting was accepted.",
        [
            Field("line", "The line, counted from 1."),
            Field("column", "The column, counted from 1 in Unicode scalars."),
            Field("message", "The warning, in whole sentences."),
        ])

    package init(line: Int, column: Int, message: String) {
        self.line = line
        self.column = column
        self.message = message
    }
}
