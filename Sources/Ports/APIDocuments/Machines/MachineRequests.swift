import PoolModel

package struct CreateMachineRequest: APIObject {
    package var configuration: String?
    package var preferredServers: [String]?
    package var name: String?
    package var autostart: Bool?
    package var startOrder: Int?
    package var startDelaySeconds: Int?
    package var protect: String?
    package var group: String?
    package var memoryMiB: Int?
    package var virtualCPUs: Int?
    package var maximumMemoryMiB: Int?
    package var maximumVirtualCPUs: Int?
    package var bootOrder: String?
    package var description: String?
    package var devices: [String]?
    package var firmware: String?
    package var os: String?
    package var cpu: String?
    package var template: String?
    package var repository: String?
    package var disks: [NewDiskRequest]?
    package var cd: String?
    package var networks: [String]?
    package var interfaces: [InterfaceSettingsRequest]?
    package var cloudInit: CloudInitRequest?
    package var noCloudInit: Bool?
    package var firewall: [String]?
    package var tags: [String]?
    package var backupPlan: String?
    package var start: Bool?

    package static let schema = SchemaNotes(
        "CreateMachine",
        """
        A new virtual machine. With `configuration` it needs nothing else. Without it, the server writes the vm.cfg: send `name`, and \
        `memoryMiB` or `template`. The size and its limits, the template, the repository, the disks and the networks are only \
        for this form.
        """,
        [
            Field("configuration", .configuration, "The vm.cfg text, at most 64 KiB."),
            Field(
                "preferredServers", .serverName, count: 0...PoolLimits.servers,
                "The names of the servers on which the machine may run; all servers of the pool if absent or empty."),
            Field("name", .newMachineName, "The name in the pool; from the configuration if absent."),
            Field("autostart", "Whether the pool starts the machine again by itself after its server was off (default: true)."),
            Field(
                "startOrder", .whole(PoolLimits.startOrders),
                "The place in the sequence of automatic starts, 0 (first) to 9 (default: 5)."),
            Field(
                "startDelaySeconds", .whole(PoolLimits.startDelaySeconds),
                "The time from the start of this machine until the next order begins, 0 to 600 seconds (default: 0)."),
            Field("protect", .protectionWish, "Whether the machine starts elsewhere when its server fails (default: `auto`)."),
            Field("group", .groupName, "The name of the group that shares the machine (default: the only group of the caller)."),
            Field("memoryMiB", .memory, "The memory; from the template if absent."),
            Field("virtualCPUs", .virtualCPUs, "The number of virtual CPUs; from the template if absent, or else 1."),
            Field(
                "maximumMemoryMiB", .memory,
                """
                The limit up to which the memory can grow while the machine runs; from the template if absent. Otherwise a pv machine gets \
                twice its memory, and other types get no spare memory. They crash with it, unless the guest has a balloon driver.
                """),
            Field(
                "maximumVirtualCPUs", .virtualCPUs,
                """
                The limit up to which the virtual CPUs can grow while the machine runs; from the template if absent. Otherwise a Linux \
                guest gets twice its number, at least 4 and at most 32.
                """),
            Field("bootOrder", .bootOrder, "The letters of the boot devices in order: `c` disk, `d` CD, `n` network."),
            Field("description", .description, "A text for people, which is stored in the vm.cfg."),
            Field("devices", .deviceName, "The pool's PCI and USB devices that it gets at each start."),
            Field("firmware", .firmware, "The firmware of an hvm machine; from the template or the vm.cfg if absent, or else `bios`."),
            Field("os", .guestSystem, "The operating system. `windows` chooses hardware that suits Windows, and needs an hvm machine."),
            Field("cpu", .processorMode, "The guest's CPU features; from the template or the vm.cfg if absent, or else `baseline`."),
            Field("template", .templateName, "The name of the template whose disks are cloned."),
            Field(
                "repository", .repositoryName,
                """
                The name of the repository for new disks. If absent, clones stay beside the template's disks. Without a template, the pool \
                takes the repository with the most free space, on shared storage if possible.
                """),
            Field("disks", count: 0...APILimits.draftDisks, "The disks. The first sizes are for the disks of the template."),
            Field("cd", .volumeName, "The name of an ISO file, for example to install a system from."),
            Field(
                "networks", .networkName, count: 0...APILimits.draftInterfaces,
                """
                The network of each interface. From the template if absent, or else the only network of the machine's group. \
                Administrators otherwise get the bridge that most servers have.
                """),
            Field("interfaces", count: 0...PoolLimits.interfaces, "The addresses of the first interfaces, in their order."),
            Field(
                "cloudInit",
                "The settings for cloud-init. If this is absent, a machine from a template gets the default settings, unless it runs Windows."
            ),
            Field("noCloudInit", "Whether a machine from a template gets no cloud-init settings."),
            Field("firewall", .firewallRule, count: 0...NetworkLimits.firewallRules, "The open ports; all if absent or empty."),
            Field("tags", .tagSelector, count: 0...MachineDefinition.mostTags, "The tags, each as `KEY` or `KEY=VALUE`."),
            Field(
                "backupPlan", .backupName, "A plan that backs up the machine. Only administrators may choose one that does not select it."),
            Field("start", "Whether the machine starts as soon as its disks are ready (default: false)."),
        ])

    package init(
        configuration: String? = nil, preferredServers: [String]? = nil, name: String? = nil, autostart: Bool? = nil,
        startOrder: Int? = nil, startDelaySeconds: Int? = nil, group: String? = nil, memoryMiB: Int? = nil, virtualCPUs: Int? = nil,
        template: String? = nil, repository: String? = nil, disks: [NewDiskRequest]? = nil, cd: String? = nil, networks: [String]? = nil,
        start: Bool? = nil
    ) {
        self.configuration = configuration
        self.preferredServers = preferredServers
        self.name = name
        self.autostart = autostart
        self.startOrder = startOrder
        self.startDelaySeconds = startDelaySeconds
        self.group = group
        self.memoryMiB = memoryMiB
        self.virtualCPUs = virtualCPUs
        self.template = template
        self.repository = repository
        self.disks = disks
        self.cd = cd
        self.networks = networks
        self.start = start
    }
}

package struct ChangeMachineRequest: APIObject {
    package var name: String?
    package var memoryMiB: Int?
    package var virtualCPUs: Int?
    package var preferredServers: [String]?
    package var addRules: [String]?
    package var removeRules: [String]?
    package var force: Bool?
    package var autostart: Bool?
    package var startOrder: Int?
    package var startDelaySeconds: Int?
    package var protect: String?
    package var maximumMemoryMiB: Int?
    package var maximumVirtualCPUs: Int?
    package var bootOrder: String?
    package var onCrash: String?
    package var cpu: String?
    package var display: Bool?
    package var devices: [String]?
    package var firmware: String?
    package var os: String?
    package var description: String?
    package var configuration: String?
    package var configurationVersion: String?
    package var atNextStart: Bool?
    package var discardNextStart: Bool?
    package var newGenerationID: Bool?
    package var limits: LimitsDocument?

    package static let schema = SchemaNotes(
        "ChangeMachine",
        "A change of a virtual machine. Absent values stay unchanged. `atNextStart` can save most values that need it to be off.",
        [
            Field("name", .newMachineName, "The new name. The former name of a running machine stays taken until it stops."),
            Field("memoryMiB", .memory, "The new memory."),
            Field("virtualCPUs", .virtualCPUs, "The new number of virtual CPUs."),
            Field(
                "preferredServers", .serverName, count: 0...PoolLimits.servers,
                "The names of the servers on which the machine may run. An empty list means all servers of the pool."),
            Field("addRules", .ruleName, count: 0...PoolLimits.rulesPerChange, "The names of the rules that the machine joins."),
            Field("removeRules", .ruleName, count: 0...PoolLimits.rulesPerChange, "The names of the rules that the machine leaves."),
            Field("force", "Whether a running machine may lose more than half of its present memory."),
            Field("autostart", "Whether the pool starts the machine again by itself after its server was off."),
            Field("startOrder", .whole(PoolLimits.startOrders), "The place in the sequence of automatic starts, 0 (first) to 9."),
            Field(
                "startDelaySeconds", .whole(PoolLimits.startDelaySeconds),
                "The time from the start of this machine until the next order begins, 0 to 600 seconds."),
            Field(
                "protect", .protectionWish,
                "Whether the machine starts elsewhere when its server fails. `on` is refused if a condition is not met."),
            Field("maximumMemoryMiB", .memory, "The limit up to which the memory can grow while the machine runs. Only while it is off."),
            Field(
                "maximumVirtualCPUs", .virtualCPUs,
                "The limit up to which the virtual CPUs can grow while the machine runs. Only while it is off."),
            Field(
                "bootOrder", .bootOrder,
                "The letters of the boot devices in order: `c` disk, `d` CD, `n` network. Only while the machine is off."),
            Field("onCrash", .crashAction, "The action after a crash. `auto` restarts the guest only if it is protected."),
            Field(
                "cpu", .processorMode,
                "The guest gets the CPU features of all servers (`baseline`), or those of its own server (`host`). Only while it is off."),
            Field("display", "Whether the machine has a display that VNC viewers can open. Only while it is off."),
            Field("devices", .deviceName, "Replaces its PCI and USB devices. Only while it is off, or with `atNextStart`."),
            Field("firmware", .firmware, "The firmware of an hvm machine. Only while it is off."),
            Field(
                "os", .guestSystem,
                "The operating system. A change to or from `windows` changes the hardware, and is possible only while the machine is off."),
            Field("description", .description, "A text for people. It is stored in the vm.cfg."),
            Field("configuration", .configuration, "A whole new vm.cfg text, at most 64 KiB."),
            Field(
                "configurationVersion", .configurationVersion,
                """
                The version of the configuration that the new text is based on. If the configuration has changed since, the request is \
                refused.
                """),
            Field(
                "atNextStart",
                """
                Saves the size, its limits, `bootOrder`, `cpu`, `display`, `firmware`, `os` and `configuration` for the next stop or \
                reboot. So the machine need not be off. Saved changes add up. All other values take effect at once.
                """),
            Field("discardNextStart", "Drops the change that was saved before."),
            Field("newGenerationID", "Gives an hvm machine a new VM generation ID. Only while it is off or suspended."),
            Field("limits", "The limits of its CPUs, disks and interfaces. They are stored in the vm.cfg, and take effect within seconds."),
        ])

    package init(
        name: String? = nil, memoryMiB: Int? = nil, virtualCPUs: Int? = nil, preferredServers: [String]? = nil,
        addRules: [String]? = nil, removeRules: [String]? = nil, force: Bool? = nil, autostart: Bool? = nil, startOrder: Int? = nil,
        startDelaySeconds: Int? = nil, maximumMemoryMiB: Int? = nil, maximumVirtualCPUs: Int? = nil, bootOrder: String? = nil,
        onCrash: String? = nil, display: Bool? = nil, description: String? = nil, configuration: String? = nil,
        configurationVersion: String? = nil
    ) {
        self.name = name
        self.memoryMiB = memoryMiB
        self.virtualCPUs = virtualCPUs
        self.preferredServers = preferredServers
        self.addRules = addRules
        self.removeRules = removeRules
        self.force = force
        self.autostart = autostart
        self.startOrder = startOrder
        self.startDelaySeconds = startDelaySeconds
        self.maximumMemoryMiB = maximumMemoryMiB
        self.maximumVirtualCPUs = maximumVirtualCPUs
        self.bootOrder = bootOrder
        self.onCrash = onCrash
        self.display = display
        self.description = description
        self.configuration = configuration
        self.configurationVersion = configurationVersion
    }
}

package struct AttachDiskRequest: APIObject {
    package var disk: String

    package static let schema = SchemaNotes(
        "AttachDisk", "A disk as in the `disk` list of a vm.cfg: TARGET,FORMAT,VDEV,ACCESS.",
        [
            Field("disk", .diskElement, "An element of the vm.cfg's `disk`, such as `phy:/dev/vg/data,xvdb,w`.")
        ])

    package init(disk: String) { self.disk = disk }
}

package struct AttachInterfaceRequest: APIObject {
    package var interface: String
    package var settings: InterfaceSettingsRequest?

    package static let schema = SchemaNotes(
        "AttachInterface", "A network interface as in the `vif` list of a vm.cfg.",
        [
            Field("interface", .interfaceElement, "An element of the vm.cfg's `vif`, such as `bridge=shop`."),
            Field("settings", "Its addresses. It gets one from each range of its network if this is absent."),
        ])

    package init(interface: String) { self.interface = interface }
}

package struct InsertMediumRequest: APIObject {
    package var path: String

    package static let schema = SchemaNotes(
        "InsertMedium", "The medium for a CD drive: the path of a file or device on the server.",
        [
            Field("path", .mediumPath, "The path of a file or device on the machine's server.")
        ])

    package init(path: String) { self.path = path }
}

package struct StopMachineRequest: APIObject {
    package var force: Bool?
    package var timeoutSeconds: Int?

    package static let schema = SchemaNotes(
        "StopMachine", "Options of a stop or reboot.",
        [
            Field("force", "Whether to destroy the domain, immediately or after `timeoutSeconds`."),
            Field(
                "timeoutSeconds", .whole(1...86_400),
                """
                The time for the guest to shut down, 1 to 86,400 seconds. Then its domain is destroyed, with or without `force`. No time \
                limit if absent.
                """),
        ])

    package init(force: Bool? = nil, timeoutSeconds: Int? = nil) {
        self.force = force
        self.timeoutSeconds = timeoutSeconds
    }
}
