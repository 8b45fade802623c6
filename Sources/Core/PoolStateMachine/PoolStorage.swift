package import PoolModel

/// The storage that the pool manages: repositories, volumes, templates, and the work on them.
///
/// A copy of the pool's state copies only one reference for all of this, because the content is behind an array of one element.
struct PoolStorage: Sendable {
    struct Content: Sendable {
        var repositories: [RepositoryID: Repository] = [:]
        var volumes = VolumeTable()
        var templates: [TemplateID: Template] = [:]
        var jobs = StorageJobTable()
        var claims = DiskClaimTable()
        var nextVolume: UInt64 = 1
    }

    private var box: [Content]

    init(_ content: Content = Content()) { box = [content] }

    var content: Content { box[0] }

    /// Changes the content where it is stored. A copy of it would copy 100,000 volumes.
    mutating func change<Value>(_ body: (inout Content) -> Value) -> Value { body(&box[0]) }
}

extension PoolState {
    package var repositories: [RepositoryID: Repository] { storage.content.repositories }
    package var volumes: VolumeTable { storage.content.volumes }
    package var templates: [TemplateID: Template] { storage.content.templates }
    package var diskClaims: DiskClaimTable { storage.content.claims }
    /// The jobs that have not ended.
    package var storageJobs: [TaskID: StorageJob] { storage.content.jobs.all }

    /// The jobs that a server works on, by number.
    package func storageJobs(on server: ServerID) -> [StorageJob] {
        let jobs = storage.content.jobs
        return jobs.on(server).compactMap { jobs.all[$0] }
    }

    /// The path under which servers open a volume.
    package func path(of volume: Volume) -> String {
        repositories[volume.repository].map { $0.place.path(of: volume.file) } ?? volume.file
    }

    // MARK: Changing

    mutating func claim(_ claims: [DiskClaim], of id: VirtualMachineID, on server: ServerID) throws(Refused) -> CommandResult {
        try DiskUse(self).check(claims, of: try existing(id), on: server)
        storage.change { $0.claims.merge(claims, of: id) }
        return .none
    }

    mutating func insert(_ volume: Volume) {
        let path = path(of: volume)
        storage.change { $0.volumes.insert(volume, at: path) }
    }

    /// Stores a changed volume with the present index.
    mutating func store(_ volume: Volume) {
        var changed = volume
        changed.changedAt = appliedIndex
        storage.change { $0.volumes.replace(changed) }
    }

    mutating func remove(_ volume: Volume) {
        let path = path(of: volume)
        storage.change { $0.volumes.remove(volume.id, at: path) }
    }

    mutating func store(_ repository: Repository) {
        var changed = repository
        changed.changedAt = appliedIndex
        storage.change { $0.repositories[changed.id] = changed }
    }

    mutating func store(_ template: Template) {
        var changed = template
        changed.changedAt = appliedIndex
        storage.change { $0.templates[changed.id] = changed }
    }
}
