import MachineLifecycle
import Placement
package import PoolModel

/// The snapshots of all machines, with indexes.
package struct SnapshotTable: Sendable {
    private(set) var all: [SnapshotID: MachineSnapshot] = [:]
    /// Sorted by number.
    private var byMachine: [VirtualMachineID: [SnapshotID]] = [:]
    private var byVolume: [VolumeID: SnapshotID] = [:]
    /// The snapshots that have work, sorted by number.
    private(set) var unfinished: [SnapshotID] = []
    /// Sorted by time, then by number.
    private var expiries: [Expiry] = []
    /// The sum of `MachineSnapshot.bytes`.
    private(set) var bytes = 0

    private struct Expiry: Hashable {
        let time: PoolTime
        let snapshot: SnapshotID
    }

    package subscript(id: SnapshotID) -> MachineSnapshot? { all[id] }

    /// The snapshot whose task this is, while it has work.
    package subscript(working task: TaskID) -> MachineSnapshot? {
        unfinished.isEmpty ? nil : all[SnapshotID(task.number)].flatMap { $0.work == nil ? nil : $0 }
    }

    /// The snapshots of a machine, the oldest first.
    package func of(_ machine: VirtualMachineID) -> [MachineSnapshot] { (byMachine[machine] ?? []).compactMap { all[$0] } }

    package func having(_ volume: VolumeID) -> MachineSnapshot? { byVolume[volume].flatMap { all[$0] } }

    /// The snapshot or rollback of a machine that is under way, and can still succeed.
    package func work(of machine: VirtualMachineID) -> MachineSnapshot? {
        // No second one begins meanwhile, so it is the newest.
        byMachine[machine]?.last.flatMap { all[$0] }.flatMap { $0.work != nil && $0.work?.failure == nil ? $0 : nil }
    }

    /// The snapshots whose time is over, the earliest first.
    func expired(at time: PoolTime) -> some Sequence<SnapshotID> { expiries.lazy.prefix { $0.time <= time }.map(\.snapshot) }

    mutating func store(_ snapshot: MachineSnapshot) {
        remove(snapshot.id)
        all[snapshot.id] = snapshot
        byMachine[snapshot.machine, default: []].insert(snapshot.id) { $0 > snapshot.id }
        for volume in snapshot.volumes { byVolume[volume] = snapshot.id }
        if snapshot.work != nil { unfinished.insert(snapshot.id) { $0 > snapshot.id } }
        if let time = snapshot.expiresAt {
            expiries.insert(Expiry(time: time, snapshot: snapshot.id)) { ($0.time, $0.snapshot) > (time, snapshot.id) }
        }
        bytes += snapshot.bytes
    }

    mutating func remove(_ id: SnapshotID) {
        guard let snapshot = all.removeValue(forKey: id) else { return }
        byMachine[snapshot.machine]?.removeAll { $0 == id }
        if byMachine[snapshot.machine]?.isEmpty == true { byMachine[snapshot.machine] = nil }
        for volume in snapshot.volumes { byVolume[volume] = nil }
        if snapshot.work != nil { unfinished.removeAll { $0 == id } }
        if snapshot.expiresAt != nil { expiries.removeAll { $0.snapshot == id } }
        bytes -= snapshot.bytes
    }

    /// A sentence if the indexes differ from those of the other table. For tests and simulation.
    func difference(from other: SnapshotTable) -> String? {
        let isEqual =
            byMachine == other.byMachine && byVolume == other.byVolume && unfinished == other.unfinished && expiries == other.expiries
        return isEqual && bytes == other.bytes ? nil : "The lookup tables for snapshots do not match the snapshots."
    }
}

extension MachineSnapshot {
    /// Its share of `PoolLimits.snapshotBytes`.
    var bytes: Int { 1_024 + configuration.utf8.count + description.utf8.count }

    /// The saved state that its storage job reads or writes.
    package var savedStateOfJob: SavedState? { work?.rollback?.savedState ?? memory?.origin }
}

extension Array {
    /// Inserts into a sorted array. New elements usually belong near the end.
    fileprivate mutating func insert(_ element: Element, before isLater: (Element) -> Bool) {
        insert(element, at: lastIndex { !isLater($0) }.map { $0 + 1 } ?? 0)
    }
}

extension PoolState {
    package var snapshots: SnapshotTable { storage.snapshots }

    /// The commands that the master proposes for snapshots now. At most four delete an expired one, so that other storage work goes on.
    ///
    /// - Parameter time: the master's clock.
    package func dueSnapshotSteps(at time: PoolTime) -> [(snapshot: SnapshotID, command: PoolCommand)] {
        let table = snapshots
        let working = table.unfinished.compactMap { table[$0] }.filter { snapshot in
            [.toSuspend, .toResume, .failed].contains(snapshot.work?.stage) && !isAwaitingServer(snapshot)
        }
        let expired = table.expired(at: time).lazy.compactMap { table[$0] }.filter { $0.work == nil && storage.reader(of: $0) == nil }
        return (working + Array(expired.prefix(4))).map { ($0.id, .machine(.numbered($0.machine), .snapshot(.advance($0.id)))) }
    }

    /// Whether the machine of a snapshot can resume only on a server that is silent now. Its agent may only be restarting.
    package func isAwaitingServer(_ snapshot: MachineSnapshot) -> Bool {
        guard snapshot.work?.stage == .toResume, let machine = machines[snapshot.machine], let server = machine.savedState?.server,
            !directory[server].isHeard, servers[server]?.death == nil, servers[server]?.isRemoved == false
        else { return false }
        if context.decides(by: .snapshotKeepsGuestWanted), RestartForm.hasLostServer(machine, self) { return false }
        return decidePlacement(for: machine).chosen == nil
    }
}

extension PoolView {
    /// The snapshots of a machine, the oldest first. Those that have failed are left out.
    package func snapshots(of machine: VirtualMachine) -> [MachineSnapshot] {
        visibility.sees(machine) ? state.snapshots.of(machine.id).filter { $0.work?.stage != .failed } : []
    }

    /// Whether the volume is a part of a snapshot.
    package func isOfSnapshot(_ volume: Volume) -> Bool { volume.kind == .snapshot && state.snapshots.having(volume.id) != nil }
}
