package import PoolModel

/// The volumes of the pool, with indexes of their names and paths, and sums of their sizes.
///
/// Volumes change only through this table. So a command about one volume costs the same, however many others there are.
package struct VolumeTable: Sendable {
    private var volumes: [VolumeID: Volume] = [:]
    private var byName: [VolumeName: VolumeID] = [:]
    /// By the paths under which servers open them.
    private var byPath: [String: VolumeID] = [:]
    private var byRepository: [RepositoryID: Set<VolumeID>] = [:]
    /// The space of each repository that unfinished volumes may still take.
    private var reserved: [RepositoryID: Mebibytes] = [:]
    /// The sizes of the volumes of each repository together, without those that have failed.
    private var sizes: [RepositoryID: Mebibytes] = [:]
    private var byGroup: [GroupID: GroupShare] = [:]

    /// The volumes of one group together.
    private struct GroupShare: Equatable {
        var count = 0
        var size = Mebibytes.zero
    }

    // MARK: Looking

    package var count: Int { volumes.count }
    package var isEmpty: Bool { volumes.isEmpty }
    package var values: Dictionary<VolumeID, Volume>.Values { volumes.values }

    func values(in slice: StateSlice) -> [Volume] { slice.of(volumes) }

    package subscript(id: VolumeID) -> Volume? { volumes[id] }

    /// The volume with this name.
    package func named(_ name: VolumeName) -> Volume? { byName[name].flatMap { volumes[$0] } }

    /// The volume that a server opens under this path.
    package func at(_ path: String) -> Volume? {
        byPath.isEmpty ? nil : byPath[StoragePath.normalized(path)].flatMap { volumes[$0] }
    }

    /// The volumes of a repository, by number.
    package func of(_ repository: RepositoryID) -> [VolumeID] { (byRepository[repository] ?? []).sorted() }
    package func count(of repository: RepositoryID) -> Int { byRepository[repository]?.count ?? 0 }
    package func reservedSpace(of repository: RepositoryID) -> Mebibytes { reserved[repository] ?? .zero }

    func size(of repository: RepositoryID) -> Mebibytes { sizes[repository] ?? .zero }
    package func size(of group: GroupID) -> Mebibytes { byGroup[group]?.size ?? .zero }
    func count(of group: GroupID) -> Int { byGroup[group]?.count ?? 0 }

    func count(of tenant: Tenant?) -> Int {
        if case .group(let group) = tenant { return count(of: group) }
        return volumes.values.count { Tenant(owner: $0.owner, group: $0.group) == tenant }
    }

    // MARK: Changing

    /// - Parameter path: the path under which servers open the volume. It never changes.
    /// - Precondition: no volume has its number, name or path.
    mutating func insert(_ volume: Volume, at path: String) {
        volumes[volume.id] = volume
        byName[volume.name] = volume.id
        byPath[StoragePath.normalized(path)] = volume.id
        byRepository[volume.repository, default: []].insert(volume.id)
        add(volume)
    }

    /// - Precondition: the volume exists. Its repository and file have not changed. No other volume has its name.
    mutating func replace(_ volume: Volume) {
        guard let former = volumes[volume.id] else { preconditionFailure("volume \(volume.id) does not exist") }
        subtract(former)
        byName[former.name] = nil
        byName[volume.name] = volume.id
        volumes[volume.id] = volume
        add(volume)
    }

    mutating func remove(_ id: VolumeID, at path: String) {
        guard let volume = volumes[id] else { return }
        subtract(volume)
        volumes[id] = nil
        byName[volume.name] = nil
        byPath[StoragePath.normalized(path)] = nil
        byRepository[volume.repository]?.remove(id)
        if byRepository[volume.repository]?.isEmpty == true { byRepository[volume.repository] = nil }
    }

    /// A sum of zero has no entry. So equal tables have equal sums, whatever was added and removed before.
    private mutating func add(_ volume: Volume) {
        if volume.allocation > .zero { sizes[volume.repository] = size(of: volume.repository) + volume.allocation }
        if volume.reserved > .zero { reserved[volume.repository] = reservedSpace(of: volume.repository) + volume.reserved }
        guard let group = volume.group else { return }
        byGroup[group] = GroupShare(count: count(of: group) + 1, size: size(of: group) + volume.sizeInQuota)
    }

    private mutating func subtract(_ volume: Volume) {
        let allocated = size(of: volume.repository) - volume.allocation
        sizes[volume.repository] = allocated > .zero ? allocated : nil
        let space = reservedSpace(of: volume.repository) - volume.reserved
        reserved[volume.repository] = space > .zero ? space : nil
        guard let group = volume.group else { return }
        let rest = GroupShare(count: count(of: group) - 1, size: size(of: group) - volume.sizeInQuota)
        byGroup[group] = rest.count > 0 ? rest : nil
    }

    /// The first index that differs from the other table's, as a sentence. For tests and simulation.
    func difference(from other: VolumeTable) -> String? {
        if byName != other.byName { return "The lookup table for volume names is wrong." }
        if byPath != other.byPath { return "The lookup table for volume paths is wrong." }
        if byRepository != other.byRepository { return "The lookup table for the volumes of each repository is wrong." }
        if reserved != other.reserved || sizes != other.sizes {
            return "The stored reservations of the repositories differ from the computed ones."
        }
        if byGroup != other.byGroup { return "The stored disk usage of a group differs from the computed usage." }
        return nil
    }
}

extension Volume {
    fileprivate var allocation: Mebibytes { if case .failed = state { .zero } else { sizeInQuota } }
}
