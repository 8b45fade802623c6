import PoolModel
import PoolStateMachine

/// Random commands that unplug an interface, move it, or give it a VLAN.
struct RandomCables {
    private var random: SplitMix64

    init(seed: UInt64) { random = SplitMix64(seed: seed ^ 0x6361_626C_6573) }

    mutating func exclusions() -> [AddressSpan] { random.happens(300_000) ? [AddressSpan("10.7.0.4")].compactMap(\.self) : [] }

    /// A command for a third of all calls.
    mutating func next(for machine: VirtualMachine, in state: PoolState) -> PoolCommand? {
        guard random.happens(333_333), let interface = machine.requirements.interfaces.last, let vlan = NetworkName("tagged"),
            let uplink = NetworkName("xenbr0")
        else { return nil }
        var change = InterfaceChange(of: interface.address ?? 0)
        switch random.below(4) {
        case 0: change.isUnplugged = !interface.settings.isUnplugged
        case 1: change.setsOwnAddress = !interface.settings.setsOwnAddress
        case 2:
            guard state.networks[vlan.text] != nil else { return .network(.create(vlan, .vlan(20, uplink: uplink), NetworkChange())) }
            change.vlans = interface.settings.vlans.isEmpty ? [vlan.text] : []
        default:
            var needs = machine.requirements
            needs.interfaces[needs.interfaces.count - 1].bridge = interface.bridge == uplink.text ? "xenbr1" : uplink.text
            let move = ConfigurationChange(
                basis: PoolState.digest(ofConfigurationOf: machine), configuration: machine.configuration, requirements: needs,
                keepsDomain: true, hostSettings: [])
            return .machine(.numbered(machine.id), .change(MachineChange(configuration: move)))
        }
        return .machine(.numbered(machine.id), .guest(.changeInterface(change)))
    }
}
