import PoolModel

/// The storage jobs that have not ended, with indexes of their servers and of the volumes that they read.
struct StorageJobTable: Sendable {
    private(set) var all: [TaskID: StorageJob] = [:]
    private var byServer: [ServerID: Set<TaskID>] = [:]
    /// The jobs that no server can do now.
    private var waiting: Set<TaskID> = []
    /// By the volumes from which content is copied, also in later steps.
    private var readers: [VolumeID: Set<TaskID>] = [:]
    /// The jobs that empty the bin of each repository.
    private var emptying: [RepositoryID: Set<TaskID>] = [:]

    func on(_ server: ServerID) -> [TaskID] { (byServer[server] ?? []).sorted() }
    func count(on server: ServerID) -> Int { byServer[server]?.count ?? 0 }
    var unassigned: [TaskID] { waiting.sorted() }
    func reading(_ volume: VolumeID) -> TaskID? { readers[volume]?.min() }
    func emptyingBin(of repository: RepositoryID) -> TaskID? { emptying[repository]?.min() }

    mutating func store(_ job: StorageJob) {
        remove(job.id)
        all[job.id] = job
        if let server = job.server { byServer[server, default: []].insert(job.id) } else { waiting.insert(job.id) }
        for source in job.sources { readers[source, default: []].insert(job.id) }
        if case .emptyBin(let repository) = job.subject { emptying[repository, default: []].insert(job.id) }
    }

    mutating func remove(_ id: TaskID) {
        guard let job = all.removeValue(forKey: id) else { return }
        waiting.remove(id)
        if let server = job.server { byServer.remove(id, at: server) }
        for source in job.sources { readers.remove(id, at: source) }
        if case .emptyBin(let repository) = job.subject { emptying.remove(id, at: repository) }
    }

    /// The first index that differs from the other table's, as a sentence. For tests and simulation.
    func difference(from other: StorageJobTable) -> String? {
        byServer == other.byServer && waiting == other.waiting && readers == other.readers && emptying == other.emptying
            ? nil : "The lookup tables for storage jobs do not match the jobs."
    }
}

extension StorageJob {
    /// The present step and the later ones.
    var subjects: [StorageJobSubject] { [subject] + nextSubjects }

    /// The volumes from which it copies content. Nobody uses the copies of a job that has failed.
    fileprivate var sources: [VolumeID] { failure == nil ? subjects.compactMap(\.source) : [] }
}

extension StorageJobSubject {
    /// The volume from which content is copied.
    var source: VolumeID? {
        switch self {
        case .make(_, .copy(.numbered(let source), _)), .make(_, .imported(.numbered(let source), _)): source
        case .make(_, .exported(let recipe)): recipe.readsOriginal ? recipe.disks.first?.volume : nil
        case .restoreMemory(let source): source
        case .move(let step): step.source
        case .make, .prepare, .takeOver, .emptyBin, .resize, .delete: nil
        }
    }

    /// The volume that changes.
    var volume: VolumeID? {
        switch self {
        case .make(let volume, _), .resize(let volume, _), .delete(let volume): volume
        case .restoreMemory: nil
        case .move(let step): step.volume
        case .prepare, .takeOver, .emptyBin: nil
        }
    }

    /// The repository, if the step is about a whole one.
    var repository: RepositoryID? {
        switch self {
        case .prepare(let repository), .takeOver(let repository), .emptyBin(let repository): repository
        case .restoreMemory: nil
        case .make, .resize, .delete, .move: nil
        }
    }
}

extension Dictionary where Value == Set<TaskID> {
    /// Removes a job from the set at `key`. Removes the set too if it is empty then.
    fileprivate mutating func remove(_ id: TaskID, at key: Key) {
        self[key]?.remove(id)
        if self[key]?.isEmpty == true { self[key] = nil }
    }
}
