package import PoolModel

// The free space of the pool's storage, and the users of its volumes.
extension PoolView {
    // MARK: Repositories

    /// The space of a repository. Nil if no server sees it.
    package func space(of repository: Repository) -> RepositorySpace? { state.space(of: repository) }

    /// The servers that see a repository, by number.
    package func servers(seeing repository: Repository) -> [Server] { state.servers(seeing: repository).compactMap { server($0.id) } }

    /// The volumes of a repository, by number.
    package func volumes(of repository: RepositoryID) -> [Volume] { state.volumes.of(repository).compactMap { volume($0) } }

    // MARK: Volumes

    /// The volume with this path, as a vm.cfg names it.
    package func volume(atPathOnServers path: String) -> Volume? { state.volumes.at(path).flatMap { volume($0.id) } }

    /// Whether a volume has this name. Names are unique in the pool, so this is true also for volumes that the reader does not see.
    package func isTaken(_ name: VolumeName) -> Bool { state.volumes.named(name) != nil }

    /// The machines that have a volume, by number.
    package func machines(having volume: Volume) -> [VirtualMachine] { state.machines(having: volume).compactMap { machine($0) } }

    /// The machines that have a file, under this path or another one, by number.
    package func machines(havingFile path: String) -> [VirtualMachine] {
        DiskUse(state.machines, state.storage).machines(excluding: MachineDisk(path, .write)).compactMap { machine($0) }
    }

    /// Whether a volume has this path. This is true also for volumes that the reader does not see.
    package func isTaken(path: String) -> Bool { state.volumes.at(path) != nil }

    /// The template that has a volume.
    package func template(having volume: Volume) -> Template? { state.template(having: volume).flatMap { template($0.id) } }

    /// The volumes of a machine, in the order of its disks.
    package func volumes(of machine: VirtualMachine) -> [Volume] { state.volumes(of: machine).compactMap { volume($0.id) } }

    /// The size of the volumes of a group together.
    package func volumeSize(of group: GroupID) -> Mebibytes { groups[group] == nil ? .zero : state.volumes.size(of: group) }

    /// The name of an account that owns something. Everybody who sees the object sees it.
    package func ownerName(_ id: AccountID) -> String? { state.accounts[id]?.name }
}

extension PoolView {
    /// Whether a machine writes to the volume now.
    package func isWritten(_ volume: VolumeID) -> Bool { DiskUse(state.machines, state.storage).writer(of: volume) != nil }
}
