import MachineLifecycle
import PoolModel

/// Checks and describes a change of the settings for high availability, and finds a place for the slots.
///
/// It has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
struct AvailabilityReview {
    private let state: PoolState

    init(_ state: PoolState) { self.state = state }

    /// Returns the settings after the change.
    func approve(_ change: AvailabilityChange) throws(Refused) -> AvailabilitySettings {
        let former = state.settings.availability
        var settings = former
        settings.isOn = change.isOn ?? former.isOn
        settings.leaseMilliseconds = change.leaseMilliseconds ?? former.leaseMilliseconds
        guard LeaseProfile.range.contains(settings.leaseMilliseconds) else { throw Refused(.invalidValue, .leaseLengthOutOfRange) }
        switch change.slots {
        case .automatic?: (settings.slotChoice, settings.slots) = (.automatic, automaticPlace())
        case .repository(let reference)?: (settings.slotChoice, settings.slots) = (.named, try place(in: reference))
        case .device(let path)?: (settings.slotChoice, settings.slots) = (.named, try place(onDevice: StoragePath.normalized(path)))
        case .withoutSlots?: (settings.slotChoice, settings.slots) = (.none, nil)
        case nil: break
        }
        guard !Self.changes(from: former, to: settings).isEmpty else { return settings }
        if settings.isOn { try requireConfirmingServers() }
        settings.termsChangedAt = state.appliedIndex
        return settings
    }

    /// Only an administrator may move the slots of protected machines, and only while their servers can confirm that.
    func approveRemoval(of reference: RepositoryReference) throws(Refused) {
        guard let repository = state.repository(reference), state.leaseTerms?.slots == .repository(repository.place),
            state.activeServers.contains(where: { !state.protectedMachines(on: $0.id).isEmpty })
        else { return }
        throw Refused(.repositoryInUse, .repositoryHoldsSlots(repository: repository.name))
    }

    /// A guest that could write to the slots could forge beats and orders.
    func requireUnreleased(_ settings: PoolSettings) throws(Refused) {
        guard case .device(let path, let identity)? = settings.availability.slots else { return }
        let paths = [path] + state.activeServers.flatMap { $0.facts?.storageRoots ?? [] }.filter { $0.identity == identity }.map(\.path)
        guard settings.allowedDiskPaths.contains(where: { root in paths.contains { StoragePath.isAt($0, orBelow: root) } }) else { return }
        throw Refused(.invalidValue, .slotsAreNoDisk(path: path))
    }

    /// Each server must confirm new terms. The machines of a silent server would lose their protection just when they need it.
    private func requireConfirmingServers() throws(Refused) {
        for server in state.activeServers where !state.protectedMachines(on: server.id).isEmpty {
            guard !state.directory[server.id].isHeard || server.lease.order != nil else { continue }
            throw Refused(.protectionUnavailable, .termsChangeMustWait(server: server.name, ordered: server.lease.order != nil))
        }
    }

    /// One message for each difference that the servers must follow.
    static func changes(from former: AvailabilitySettings, to present: AvailabilitySettings) -> [Message] {
        var changes: [Message] = []
        if present.isOn != former.isOn { changes.append(.availabilitySwitched(on: present.isOn)) }
        if present.leaseMilliseconds != former.leaseMilliseconds {
            changes.append(.leaseLengthChanged(former: former.leaseMilliseconds, milliseconds: present.leaseMilliseconds))
        }
        if present.slots != former.slots || (present.slotChoice == .none) != (former.slotChoice == .none) {
            changes.append(.slotsChanged(path: present.slots?.path, wanted: present.slotChoice != .none))
        }
        return changes
    }

    // MARK: The place of the slots

    func automaticPlace() -> SlotPlace? { SlotCensus(of: state).best(in: state).map { .repository($0) } }

    static func mayHoldSlots(_ repository: Repository) -> Bool {
        repository.place.kind.isShareable && repository.takesDisks && repository.job == nil
    }

    private func place(in reference: RepositoryReference) throws(Refused) -> SlotPlace {
        let repository = try state.storage.existing(reference)
        guard Self.mayHoldSlots(repository), state.servers(seeing: repository).count >= 2 else {
            throw Refused(.protectionUnavailable, .slotRepositoryNotShared(repository: repository.name))
        }
        return .repository(repository.place)
    }

    /// A server that wrote its beats to another disk than the one that the master reads would be fenced while its machines run.
    private func place(onDevice path: String) throws(Refused) -> SlotPlace {
        let roots = state.activeServers.flatMap { $0.facts?.storageRoots ?? [] }
        let identities = roots.filter { $0.path == path }.compactMap(\.identity)
        guard let identity = identities.first(where: { identity in identities.count { $0 == identity } >= 2 }) else {
            throw Refused(.protectionUnavailable, .slotDeviceNotShared(path: path))
        }
        let paths = Set(roots.filter { $0.identity == identity }.map(\.path))
        let user = paths.flatMap { state.machines.conflicting(with: MachineDisk($0)) }.min().flatMap { state.machines[$0] }
        let isReleased = state.settings.allowedDiskPaths.contains { root in paths.contains { StoragePath.isAt($0, orBelow: root) } }
        guard user == nil, !isReleased else { throw Refused(.protectionUnavailable, .slotDeviceInUse(path: path, vm: user?.name)) }
        return .device(path: path, identity: identity)
    }
}
