import PoolMessages
import PoolModel
import PoolStateMachine
import SimulatedHost

/// The snapshots of a simulated pool: the steps of their storage operations, and the checks.
///
/// A guest writes all the time while it runs. So each machine has a *moment*, which changes between any two looks at a running guest.
final class SimulatedSnapshots {
    enum Bug {
        /// The next run of an agent does not resume the devices that a killed one has left suspended.
        case leavesGuestsHeld
        /// The disks of a running machine are cloned while the guest writes.
        case clonesOneByOne
    }

    var bug: Bug?
    private unowned let pool: PoolSimulation
    private var commands: RandomSnapshots
    private var moments: [VirtualMachineID: Int] = [:]
    /// The moment that each volume of a snapshot shows, by its path.
    private var shown: [String: Int] = [:]
    /// The operations that have suspended devices, and perhaps frozen a guest. The kernel keeps that state when an agent dies.
    private var holds: [ServerID: Set<StorageAttempt>] = [:]
    /// The snapshots that had work after the last entry.
    private var unfinished: [SnapshotID: MachineSnapshot] = [:]

    init(_ pool: PoolSimulation) {
        self.pool = pool
        commands = RandomSnapshots(seed: pool.settings.seed)
    }

    private var state: PoolState { pool.checks.reference }

    func nextCommand() -> PoolCommand? {
        let command = commands.next(in: state, pool.settings.workload)
        if case .createMachine(let definition) = command { pool.checks.disks[definition.uuid] = definition.requirements.disks }
        return command
    }

    func guestBegan(_ machine: VirtualMachineID) { moments[machine, default: 0] += 1 }

    func agentBegan(on server: ServerID) { if bug != .leavesGuestsHeld { holds[server] = nil } }

    // MARK: Storage operations

    /// Notes which moment a volume shows that is being completed now.
    func copied(_ places: [VolumePlace], by job: TaskID) {
        guard let machine = state.snapshots[working: job]?.machine else { return }
        for (number, place) in places.enumerated() {
            if !pool.checks.serversRunning(machine).isEmpty, number == 0 || bug == .clonesOneByOne { guestBegan(machine) }
            shown[place.path] = moments[machine, default: 0]
        }
    }

    /// Takes one step, as the real engine does: hold the guest, clone, release, and name the clones. The first one gets its name last.
    ///
    /// - Returns: the result after the last step.
    func advance(_ clones: [VolumeClone], isFreezing: Bool, _ work: SimulatedStorageWork, _ attempt: StorageAttempt, on server: ServerID)
        -> StorageOperationResult?
    {
        if work.steps == 0 {
            if let result = pool.storage.begin(clones[0].place, as: attempt, forgets: false) { return result }
            if clones[0].wasMade { return .failed(cause: .foreign("The copy has disappeared.")) }
            undo(clones, attempt)
            return nil
        }
        if work.isCancelled || !pool.isHealing && pool.random.happens(pool.settings.faults.storageFailureMillionths) {
            holds[server]?.remove(attempt)
            undo(clones, attempt)
            return work.isCancelled ? .cancelled : .failed(cause: .foreign("The storage is full."))
        }
        switch work.steps {
        case 1: if clones.contains(where: \.isInUse) { holds[server, default: []].insert(attempt) }
        case 2:
            for clone in clones { pool.storage.write(clone.place, as: attempt, size: clone.size, isComplete: true) }
            copied(clones.map(\.place), by: attempt.job)
        case 3: holds[server]?.remove(attempt)
        default:
            let position = clones.count + 3 - work.steps
            let result = pool.storage.publish(clones[position].place.path, as: attempt)
            guard case .done(var findings) = result else {
                undo(clones, attempt)
                return result
            }
            findings.isFrozen = isFreezing
            return position == 0 ? .done(findings) : nil
        }
        return nil
    }

    private func undo(_ clones: [VolumeClone], _ attempt: StorageAttempt) {
        for clone in clones {
            pool.storage.discard(clone.place.path, of: attempt.job)
            _ = pool.storage.delete(clone.place, trustsName: false)
        }
    }

    func hasSavedState(_ savedState: SavedStateLocation, on server: SimulatedServer) -> Bool {
        server.host.savedStates.contains(savedState.path(own: server.host.savedStateFolder))
    }

    func restore(_ savedState: SavedStateLocation, on server: SimulatedServer) -> StorageOperationResult {
        let path = savedState.path(own: server.host.savedStateFolder)
        if savedState.root != nil { pool.sharedSavedStates.insert(path) }
        for other in savedState.root == nil ? [server] : pool.serversInOrder { other.host.setSavedState(path, isThere: true) }
        return .done(StorageFindings())
    }

    // MARK: Checks

    /// Checks the snapshots whose work the last entry has ended.
    func committed(_ command: PoolCommand) {
        if case .machine(.numbered(let machine), .snapshot) = command, let new = state.snapshots.of(machine).last, new.work != nil {
            unfinished[new.id] = new
            for volume in new.volumes { pool.checks.makers[volume] = new.id.task }
        }
        for (id, before) in unfinished.sorted(by: { $0.key < $1.key }) where state.snapshots[working: id.task] == nil {
            unfinished[id] = nil
            guard let snapshot = state.snapshots[id], let machine = state.machines[snapshot.machine] else { continue }
            if let rollback = before.work?.rollback {
                pool.report.counts.rollbacks += 1
                noteCopies(rollback.disks.map(\.volume))
                pool.checks.disks[machine.uuid] = rollback.requirements.disks
                if machine.requirements != rollback.requirements { pool.violated("Rollback \(id) has not changed \(machine.name).") }
                continue
            }
            pool.report.counts.machineSnapshots += 1
            let found = Set(snapshot.volumes.map { state.volumes[$0].flatMap { shown[state.path(of: $0)] } })
            if found.count != 1 || found.contains(nil) { pool.violated("Snapshot \(id) of \(machine.name) does not show one moment.") }
        }
        for job in state.restores.jobs { noteCopies(job.volumes) }
        if let sentence = inconsistency { pool.violated(sentence) }
    }

    private func noteCopies(_ volumes: [VolumeID]) {
        pool.generations.noteCopies(volumes, state)
    }

    private var inconsistency: String? {
        guard pool.settings.workload.snapshotMillionths > 0 else { return nil }
        for volume in state.volumes.values.filter({ $0.kind == .snapshot }).sorted(by: { $0.id < $1.id }) {
            guard let snapshot = state.snapshots.having(volume.id) else {
                if case .making = volume.state { return "Volume \(volume.name) is being made for no snapshot." }
                if volume.state == .ready { return "Volume \(volume.name) belongs to no snapshot." }
                continue
            }
            if state.machines[snapshot.machine] == nil { return "Snapshot \(snapshot.id) has no machine." }
            if snapshot.work == nil, volume.state != .ready { return "Snapshot \(snapshot.id) is ready, but \(volume.name) is not." }
            if !state.machines.conflicting(with: MachineDisk(state.path(of: volume))).isEmpty {
                return "A virtual machine has \(volume.name) of snapshot \(snapshot.id) as its disk."
            }
        }
        return nil
    }

    /// A sentence about work that a repaired pool has not finished. Nil if there is none.
    var unsettled: String? {
        if let server = pool.serversInOrder.first(where: { $0.isRunning && holds[$0.id]?.isEmpty == false }) {
            return "A guest on server \(server.id) is still held for a snapshot."
        }
        // A job that waits for a server has its own check.
        let open = unfinished.keys.sorted().filter { state.snapshots[$0].map(state.isAwaitingServer) == false }
        return open.first { state.storageJobs[$0.task] == nil }.map {
            "The work of snapshot \($0) has not ended: \(state.tasks[$0.task]?.cause.words ?? "")"
        }
    }
}
