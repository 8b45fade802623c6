import MachineLifecycle
import Placement
import PoolModel

/// Checks disks, interfaces and media that are attached, detached or changed.
///
/// It has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
struct DeviceReview {
    private let state: PoolState

    init(_ state: PoolState) { self.state = state }

    private var principal: Principal { state.context.principal }

    /// - Returns: the step, and the new value of `MachineTable.lastAddress`.
    func approve(_ wanted: DeviceChange, of id: VirtualMachineID) throws(Refused) -> (step: MachineStep, lastAddress: UInt64) {
        let machine = try OperationReview(state).machine(id, for: .changeDevices)
        try machine.requireDevicesAtRest(before: .changeDevices)
        // The index of the machine's last change is no substitute: it changes with each tag and each report of a server.
        guard wanted.basis == PoolState.digest(ofConfiguration: machine.configuration) else {
            throw Refused(.changedMeanwhile, .devicesChangedMeanwhile(vm: machine.name))
        }
        guard machine.nextStart?.devices == nil else { throw Refused(.machineStateForbids, .savedDevicesExist(vm: machine.name)) }
        try check(wanted)
        var changed = machine
        (changed.configuration, changed.requirements) = (wanted.configuration, wanted.applied(to: machine.requirements))
        let approval = try MachineReview(state).approve(changed, replacing: machine, hostSettings: wanted.hostSettings)
        try state.protection.check(changed, replacing: machine)
        let change = wanted.completed(by: approval)
        guard machine.placement != nil else {
            return (machine.changeDeviceWhileOff(change, state.directory), approval.lastAddress)
        }
        let step = try machine.changeDevice(change, task: state.context.newTask, state.directory)
        try checkRoom(for: change, machine)
        return (step, approval.lastAddress)
    }

    private func check(_ change: DeviceChange) throws(Refused) {
        guard change.configuration.utf8.count <= PoolLimits.configurationBytes else {
            throw Refused(.invalidValue, .deviceMakesConfigurationTooLong(limit: PoolLimits.configurationBytes))
        }
        guard change.operation.element.utf8.count <= PoolLimits.deviceElementBytes,
            (1...PoolLimits.deviceNameBytes).contains(change.operation.device.utf8.count)
        else {
            throw Refused(.invalidValue, .deviceTextTooLong(limit: PoolLimits.deviceElementBytes, nameLimit: PoolLimits.deviceNameBytes))
        }
    }

    private func checkRoom(for change: DeviceChange, _ machine: VirtualMachine) throws(Refused) {
        let kind = change.operation.kind
        guard kind.needsRoom else { return }
        try checkRoom(
            kind, for: change.applied(to: machine.requirements),
            newInterfaces: kind == .attachInterface ? Array(change.interfaces.suffix(1)) : [], machine,
            seenBy: state.visibility(of: principal))
    }

    /// Checks the networks that the present interfaces of a domain get. No server may be building a domain from the former ones.
    func checkNewNetworks(of id: VirtualMachineID, needing needs: MachineRequirements) throws(Refused) {
        let machine = try OperationReview(state).machine(id, for: .changeDevices)
        guard machine.nextStart?.devices == nil else { throw Refused(.machineStateForbids, .savedDevicesExist(vm: machine.name)) }
        let changed = needs.interfaces.filter { !machine.requirements.interfaces.contains($0) }
        try checkRoom(.attachInterface, for: needs, newInterfaces: changed, machine, seenBy: state.visibility(of: principal))
    }

    /// Checks the devices of a saved change. Everybody who sees the machine reads the refusal.
    func checkRoom(for needs: MachineRequirements, _ machine: VirtualMachine) throws(Refused) {
        let readers = state.visibility(beside: machine)
        let added = needs.interfaces.filter { !machine.requirements.interfaces.contains($0) }
        try checkRoom(.attachDisk, for: needs, newInterfaces: [], machine, seenBy: readers)
        try checkRoom(.attachInterface, for: needs, newInterfaces: added, machine, seenBy: readers)
    }

    /// Checks that the machine's server has the storage, bridge and network share that new devices of one kind need.
    private func checkRoom(
        _ kind: DeviceChangeKind, for needs: MachineRequirements, newInterfaces: [InterfaceRequirement], _ machine: VirtualMachine,
        seenBy readers: Visibility
    ) throws(Refused) {
        guard let placement = machine.placement, let server = state.servers[placement.server], let facts = server.facts else { return }
        var reserved = state.reservations(on: server.id)
        reserved.remove(machine.reserved)
        reserved = BridgeShare(of: machine, in: state)?.limiting(reserved, on: server, for: needs.interfaces) ?? reserved
        let known = Set(machine.requirements.disks)
        let newDisks = kind == .attachInterface ? [] : needs.disks.filter { !known.contains($0) }
        let disks = state.placer.diskSituation(of: machine, newDisks, isOpening: true)
        let missing = PlacementPlanner.refusal(
            of: needs, newDisks: newDisks, newInterfaces: newInterfaces, on: server.id, facts, disks, reserved: reserved)
        let holder = disks.holder(on: server.id, facts)
        guard let reason = missing ?? holder.map({ .diskInUse($0) }) else { return }
        let refusal = state.placer.shown(reason, to: readers)
        let remedy = refusal.remedy(for: machine.name) ?? Self.remedy(ofDevice: refusal, on: server.name)
        if case .diskInUse(let user) = refusal {
            throw Refused(.noServerFits, .diskOfOtherMachine(vm: machine.name, path: user.path, user: user.message, remedy: remedy))
        }

        var cause = Message.serverRefuses(server: server.name, reason: refusal.message)
        if case .notEnoughNetwork(let bridge, let needed, let free) = refusal {
            cause = .bridgeTooSlowForInterface(server: server.name, free: free, bridge: bridge, needed: needed)
        }
        throw Refused(.noServerFits, .deviceHasNoRoom(change: kind, vm: machine.name, cause: cause, remedy: remedy))
    }

    private static func remedy(ofDevice refusal: PlacementRefusal, on server: ServerName) -> Message {
        switch refusal {
        case .storageNotSeen: .choosePathInStorage(server: server)
        case .bridgeMissing: .chooseAnotherBridge(server: server)
        case .notEnoughNetwork: .chooseLowerRate
        default: .runElsewhere
        }
    }
}
