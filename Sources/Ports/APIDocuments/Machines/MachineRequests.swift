/// The request to create a virtual machine (`POST /v1/vms`).
///
/// With `configuration` it needs nothing else. Without it, the server writes the vm.cfg. `name` is then needed, and also `memoryMiB` unless
/// there is a template.
package struct CreateMachineRequest: Codable, Hashable, Sendable {
    /// The vm.cfg text, at most 64 KiB.
    package var configuration: String?
    /// The names of the servers on which the machine may run; all servers of the pool if absent or empty.
    package var preferredServers: [String]?
    /// The name in the pool; from the configuration if absent.
    package var name: String?
    /// Whether the pool starts the machine again by itself after its server was off (default: true).
    package var autostart: Bool?
    /// The place in the sequence of automatic starts, 0 (first) to 9 (default: 5).
    package var startOrder: Int?
    /// The time from the start of this machine until the next order begins, 0 to 600 seconds (default: 0).
    package var startDelaySeconds: Int?
    /// The name of the group that shares the machine (default: the only group of the caller).
    package var group: String?

    // All following values are for a request without `configuration`.

    /// From the template if absent.
    package var memoryMiB: Int?
    /// From the template if absent, or else 1.
    package var virtualCPUs: Int?
    /// The name of the template whose disks are cloned.
    package var template: String?
    /// The name of the repository for new disks. If absent, clones stay beside the template's disks. Without a template, the pool takes the
    /// repository with the most free space, on shared storage if possible.
    package var repository: String?
    package var disks: [NewDiskRequest]?
    /// The name of an ISO file, for example to install a system from.
    package var cd: String?
    /// The bridge of each network interface. From the template if absent, or else one interface with the bridge that most servers have.
    package var networks: [String]?
    package var firstBoot: FirstBootRequest?
    /// Whether the machine starts as soon as its disks are ready (default: false).
    package var start: Bool?

    package init(
        configuration: String? = nil, preferredServers: [String]? = nil, name: String? = nil, autostart: Bool? = nil,
        startOrder: Int? = nil, startDelaySeconds: Int? = nil, group: String? = nil, memoryMiB: Int? = nil, virtualCPUs: Int? = nil,
        template: String? = nil, repository: String? = nil, disks: [NewDiskRequest]? = nil, cd: String? = nil, networks: [String]? = nil,
        firstBoot: FirstBootRequest? = nil, start: Bool? = nil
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
        self.firstBoot = firstBoot
        self.start = start
    }
}

/// The request to change a virtual machine (`PATCH /v1/vms/{name}`). Absent values stay unchanged.
package struct ChangeMachineRequest: Codable, Hashable, Sendable {
    /// Only while the machine is powered off.
    package var name: String?
    package var memoryMiB: Int?
    package var virtualCPUs: Int?
    /// An empty list means all servers of the pool.
    package var preferredServers: [String]?
    /// The names of rules that the machine joins or leaves.
    package var addRules: [String]?
    package var removeRules: [String]?
    /// Whether a running machine may lose more than half of its present memory.
    package var force: Bool?
    /// Whether the pool starts the machine again by itself after its server was off.
    package var autostart: Bool?
    /// The place in the sequence of automatic starts, 0 (first) to 9.
    package var startOrder: Int?
    /// The time from the start of this machine until the next order begins, 0 to 600 seconds.
    package var startDelaySeconds: Int?
    /// The limits up to which memory and virtual CPUs can grow while the machine runs. Only while it is off.
    package var maximumMemoryMiB: Int?
    package var maximumVirtualCPUs: Int?
    /// The letters of the boot devices in order: `c` disk, `d` CD, `n` network. Only while the machine is off.
    package var bootOrder: String?
    /// The action after a crash: `destroy`, `restart`, `preserve`, `coredump-destroy` or `coredump-restart`.
    package var onCrash: String?
    /// Whether the machine has a display that VNC viewers can open. Only while it is off.
    package var display: Bool?
    /// A text for people. It is stored in the vm.cfg.
    package var description: String?
    /// A whole new vm.cfg text, at most 64 KiB.
    package var configuration: String?
    /// The version of the configuration that the new text is based on. If the configuration has changed since, the request is refused.
    package var configurationVersion: String?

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

/// The request to attach a disk (`POST /v1/vms/{name}/disks`).
package struct AttachDiskRequest: Codable, Hashable, Sendable {
    /// An element of the vm.cfg's `disk`, such as `phy:/dev/vg/data,xvdb,w`.
    package var disk: String

    package init(disk: String) { self.disk = disk }
}

/// The request to attach a network interface (`POST /v1/vms/{name}/interfaces`).
package struct AttachInterfaceRequest: Codable, Hashable, Sendable {
    /// An element of the vm.cfg's `vif`, such as `bridge=xenbr0`.
    package var interface: String

    package init(interface: String) { self.interface = interface }
}

/// The request to insert a medium into a CD drive (`PUT /v1/vms/{name}/cds/{drive}`).
package struct InsertMediumRequest: Codable, Hashable, Sendable {
    /// The path of a file or device on the machine's server.
    package var path: String

    package init(path: String) { self.path = path }
}

/// The request to stop or reboot a virtual machine (`POST /v1/vms/{name}/stop` and `/reboot`). Without a body, the guest is asked to shut
/// down.
package struct StopMachineRequest: Codable, Hashable, Sendable {
    /// Whether to destroy the domain, immediately or after `timeoutSeconds`.
    package var force: Bool?
    /// The time for the guest to shut down, 1 to 86,400 seconds. Then its domain is destroyed, with or without `force`. No time limit if
    /// absent.
    package var timeoutSeconds: Int?

    package init(force: Bool? = nil, timeoutSeconds: Int? = nil) {
        self.force = force
        self.timeoutSeconds = timeoutSeconds
    }
}
