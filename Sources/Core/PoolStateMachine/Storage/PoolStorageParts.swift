package import PoolModel

/// The managed storage as the content of a snapshot. All lists are sorted by number.
package struct PoolStorageParts: Hashable, Sendable {
    package var repositories: [Repository] = []
    package var volumes: [Volume] = []
    package var templates: [Template] = []
    package var snapshots: [MachineSnapshot] = []
    package var jobs: [StorageJob] = []
    package var claims: [VirtualMachineID: [DiskClaim]] = [:]
    package var migrations: [DiskMigration] = []
    package var nextVolume: UInt64 = 1

    package init() {}
}

extension PoolStorage {
    func parts(in slice: StateSlice) -> PoolStorageParts {
        let content = content
        var parts = PoolStorageParts()
        parts.repositories = slice.of(content.repositories)
        if slice.round != nil { parts.repositories = parts.repositories.map(\.withoutSecrets) }
        parts.volumes = content.volumes.values(in: slice)
        parts.templates = slice.of(content.templates)
        parts.snapshots = slice.of(content.snapshots.all)
        parts.jobs = slice.of(content.jobs.all)
        parts.migrations = content.migrations
        parts.nextVolume = content.nextVolume
        return parts
    }

    init(restoring parts: PoolStorageParts) throws(PoolStateRestoringError) {
        var content = Content()
        content.nextVolume = parts.nextVolume
        content.migrations = parts.migrations
        for repository in parts.repositories { content.repositories[repository.id] = repository }
        for volume in parts.volumes {
            guard let repository = content.repositories[volume.repository], volume.id.number < parts.nextVolume,
                content.volumes[volume.id] == nil, content.volumes.named(volume.name) == nil
            else {
                throw PoolStateRestoringError(
                    message: "The record of volume \"\(volume.name)\" is invalid or appears twice.")
            }
            content.volumes.insert(volume, at: repository.place.path(of: volume.file))
        }
        for template in parts.templates { content.templates[template.id] = template }
        for snapshot in parts.snapshots { content.snapshots.store(snapshot) }
        for job in parts.jobs { content.jobs.store(job) }
        self.init(content)
    }

    /// The first difference between the indexes, as a sentence. For tests and simulation.
    func difference(from other: PoolStorage) -> String? {
        content.volumes.difference(from: other.content.volumes) ?? content.jobs.difference(from: other.content.jobs)
            ?? content.snapshots.difference(from: other.content.snapshots)
    }
}
