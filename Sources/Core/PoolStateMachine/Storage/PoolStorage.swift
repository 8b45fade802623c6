import Placement
import PoolModel

/// The storage that the pool manages: repositories, volumes, templates, and the work on them.
///
/// A copy of the pool's state copies only one reference for all of this, because the content is behind an array of one element.
struct PoolStorage: Sendable {
    struct Content: Sendable {
        var repositories: [RepositoryID: Repository] = [:]
        var volumes = VolumeTable()
        var templates: [TemplateID: Template] = [:]
        var snapshots = SnapshotTable()
        var jobs = StorageJobTable()
        /// By the numbers of their tasks.
        var migrations: [DiskMigration] = []
        var nextVolume: UInt64 = 1
    }

    private var box: [Content]

    init(_ content: Content = Content()) { box = [content] }

    var content: Content { box[0] }

    /// Changes the content where it is stored. A copy of it would copy 100,000 volumes.
    mutating func change<Value>(_ body: (inout Content) -> Value) -> Value { body(&box[0]) }

    // MARK: Looking

    var repositories: [RepositoryID: Repository] { box[0].repositories }
    var volumes: VolumeTable { box[0].volumes }
    var templates: [TemplateID: Template] { box[0].templates }
    var migrations: [DiskMigration] { box[0].migrations }
    /// The jobs that have not ended.
    var jobs: [TaskID: StorageJob] { box[0].jobs.all }

    /// The repositories whose folders contain one of the paths, the innermost first.
    func folders(around paths: [String]) -> [RepositoryPlace] {
        repositories.values.map(\.place).filter { place in
            paths.contains(where: place.encloses)
        }.sorted { ($1.location.utf8.count, $0.identity) < ($0.location.utf8.count, $1.identity) }
    }

    /// The jobs that a server works on, by number.
    func jobs(on server: ServerID) -> [StorageJob] {
        let jobs = content.jobs
        return jobs.on(server).compactMap { jobs.all[$0] }
    }

    /// The path under which servers open a volume.
    func path(of volume: Volume) -> String {
        repositories[volume.repository].map { $0.place.path(of: volume.file) } ?? volume.file
    }

    // MARK: Changing

    mutating func insert(_ volume: Volume) {
        let path = path(of: volume)
        change { $0.volumes.insert(volume, at: path) }
    }

    /// Stores a changed volume with the present index.
    mutating func store(_ volume: Volume, at index: LogIndex) {
        var changed = volume
        changed.changedAt = index
        change { $0.volumes.replace(changed) }
    }

    /// Takes a volume out of the state, unless a machine has its path. Such a volume stays as a failed one, so that the machine cannot
    /// open the path. The right to the path came from the volume, and any other file or device can be there later.
    ///
    /// - Parameter cause: the cause of a volume that stays.
    /// - Returns: whether the volume is gone.
    @discardableResult
    mutating func forget(_ volume: Volume, orFailWith cause: Message, _ pool: StorageSurroundings, _ context: inout ApplyContext) -> Bool {
        guard !machines(having: volume, in: pool.machines).isEmpty else {
            remove(volume)
            return true
        }
        var kept = volume
        kept.state = .failed(cause: cause)
        kept.reserved = .zero
        store(kept, at: context.index)
        context.note(kept, .volumeFailed, .volumeBecameUnusable(kind: volume.kind, volume: volume.name, cause: cause))
        return false
    }

    /// Only for a volume whose path no machine has, or that comes back in the same entry. All others go through `forget`.
    mutating func remove(_ volume: Volume) {
        let path = path(of: volume)
        change { $0.volumes.remove(volume.id, at: path) }
    }

    mutating func store(_ repository: Repository, at index: LogIndex) {
        var changed = repository
        changed.changedAt = index
        change { $0.repositories[changed.id] = changed }
    }

    mutating func store(_ template: Template, at index: LogIndex) {
        var changed = template
        changed.changedAt = index
        change { $0.templates[changed.id] = changed }
    }

    /// Leaves the volumes and templates that an account has in these groups to the groups.
    mutating func disown(by account: AccountID, in groups: [GroupID], at index: LogIndex) {
        func isLeft(_ owner: AccountID?, _ group: GroupID?) -> Bool { owner == account && group.map(groups.contains) == true }
        for var volume in volumes.values.filter({ isLeft($0.owner, $0.group) }) {
            volume.owner = nil
            store(volume, at: index)
        }
        for var template in templates.values.filter({ isLeft($0.owner, $0.group) }) {
            template.owner = nil
            store(template, at: index)
        }
    }
}

/// The other subjects, as the storage reads them.
struct StorageSurroundings {
    let servers: ServerTable
    let machines: MachineTable
    let accounts: AccountTable
}
