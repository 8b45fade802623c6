/// The owner of a domain. Only the agent writes it, when it creates the domain. A domain without an owner does not belong to any pool.
package struct DomainOwnership: Hashable, Sendable {
    package let pool: PoolID
    package let machine: VirtualMachineID
    package let epoch: PlacementEpoch

    package init(pool: PoolID, machine: VirtualMachineID, epoch: PlacementEpoch) {
        self.pool = pool
        self.machine = machine
        self.epoch = epoch
    }
}

/// The state of a domain (`xl list`).
package enum DomainState: Hashable, Sendable {
    case running
    case paused
    /// The agent suspended the guest. The guest's memory is in a saved state, or is being written to one. The guest runs again only if the
    /// agent resumes it.
    case suspended
    /// The guest has ended. The domain keeps its memory until it is destroyed.
    case ended(DomainEnd)
    /// The domain is being destroyed. It counts as alive.
    case dying
}

/// The way in which a guest ended (`SHUTDOWN_*` in Xen's sched.h).
package enum DomainEnd: String, Hashable, Sendable {
    case powerOff
    case reboot
    case crash
    case watchdog
}

/// One domain as the hypervisor reports it. Domain-0 is not reported.
package struct DomainReport: Hashable, Sendable {
    /// Xen's number for the domain. It is valid until the server reboots.
    package let domain: UInt32
    package let name: String
    package let uuid: UniqueIdentifier
    package let state: DomainState
    package let memory: Mebibytes
    package let virtualCPUs: Int
    /// Nil for a domain that no pool created.
    package let ownership: DomainOwnership?
    /// Whether the domain is paused, and has never run since it was built.
    package let isUnused: Bool

    package init(
        domain: UInt32, name: String, uuid: UniqueIdentifier, state: DomainState, memory: Mebibytes, virtualCPUs: Int = 1,
        ownership: DomainOwnership?, hasRun: Bool = true
    ) {
        isUnused = state == .paused && !hasRun
        self.domain = domain
        self.name = name
        self.uuid = uuid
        self.state = state
        self.memory = memory
        self.virtualCPUs = virtualCPUs
        self.ownership = ownership
    }
}

/// The data that a hypervisor needs to build a domain.
package struct DomainSpecification: Hashable, Sendable {
    package let ownership: DomainOwnership
    package let name: VirtualMachineName
    package let uuid: UniqueIdentifier
    package let generationID: UniqueIdentifier?
    /// The vm.cfg text as the pool stores it. `requirements` overrides its memory and virtual CPUs.
    package var configuration: String
    package var requirements: MachineRequirements
    /// The saved state from which the guest resumes. Nil for a guest that boots.
    package let savedState: SavedStateLocation?
    /// The devices and folders that are released to users. A link in them must not lead to other files.
    package let allowedDiskPaths: [String]
    /// The devices of this server that `requirements.devices` names. The hypervisor refuses the domain if one is missing here.
    package var devices: [AssignedDevice] = []
    /// The CPU features of the guest. They count only for a boot, because Xen stores them with the memory. Nil hides no feature.
    package let processorFeatures: ProcessorFeatures?

    /// Whether this domain makes the saved state of placement `epoch` obsolete. It does if it belongs to a later placement and does not
    /// start from that saved state.
    package func outdates(_ epoch: PlacementEpoch) -> Bool { epoch < ownership.epoch && epoch != savedState?.epoch }

    package init(
        ownership: DomainOwnership, name: VirtualMachineName, uuid: UniqueIdentifier, generationID: UniqueIdentifier? = nil,
        configuration: String, requirements: MachineRequirements, savedState: SavedStateLocation? = nil, allowedDiskPaths: [String] = [],
        processorFeatures: ProcessorFeatures? = nil
    ) {
        self.ownership = ownership
        self.name = name
        self.uuid = uuid
        self.generationID = generationID
        self.configuration = configuration
        self.requirements = requirements
        self.savedState = savedState
        self.allowedDiskPaths = allowedDiskPaths
        self.processorFeatures = processorFeatures
    }
}

/// The file with a domain's memory.
package struct SavedStateLocation: Hashable, Sendable {
    /// The shared storage root that contains the file. Nil if the file is in the server's own folder for saved states.
    package let root: String?
    package let pool: PoolID
    /// The name and number of the machine: `web01-7` for the machine with number 7.
    package let stem: String
    /// The placement that wrote the file.
    package let epoch: PlacementEpoch

    /// The folder of a shared storage root that has the saved states.
    package static let folderInRoot = "suspended"

    package init(root: String?, pool: PoolID, stem: String, epoch: PlacementEpoch) {
        self.root = root
        self.pool = pool
        self.stem = stem
        self.epoch = epoch
    }

    package init(_ savedState: SavedState, of machine: VirtualMachineID, named name: VirtualMachineName, pool: PoolID) {
        self.init(root: savedState.root, pool: pool, stem: Self.stem(of: machine, named: name), epoch: savedState.epoch)
    }

    /// Returns the beginning of the names of all saved states of a machine.
    package static func stem(of machine: VirtualMachineID, named name: VirtualMachineName) -> String { "\(name)-\(machine)" }

    /// The machine's name, as the stem has it.
    package var machineName: String { String(stem[..<(stem.lastIndex(of: "-") ?? stem.endIndex)]) }

    /// The file's name without its extension: `web01-7-3`.
    package var name: String { "\(stem)-\(epoch)" }

    /// Returns the folder of the file, below its storage root or in the server's own folder. The path contains the pool, because two pools
    /// may share a storage.
    package func folder(own: String) -> String { "\(root.map { "\($0 == "/" ? "" : $0)/\(Self.folderInRoot)" } ?? own)/\(pool)" }
    package func path(own: String) -> String { "\(folder(own: own))/\(name).state" }

    /// Returns the placement that wrote the file. Nil if the file is not a saved state of the machine with this stem.
    package static func epoch(ofFile name: Substring, stem: String) -> PlacementEpoch? {
        guard name.hasPrefix(stem + "-"), name.hasSuffix(".state"), name.utf8.count > stem.utf8.count + 7 else { return nil }
        return UInt64(name.dropFirst(stem.count + 1).dropLast(6)).map { PlacementEpoch($0) }
    }
}

/// An operation that the hypervisor carries out.
package enum DomainOperation: Hashable, Sendable {
    /// Builds the domain and leaves it paused, so that the agent can check its lease before the domain runs. If there is a saved state, the
    /// memory is read from it. The saved state stays.
    case createPaused(DomainSpecification)
    /// Lets the domain run. The saved state from which it was built is durably removed first. So no second domain can resume from the saved
    /// state, even if this operation fails or its result is lost.
    case unpause(domain: UInt32)
    case pause(domain: UInt32)
    /// Asks the guest to power off.
    case shutdown(domain: UInt32)
    /// Asks the guest to reboot. The guest ends, and the agent then destroys its domain.
    case reboot(domain: UInt32)
    /// Changes a domain's memory and its number of virtual CPUs, within its maximum.
    case resize(domain: UInt32, memory: Mebibytes, virtualCPUs: Int)
    /// Attaches or detaches a disk or an interface, or changes a drive's medium. The operation succeeds if the device already is in the
    /// wanted state. The paths are those of `DomainSpecification.allowedDiskPaths`.
    case changeDevice(domain: UInt32, DeviceOperation, allowedDiskPaths: [String] = [])
    case destroy(domain: UInt32)
    /// Writes the memory of a domain whose guest has ended to a file on the server. A second request for the same domain returns the
    /// existing file.
    case dumpCore(domain: UInt32)
    /// Suspends the guest and writes its memory to the saved state, complete and durable. The domain stays, suspended. If the write fails,
    /// the guest resumes. A second request does nothing if the domain is suspended and its saved state is complete.
    case suspend(domain: UInt32, to: SavedStateLocation)
    /// Removes the saved state of a suspended domain, if there is one, then resumes the guest.
    case unsuspend(domain: UInt32)
    /// Removes a saved state, if there is one.
    case removeSavedState(SavedStateLocation)
    /// Sends the memory of a domain to the receiving server, and suspends the guest at the end. After success the domain stays here,
    /// suspended. After a failure or a cancellation the domain still runs or is suspended. This server never resumes a suspended guest by
    /// itself, because the receiver may have all of its memory.
    case sendDomain(domain: UInt32, DomainTransfer)
    /// Builds a domain from the memory that the other server sends, and leaves it paused. After a failure or a cancellation, anything left
    /// of the domain appears in the list of domains.
    case receiveDomain(DomainSpecification, DomainTransfer)
}

/// Identifies an operation. The result carries the same identifier.
package struct DomainOperationID: Hashable, Sendable {
    package let number: UInt64
    package init(_ number: UInt64) { self.number = number }
}

/// The result of an operation. It does not tell the state of the domains: the agent always reads a new list of domains for that.
package enum DomainOperationResult: Hashable, Sendable {
    case done
    /// The memory is in this file on the server.
    case dumped(path: String)
    /// The operation failed, or its result is unknown. `cause` is a sentence.
    case failed(cause: String)
}
