import AgentCore
import PoolModel

/// A domain of a simulated host.
struct SimulatedDomain: Hashable, Sendable {
    let number: UInt32
    let name: String
    let uuid: UniqueIdentifier
    var memory: Mebibytes
    var virtualCPUs: Int
    /// The specification, or nil for an unmanaged domain.
    let specification: DomainSpecification?
    var state: DomainState { didSet { hasRun = hasRun || oldValue == .running || state == .running } }
    /// Whether the domain is still being built. It shows as paused in the meantime, as on Xen.
    var isBuilding: Bool
    /// The disks by virtual device and the interfaces by MAC address. Each value is the canonical form of the configuration's element.
    var devices: [String: String] = [:]
    /// The requested end of the guest, which the guest has not carried out yet.
    var endAsked: DomainEnd?
    /// The path of a saved state. Until the domain runs, it is the saved state that the domain was built from. For a suspended domain, it
    /// is the saved state that its memory is written to.
    var savedState: String?
    /// Whether the domain is suspended because it was sent to another host.
    var isSent = false
    /// Xen counts the pauses of a domain. The state `paused` stands for one of them, and this is the number of the others.
    var extraPauses = 0
    /// Whether a lease holder has paused the domain.
    var isHeld = false
    /// The CPU features that the guest has found at its boot.
    var features = ProcessorFeatures.unknown
    /// The path of the memory dump.
    var dump: String?
    /// Whether the state has changed to `running` or from it.
    var hasRun: Bool = false
    var planted: PlantedLoad?
    var limits: SimulatedLimits = SimulatedLimits()

    var ownership: DomainOwnership? { specification?.ownership }
    var identity: SimulatedDomainIdentity { SimulatedDomainIdentity(number: number, name: name, uuid: uuid, ownership: ownership) }

    var report: DomainReport {
        DomainReport(
            domain: number, name: name, uuid: uuid, state: state, memory: memory, virtualCPUs: virtualCPUs, ownership: ownership,
            hasRun: hasRun)
    }
}
