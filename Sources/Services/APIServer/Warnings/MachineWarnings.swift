import APIDocuments
import MachineDrafts
import MachineLifecycle
import Placement
import PoolModel
import PoolStateMachine
import PoolViews
import VMConfigFile

/// The warnings for the requests about one virtual machine.
struct MachineWarnings {
    let machine: VirtualMachine
    let state: PoolView

    /// The warnings that need the state before the request.
    func before(_ request: MachineRequest) -> [Message] {
        switch request {
        case .changeDevice(let change): return ofUsedDisks(change.disks.added(to: machine.requirements.disks)) + ofDevice(change)
        case .change(let change):
            let added = change.configuration?.requirements.disks.added(to: machine.requirements.disks) ?? []
            let stay: Message? = change.preferredServers.flatMap { state.warning(ofPreferring: $0, for: machine) }
            return ofUsedDisks(added) + ofSavedDisks(change.nextStart) + [stay].compactMap(\.self)
        case .start where machine.protection == .on && !machine.requirements.devices.isEmpty:
            guard let reason = state.obstacleToProtection(of: machine) else { return [] }
            return [.protectionRefused(vm: machine.name, reason: reason)]
        case .migrate(let wish): return ofMigration(wish)
        case .suspend:
            guard let target = state.suspensionTarget(of: machine), target.root == nil else { return [] }
            return [.suspendsToOwnDisk(vm: machine.name, server: state.name(of: target.server))]
        case .export where !machine.requirements.devices.isEmpty: return [.devicesNotCopied(devices: machine.requirements.devices)]
        case .snapshot(.create): return ofFullCopy()
        case .snapshot(.rollBack(let rollback)):
            guard let snapshot = state.snapshots(of: machine).first(where: { $0.id == rollback.target }) else { return [] }
            var found = PastMachine(snapshot, state)?.warnings ?? []
            found += state.warningsOfDisks(rollingBackTo: snapshot)
            if rollback.change.keepsDomain, Self.mayRunWindows(snapshot.configuration) {
                found.append(.rollbackMayGoUnnoticed(vm: machine.name))
            }
            return found
        case .guest(.changeFirewall(let rules)):
            // The advice would open SSH to all senders, although a rule may allow only some.
            guard !rules.applied(to: []).contains(where: { $0.transport == .tcp && $0.ports.contains(22) }) else { return [] }
            let isOpen = machine.requirements.interfaces.contains { state.network(of: $0)?.firewall.isEmpty != false }
            return isOpen && machine.firewall.isEmpty && !rules.applied(to: []).isEmpty ? [.firstRuleClosesPorts(vm: machine.name)] : []
        default: return []
        }
    }

    /// - Parameter isStarting: such a machine reports its obstacles itself.
    func afterCreation(isStarting: Bool) -> [Message] {
        var found = ofUsedDisks(machine.requirements.disks) + ofAddresses(replacing: [], isEdit: false)
        for name in machine.requirements.devices where !state.devices.contains(where: { $0.name == name }) {
            found.append(.noSuchDevice(device: name))
        }
        if let settings = machine.cloudInit, settings.networkConfigBytes > 0 { found += ofLeases(replacing: []) }
        guard !isStarting else { return found }
        // The disks that are still being made are no obstacle.
        var ready = machine
        ready.requirements.disks.removeAll { state.volume(atPathOnServers: $0.path)?.state.job != nil }
        let isAllowed = state.refusalOfStart(of: ready, without: [], memory: nil, virtualCPUs: nil) == nil
        if isAllowed, state.decidePlacement(for: ready).chosen != nil { return found }
        return found + [Message.newMachineCannotStart(vm: machine.name)]
    }

    /// - Parameter isEdit: whether the request was about the vm.cfg, and not about an address.
    func ofAddresses(replacing former: [StaticAddress], isEdit: Bool) -> [Message] {
        let present = machine.reserved.interfaces.flatMap(\.settings.addresses)
        let added = present.filter { !former.contains($0) }.map(\.address.description)
        if !added.isEmpty, machine.cloudInit == nil { return [.addressNeedsGuest(vm: machine.name, addresses: added)] }
        if !added.isEmpty, machine.placement != nil { return [.addressNeedsReboot(vm: machine.name, addresses: added)] }
        guard isEdit, present != former else { return [] }
        return [.fixedAddressesChanged(vm: machine.name, addresses: present.map(\.address.description))]
    }

    /// Names the interfaces that are now limited to an address from DHCP, and a guest that can still take any address.
    func afterAssignment(replacing former: [InterfaceRequirement]) -> [Message] {
        var found: [Message] = ofLeases(replacing: former)
        for network in state.networks { found += NetworkDocument.choosers(among: [machine], in: network, state) }
        return found
    }

    private func ofLeases(replacing former: [InterfaceRequirement]) -> [Message] {
        var found: [Message] = []
        for (position, interface) in machine.requirements.interfaces.enumerated() where interface.settings.needsLease {
            let isKnown: Bool = former.contains { $0.address == interface.address && $0.settings.needsLease }
            if !isKnown { found.append(Message.interfaceNeedsLease(position: "\(position)")) }
        }
        return found
    }

    private func ofSavedDisks(_ request: NextStartRequest?) -> [Message] {
        guard case .saveWithDevices(let wanted)? = request else { return [] }
        let known = machine.requirements.disks + (machine.nextStart?.devices?.disks ?? [])
        return ofUsedDisks(wanted.requirements.disks.added(to: known), isSaved: true) + ofSavedDetachment(wanted)
    }

    private func ofSavedDetachment(_ wanted: ConfigurationChange) -> [Message] {
        let former = Self.bootDevices(in: (machine.withSavedDevices ?? machine).configuration)
        let kept = Self.bootDevices(in: wanted.configuration)
        return former.filter { !kept.contains($0) }.map { Message.bootDiskWillBeDetached(vm: machine.name, device: $0) }
    }

    private func ofUsedDisks(_ disks: [MachineDisk], isSaved: Bool = false) -> [Message] {
        disks.compactMap { disk -> Message? in
            guard let volume = state.volume(atPathOnServers: disk.path), let use = volume.formerUse, use.machine != machine.id else {
                return nil
            }
            let shown = FormerUseDocument(use, state)
            return Message.diskHasFormerData(
                volume: volume.name, vm: machine.name, former: shown.vm, owner: shown.owner, group: shown.group, saved: isSaved)
        }
    }

    private func ofDevice(_ change: DeviceChange) -> [Message] {
        let device = change.operation.device
        if change.operation.kind == .attachDisk, machine.placement != nil, machine.requirements.domainType == .hvm {
            return Self.disk(device, in: change.configuration)?.disk.isCDROM == true ? [.driveNeedsReboot(vm: machine.name)] : []
        }
        guard change.operation.kind == .detachDisk, Self.bootDevices(in: machine.configuration).contains(device),
            let found = Self.disk(device, in: machine.configuration)
        else { return [] }
        var element = found.element
        if let path = found.disk.hostPath, element.hasPrefix("format=raw, vdev=\(device), access=rw, target=") {
            element = "\(state.volume(atPathOnServers: path)?.name.text ?? path),raw,\(device),w"
        }
        return [.bootDiskDetached(vm: machine.name, device: device, disk: element)]
    }

    private static func mayRunWindows(_ text: String) -> Bool {
        do throws(DomainConfigurationError) {
            return try DomainConfigurationText.parse(text, file: "vm.cfg").settings.mayRunWindows
        } catch {
            return false
        }
    }

    /// The devices of the first disk and of its partitions.
    private static func bootDevices(in text: String) -> [String] {
        do throws(DomainConfigurationError) {
            let disks = try DomainConfigurationText.parse(text, file: "vm.cfg").settings.disks
            let devices: [String] = disks.filter { !$0.isCDROM }.map(\.virtualDevice)
            return devices.filter { device in ["xvda", "hda", "sda"].contains { device.hasPrefix($0) } }
        } catch {
            return []
        }
    }

    /// A disk of a vm.cfg, with the element that attaches it again.
    private static func disk(_ device: String, in text: String) -> (disk: DiskConfiguration, element: String)? {
        do throws(DomainConfigurationError) {
            let settings = try DomainConfigurationText.parse(text, file: "vm.cfg").settings
            return zip(settings.disks, settings.devices([])).first { $0.0.virtualDevice == device }.map { ($0.0, $0.1.element) }
        } catch {
            return nil
        }
    }

    /// - Parameter bandwidth: the limit of a live migration, in MiB per second.
    func ofLongPause(bandwidth: Int?) -> Message? {
        guard let pause = MigrationPause(ofLarge: machine, bandwidth: bandwidth) else { return nil }
        return .migrationMayPauseLong(vm: machine.name, memory: machine.reserved.memory, seconds: pause.seconds, rate: pause.rate)
    }

    private func ofMigration(_ wish: MigrationRequest) -> [Message] {
        let target = wish.target.flatMap { state.member($0)?.id }
        let repository: RepositoryID? = if case .named(let name)? = wish.repository { state.repository(named: name)?.id } else { nil }
        guard let source = machine.placement?.server, let outlook = state.migrationOutlook(of: machine, to: target, into: repository),
            let chosen = outlook.decision.verdicts.first(where: { $0.server == outlook.decision.chosen })
        else { return [] }
        var found = chosen.brokenRules.map { Message.migrationBreaksRule(vm: machine.name, server: chosen.name, breach: $0.breach) }
        if !outlook.isLive { found.append(.migrationPausesGuest(vm: machine.name, server: state.name(of: source))) }
        if outlook.isLive, wish.pauseLimit == nil, let warning = ofLongPause(bandwidth: wish.bandwidth) { found.append(warning) }
        if let carried = outlook.disks {
            for name in Set(carried.repositories.map(\.name)).sorted() {
                let positions = carried.volumes.indices.filter { carried.repositories[$0].name == name }
                let names = positions.compactMap { state.volume(carried.volumes[$0].id)?.name }
                found.append(.migrationCarriesDisks(vm: machine.name, repository: name, disks: names))
            }
        }
        return found
    }

    private func ofFullCopy() -> [Message] {
        let slow = state.volumes(of: machine).filter { volume in
            volume.kind == .disk && state.repository(volume.repository).flatMap { state.space(of: $0) }?.canClone == false
        }
        guard let first = slow.first, let repository = state.repository(first.repository) else { return [] }
        let size = slow.reduce(Mebibytes.zero) { $0 + $1.size }
        return [.snapshotIsFullCopy(repository: repository.name, size: size)]
    }
}
