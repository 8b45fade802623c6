import PoolModel

/// The last step of a rollback. The machine gets all new disks and the old vm.cfg in one entry, so no failure leaves it half rolled back.
///
/// The present disks become the snapshot of the present state. Nobody copies or overwrites them.
struct RollbackSwap {
    private let rollback: PendingRollback
    private let snapshot: MachineSnapshot
    private let machine: VirtualMachine

    init(_ rollback: PendingRollback, keeping snapshot: MachineSnapshot, _ machine: VirtualMachine) {
        self.rollback = rollback
        self.snapshot = snapshot
        self.machine = machine
    }

    /// The change since the request that forbids the swap. Nil if there is none.
    func obstacle(in state: PoolState) -> Message? {
        guard case .off = machine.phase, machine.epoch == snapshot.work?.epoch, machine.configuration == snapshot.configuration,
            machine.requirements == snapshot.requirements, state.sightings(of: machine.id).isEmpty
        else { return .configurationChangedMeanwhile(vm: machine.name) }
        let isReplaceable = rollback.disks.compactMap(\.replaces).allSatisfy { id in
            state.volumes[id].map { $0.kind == .disk && $0.state.job == nil && machine.isOwning($0, state) } ?? false
        }
        // The review has not seen a volume that somebody has made since, at the path of a deleted one.
        let last = rollback.disks.map(\.volume).max() ?? VolumeID(0)
        let isReviewed = rollback.requirements.diskPaths.allSatisfy { path in
            state.volumes.at(path).map { $0.id <= last && ($0.kind != .snapshot || snapshot.volumes.contains($0.id)) } ?? true
        }
        guard isReplaceable, isReviewed, !hasLostVolume(in: state), rollback.disks.allSatisfy({ state.volumes[$0.volume]?.state == .ready })
        else {
            return .disksChangedMeanwhile(vm: machine.name)
        }
        let users = rollback.requirements.interfaces.compactMap(\.address).flatMap(state.machines.withAddress)
        let isFree = users.allSatisfy { $0 == machine.id } && !GuestCommands.areTaken(rollback.requirements.interfaces, of: machine, state)
        return isFree ? nil : .configurationChangedMeanwhile(vm: machine.name)
    }

    /// Whether the machine would get a path that the requester could name only while a volume had it. No machine kept that volume from
    /// being deleted or moved during the rollback.
    private func hasLostVolume(in state: PoolState) -> Bool {
        let added = rollback.requirements.disks.added(to: machine.requirements.disks)
        if HostAccessReview(state).hasLostVolume(among: added, since: rollback.disks.map(\.volume)) { return true }
        if let requester = state.tasks[snapshot.id.task]?.principal, state.mayReachHosts(requester) { return false }
        return added.contains { disk in
            state.volumes.at(disk.path) == nil && !HostAccessReview(state).isOpenToUsers(disk.path)
        }
    }

    /// - Returns: the snapshot of the present state with all its disks.
    func carryOut(_ state: inout PoolState) -> MachineSnapshot {
        var complete = snapshot
        for disk in rollback.disks {
            guard var new = state.volumes[disk.volume] else { continue }
            (new.kind, new.madeWith) = (.disk, machine.id)
            if var old = disk.replaces.flatMap({ state.volumes[$0] }) {
                (new.madeWith, new.owner) = (old.madeWith, old.owner)
                if state.context.decides(by: .volumeKnowsItsPast) { new.predecessor = old.lineage }
                complete.disks.append(SnapshotDisk(volume: old.id, name: old.name, path: state.path(of: old)))
                let name = machine.snapshotVolume("disk\(complete.disks.count)", of: snapshot.id)
                if state.volumes.named(name) == nil { old.name = name }
                old.kind = .snapshot
                old.madeWith = nil
                old.owner = machine.owner
                state.storage.store(old, at: state.appliedIndex)
            }
            if state.volumes.named(disk.name) == nil { new.name = disk.name }
            state.storage.store(new, at: state.appliedIndex)
        }
        var changed = machine
        (changed.configuration, changed.requirements) = (rollback.configuration, rollback.requirements)
        changed.phase = rollback.savedState.map { .suspended($0) } ?? .off(.stopped)
        (changed.cause, changed.awaitedStart) = (.machineWasRolledBack(snapshot: rollback.target), nil)
        state.machines.store(changed, at: state.appliedIndex)
        GenerationIDs.renew(machine.id, &state)
        return complete
    }
}
