/// The requirements of a virtual network interface.
package struct InterfaceRequirement: Hashable, Sendable {
    /// The name of its network, or of a bridge.
    package var bridge: String
    /// The `rate` of the vif. It is 10 Mb/s if the configuration has none.
    package let rate: KilobitsPerSecond
    /// The MAC address, as a number. In a request, nil asks the pool for one. The interfaces of a stored machine always have one, also if
    /// its vm.cfg does not name it.
    package var address: UInt64?
    /// Only in a request: `vlan=` of the vm.cfg. The pool replaces it, with `bridge`, by the name of that VLAN's network.
    package var vlan: Int?
    /// In a request, they count only for an interface that is new in its network.
    package var settings = InterfaceSettings()
    /// Only in a request: `settings` come from a snapshot or a backup. The interface keeps those that it may still have. A range replaces
    /// a lost address, and adds no other one, because the guest would not know it.
    package var isRestored = false

    /// The assumed rate of a vif without a `rate`.
    package static let defaultRate = KilobitsPerSecond(10_000)

    package init(bridge: String, rate: KilobitsPerSecond, address: UInt64? = nil) {
        self.bridge = bridge
        self.rate = rate
        self.address = address
    }

    /// `bridge`, and the networks of its VLANs.
    package var networks: [String] { [bridge] + settings.vlans }
}

/// The resources that a virtual machine needs from a server. They are read from its vm.cfg when the machine is created or changed.
package struct MachineRequirements: Hashable, Sendable {
    package var domainType: DomainType
    package var memory: Mebibytes
    package var virtualCPUs: Int
    package var interfaces: [InterfaceRequirement]
    /// All disks except empty CD drives.
    package var disks: [MachineDisk]
    /// The space for images that must still be created in a local storage root.
    package var newImageSize: Mebibytes
    /// The limits of memory and virtual CPUs while the machine runs (`maxmem`, `maxvcpus`). They are never below the values at the start.
    package var maximumMemory: Mebibytes
    package var maximumVirtualCPUs: Int
    /// The actions after the guest ended by itself.
    package var endActions: MachineEndActions
    /// The names of the pool's PCI and USB devices that it gets at its start.
    package var devices: [String] = []
    package var processorMode: ProcessorMode

    /// - Parameters:
    ///   - maximumMemory: nil, or a value below `memory`, means `memory`. The same applies to `maximumVirtualCPUs`.
    package init(
        domainType: DomainType, memory: Mebibytes, virtualCPUs: Int, interfaces: [InterfaceRequirement] = [], disks: [MachineDisk] = [],
        newImageSize: Mebibytes = .zero, maximumMemory: Mebibytes? = nil, maximumVirtualCPUs: Int? = nil,
        endActions: MachineEndActions = MachineEndActions(), processorMode: ProcessorMode = .baseline
    ) {
        self.domainType = domainType
        self.memory = memory
        self.virtualCPUs = virtualCPUs
        self.interfaces = interfaces
        self.disks = disks
        self.newImageSize = newImageSize
        self.maximumMemory = max(memory, maximumMemory ?? memory)
        self.maximumVirtualCPUs = max(virtualCPUs, maximumVirtualCPUs ?? virtualCPUs)
        self.endActions = endActions
        self.processorMode = processorMode
    }

    package var diskPaths: [String] { disks.map(\.path) }

    /// Sets the size with which the machine starts. The limits grow with it. Nil keeps a value.
    ///
    /// - Parameter followsDown: whether a machine that is not paravirtualized, and has no spare memory, gets none. Xen starts a guest with
    ///   spare memory by populate-on-demand, and it crashes without a balloon driver.
    package mutating func resize(memory new: Mebibytes?, virtualCPUs count: Int?, followsDown: Bool) {
        if let new, followsDown, domainType != .pv, maximumMemory == memory { maximumMemory = new }
        (memory, virtualCPUs) = (new ?? memory, count ?? virtualCPUs)
        (maximumMemory, maximumVirtualCPUs) = (max(maximumMemory, memory), max(maximumVirtualCPUs, virtualCPUs))
    }
}

/// The action after a guest ended by itself (xl.cfg(5), "Event Actions").
package enum MachineEndAction: String, Hashable, Sendable, CaseIterable {
    /// The domain is destroyed, and the machine is powered off. After a crash its status is Error.
    case destroy
    /// The machine is restarted on the same server.
    case restart
    /// The domain is kept for inspection. It keeps its memory until the machine is stopped.
    case preserve
    /// The guest's memory is first written to a file on the server. Then the action is `destroy` or `restart`, even if the dump failed.
    case coreDumpDestroy = "coredump-destroy"
    case coreDumpRestart = "coredump-restart"

    package var isRestart: Bool { self == .restart || self == .coreDumpRestart }
    package var isCoreDump: Bool { self == .coreDumpDestroy || self == .coreDumpRestart }
}

/// The actions for the ways in which a guest ends by itself. `VirtualMachine.endAction(for:)` chooses among them.
package struct MachineEndActions: Hashable, Sendable {
    package var onPowerOff = MachineEndAction.destroy
    package var onReboot = MachineEndAction.restart
    /// Nil if the vm.cfg names none. A protected guest is then restarted, and any other one is destroyed.
    package var onCrash: MachineEndAction?
    /// Nil if the vm.cfg names none. The action for a crash counts then.
    package var onWatchdog: MachineEndAction?

    /// The word of the API for a nil `onCrash`.
    package static let automaticWord = "auto"
    /// All words of the API for `onCrash`.
    package static let crashWords = [automaticWord] + MachineEndAction.allCases.map(\.rawValue)

    package init() {}

    package init(onPowerOff: MachineEndAction, onReboot: MachineEndAction, onCrash: MachineEndAction?, onWatchdog: MachineEndAction? = nil)
    {
        self.onPowerOff = onPowerOff
        self.onReboot = onReboot
        self.onCrash = onCrash
        self.onWatchdog = onWatchdog
    }
}

/// The resources that can change while the machine runs.
package struct MachineSize: Hashable, Sendable {
    package let memory: Mebibytes
    package let virtualCPUs: Int

    package init(memory: Mebibytes, virtualCPUs: Int) {
        self.memory = memory
        self.virtualCPUs = virtualCPUs
    }
}

extension MachineRequirements {
    package var size: MachineSize {
        get { MachineSize(memory: memory, virtualCPUs: virtualCPUs) }
        set { (memory, virtualCPUs) = (newValue.memory, newValue.virtualCPUs) }
    }
}
