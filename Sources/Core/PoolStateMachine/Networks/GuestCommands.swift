import MachineLifecycle
import PoolModel

/// Changes the addresses, the firewall and the cloud-init settings of a machine.
enum GuestCommands {
    static func carryOut(_ request: GuestRequest, on id: VirtualMachineID, _ state: inout PoolState) throws(Refused) -> CommandResult {
        let machine = try state.machines.existing(id)
        var changed = machine
        let message: Message
        switch request {
        case .changeInterface(let change):
            message = try carryOut(change, on: &changed, state)
            if change.isUnplugged == false { LostNetworks.connect(change.address, of: machine, &state) }
        case .changeFirewall(let change):
            changed.firewall = try change.applied(toRules: machine.firewall)
            message = .firewallWasSet(vm: machine.name, rules: changed.firewall.map(\.description))
        case .changeCloudInit(let change):
            changed.cloudInit = change.map { (machine.cloudInit ?? CloudInit(for: machine.name)).changed(by: $0) }
            guard (changed.cloudInit == nil) == (machine.cloudInit == nil) || machine.placement == nil && machine.savedState == nil else {
                throw Refused(.machineStateForbids, .cloudInitNeedsPowerOff(vm: machine.name))
            }
            try MachineReview(state).checkText(of: changed, replacing: machine)
            message = .cloudInitWasSet(vm: machine.name, removed: change == nil)
        }
        guard changed != machine else { return .none }
        state.machines.store(changed, at: state.appliedIndex)
        state.context.note(changed, .machineChanged, message)
        return .none
    }

    private static func carryOut(_ change: InterfaceChange, on machine: inout VirtualMachine, _ state: PoolState) throws(Refused) -> Message
    {
        // The end of that change stores all interfaces, as they were at its beginning.
        try machine.requireDevicesAtRest(before: nil)
        let mac = AddressCounter.text(of: change.address)
        guard let index = machine.requirements.interfaces.firstIndex(where: { $0.address == change.address }) else {
            throw Refused(.invalidValue, .noSuchInterface(vm: machine.name, mac: mac))
        }
        let former = machine.requirements.interfaces[index]
        let settings = try InterfaceReview(of: machine, state).settings(of: former, after: change)
        machine.requirements.interfaces[index].settings = settings
        if machine.placement != nil, !settings.vlans.allSatisfy(former.settings.vlans.contains) {
            try DeviceReview(state).checkNewNetworks(of: machine.id, needing: machine.requirements)
        }
        if settings.addresses != former.settings.addresses { machine.ports.removeAll { $0.address == change.address } }
        return .interfaceWasSet(
            vm: machine.name, mac: mac, addresses: settings.addresses.map(\.description), shared: settings.sharedAddresses,
            trusted: settings.isTrusted, own: settings.setsOwnAddress, vlans: settings.vlans, unplugged: settings.isUnplugged,
            noGateway: settings.hasNoGateway)
    }

    /// Refuses to give a machine to a group that may not use its networks. A manager may do that.
    static func requireNetworks(of machine: VirtualMachine, _ state: PoolState) throws(Refused) {
        guard state.role(of: state.context.principal) == .user else { return }
        for name in machine.reserved.interfaces.flatMap(\.networks) { try InterfaceReview(of: machine, state).requireAccess(to: name) }
        try InterfaceReview(of: machine, state).requireShares()
    }

    /// Refuses a new server whose address the pool or a guest has. The server would be cut off.
    static func requireFreeAddress(of joiner: NewServer, _ state: PoolState) throws(Refused) {
        for address in Server(id: ServerID(1), joiner).knownAddresses {
            guard address != state.settings.address?.ip else { throw Refused(.networkConflict, .serverHasPoolAddress(address: address)) }
            let networks = state.machines.addresses.networks(with: address)
            guard networks.contains(where: { state.networks[$0]?.kind != .private }) else { continue }
            throw Refused(.networkConflict, .serverAddressHeld(address: address))
        }
    }

    /// Whether another machine has got a fixed address of these interfaces since their review.
    static func areTaken(_ interfaces: [InterfaceRequirement], of machine: VirtualMachine, _ state: PoolState) -> Bool {
        let own = Set(machine.requirements.heldAddresses)
        return interfaces.contains { interface in
            interface.settings.allAddresses.contains { address in
                let names = state.networks[interface.bridge]?.names ?? [interface.bridge]
                return !names.contains { own.contains(HeldAddress(address, in: $0)) }
                    && !state.machines.addresses.machines(with: address, in: names).isEmpty
            }
        }
    }
}
