/// A volume, and its copy in another repository. At the switch the copy takes the volume's name, and its place in the vm.cfg.
package struct VolumeMove: Hashable, Sendable {
    package let old: VolumeID
    package let new: VolumeID

    package init(old: VolumeID, new: VolumeID) {
        self.old = old
        self.new = new
    }
}

/// The move of one disk between two repositories that one server sees.
package struct DiskMove: Hashable, Sendable {
    /// The placement whose domain writes to the disk. A mirror has the writes of no other domain.
    package struct Guest: Hashable, Sendable {
        package let machine: VirtualMachineID
        package let server: ServerID
        package let epoch: PlacementEpoch

        package init(machine: VirtualMachineID, server: ServerID, epoch: PlacementEpoch) {
            self.machine = machine
            self.server = server
            self.epoch = epoch
        }
    }

    package let volumes: VolumeMove
    /// Nil if no domain has the disk.
    package let guest: Guest?
    /// Set in the steps before a copy without a mirror. In each of them, one server only removes its device of the old volume.
    package var deviceServer: ServerID?

    package init(_ volumes: VolumeMove, guest: Guest?) {
        self.volumes = volumes
        self.guest = guest
    }
}

/// The steps of a storage job that moves a disk, in their order.
package enum DiskMoveStep: Hashable, Sendable {
    /// Fills the new volume. The entry with the result switches to that volume, or gives the move up.
    case copy(DiskMove)
    /// Ends the mirror of a guest, on the volume that the log names.
    case settle(DiskMove, isSwitched: Bool)
    /// Deletes the other volume. It goes to the bin only if it was ever complete.
    case remove(VolumeID)
}

extension DiskMoveStep {
    /// A cancellation and a recovery treat this step like the copy that follows.
    package static func removeDevice(_ volumes: VolumeMove, on server: ServerID) -> DiskMoveStep {
        var move: DiskMove = DiskMove(volumes, guest: nil)
        move.deviceServer = server
        return .copy(move)
    }

    /// The server of a step from `removeDevice`. Nil for each other step.
    package var deviceServer: ServerID? { if case .copy(let move) = self { move.deviceServer } else { nil } }
}

/// The work of a server for a `DiskMoveStep`, apart from plain copies and deletions.
package enum DiskMoveOperation: Hashable, Sendable {
    /// Makes the volume, and mirrors the disk of a running guest to it. After `.done` the mirror stays, and both volumes have each
    /// acknowledged write. After any other result the guest uses the original alone.
    case mirror(VolumePlace, from: VolumePlace, size: Mebibytes)
    /// Ends a mirror of the two volumes, if this server has one.
    case settle(on: VolumePlace, leaving: VolumePlace)
    /// Removes this server's device of a volume. Fails if the device is in use.
    case removeDevice(VolumePlace)
    /// Deletes an unfinished copy for good.
    case discard(VolumePlace)
}

/// The disks that travel with one attempt to migrate a machine. The record stays until a job deletes the volumes that are left over.
package struct DiskMigration: Hashable, Sendable {
    package let task: TaskID
    /// The placement on the source server.
    package let guest: DiskMove.Guest
    /// The epoch of the attempt.
    package let epoch: PlacementEpoch
    /// At least one.
    package let volumes: [VolumeMove]
    /// Whether the group's quota counts the old volumes while they are in the bin. It does not after an evacuation.
    package let isCharged: Bool

    package init(task: TaskID, guest: DiskMove.Guest, epoch: PlacementEpoch, volumes: [VolumeMove], isCharged: Bool) {
        self.task = task
        self.guest = guest
        self.epoch = epoch
        self.volumes = volumes
        self.isCharged = isCharged
    }
}

/// One disk that travels with a domain, as both servers see it.
package struct DiskTransfer: Hashable, Sendable {
    /// On the sending server.
    package let original: VolumePlace
    /// On the receiving server.
    package let copy: VolumePlace
    package let size: Mebibytes
    /// Whether the guest may write to it.
    package let isWritten: Bool
    package let attempt: StorageAttempt

    package init(original: VolumePlace, copy: VolumePlace, size: Mebibytes, isWritten: Bool, attempt: StorageAttempt) {
        self.original = original
        self.copy = copy
        self.size = size
        self.isWritten = isWritten
        self.attempt = attempt
    }
}
