import AgentCore
import PoolModel

/// The reason why a simulated host refuses a request. Operators read these sentences as the cause of a failed operation.
enum SimulatedRefusal: Error, Hashable, Sendable {
    case noSuchDomain(UInt32)
    case nameTaken(String, by: UInt32)
    case uuidTaken(UniqueIdentifier, by: UInt32)
    case notEnoughMemory(needed: Mebibytes, free: Mebibytes)
    case noMemory
    case noProcessor
    case unsupportedType(DomainType)
    case noSuchBridge(String)
    case noSuchDisk(String)
    case tooManyDomains
    case stillBuilding(UInt32)
    case notPaused(UInt32)
    case notRunning(UInt32)
    case alreadyEnded(UInt32)
    case destroyedWhileBuilt(UInt32)
    case aboveMaximum(UInt32)
    case badName
    case tooManyFaults
    case tooManyIgnoringGuests
    case badDuration
    case badLoad
    case badCause
    case notEnded(UInt32)
    case notSuspended(UInt32)
    case suspendCutShort(UInt32)
    case noSuchSavedState(String)
    case anotherDomainCame
    case deviceTaken(String, UInt32)
    case noSuchDrive(String, UInt32)
    case badDevice(String)
    case unusableDevice(String)
    case boundByDevice(String)

    var message: String {
        switch self {
        case .noSuchDomain(let number): "Domain \(number) does not exist."
        case .nameTaken(let name, let number): "The machine's name (\(name)) is already in use by domain \(number)."
        case .uuidTaken(let uuid, let number): "The machine's UUID (\(uuid)) is already in use by domain \(number)."
        case .notEnoughMemory(let needed, let free): "The virtual machine needs \(needed) of memory, but only \(free) are free."
        case .noMemory: "The memory size of the virtual machine is 0."
        case .noProcessor: "The domain is configured with no virtual CPU."
        case .unsupportedType(let type): "The hypervisor cannot run domains of the type \(type.rawValue)."
        case .noSuchBridge(let bridge): "The bridge \(bridge) does not exist."
        case .noSuchDisk(let path): "The disk \(path) is outside the folders that this server allows for disks."
        case .tooManyDomains: "The host already has \(SimulatedHostLimits.domains) domains, which is its limit."
        case .stillBuilding(let number): "The hypervisor is still creating the guest (domain \(number))."
        case .notPaused(let number): "The hypervisor reports that domain \(number) is not paused."
        case .notRunning(let number): "Domain \(number) is not running."
        case .alreadyEnded(let number): "Domain \(number) has already shut down or crashed."
        case .destroyedWhileBuilt(let number): "Domain \(number) was destroyed while it was being built."
        case .aboveMaximum(let number):
            "The request exceeds the maximum memory (`maxmem`) or the maximum CPUs (`maxvcpus`) of domain \(number)."
        case .badName: "The domain's name is empty or longer than \(ForeignDomain.longestName) bytes."
        case .badDuration: "The duration of the injected fault is below zero or longer than a day."
        case .badLoad: "A value of the planted load is below zero or too large."
        case .notEnded(let number):
            "The guest's memory cannot be dumped, because the guest (domain \(number)) is still running."
        case .notSuspended(let number): "The guest (domain \(number)) is not in the suspended state."
        case .suspendCutShort(let number):
            "The agent exited before the guest's memory was saved. The guest (domain \(number)) continues to run."
        case .noSuchSavedState(let path):
            "The saved state \(path) is missing. Stop the machine by force (`ovm vm stop NAME --force`), then start the machine."
        case .anotherDomainCame: "The source server sent a different virtual machine than the target server expected."
        case .deviceTaken(let device, let number): "Domain \(number) already has a device named \(device)."
        case .noSuchDrive(let device, let number): "Domain \(number) has no drive \(device)."
        case .badDevice(let device): "The simulated host cannot parse the settings of device \(device)."
        case .unusableDevice(let name): "The machine cannot get the device \(name) on this server. Look at `ovm server devices`."
        case .boundByDevice(let name): "The guest's memory cannot be saved or sent, because the guest has the device \(name)."
        case .badCause: "The error text of the injected fault is empty or longer than \(SimulatedHostLimits.causeBytes) bytes."
        case .tooManyFaults: "The simulated host already has \(SimulatedHostLimits.waitingFaults) injected faults, which is its limit."
        case .tooManyIgnoringGuests: "At most \(SimulatedHostLimits.ignoringNames) simulated guests can be set to ignore a shutdown."
        }
    }
}

extension SimulatedHostModel {
    /// Returns a domain with a living guest. It is completely built and neither ended nor dying.
    func living(_ number: UInt32) throws(SimulatedRefusal) -> SimulatedDomain {
        guard let domain = domains[number] else { throw .noSuchDomain(number) }
        guard !domain.isBuilding else { throw .stillBuilding(number) }
        switch domain.state {
        case .running, .paused: return domain
        case .ended: throw .alreadyEnded(number)
        case .dying, .suspended: throw .notRunning(number)
        }
    }

    @discardableResult
    func requireUnpausable(_ number: UInt32) throws(SimulatedRefusal) -> SimulatedDomain {
        let domain = try living(number)
        guard domain.state == .paused else { throw .notPaused(number) }
        return domain
    }

    @discardableResult
    func requireRunning(_ number: UInt32) throws(SimulatedRefusal) -> SimulatedDomain {
        let domain = try living(number)
        guard domain.state == .running else { throw .notRunning(number) }
        return domain
    }

    /// Returns a domain whose guest has ended and that is not being destroyed.
    func requireDumpable(_ number: UInt32) throws(SimulatedRefusal) -> SimulatedDomain {
        guard let domain = domains[number] else { throw .noSuchDomain(number) }
        guard case .ended = domain.state else { throw .notEnded(number) }
        return domain
    }

    /// Rejects an impossible size. Additional memory must be free, and the size must not exceed the maximum from the domain's start.
    func requireResizable(_ number: UInt32, _ memory: Mebibytes, _ virtualCPUs: Int) throws(SimulatedRefusal) {
        let domain = try living(number)
        guard memory > .zero else { throw .noMemory }
        guard virtualCPUs > 0 else { throw .noProcessor }
        if let most = domain.specification?.requirements {
            guard memory <= most.maximumMemory, virtualCPUs <= most.maximumVirtualCPUs else { throw .aboveMaximum(number) }
        }
        let free = freeMemory + domain.memory
        guard memory <= free else { throw .notEnoughMemory(needed: memory, free: free) }
    }

    func requireAcceptable(_ specification: DomainSpecification) throws(SimulatedRefusal) {
        let requirements = specification.requirements
        guard capacity.domainTypes.contains(requirements.domainType) else { throw .unsupportedType(requirements.domainType) }
        guard requirements.virtualCPUs > 0 else { throw .noProcessor }
        guard requirements.memory > .zero else { throw .noMemory }
        try requireRoom(
            name: specification.name.text, uuid: specification.uuid, memory: requirements.memory + overhead(of: specification))
        for interface in requirements.interfaces where !capacity.bridges.contains(where: { $0.name == interface.bridge }) {
            throw .noSuchBridge(interface.bridge)
        }
        for path in requirements.diskPaths where !hasStorage(of: path) { throw .noSuchDisk(path) }
        try requireDevices(of: specification)
    }

    func requireRoom(name: String, uuid: UniqueIdentifier, memory: Mebibytes) throws(SimulatedRefusal) {
        for number in domains.keys.sorted() {
            guard let domain = domains[number] else { continue }
            if domain.name == name { throw .nameTaken(name, by: number) }
            if domain.uuid == uuid { throw .uuidTaken(uuid, by: number) }
        }
        guard domains.count < SimulatedHostLimits.domains else { throw .tooManyDomains }
        guard memory > .zero else { throw .noMemory }
        guard memory <= freeMemory else { throw .notEnoughMemory(needed: memory, free: freeMemory) }
    }

    /// Whether the disk is on the network, is a real file, or is below one of the storage roots.
    func hasStorage(of path: String) -> Bool {
        !StoragePath.isAbsolute(path) || files.contains(path) || capacity.storageRoots.contains { StoragePath.isBelow(path, $0.path) }
    }
}
