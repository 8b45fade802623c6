import PoolModel
import PoolStateMachine

extension PoolChecks {
    static let copiedDisk = MachineDisk("/OVS/copied.img")
    static let savedDiskLine = "\ndisk = ['file:\(copiedDisk.path),xvda,w']"

    /// Checks the disks of a machine that has started to run. Two running machines may share a disk only if both allow it. A machine with a
    /// local disk must stay on the server of its first run.
    ///
    /// The check uses the disks that the client wrote into the vm.cfg, not the disks that the pool read from it.
    mutating func diskBroken(byRunning id: VirtualMachineID, on server: ServerID) -> String? {
        let own = trueDisks(of: id)
        if own.contains(where: { Self.isLocal($0) }) {
            if let home = diskHomes[id], home != server {
                return "Virtual machine \(id) runs on server \(server), but its local disk is on server \(home)."
            }
            diskHomes[id] = server
        }
        for other in runningMachines where other != id {
            let isSameServer = serversRunning(other).contains(server)
            for disk in trueDisks(of: other) where isSameServer || !Self.isLocal(disk) {
                guard let same = own.first(where: { $0.path == disk.path }), !same.access.allows(disk.access) else { continue }
                return "Virtual machines \(other) and \(id) both run and use the disk \(disk.path), which one of them writes."
            }
        }
        return nil
    }

    func trueDisks(of id: VirtualMachineID) -> [MachineDisk] {
        guard let machine = reference.machines[id] else { return [] }
        return machine.configuration.hasSuffix(Self.savedDiskLine) ? [Self.copiedDisk] : disks[machine.uuid] ?? []
    }

    /// Simulated hosts share only `/OVS`.
    private static func isLocal(_ disk: MachineDisk) -> Bool { disk.path.hasPrefix("/srv/") }
}

extension PoolSimulation {
    /// Adds disks to some new machines. Some machines share a path, as after a copy of a vm.cfg. Some have a local disk, others have
    /// volumes.
    ///
    /// The machine's UUID determines the disk, so no random number is needed.
    func givingDisks(to definition: MachineDefinition) -> MachineDefinition {
        let bits = definition.uuid.low
        var disks: [MachineDisk] = []
        var servers: [ServerID] = []
        var volumes: [VolumeDefinition] = []
        switch bits & 7 {
        case 0, 1: disks = [PoolChecks.copiedDisk]
        case 2, 3: disks = [MachineDisk("/OVS/cluster.img", DiskAccess.allCases[Int(bits >> 4 & 3)])]
        case 4:
            disks = [MachineDisk("/srv/local.img")]
            servers = Array(checks.reference.activeServers.map(\.id).dropFirst(Int(bits >> 4 & 1)).prefix(2))
        case 5, 6: (disks, volumes) = RandomCommands.volumeDisks(ofNew: definition.name, bits >> 8, in: checks.reference)
        default: break
        }
        checks.disks[definition.uuid] = disks
        var requirements = definition.requirements
        requirements.disks = plantedBug == .misreadsDisks ? disks.map { MachineDisk($0.path, .read) } : disks
        return MachineDefinition(
            name: definition.name, uuid: definition.uuid, configuration: definition.configuration, requirements: requirements,
            preferredServers: servers.map { .numbered($0) }, autostart: definition.autostart, volumes: volumes,
            startsWhenReady: !volumes.isEmpty && bits >> 4 & 1 == 0)
    }
}
