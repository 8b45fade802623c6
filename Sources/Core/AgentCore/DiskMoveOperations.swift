import PoolModel
import PoolStateMachine

/// Turns the moves of disks that the log has into operations with all paths.
struct DiskMoveOperations {
    private let state: PoolState

    init(_ state: PoolState) { self.state = state }

    /// Nil if a volume of the step does not exist.
    func operation(of step: DiskMoveStep, in task: TaskID) -> StorageOperation? {
        switch step {
        case .copy(let move):
            guard let disk = transfer(of: move.volumes, task, isWritten: true) else { return nil }
            if step.deviceServer != nil { return .move(.removeDevice(disk.original)) }
            guard let guest = move.guest else {
                var original: VolumePlace = disk.original
                original.isMovingAway = original.repository.kind.needsActivation && original.label.kind == .disk
                return .copy(disk.copy, from: original, size: disk.size)
            }
            return .move(
                state.isPlaced(guest)
                    ? .mirror(disk.copy, from: disk.original, size: disk.size) : .settle(on: disk.original, leaving: disk.copy))
        case .settle(let move, let isSwitched):
            guard let disk = transfer(of: move.volumes, task, isWritten: true) else { return nil }
            return .move(isSwitched ? .settle(on: disk.copy, leaving: disk.original) : .settle(on: disk.original, leaving: disk.copy))
        case .remove(let id):
            guard let volume = state.volumes[id], let place = state.place(of: volume) else { return nil }
            return volume.wasReady ? .delete(place) : .move(.discard(place))
        }
    }

    /// Adds the disks that travel with a machine to the two operations of its migration.
    func addingDisks(to operation: DomainOperation, of machine: VirtualMachine) -> DomainOperation {
        guard let record = state.diskMigration(of: machine) else { return operation }
        let written = machine.requirements.disks.filter(\.access.isWritten).compactMap { state.volumes.at($0.path)?.id }
        let disks = record.volumes.compactMap { transfer(of: $0, record.task, isWritten: written.contains($0.old)) }
        switch operation {
        case .sendDomain(let domain, var transfer):
            transfer.disks = disks
            return .sendDomain(domain: domain, transfer)
        case .receiveDomain(var specification, var transfer):
            transfer.disks = disks
            // Without the new paths the domain cannot be built, and the migration fails.
            let moved = state.withMigratedDisks(machine)
            specification.configuration = moved?.configuration ?? ""
            specification.requirements.disks = moved?.requirements.disks ?? []
            return .receiveDomain(specification, transfer)
        default: return operation
        }
    }

    private func transfer(of move: VolumeMove, _ task: TaskID, isWritten: Bool) -> DiskTransfer? {
        guard let old = state.volumes[move.old], let new = state.volumes[move.new], let original = state.place(of: old),
            let copy = state.place(of: new)
        else { return nil }
        return DiskTransfer(
            original: original, copy: copy, size: new.size, isWritten: isWritten, attempt: StorageAttempt(job: task, number: 1))
    }
}
