import PoolModel
import SwiftProtobuf

extension WireVolumeMove {
    init(_ move: VolumeMove) {
        self.init()
        (old, new) = (move.old.number, move.new.number)
    }

    var model: VolumeMove { VolumeMove(old: VolumeID(old), new: VolumeID(new)) }
}

extension WireMovingGuest {
    init(_ guest: DiskMove.Guest) {
        self.init()
        machine = guest.machine.number
        server = guest.server.number
        epoch = guest.epoch.number
    }

    func model() throws(WireError) -> DiskMove.Guest {
        DiskMove.Guest(
            machine: VirtualMachineID(machine), server: try WireField.server(server, "moving_guest.server"), epoch: PlacementEpoch(epoch))
    }
}

extension WireDiskMove {
    init(_ move: DiskMove) {
        self.init()
        volumes = WireVolumeMove(move.volumes)
        if let known = move.guest { guest = WireMovingGuest(known) }
        if let server = move.deviceServer { deviceServer = server.number }
    }

    func model() throws(WireError) -> DiskMove {
        var move: DiskMove = DiskMove(volumes.model, guest: hasGuest ? try guest.model() : nil)
        move.deviceServer = hasDeviceServer ? try WireField.server(deviceServer, "disk_move.device_server") : nil
        return move
    }
}

extension WireDiskMigration {
    init(_ record: DiskMigration) {
        self.init()
        task = record.task.number
        epoch = record.epoch.number
        isCharged = record.isCharged
        guest = WireMovingGuest(record.guest)
        volumes = record.volumes.map { WireVolumeMove($0) }
    }

    func model() throws(WireError) -> DiskMigration {
        DiskMigration(
            task: TaskID(task), guest: try guest.model(), epoch: PlacementEpoch(epoch), volumes: volumes.map(\.model), isCharged: isCharged)
    }
}
