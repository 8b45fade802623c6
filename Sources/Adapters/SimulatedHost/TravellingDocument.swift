import AgentCore
import PoolModel

/// A migration in the protocol.
struct TransferDocument: Codable, Sendable {
    let machine: UInt64
    let name: String
    let epoch: UInt64
    let peer: UInt64
    let isLive: Bool
    /// In MiB.
    let memory: Int
    /// In milliseconds.
    let pauseLimit: Int?
    let isAutomatic: Bool?

    init(_ transfer: DomainTransfer) {
        pauseLimit = transfer.pauseLimit?.milliseconds
        isAutomatic = transfer.pauseLimit == .automatic ? true : nil
        machine = transfer.machine.number
        name = transfer.name.text
        epoch = transfer.epoch.number
        peer = transfer.peer.number
        isLive = transfer.isLive
        memory = transfer.memory.count
    }

    func transfer() throws(DocumentFault) -> DomainTransfer {
        guard let name = VirtualMachineName(name) else { throw DocumentFault("the name of a domain is malformed") }
        guard peer > 0, (0...SimulatedHostLimits.memory.count).contains(memory) else { throw DocumentFault("a migration is invalid") }
        guard pauseLimit.map({ PauseLimit.range.contains($0) }) != false else { throw DocumentFault("a migration is invalid") }
        var transfer: DomainTransfer = DomainTransfer(
            machine: VirtualMachineID(machine), name: name, epoch: PlacementEpoch(epoch), peer: ServerID(peer), isLive: isLive,
            bandwidth: nil, memory: Mebibytes(memory))
        transfer.pauseLimit = isAutomatic == true ? PauseLimit.automatic : pauseLimit.map { PauseLimit.requested(milliseconds: $0) }
        return transfer
    }
}

/// The state of a migrating domain, in the protocol and between the agents.
struct TravellingDocument: Codable, Hashable, Sendable {
    let name: String
    let uuid: String
    /// In MiB.
    let memory: Int
    let virtualCPUs: Int
    let disks: Int
    let interfaces: Int
    /// The running time of the domain.
    let nanoseconds: Int64
    /// The requested end of the guest: `powerOff` or `reboot`.
    let endAsked: String?
    let features: String?
    let pause: PauseDocument?
    /// Only the guest of the self-test has content in its memory.
    var testGuest: SimulatedTestGuest.Memory?

    init(_ domain: TravellingDomain) {
        name = domain.name
        uuid = domain.uuid.description
        memory = domain.memory.count
        virtualCPUs = domain.virtualCPUs
        disks = domain.disks
        interfaces = domain.interfaces
        nanoseconds = domain.hasRun.wholeNanoseconds
        endAsked = domain.endAsked?.rawValue
        features = domain.features.text
        pause = domain.pause.map { PauseDocument($0) }
    }

    func domain() throws(DocumentFault) -> TravellingDomain {
        guard name.utf8.count <= ForeignDomain.longestName, let uuid = UniqueIdentifier(uuid) else {
            throw DocumentFault("the name or the UUID of a domain is malformed")
        }
        guard (0...SimulatedHostLimits.memory.count).contains(memory), (0...65_536).contains(virtualCPUs), disks >= 0, interfaces >= 0,
            nanoseconds >= 0, let features = ProcessorFeatures(features ?? "")
        else { throw DocumentFault("the data is damaged") }
        let end = endAsked.map { DomainEnd(rawValue: $0) }
        if case .some(nil) = end { throw DocumentFault("the data is damaged") }
        return TravellingDomain(
            name: name, uuid: uuid, memory: Mebibytes(memory), virtualCPUs: virtualCPUs, disks: disks, interfaces: interfaces,
            hasRun: .nanoseconds(nanoseconds), endAsked: end ?? nil, features: features, pause: pause?.pause)
    }
}

/// The pause of a migrating guest in the protocol.
struct PauseDocument: Codable, Hashable, Sendable {
    private let milliseconds: Int
    private let slowedMilliseconds: Int
    private let slowedToPercent: Int

    init(_ pause: GuestPause) {
        milliseconds = pause.milliseconds
        slowedMilliseconds = pause.slowedMilliseconds
        slowedToPercent = pause.slowedToPercent
    }

    var pause: GuestPause {
        GuestPause(.milliseconds(milliseconds), slowedFor: .milliseconds(slowedMilliseconds), toPercent: slowedToPercent)
    }
}
