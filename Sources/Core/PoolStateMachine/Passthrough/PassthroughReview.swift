import Placement
import PoolModel

/// Checks the PCI and USB devices that a machine asks for. It has a copy of the state, and must be gone before the state changes.
struct PassthroughReview {
    private let machine: VirtualMachine
    private let state: PoolState

    /// - Parameter machine: the machine after the command.
    init(of machine: VirtualMachine, _ state: PoolState) {
        self.machine = machine
        self.state = state
    }

    /// Refuses only what the command adds or breaks. Each start checks everything again.
    func approve(replacing former: VirtualMachine?) throws(Refused) {
        let names = machine.requirements.devices
        guard names.count <= PoolDevice.limitOfMachine, Set(names).count == names.count else {
            throw Refused(.invalidValue, .deviceListInvalid(limit: PoolDevice.limitOfMachine))
        }
        guard names.allSatisfy(PoolDevice.isName) else { throw Refused(.invalidValue, .deviceNameInvalid) }
        let isAdministrator = state.mayReachHosts(state.context.principal)
        // After the loss of a pool, its machines come back before anybody has named the devices of the new servers.
        if isAdministrator, former == nil { return }
        // The owner of a machine need not be in its group.
        let isMember = machine.group != nil && state.usableMachines(of: state.context.principal).sees(owner: nil, group: machine.group)
        for name in names {
            if let former, former.requirements.devices.contains(name) {
                if refusal(of: name, for: former) != nil { continue }
            } else if !isMember, !isAdministrator {
                throw refused(name, .notGranted)
            } else if isAdministrator, state.devices[name] == nil {
                throw Refused(.deviceNotFound, .noSuchDevice(device: name))
            }
            if let found = refusal(of: name, for: machine) { throw refused(name, found) }
        }
    }

    /// For a machine that enters another group.
    func requireGrants() throws(Refused) {
        for name in machine.requirements.devices where refusal(of: name, for: machine) == .notGranted { throw refused(name, .notGranted) }
    }

    /// For a restart on the same server, which does not pass Placement.
    func requireDevices(on server: ServerID) throws(Refused) {
        for name in machine.requirements.devices {
            let found = refusal(of: name, for: machine) ?? state.devices[name]?.refusal(on: server, state.servers[server]?.facts)
            if let found { throw refused(name, found) }
            if let holder = state.holder(ofDevice: name, on: server), holder.id != machine.id { throw refused(name, .taken) }
        }
    }

    private func refusal(of name: String, for asking: VirtualMachine) -> DeviceRefusal? {
        guard let device = state.devices[name], device.admits(asking.group) else { return .notGranted }
        return device.refusal(of: asking.requirements)
    }

    private func refused(_ name: String, _ refusal: DeviceRefusal) -> Refused {
        let remedy = refusal.remedy(for: name, of: machine.name)
        let message = Message.deviceRefused(vm: machine.name, device: name, reason: refusal.reason, remedy: remedy)
        return Refused(refusal == .notGranted ? .deviceNotFound : .deviceConflict, message)
    }
}
