import AgentCore
import PoolModel

/// The owner of a domain in the protocol.
struct OwnershipDocument: Codable, Sendable {
    let pool: String
    let machine: UInt64
    let epoch: UInt64

    init(_ ownership: DomainOwnership) {
        pool = ownership.pool.description
        machine = ownership.machine.number
        epoch = ownership.epoch.number
    }

    func ownership() throws(DocumentFault) -> DomainOwnership {
        guard let pool = UniqueIdentifier(pool) else { throw DocumentFault("a domain has a malformed pool UUID") }
        return DomainOwnership(pool: pool, machine: VirtualMachineID(machine), epoch: PlacementEpoch(epoch))
    }
}

/// A domain in a list.
struct DomainDocument: Codable, Sendable {
    let domain: UInt32
    let name: String
    let uuid: String
    /// `running`, `paused`, `suspended`, `ended` or `dying`.
    let state: String
    /// The reason of an ended domain: `powerOff`, `reboot`, `crash` or `watchdog`.
    let end: String?
    /// In MiB.
    let memory: Int
    let virtualCPUs: Int
    let ownership: OwnershipDocument?
    let hasPassthrough: Bool?
    let isUnused: Bool?

    init(_ report: DomainReport, hasPassthrough: Bool = false) {
        self.hasPassthrough = hasPassthrough ? true : nil
        isUnused = report.isUnused ? true : nil
        domain = report.domain
        name = report.name
        uuid = report.uuid.description
        memory = report.memory.count
        virtualCPUs = report.virtualCPUs
        ownership = report.ownership.map { OwnershipDocument($0) }
        switch report.state {
        case .running: (state, end) = ("running", nil)
        case .paused: (state, end) = ("paused", nil)
        case .suspended: (state, end) = ("suspended", nil)
        case .ended(let how): (state, end) = ("ended", how.rawValue)
        case .dying: (state, end) = ("dying", nil)
        }
    }

    func report() throws(DocumentFault) -> DomainReport {
        guard let uuid = UniqueIdentifier(uuid) else { throw DocumentFault("domain \(domain) has a malformed UUID") }
        guard name.utf8.count <= ForeignDomain.longestName else { throw DocumentFault("domain \(domain) has a name that is too long") }
        guard (0...SimulatedHostLimits.memory.count).contains(memory) else {
            throw DocumentFault("the memory size of domain \(domain) is out of range")
        }
        return DomainReport(
            domain: domain, name: name, uuid: uuid, state: try domainState(), memory: Mebibytes(memory),
            virtualCPUs: max(0, min(virtualCPUs, 65_536)), ownership: try ownership?.ownership(), hasRun: isUnused != true)
    }

    private func domainState() throws(DocumentFault) -> DomainState {
        switch (state, end.map { DomainEnd(rawValue: $0) }) {
        case ("running", nil): return .running
        case ("paused", nil): return .paused
        case ("suspended", nil): return .suspended
        case ("dying", nil): return .dying
        case ("ended", .some(.some(let end))): return .ended(end)
        default: throw DocumentFault("domain \(domain) has an unknown state")
        }
    }
}

/// An operation in the protocol.
enum OperationDocument: Codable, Sendable {
    case create(SpecificationDocument)
    case unpause(domain: UInt32)
    case pause(domain: UInt32)
    case shutdown(domain: UInt32)
    case reboot(domain: UInt32)
    /// `memory` in MiB.
    case resize(domain: UInt32, memory: Int, virtualCPUs: Int)
    case changeDevice(domain: UInt32, DeviceDocument)
    case destroy(domain: UInt32)
    case dumpCore(domain: UInt32)
    case suspend(domain: UInt32, to: SavedStateDocument)
    case unsuspend(domain: UInt32)
    case removeSavedState(SavedStateDocument)
    case send(domain: UInt32, TransferDocument)
    case receive(SpecificationDocument, TransferDocument)

    init(_ operation: DomainOperation) {
        switch operation {
        case .createPaused(let specification): self = .create(SpecificationDocument(specification))
        case .unpause(let domain): self = .unpause(domain: domain)
        case .pause(let domain): self = .pause(domain: domain)
        case .shutdown(let domain): self = .shutdown(domain: domain)
        case .reboot(let domain): self = .reboot(domain: domain)
        case .resize(let domain, let memory, let virtualCPUs):
            self = .resize(domain: domain, memory: memory.count, virtualCPUs: virtualCPUs)
        case .changeDevice(let domain, let operation, _): self = .changeDevice(domain: domain, DeviceDocument(operation))
        case .destroy(let domain): self = .destroy(domain: domain)
        case .dumpCore(let domain): self = .dumpCore(domain: domain)
        case .suspend(let domain, let savedState): self = .suspend(domain: domain, to: SavedStateDocument(savedState))
        case .unsuspend(let domain): self = .unsuspend(domain: domain)
        case .removeSavedState(let savedState): self = .removeSavedState(SavedStateDocument(savedState))
        case .sendDomain(let domain, let transfer): self = .send(domain: domain, TransferDocument(transfer))
        case .receiveDomain(let specification, let transfer):
            self = .receive(SpecificationDocument(specification), TransferDocument(transfer))
        }
    }

    func operation() throws(DocumentFault) -> DomainOperation {
        switch self {
        case .create(let document): return .createPaused(try document.specification())
        case .unpause(let domain): return .unpause(domain: domain)
        case .pause(let domain): return .pause(domain: domain)
        case .shutdown(let domain): return .shutdown(domain: domain)
        case .reboot(let domain): return .reboot(domain: domain)
        case .resize(let domain, let memory, let virtualCPUs):
            guard (0...SimulatedHostLimits.memory.count).contains(memory), virtualCPUs >= 0 else {
                throw DocumentFault("the new memory size or number of virtual CPUs is invalid")
            }
            return .resize(domain: domain, memory: Mebibytes(memory), virtualCPUs: virtualCPUs)
        case .changeDevice(let domain, let document): return .changeDevice(domain: domain, try document.operation())
        case .destroy(let domain): return .destroy(domain: domain)
        case .dumpCore(let domain): return .dumpCore(domain: domain)
        case .suspend(let domain, let savedState): return .suspend(domain: domain, to: try savedState.savedState())
        case .unsuspend(let domain): return .unsuspend(domain: domain)
        case .removeSavedState(let savedState): return .removeSavedState(try savedState.savedState())
        case .send(let domain, let transfer): return .sendDomain(domain: domain, try transfer.transfer())
        case .receive(let document, let transfer): return .receiveDomain(try document.specification(), try transfer.transfer())
        }
    }
}

/// A device change in the protocol.
struct DeviceDocument: Codable, Sendable {
    let kind: String
    let device: String
    let element: String
    let isForced: Bool

    init(_ operation: DeviceOperation) {
        kind = operation.kind.rawValue
        device = operation.device
        element = operation.element
        isForced = operation.isForced
    }

    func operation() throws(DocumentFault) -> DeviceOperation {
        guard let kind = DeviceChangeKind(rawValue: kind) else { throw DocumentFault("the kind of a device change is unknown") }
        guard (1...SimulatedHostLimits.nameBytes).contains(device.utf8.count) else { throw DocumentFault("a device has an invalid name") }
        return DeviceOperation(kind, device: device, element: element, isForced: isForced)
    }
}

/// A domain specification in the protocol. It contains only the devices of the vm.cfg text. A simulated host does not need the rest.
struct SpecificationDocument: Codable, Sendable {
    let ownership: OwnershipDocument
    let name: String
    let uuid: String
    let generationID: String?
    let type: String
    /// In MiB.
    let memory: Int
    let virtualCPUs: Int
    /// In MiB.
    let maximumMemory: Int
    let maximumVirtualCPUs: Int
    let interfaces: [InterfaceDocument]
    let diskPaths: [String]
    /// In MiB.
    let newImageSize: Int
    let savedState: SavedStateDocument?
    let devices: String?
    let features: String?
    let passthrough: PassthroughDocument?

    struct InterfaceDocument: Codable, Sendable {
        let bridge: String
        let kilobitsPerSecond: Int
    }

    init(_ specification: DomainSpecification) {
        let requirements = specification.requirements
        ownership = OwnershipDocument(specification.ownership)
        name = specification.name.text
        uuid = specification.uuid.description
        generationID = specification.generationID?.description
        type = requirements.domainType.rawValue
        memory = requirements.memory.count
        virtualCPUs = requirements.virtualCPUs
        maximumMemory = requirements.maximumMemory.count
        maximumVirtualCPUs = requirements.maximumVirtualCPUs
        interfaces = requirements.interfaces.map { InterfaceDocument(bridge: $0.bridge, kilobitsPerSecond: $0.rate.count) }
        diskPaths = requirements.diskPaths
        newImageSize = requirements.newImageSize.count
        savedState = specification.savedState.map { SavedStateDocument($0) }
        devices = SimulatedHostModel.deviceText(of: specification)
        features = specification.processorFeatures?.text
        passthrough = PassthroughDocument(specification)
    }

    func specification() throws(DocumentFault) -> DomainSpecification {
        guard let name = VirtualMachineName(name) else { throw DocumentFault("the name of a domain is malformed") }
        guard let uuid = UniqueIdentifier(uuid) else { throw DocumentFault("the UUID of a domain is malformed") }
        guard let type = DomainType(rawValue: type) else { throw DocumentFault("the domain type is unknown") }
        let sizes = 0...SimulatedHostLimits.memory.count
        guard sizes.contains(memory), sizes.contains(maximumMemory), newImageSize >= 0, virtualCPUs >= 0,
            interfaces.allSatisfy({ $0.kilobitsPerSecond >= 0 })
        else {
            throw DocumentFault("the domain's memory, saved state size, CPU count or network rate is invalid")
        }
        let wanted = features.flatMap { ProcessorFeatures($0) }
        guard wanted != nil || features == nil else { throw DocumentFault("the CPU features of a domain are malformed") }
        var requirements = MachineRequirements(
            domainType: type, memory: Mebibytes(memory), virtualCPUs: virtualCPUs,
            interfaces: interfaces.map {
                InterfaceRequirement(bridge: $0.bridge, rate: KilobitsPerSecond($0.kilobitsPerSecond))
            }, disks: diskPaths.map { MachineDisk($0) }, newImageSize: Mebibytes(newImageSize), maximumMemory: Mebibytes(maximumMemory),
            maximumVirtualCPUs: maximumVirtualCPUs)
        requirements.devices = passthrough?.wanted ?? []
        var specification = DomainSpecification(
            ownership: try ownership.ownership(), name: name, uuid: uuid, generationID: generationID.flatMap { UniqueIdentifier($0) },
            configuration: devices ?? "", requirements: requirements, savedState: try savedState?.savedState(), processorFeatures: wanted)
        specification.devices = try passthrough?.devices() ?? []
        return specification
    }
}

/// The saved state of a domain's memory in the protocol.
struct SavedStateDocument: Codable, Sendable {
    let root: String?
    let pool: String
    let stem: String
    let epoch: UInt64

    init(_ savedState: SavedStateLocation) {
        root = savedState.root
        pool = savedState.pool.description
        stem = savedState.stem
        epoch = savedState.epoch.number
    }

    func savedState() throws(DocumentFault) -> SavedStateLocation {
        guard let pool = UniqueIdentifier(pool) else { throw DocumentFault("the pool of a saved state is not a UUID") }
        let texts = [root ?? "/", stem]
        guard texts.allSatisfy({ (1...SimulatedHostLimits.nameBytes).contains($0.utf8.count) }), texts[0].hasPrefix("/"),
            !stem.contains("/"), !stem.hasPrefix("."), !texts[0].split(separator: "/").contains("..")
        else { throw DocumentFault("the path of a saved state is invalid") }
        return SavedStateLocation(root: root, pool: pool, stem: stem, epoch: PlacementEpoch(epoch))
    }
}
