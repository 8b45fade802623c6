package import PoolModel

// Repositories, volumes and templates. All readers see the repositories, because users choose one for a new volume.
extension PoolView {
    /// The repositories by name.
    package var repositories: [Repository] {
        visibility == .nothing ? [] : state.repositories.values.map(\.withoutSecrets).sorted { $0.name < $1.name }
    }

    package func repository(_ id: RepositoryID) -> Repository? { visibility == .nothing ? nil : state.repositories[id]?.withoutSecrets }
    package func repository(named name: RepositoryName) -> Repository? { repositories.first { $0.name == name } }

    /// The volumes in no order. They are not copied.
    package var volumes: LazyFilterSequence<Dictionary<VolumeID, Volume>.Values> {
        state.volumes.values.lazy.filter { [visibility] in visibility.sees($0) }
    }

    package func volume(_ id: VolumeID) -> Volume? { seen(state.volumes[id]) }
    package func volume(named name: VolumeName) -> Volume? { seen(state.volumes.named(name)) }

    private func seen(_ volume: Volume?) -> Volume? { volume.flatMap { visibility.sees($0) ? $0 : nil } }

    /// The templates by name.
    package var templates: [Template] { state.templates.values.filter(visibility.sees).sorted { $0.name < $1.name } }

    package func template(_ id: TemplateID) -> Template? { state.templates[id].flatMap { visibility.sees($0) ? $0 : nil } }
    package func template(named name: TemplateName) -> Template? { templates.first { $0.name == name } }

    /// The work of a task on the pool's storage. Nil if the task has ended, or is about something else.
    package func storageJob(_ id: TaskID) -> StorageJob? { task(id) == nil ? nil : state.storageJobs[id] }
}
