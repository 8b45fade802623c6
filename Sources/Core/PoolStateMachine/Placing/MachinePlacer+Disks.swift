import Placement
import PoolModel

// Tells Placement where a machine's disks are, and which other machines use them.
extension MachinePlacer {
    /// Collects the facts about the disks that a machine has or will get.
    ///
    /// - Parameter isOpening: whether a running machine is about to open the disks. A machine that is off opens them at its start.
    /// - Parameter carrying: the disks that each server would get with the machine.
    func diskSituation(
        of machine: VirtualMachine, _ disks: [MachineDisk], isOpening: Bool = false, carrying: [ServerID: CarriedDisks] = [:]
    ) -> DiskSituation {
        let home = (machine.placement?.server ?? machine.lastServer).flatMap { state.servers[$0] }
        let managed = volumeDisks(of: disks, isOpening: isOpening || machine.placement == nil, carrying)
        // These roots were shared, so a server that has not mounted them yet must not count as the owner of local disks. The repository of
        // a volume is known by its identity.
        let neededRoots = (machine.awaitedStart?.sharedRoots ?? []).filter { root in
            disks.contains { disk in StoragePath.isBelow(disk.path, root) && !managed.contains { $0.path == disk.path } }
        }
        var situation: DiskSituation = DiskSituation(
            folders: state.storage.folders(around: disks.map(\.path)),
            home: home.map { DiskHome(server: $0.id, name: $0.name, facts: $0.facts) },
            holders: disks.flatMap { holders(of: $0, without: machine.id) + holdersUnderOtherPaths(of: $0, without: machine.id) },
            neededRoots: neededRoots, volumes: managed)
        situation.oldCopies = state.oldCopies(of: disks)
        situation.strayedFrom = state.repository(strayedFrom: machine.id)
        return situation
    }

    /// Those of the disks that are volumes of the pool, with the servers that have them.
    private func volumeDisks(of disks: [MachineDisk], isOpening: Bool, _ carrying: [ServerID: CarriedDisks]) -> [VolumeDisk] {
        guard !state.volumes.isEmpty else { return [] }
        var seers: [RepositoryID: Set<ServerID>] = [:]
        return disks.compactMap { disk in
            guard let volume = state.volumes.at(disk.path), let repository = state.repositories[volume.repository] else { return nil }
            let known = seers[repository.id] ?? Set(state.servers(seeing: repository).map(\.id))
            seers[repository.id] = known
            let copying = isOpening && disk.access.isWritten ? state.storage.content.jobs.reading(volume.id).map(VolumeDefect.copying) : nil
            let receivers = carrying.filter { $0.value.volumes.contains { $0.id == volume.id } }.keys
            return VolumeDisk(
                path: disk.path, volume: volume.name, repository: repository.name, servers: known.union(receivers),
                defect: VolumeDefect(volume.state) ?? copying)
        }
    }

    /// The other machines whose access to a disk with this path excludes this access: one machine for each server, by server number.
    func holders(of disk: MachineDisk, without machine: VirtualMachineID) -> [DiskHolder] {
        var found: [ServerID: DiskHolder] = [:]
        let situation = DiskSituation(folders: state.storage.folders(around: [disk.path]))
        for id in DiskUse(state.machines, state.storage).machines(excluding: disk) where id != machine {
            guard let other = state.machines[id], other.isUsingDisks else { continue }
            for server in other.diskServers.compactMap({ state.servers[$0] }) where found[server.id] == nil {
                found[server.id] = DiskHolder(
                    path: disk.path, machine: other.name, server: server.id, name: server.name, isSuspended: other.placement == nil,
                    storage: situation.storage(of: disk.path, on: server.facts))
            }
        }
        return found.keys.sorted().compactMap { found[$0] }
    }

    /// The other machines that have the same device open under another path. Servers find the disks of a SAN in different orders, and one
    /// server has several names for each disk.
    private func holdersUnderOtherPaths(of disk: MachineDisk, without machine: VirtualMachineID) -> [DiskHolder] {
        guard StoragePath.isBelow(disk.path, "/dev") else { return [] }
        let path = StoragePath.normalized(disk.path)
        let devices = state.servers.values.flatMap { $0.facts?.storageRoots ?? [] }
        let identities = Set(devices.filter { $0.path == path }.compactMap(\.identity))
        let otherPaths = Set(devices.filter { $0.path != path && $0.identity.map(identities.contains) == true }.map(\.path))
        return otherPaths.sorted().flatMap { holders(of: MachineDisk($0, disk.access), without: machine) }.compactMap { holder in
            guard case .identified(let identity)? = holder.storage, identities.contains(identity) else { return nil }
            return DiskHolder(
                path: disk.path, machine: holder.machine, server: holder.server, name: holder.name, isSuspended: holder.isSuspended,
                storage: holder.storage, hasOtherPath: true)
        }
    }
}
