package import PoolModel

extension PoolState {
    /// The place of a volume, with all facts that its storage needs from this state. Nil if its repository does not exist.
    package func place(of volume: Volume) -> VolumePlace? {
        guard let repository: RepositoryPlace = repositories[volume.repository]?.place else { return nil }
        var place: VolumePlace = VolumePlace(volume, in: repository)
        switch repository.kind {
        case .folder: break
        case .thinPool, .san: place.keepsExactLength = context.decides(by: .lengthIsExactInLVM)
        case .ceph: place.writers = writers(of: volume)
        }
        return place
    }

    /// A fenced server keeps its unprotected machines, and these may go on writing.
    package func writers(of volume: Volume) -> VolumeWriters {
        let users: [VirtualMachine] = machines(having: volume).compactMap { machines[$0] }
        let rightful: [ServerID] = users.flatMap { [$0.placement?.server, $0.migration?.target] }.compactMap { $0 }
        var writers: VolumeWriters = VolumeWriters()
        writers.asOf = appliedIndex
        writers.isInUse = !rightful.isEmpty
        writers.lost = servers.values.filter { ($0.lease.fence != nil || $0.death != nil) && !rightful.contains($0.id) }.map(\.id).sorted()
        return writers
    }
}
