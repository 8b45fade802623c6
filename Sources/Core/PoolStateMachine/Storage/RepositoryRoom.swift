package import PoolModel

/// The space of a repository, as the servers that see it report it.
package struct RepositorySpace: Hashable, Sendable {
    package let capacity: Mebibytes
    package let free: Mebibytes
    /// The part of the free space that unfinished jobs may still take.
    package let reserved: Mebibytes
    /// Whether volumes can be cloned without copying them.
    package let canClone: Bool
    /// The space that deleted volumes still take.
    package let binned: Mebibytes
    /// The sizes of all volumes together. Disks take space only for written data, so this can be more than the capacity.
    package let allocated: Mebibytes
    /// The limit for `allocated`.
    package let allocationLimit: Mebibytes

    /// False if `capacity` and `free` are only assumed.
    package var isMeasured: Bool { capacity != RepositorySighting.assumedSpace || free != capacity }

    /// The free space for the data of further volumes.
    package var available: Mebibytes { free - reserved }

    /// The largest size of a further volume.
    package var unallocated: Mebibytes { allocationLimit - allocated }

    /// The used part in percent, rounded down.
    package var usedPercent: Int { capacity > .zero ? (capacity - free).count * 100 / capacity.count : 0 }
}

/// Decides whether repositories have room for more. The rules are the same for every origin of a volume.
///
/// It has copies of two tables. It must be gone before they change, or the change would copy them.
struct RepositoryRoom {
    private let storage: PoolStorage
    private let table: ServerTable

    init(_ storage: PoolStorage, _ servers: ServerTable) { (self.storage, table) = (storage, servers) }

    /// The space of a repository. Nil if no server sees it. If the servers differ, the smallest value counts.
    func space(of repository: Repository) -> RepositorySpace? {
        let servers = table.servers(seeing: repository)
        let heard = servers.filter { $0.isSessionOpen && $0.isReachable }
        let sightings = (heard.isEmpty ? servers : heard).compactMap { $0.sighting(of: repository.place.identity) }
        guard let smallest = sightings.min(by: { ($0.free, $0.capacity) < ($1.free, $1.capacity) }) else { return nil }
        return RepositorySpace(
            capacity: smallest.capacity, free: smallest.free, reserved: storage.volumes.reservedSpace(of: repository.id),
            canClone: sightings.allSatisfy(\.canClone), binned: smallest.binned, allocated: storage.volumes.size(of: repository.id),
            allocationLimit: Mebibytes(min(smallest.capacity.count, 1 << 44) * repository.overcommitPercent / 100))
    }

    /// Refuses volumes for which their repositories have no room.
    ///
    /// - Parameter needs: for each volume, the size that it adds, and the space that its data takes at once.
    func require(_ needs: [(repository: RepositoryID, size: Mebibytes, data: Mebibytes)]) throws(Refused) {
        for repository in Set(needs.map(\.repository)).sorted().compactMap({ storage.repositories[$0] }) {
            // A repository that no server sees now is checked by the server that makes the volume.
            guard let space = space(of: repository) else { continue }
            let own = needs.filter { $0.repository == repository.id }
            let kind = repository.place.kind
            // A volume without new data is there already, for example in the bin.
            let data: [Mebibytes] = own.map { kind.isThick && $0.data > .zero ? kind.allocation(for: $0.size) : $0.data }
            try require(data: data.reduce(.zero) { $0 + $1 }, in: repository, space)
            try require(size: own.reduce(.zero) { $0 + $1.size }, in: repository, space)
        }
    }

    private func require(data: Mebibytes, in repository: Repository, _ space: RepositorySpace) throws(Refused) {
        guard data > space.available else { return }
        let held = min(space.reserved, space.free)
        throw Refused(
            .storageFull,
            .repositoryTooFull(
                needed: data, repository: repository.name, available: space.available, held: held, free: space.free, binned: space.binned))
    }

    private func require(size: Mebibytes, in repository: Repository, _ space: RepositorySpace) throws(Refused) {
        guard size > space.unallocated else { return }
        let percent = (space.allocated + size).count * 100 / max(1, space.capacity.count) + 1
        throw Refused(
            .storageFull,
            .repositoryOvercommitted(
                repository: repository.name, allocationLimit: space.allocationLimit, limitPercent: repository.overcommitPercent,
                allocated: space.allocated, size: size,
                raisable: !repository.place.kind.isThick && PoolLimits.overcommitPercents.contains(percent), percent: percent))
    }

    /// The repositories of which 80 % or 90 % are used, with this number.
    func fullness(of identities: Set<UniqueIdentifier>) -> [RepositoryID: Int] {
        var found: [RepositoryID: Int] = [:]
        for repository in storage.repositories.values where identities.contains(repository.place.identity) {
            guard let used = space(of: repository)?.usedPercent, used >= 80 else { continue }
            found[repository.id] = used >= 90 ? 90 : 80
        }
        return found
    }
}
