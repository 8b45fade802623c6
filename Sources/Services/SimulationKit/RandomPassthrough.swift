import PoolModel
import PoolStateMachine

/// Random commands about too few PCI devices, and about the machines that compete for them. They have a random stream of their own, so
/// the other choices of a seed stay the same.
struct RandomPassthrough {
    /// The devices of each host.
    static let cards: [HostDevice] = ["03:00.0", "04:00.0"].compactMap { DeviceAddress($0) }.map {
        HostDevice(address: $0, product: DeviceProduct(vendor: 0x8086, product: 0x10d3), label: "card")
    }

    private var random: SplitMix64
    /// The addresses with which agents have asked for domains.
    private(set) var given: [DomainOwnership: Set<DeviceAddress>] = [:]

    init(seed: UInt64) { random = SplitMix64(seed: seed ^ 0x6465_7669_6365) }

    /// A command for the given share of all calls.
    mutating func next(_ millionths: Int, in state: PoolState) -> PoolCommand? {
        guard millionths > 0, random.happens(millionths), let name = VirtualMachineName("pci\(random.below(5))"),
            let server = random.choice(state.activeServers)
        else { return nil }
        let device = "card\(random.below(2))"
        guard state.devices[device] != nil, !random.happens(250_000) else {
            var change = PoolDeviceChange()
            let address = random.happens(200_000) ? nil : random.choice(Self.cards)?.address
            change.locations = [PoolDeviceChange.Location(server: .numbered(server.id), address: address)]
            return .device(name: device, state.devices[device] == nil ? .create(change) : .change(change))
        }
        guard let machine = state.machine(named: name) else {
            var definition = RandomCommands.definition(name.text, memory: Mebibytes(256), &random)
            definition.requirements.devices = [device]
            return .createMachine(definition)
        }
        guard machine.placement != nil else { return .startMachine(machine.id) }
        switch random.below(4) {
        case 0: return .migrateMachine(machine.id, MigrationRequest(target: nil))
        case 1: return .suspendMachine(machine.id)
        case 2: return .rebootMachine(machine.id, force: true)
        default: return .stopMachine(machine.id, force: true)
        }
    }

    /// A sentence about a request that the pool must never make. The host would refuse it, and so hide the fault.
    mutating func fault(of operation: DomainOperation, beside domains: [DomainReport]) -> String? {
        switch operation {
        case .createPaused(let wanted) where !wanted.requirements.devices.isEmpty:
            guard wanted.devices.map(\.name) == wanted.requirements.devices else { return "\(wanted.name) was built without its device." }
            let asked = Set(wanted.devices.map(\.address))
            let holder = domains.first { $0.state == .running && !addresses(of: $0).isDisjoint(with: asked) }
            given[wanted.ownership] = asked
            return holder.map { "\(wanted.name) was given a device that \($0.name) uses." }
        case .suspend(let number, _), .sendDomain(let number, _):
            let holder = domains.first { $0.domain == number && !addresses(of: $0).isEmpty }
            return holder.map { "The memory of \($0.name) was to leave its device." }
        default: return nil
        }
    }

    private func addresses(of domain: DomainReport) -> Set<DeviceAddress> { domain.ownership.flatMap { given[$0] } ?? [] }
}
