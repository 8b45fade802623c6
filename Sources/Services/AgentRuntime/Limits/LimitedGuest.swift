import PoolModel
import PoolStateMachine
import VMConfigFile

/// The facts about a machine that `LimitKeeper` needs. They hold no copy of the state.
struct LimitedGuest: Sendable {
    let id: VirtualMachineID
    private let configuration: String
    private(set) var limits: MachineLimits = MachineLimits()
    /// The devices of its disks, without CD drives.
    private(set) var disks: [String] = []
    /// The interfaces that the filters of the pool do not reach.
    private(set) var faultsOfInterfaces: [Message] = []
    let isEmulated: Bool
    /// Nil unless its guest has begun to run on this server.
    var epoch: PlacementEpoch?
    /// The fault that the pool has.
    var knownFault: Message = .empty

    init(id: VirtualMachineID, configuration: String, isEmulated: Bool) {
        self.id = id
        self.configuration = configuration
        self.isEmulated = isEmulated
        limits = MachineLimits(configuration: configuration)
        guard !limits.isEmpty else { return }
        let settings: DomainSettings
        do { settings = try DomainConfigurationText.parse(configuration, file: "vm.cfg").settings } catch { return }
        disks = settings.disks.filter { !$0.isCDROM }.map(\.virtualDevice)
        guard limits[.interfaceRate] != nil else { return }
        for (place, interface) in settings.interfaces.enumerated() where interface.isCustom {
            faultsOfInterfaces.append(.interfaceBypassesLimit(interface: "\(place)"))
        }
    }

    /// The machines that are on a server, or on their way to it.
    ///
    /// - Parameter former: the result for an earlier state. Reading all texts after each change would take too long.
    static func all(on server: ServerID, _ state: PoolState, after former: [LimitedGuest]) -> [LimitedGuest] {
        let known: [VirtualMachineID: LimitedGuest] = Dictionary(former.map { ($0.id, $0) }) { first, _ in first }
        return Set(state.machines(on: server) + state.machines(comingTo: server)).sorted().compactMap { id -> LimitedGuest? in
            guard let machine: VirtualMachine = state.machines[id] else { return nil }
            let same: LimitedGuest? = known[id].flatMap { $0.configuration == machine.configuration ? $0 : nil }
            var guest: LimitedGuest =
                same ?? LimitedGuest(id: id, configuration: machine.configuration, isEmulated: machine.requirements.domainType == .hvm)
            let placement: MachinePlacement? = machine.placement
            let runsHere: Bool = placement?.server == server && placement?.isStarted == true && placement?.end == nil
            guest.epoch = runsHere ? placement?.epoch : nil
            guest.knownFault = placement?.limitFault ?? .empty
            return guest
        }
    }
}
