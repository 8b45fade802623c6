import MachineLifecycle
import PoolModel

/// Checks the disks and interfaces of a saved change: when they are saved, and again when they take effect.
///
/// It has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
struct SavedDeviceReview {
    private let state: PoolState
    private let machine: VirtualMachine

    init(of machine: VirtualMachine, _ state: PoolState) {
        self.state = state
        self.machine = machine
    }

    /// Returns the devices to save for the principal of the present entry.
    func save(_ wanted: ConfigurationChange) throws(Refused) -> SavedDevices {
        try machine.requireDevicesAtRest(before: nil)
        if let former = machine.nextStart?.devices {
            // A change of the memory leaves the devices with their requester.
            guard former.applied(to: wanted.requirements) != wanted.requirements else { return former }
            // One more device must not make the others valid again.
            if let later = machine.withSavedDevices { _ = try approve(former, giving: later) }
        }
        var later = machine
        later.requirements = wanted.requirements
        _ = try MachineReview(state).approve(later, replacing: machine, hostSettings: wanted.hostSettings)
        try state.protection.check(later, replacing: machine)
        return SavedDevices(
            of: wanted.requirements, requester: state.context.principal.withoutToken, basis: basis(for: wanted.requirements))
    }

    /// Reviews the devices as if their requester asked for them now. It also works between two entries.
    ///
    /// - Parameter later: the machine with these devices.
    func approve(_ devices: SavedDevices, giving later: VirtualMachine) throws(Refused) -> MachineReview.Approval {
        let outdated = Refused(.changedMeanwhile, .savedDevicesOutdated(vm: machine.name))
        guard devices.basis == basis(for: later.requirements) else { throw outdated }
        let entry = PoolEntry(
            command: .machine(.numbered(machine.id), .change(MachineChange())), principal: devices.requester, proposedAt: state.poolTime)
        var asked = state
        asked.context.begin(entry, at: state.appliedIndex.next)
        do { try Authorisation.check(entry, in: asked) } catch { throw Refused(.notAllowed, .savedDevicesUnauthorised(vm: machine.name)) }
        try state.protection.check(later, replacing: machine)
        do throws(Refused) {
            return try MachineReview(asked).approve(later, replacing: machine, hostSettings: [])
        } catch {
            // These name a machine that the requester sees. Everybody who sees this machine reads the refusal.
            let revealing: [Message] = [Message.addressTaken, Message.ipAddressTaken]
            if revealing.map(\.code).contains(error.refusal.message.code) { throw outdated }
            throw error
        }
    }

    /// Whether the machine has saved devices, and nothing has changed that their requester relied on.
    var isUpToDate: Bool {
        guard let devices = machine.nextStart?.devices else { return false }
        return devices.basis == basis(for: devices.applied(to: machine.requirements))
    }

    /// Returns the saved change with the new paths of disks that have just moved. If a path cannot be replaced, the change is out of date.
    ///
    /// - Precondition: the devices were up to date before the switch. The new digest would hide any other change.
    func relocated(_ paths: [String: String]) -> NextStart? {
        guard let saved = machine.nextStart, let devices = saved.devices, let later = machine.withSavedDevices?.relocating(paths) else {
            return machine.nextStart
        }
        var moved = NextStart(configuration: later.configuration, requirements: saved.requirements, epoch: saved.epoch)
        moved.administrators = saved.administrators
        moved.devices = SavedDevices(of: later.requirements, requester: devices.requester, basis: basis(for: later.requirements))
        return moved
    }

    /// A path is no proof: another volume can get it, and a moved disk leaves it.
    ///
    /// It also has the facts that give a user access. The requester can have more rights than the one who chose a device: a token's scope
    /// is not saved, and an administrator may have added another device.
    private func basis(for needs: MachineRequirements) -> UInt64 {
        var digest = StateDigest()
        for disk in machine.requirements.disks { digest.add(disk.path) }
        for interface in machine.requirements.interfaces {
            digest.add(interface.address ?? 0)
            digest.add(interface.bridge)
        }
        digest.add(machine.owner?.number ?? 0)
        digest.add(machine.group?.number ?? 0)
        for disk in needs.disks.added(to: machine.requirements.disks) {
            let volume = state.volumes.at(disk.path)
            digest.add(volume?.id.number ?? 0)
            digest.add(volume?.group?.number ?? 0)
            digest.add(volume?.owner?.number ?? 0)
            digest.add(volume?.isApproved ?? HostAccessReview(state).isOpenToUsers(disk.path))
            digest.add(isOfOtherTenant(disk))
        }
        let present = machine.requirements.interfaces
        for interface in needs.interfaces {
            if present.contains(where: { $0.address == interface.address && $0.bridge == interface.bridge }) { continue }
            var network = state.networks[interface.bridge]
            if let tag = interface.vlan { network = state.networks.network(withVLAN: tag, on: interface.bridge) }
            digest.add(network?.id.number ?? 0)
            digest.add(network?.admits(machine.group) ?? false)
        }
        return digest.result
    }

    private func isOfOtherTenant(_ disk: MachineDisk) -> Bool {
        let tenant = Tenant(owner: machine.owner, group: machine.group)
        let others = state.machines.conflicting(with: MachineDisk(disk.path, disk.access.isWritten ? .write : .read))
        return others.compactMap { state.machines[$0] }.contains { Tenant(owner: $0.owner, group: $0.group) != tenant }
    }
}
