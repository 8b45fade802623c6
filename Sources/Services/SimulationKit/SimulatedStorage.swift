import PoolStateMachine
import PoolModel

/// The files of the repository that all simulated servers share. They survive every fault.
struct SimulatedStorage {
    /// The content of a volume, under its final name or as a draft.
    struct File: Hashable {
        /// The task that made it.
        let job: TaskID
        /// The volume that its note names. Nil for a file that no pool has made.
        var volume: UniqueIdentifier?
        var size: Mebibytes
        var isComplete = false
    }

    struct Draft: Hashable {
        let path: String
        let attempt: StorageAttempt
    }

    /// Nil until a server has marked the storage as a repository.
    var identity: UniqueIdentifier?
    /// The volumes, by their paths.
    private(set) var files: [String: File] = [:]
    private(set) var drafts: [Draft: File] = [:]
    /// The files that the pool must never change: those that it did not make, and those that have come back from a backup.
    private(set) var foreign: [String: File] = [:]
    /// The volumes whose files a backup has replaced or taken away.
    private(set) var lost: Set<UniqueIdentifier> = []
    private var backup: [String: File]?

    // MARK: Faults

    /// Sometimes puts a file where a client may want a volume, and sometimes takes the repository back in time.
    mutating func disturb(_ place: RepositoryPlace, _ millionths: Int, known: VolumeTable, _ random: inout SplitMix64) {
        guard random.happens(millionths) else { return }
        guard random.below(2) == 0 else { return travel(known: Set(known.values.map(\.label.identity))) }
        let name = "\(random.below(2) == 0 ? "disk" : "copy")\(random.below(6))"
        plant(at: place.path(of: place.kind.hasFiles ? "disks/\(name).img" : name))
    }

    private mutating func plant(at path: String) {
        guard files[path] == nil else { return }
        files[path] = File(job: TaskID(0), size: Mebibytes(1), isComplete: true)
        foreign[path] = files[path]
    }

    /// Makes a backup, or takes the volumes back to the time of the last one.
    ///
    /// - Parameter known: the volumes of the pool.
    private mutating func travel(known: Set<UniqueIdentifier>) {
        guard let former = backup else {
            backup = files
            return
        }
        for (path, file) in files where former[path] != file { if let volume = file.volume { lost.insert(volume) } }
        // A volume that is being deleted may come back or not, so its file stays as it is.
        let returning = former.filter { path, file in files[path]?.volume == file.volume || !(file.volume.map(known.contains) ?? false) }
        files = returning
        foreign = files.filter { !($0.value.volume.map(known.contains) ?? false) }
        backup = nil
    }

    /// A sentence about a foreign file that has changed. Nil if there is none.
    var touchedFile: String? {
        foreign.keys.sorted().first { files[$0] != foreign[$0] }.map { "The foreign file \($0) was changed or deleted." }
    }

    // MARK: Steps of a new volume

    /// Deletes the drafts of the task's former attempts.
    ///
    /// - Parameter forgets: a planted bug. The drafts stay.
    /// - Returns: the size of the volume if one of these attempts has finished it.
    mutating func begin(_ place: VolumePlace, as attempt: StorageAttempt, forgets: Bool) -> StorageOperationResult? {
        let path = place.path
        if !forgets { discard(path, of: attempt.job) }
        if let file = files[path] {
            return file.job == attempt.job && file.volume == place.label.identity
                ? .done(Self.findings(file, at: path)) : .failed(cause: .foreign("\(path) exists already. Choose another name."))
        }

        return nil
    }

    mutating func write(_ place: VolumePlace, as attempt: StorageAttempt, size: Mebibytes, isComplete: Bool) {
        drafts[Draft(path: place.path, attempt: attempt)] = File(
            job: attempt.job, volume: place.label.identity, size: size, isComplete: isComplete)
    }

    /// Gives a draft its final name. It never replaces another file.
    mutating func publish(_ path: String, as attempt: StorageAttempt) -> StorageOperationResult {
        guard let draft = drafts.removeValue(forKey: Draft(path: path, attempt: attempt)), files[path] == nil else {
            return .failed(cause: .foreign("The draft of \(path) has disappeared. Try again."))
        }
        files[path] = draft
        return .done(Self.findings(draft, at: path))
    }

    /// Each package has a disk and a CD.
    private static func findings(_ file: File, at path: String) -> StorageFindings {
        var members = ["disk", "cd"].map { PackageMember(name: $0, format: .raw, length: 1, size: Mebibytes(100)) }
        (members[0].isPacked, members[1].isCD) = (true, true)
        return StorageFindings(size: file.size, contents: path.contains("machine.ova") ? PackageContents(members: members) : nil)
    }

    mutating func discard(_ path: String, of job: TaskID) {
        for draft in drafts.keys where draft.path == path && draft.attempt.job == job { drafts[draft] = nil }
    }

    // MARK: Other operations

    mutating func grow(_ place: VolumePlace, to size: Mebibytes) -> StorageOperationResult {
        let path = place.path
        guard let file = files[path], file.volume == place.label.identity else {
            return .failed(cause: .foreign("\(path) is missing. Look at the storage."))
        }
        files[path]?.size = max(file.size, size)
        return .done(StorageFindings(size: max(file.size, size)))
    }

    /// - Parameter trustsName: a planted bug. The note is not read.
    mutating func delete(_ place: VolumePlace, trustsName: Bool) -> StorageOperationResult {
        // A snapshot that has failed does not wait for a server that removes its drafts.
        if place.label.kind == .snapshot { drafts = drafts.filter { $0.key.path != place.path } }
        if trustsName || files[place.path]?.volume == place.label.identity { files[place.path] = nil }
        return .done(StorageFindings(isFileKept: files[place.path] != nil))
    }
}

/// One storage operation in an agent's process. It goes on step by step, and the process or its server can die between two steps.
struct SimulatedStorageWork {
    let operation: StorageOperation
    /// The number of finished steps.
    var steps = 0
    var isCancelled = false
}

extension StorageOperation {
    /// The place and the size of the new volume. Nil if the operation makes none, or has a simulation of its own.
    var product: (place: VolumePlace, size: Mebibytes)? {
        switch self {
        case .create(let place, let size), .copy(let place, _, let size): (place, size)
        case .receive(let place, _, let bytes, _, _): (place, Mebibytes(Int(bytes >> 20)))
        case .download(let place, _, _, _), .restore(let place, _): (place, Mebibytes(1))
        case .backup: nil
        case .fetch(let place, let source, _): (place, source.size)
        case .keepMemory(let place, _): (place, Mebibytes(1))
        case .restoreMemory: nil
        case .export(let place, let disks, _): (place, disks.reduce(.zero) { $0 + $1.size })
        case .importDisk(let place, _, let member, _): (place, member.size)
        case .prepare, .takeOver, .emptyBin, .adopt, .resize, .delete, .release, .move, .snapshot: nil
        }
    }
}
