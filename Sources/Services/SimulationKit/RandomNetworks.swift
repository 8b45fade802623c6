import PoolModel
import PoolStateMachine

/// Random commands about a network with a small range, and about its machines. They have a random stream of their own, so the other
/// choices of a seed stay the same.
struct RandomNetworks {
    private static let bridge = "xenbr0"
    private static let machines = 5

    private var random: SplitMix64
    private var cables: RandomCables

    init(seed: UInt64) {
        random = SplitMix64(seed: seed ^ 0x6E65_7477_6F72)
        cables = RandomCables(seed: seed)
    }

    /// A command for the given share of all calls.
    mutating func next(_ millionths: Int, in state: PoolState) -> PoolCommand? {
        guard millionths > 0, random.happens(millionths), let network = NetworkName(Self.bridge),
            let name = VirtualMachineName("net\(random.below(Self.machines))")
        else { return nil }
        guard state.networks[Self.bridge] != nil, !random.happens(50_000) else {
            var change = NetworkChange()
            change.ranges = [AddressRange("10.7.0.\(1 + random.below(3))-\(6 + random.below(3))/24")].compactMap(\.self)
            change.excluded = cables.exclusions()
            return .network(random.happens(100_000) ? .delete(network) : .change(network, change))
        }
        guard let machine = state.machine(named: name) else {
            var definition = RandomCommands.definition(name.text, memory: Mebibytes(256), &random)
            definition.requirements.interfaces = (0...random.below(2)).map { _ in interface() }
            definition.cloudInit = CloudInit(for: name)
            return .createMachine(definition)
        }
        switch random.below(10) {
        case 0, 1: return .startMachine(machine.id)
        case 2: return .migrateMachine(machine.id, MigrationRequest(target: nil))
        case 3, 4: return machine.placement == nil ? .deleteMachine(machine.id) : .stopMachine(machine.id, force: true)
        case 5, 6: return .changeDevice(machine.id, deviceChange(of: machine))
        default:
            var change = InterfaceChange(of: random.choice(machine.requirements.interfaces)?.address ?? 0)
            change.addresses = random.happens(300_000) ? [] : [StaticAddress(address())]
            change.sharedAddresses = ListChange(clears: true, added: random.happens(300_000) ? [address()] : [])
            if let other = cables.next(for: machine, in: state) { return other }
            return .machine(.numbered(machine.id), .guest(.changeInterface(change)))
        }
    }

    private mutating func address() -> IPAddress { IPAddress(.v4, 0x0A07_0001 + UInt128(random.below(8))) }

    private mutating func interface() -> InterfaceRequirement {
        var interface = InterfaceRequirement(bridge: Self.bridge, rate: InterfaceRequirement.defaultRate)
        if random.happens(200_000) { interface.settings.addresses = [StaticAddress(address())] }
        return interface
    }

    private mutating func deviceChange(of machine: VirtualMachine) -> DeviceChange {
        var interfaces = machine.requirements.interfaces
        let operation: DeviceOperation
        if interfaces.count > 1, let address = interfaces.removeLast().address {
            operation = DeviceOperation(.detachInterface, device: String(address, radix: 16), element: "bridge=\(Self.bridge)")
        } else {
            operation = DeviceOperation(.attachInterface, device: "new", element: "bridge=\(Self.bridge)")
            interfaces.append(interface())
        }
        return DeviceChange(
            operation, basis: PoolState.digest(ofConfiguration: machine.configuration), configuration: machine.configuration,
            interfaces: interfaces, disks: machine.requirements.disks)
    }

    /// A sentence about a MAC address or a fixed IP address that two interfaces have. It does not use the pool's indexes.
    static func addressGivenTwice(in state: PoolState) -> String? {
        guard !state.networks.all.isEmpty else { return nil }
        var (macs, fixed) = (Set<UInt64>(), Set<HeldAddress>())
        for machine in state.machinesInOrder {
            for interface in machine.reserved.interfaces {
                if let mac = interface.address, !macs.insert(mac).inserted {
                    return "Another interface has a MAC address of \(machine.name)."
                }
                let network = state.networks[interface.bridge]?.name.text ?? interface.bridge
                for own in interface.settings.addresses where !fixed.insert(HeldAddress(own.address, in: network)).inserted {
                    return "The address \(own) of \(machine.name) was given twice."
                }
            }
        }
        return nil
    }
}
