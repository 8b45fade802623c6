import Placement
import PoolModel

/// Checks an administrator's request about a device. It has a copy of the state, and must be gone before the state changes.
struct PoolDeviceReview {
    private let state: PoolState

    init(_ state: PoolState) { self.state = state }

    /// The device after the request. Nil after a deletion.
    func result(of request: PoolDeviceRequest, on name: String) throws(Refused) -> PoolDevice? {
        switch request {
        case .create(let change):
            guard PoolDevice.isName(name) else { throw Refused(.invalidValue, .deviceNameInvalid) }
            guard state.devices[name] == nil else { throw Refused(.deviceConflict, .deviceExists(device: name)) }
            guard state.devices.all.count < PoolDevice.limit else {
                throw Refused(.deviceConflict, .deviceLimitReached(limit: PoolDevice.limit))
            }
            return try changed(PoolDevice(name: name), by: change)
        case .change(let change):
            let former = try existing(name)
            let device = try changed(former, by: change)
            try requireHolders(of: former, toKeep: device)
            if device.locations != former.locations { try requireSpares(with: device) }
            return device
        case .delete:
            _ = try existing(name)
            // Such a machine would get a later device of the same name.
            let users = state.machines.stored.filter {
                $0.machine.requirements.devices.contains(name) || $0.machine.nextStart?.requirements.devices.contains(name) == true
            }
            guard let first = users.map({ $0.machine.name }).min() else { return nil }
            throw Refused(.deviceConflict, .deviceAskedFor(vm: first, device: name))
        }
    }

    private func existing(_ name: String) throws(Refused) -> PoolDevice {
        guard let device = state.devices[name] else { throw Refused(.deviceNotFound, .noSuchDevice(device: name)) }
        return device
    }

    private func changed(_ former: PoolDevice, by change: PoolDeviceChange) throws(Refused) -> PoolDevice {
        var device = former
        var named: Set<ServerID> = []
        for wanted in change.locations {
            let server = try state.serverTable.existing(wanted.server)
            guard named.insert(server.id).inserted else { throw Refused(.invalidValue, .deviceServerTwice(server: server.name)) }
            device.locations.removeAll { $0.server == server.id }
            if let address = wanted.address { device.locations.append(try location(at: address, on: server, for: former.name)) }
        }
        device.locations = device.locations.filter { state.servers[$0.server]?.isRemoved == false }.sorted { $0.server < $1.server }
        let hasNewPlace = device.locations.contains { !former.locations.contains($0) }
        if hasNewPlace, device.locations.count > 1, !change.allowsDifferentData, device.locations.contains(where: holdsData) {
            throw Refused(.deviceConflict, .deviceHoldsData(device: former.name))
        }
        let groups = ListChange(
            clears: change.groups.clears, added: try state.accountTable.groups(change.groups.added),
            removed: try state.accountTable.groups(change.groups.removed))
        device.groups = groups.applied(to: former.groups).filter { state.groups[$0] != nil }.sorted()
        device.allowsRoot = change.allowsRoot ?? former.allowsRoot
        return device
    }

    private func holdsData(_ place: PoolDevice.Location) -> Bool {
        let reported = state.servers[place.server]?.facts?.devices ?? []
        return reported.contains { $0.isStorage && ($0.address == place.address || $0.controller == place.address) }
    }

    private func location(at address: DeviceAddress, on server: Server, for name: String) throws(Refused) -> PoolDevice.Location {
        let reported = server.facts?.devices ?? []
        let found = reported.first { $0.address == address }
        let carried = reported.filter { $0.controller == address }.map(\.address)
        for other in state.devices.all where other.name != name {
            guard let taken = other.location(on: server.id)?.address else { continue }
            let isLinked = taken == found?.controller || carried.contains(taken)
            guard taken == address || isLinked else { continue }
            let message = Message.deviceAddressNamed(address: taken.text, server: server.name, device: other.name, linked: isLinked)
            throw Refused(.deviceConflict, message)
        }
        if let found, found.obstacle == nil { return PoolDevice.Location(server: server.id, address: address, product: found.product) }
        let refusal = found?.obstacle.map { DeviceRefusal.obstacle($0) } ?? DeviceRefusal.absent
        throw Refused(.deviceConflict, .deviceAddressUnusable(server: server.name, address: address.text, reason: refusal.reason))
    }

    /// No change takes a device from a domain. So the address would look free, or a right would look withdrawn, while a guest has it.
    private func requireHolders(of former: PoolDevice, toKeep device: PoolDevice) throws(Refused) {
        for place in former.locations {
            guard let holder = state.holder(ofDevice: former.name, on: place.server) else { continue }
            let isAllowed = device.admits(holder.group) && device.refusal(of: holder.requirements) == nil
            guard isAllowed, device.location(on: place.server) == place else {
                throw Refused(.deviceConflict, .deviceHeld(device: former.name, vm: holder.name))
            }
        }
    }

    /// A machine that must be protected keeps its spare, also while it is off.
    private func requireSpares(with device: PoolDevice) throws(Refused) {
        let losers = state.machines.stored.filter { stored in
            guard stored.machine.protection == .on, stored.machine.requirements.devices.contains(device.name) else { return false }
            return DeviceReach(of: stored.machine, with: device, state).isWorse(than: DeviceReach(of: stored.machine, state))
        }
        guard let first = losers.map({ $0.machine.name }).min() else { return }
        throw Refused(.protectionUnavailable, .deviceProtectsMachine(vm: first, device: device.name))
    }
}
