import Placement
package import PoolModel

/// The PCI and USB devices that administrators have named. The placements say which of them are in use.
package struct PoolDeviceTable: Hashable, Sendable {
    /// Sorted by name.
    package private(set) var all: [PoolDevice]

    package init(_ all: [PoolDevice] = []) { self.all = all }

    package subscript(name: String) -> PoolDevice? { all.first { $0.name == name } }

    /// Whether the last report of a server has the device, without an obstacle. A machine may be using it.
    func works(_ name: String, on server: Server) -> Bool { self[name].map { $0.refusal(on: server.id, server.facts) == nil } ?? false }

    /// Those of a machine's devices that it may use.
    func granted(to machine: VirtualMachine) -> [PoolDevice] {
        machine.requirements.devices.compactMap { self[$0] }.filter { $0.admits(machine.group) }
    }

    /// The devices for the domain of a placed machine. They stay the same until the placement ends.
    package func assigned(to machine: VirtualMachine) -> [AssignedDevice] {
        guard !machine.requirements.devices.isEmpty, let server = machine.placement?.server else { return [] }
        return granted(to: machine).compactMap { device in
            device.location(on: server).map {
                AssignedDevice(name: device.name, address: $0.address, product: $0.product, allowsRoot: device.allowsRoot)
            }
        }
    }

    /// Nil deletes the device.
    fileprivate mutating func store(_ device: PoolDevice?, as name: String) {
        all.removeAll { $0.name == name }
        guard let device else { return }
        let position = all.firstIndex { $0.name > name } ?? all.count
        all.insert(device, at: position)
    }
}

extension PoolState {
    mutating func carryOut(_ request: PoolDeviceRequest, onDevice name: String) throws(Refused) -> CommandResult {
        let former = devices[name]
        let result = try PoolDeviceReview(self).result(of: request, on: name)
        guard result != former else { return .none }
        devices.store(result, as: name)
        guard let device = result else {
            context.note(.device, name, .deviceDeleted, .deviceWasDeleted(device: name))
            return .none
        }
        let places: [String] = device.locations.map { "\(servers[$0.server]?.name.text ?? ""):\($0.address) (\($0.product))" }
        let isNew = former == nil
        let message = Message.deviceWasSet(
            device: name, isNew: isNew, locations: places, groups: accountTable.names(of: device.groups), root: device.allowsRoot)
        context.note(.device, name, isNew ? .deviceCreated : .deviceChanged, message.bounded)
        return .none
    }

    /// The machines whose domains on a server have outlived their placements. Such a domain still has its devices.
    func formerGuests(of server: ServerID) -> [VirtualMachineID] {
        servers[server]?.unmanagedDomains.filter { $0.epoch != nil }.map(\.machine) ?? []
    }

    func holder(ofDevice name: String, on server: ServerID) -> VirtualMachine? {
        let guests = machines.on(server) + formerGuests(of: server)
        let id = guests.first { machines.stored($0)?.machine.requirements.devices.contains(name) == true }
        return id.flatMap { machines[$0] }
    }
}

extension PoolView {
    /// The devices that the reader's groups may use, by name. They name no other group, and no removed server.
    package var devices: [PoolDevice] {
        state.devices.all.compactMap { device -> PoolDevice? in
            var shown = device
            shown.groups = device.groups.filter { visibility.sees(owner: nil, group: $0) }
            shown.locations = device.locations.filter { state.servers[$0.server]?.isRemoved == false }
            return isComplete || !shown.groups.isEmpty ? shown : nil
        }
    }

    /// The group for a machine that the reader only imagines. Without one, its placement would describe the devices of all groups.
    package func group(askingForDevices names: [String]) -> GroupID? {
        guard !isComplete, !names.isEmpty else { return nil }
        let wanted = Set(names)
        let granted = groups.keys.filter { id in wanted.allSatisfy { name in state.devices[name]?.admits(id) == true } }
        // No group has the number 0.
        return granted.min() ?? GroupID(0)
    }

    package func isUsed(device name: String, on server: ServerID) -> Bool { state.holder(ofDevice: name, on: server) != nil }

    /// The machine that uses a device. Nil if there is none, or if the reader does not see it.
    package func holder(ofDevice name: String, on server: ServerID) -> VirtualMachineName? {
        state.holder(ofDevice: name, on: server).flatMap { visibility.sees($0) ? $0.name : nil }
    }
}
