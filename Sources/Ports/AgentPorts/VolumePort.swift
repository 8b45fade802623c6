package import PoolModel

/// The storage of this server that has the disks of virtual machines.
package protocol VolumePort: StorageConnectionPort {
    /// Gives a volume its device on this server, if its kind needs that. It can be repeated.
    func activate(_ volume: VolumePlace, for use: VolumeUse) async throws(VolumeError)

    /// Names the paths of all volumes that this server needs. Other devices go away once nothing has them open. Returns at once.
    func keepActive(_ paths: Set<String>, in places: [RepositoryPlace])

    /// Returns those repositories that this server sees now, by identity. The call ends within a few seconds, also if a file server does
    /// not answer.
    func sightings(of places: [RepositoryPlace]) async -> [RepositorySighting]

    /// Like `sightings`, for periodic reports. Local storage whose look is slow may repeat its last answer for a minute.
    func recentSightings(of places: [RepositoryPlace]) async -> [RepositorySighting]

    /// The identities of those repositories that `sightings` has seen, and that have not answered it for some seconds since.
    func silent(among places: [RepositoryPlace]) -> [UniqueIdentifier]

    /// Carries out an operation to its end, or until its task is cancelled. Many operations may run at the same time, but never two
    /// attempts of one job. No other server works on the job either, unless this one was declared dead by mistake.
    ///
    /// - Parameter progress: called at most once a second, with the finished part from 0 to 1,000.
    func perform(
        _ operation: StorageOperation, as attempt: StorageAttempt, progress: @escaping @Sendable (Int) -> Void
    ) async -> StorageOperationResult

    /// Lets uploads continue in the next run of the agent, although their tasks are cancelled now. The agent is about to end.
    func keepUploads()

    /// The number of bytes that have arrived for an upload. Nil if this server expects no such upload.
    func received(for job: TaskID) async -> Int64?

    /// Appends bytes to an upload. `offset` must be the number of bytes that have arrived. Returns the new number.
    func receive(_ bytes: [UInt8], at offset: Int64, for job: TaskID) async throws(VolumeError) -> Int64

    /// Reads exactly `count` bytes of the file of an export. The call ends within a minute.
    ///
    /// - Throws: an error if the file is missing or shorter, or if its note names another volume.
    func read(_ count: Int, at offset: Int64, of file: VolumePlace) async throws(VolumeError) -> [UInt8]

    /// Lists the files of a repository, with those that the pool does not know. At most 100,000.
    func files(in place: RepositoryPlace) async throws(VolumeError) -> [StoredFile]

    /// Lists the files of a repository together with everything that cannot be a volume.
    func survey(of place: RepositoryPlace) async throws(VolumeError) -> RepositorySurvey

    /// Reads small text files of a repository. Files that are missing, too large or links are left out.
    /// The text of an ISO file is its title.
    func texts(of files: [String], in place: RepositoryPlace) async throws(VolumeError) -> [String: String]

    /// Returns those of the files that certainly do not exist. The call ends within a few seconds. If the storage does not answer, nothing
    /// is missing.
    func missing(among files: [String], in place: RepositoryPlace) async -> Set<String>

    /// Lists the pool's deleted volumes, the newest first.
    func bin(of place: RepositoryPlace) async throws(VolumeError) -> [BinEntry]

    /// Reads the descriptions that a repository has of machines, templates and volumes, by their names.
    func descriptions(in place: RepositoryPlace) async throws(VolumeError) -> [String: String]

    /// Writes descriptions to the disk. A nil text deletes one. Names have only `[a-z0-9.-]`.
    func store(_ descriptions: [String: String?], in place: RepositoryPlace) async throws(VolumeError)

    /// Writes a block to a repository, and reads it back past this server's cache. Storage that is stalled may still hold the
    /// writes of a fenced server.
    ///
    /// - Throws: an error if the storage does not answer within a minute, or answers wrongly.
    func probe(_ place: RepositoryPlace) async throws(VolumeError)

    /// Finds out where absolute paths lead on this server. Paths that lead nowhere are left out.
    ///
    /// - Throws: an error if it cannot tell, for example because a file server does not answer.
    func targets(of paths: [String], on server: ServerID) async throws(VolumeError) -> [String: DiskTarget]
}

// Storage that only tests use needs none of these.
extension VolumePort {
    package func keepUploads() {}

    package func activate(_ volume: VolumePlace, for use: VolumeUse) async throws(VolumeError) {}

    package func keepActive(_ paths: Set<String>, in places: [RepositoryPlace]) {}

    package func read(_ count: Int, at offset: Int64, of file: VolumePlace) async throws(VolumeError) -> [UInt8] {
        throw VolumeError(.other, "This server does not manage storage. Use another server.")
    }

    package func probe(_ place: RepositoryPlace) async throws(VolumeError) {}

    package func bin(of place: RepositoryPlace) async throws(VolumeError) -> [BinEntry] { [] }

    package func descriptions(in place: RepositoryPlace) async throws(VolumeError) -> [String: String] { [:] }

    package func store(_ descriptions: [String: String?], in place: RepositoryPlace) async throws(VolumeError) {}

    package func targets(of paths: [String], on server: ServerID) async throws(VolumeError) -> [String: DiskTarget] { [:] }

    package func survey(of place: RepositoryPlace) async throws(VolumeError) -> RepositorySurvey {
        RepositorySurvey(files: try await files(in: place))
    }

    package func texts(of files: [String], in place: RepositoryPlace) async throws(VolumeError) -> [String: String] { [:] }
    package func missing(among files: [String], in place: RepositoryPlace) async -> Set<String> { [] }
}

/// The purpose for which a server activates a volume.
package enum VolumeUse: Hashable, Sendable {
    /// This server becomes the only writer. Storage that can bar former writers does that first.
    case start
    /// This server will write, and another one may still do so: the source of a migration, or a guest that shares the disk.
    case migrationTarget
    /// The only writer goes on without a word of the pool. Storage that has barred it refuses that.
    case reboot
    case read
}

/// The content of a repository that the pool did not make.
package struct RepositorySurvey: Hashable, Sendable {
    package var files: [StoredFile]
    /// The files that cannot be volumes, and the folders that were not read. At most 1,000.
    package var unusable: [UnusableFile]
    /// Whether there are more files than the limit.
    package var isCut: Bool

    package init(files: [StoredFile], unusable: [UnusableFile] = [], isCut: Bool = false) {
        self.files = files
        self.unusable = unusable
        self.isCut = isCut
    }
}

/// A file or folder that the survey of a repository has left out.
package struct UnusableFile: Hashable, Sendable {
    /// The reason why the survey has left it out.
    package enum Fault: Hashable, Sendable {
        case link
        /// A device, a pipe or a socket.
        case special
        /// The name is too long, or has control characters.
        case badName
        case unreadableFolder
        case deepFolder
        /// A folder that is a repository of its own.
        case repository
    }

    /// The path in the repository. Control characters are replaced.
    package var path: String
    package var fault: Fault

    package init(path: String, fault: Fault) {
        self.path = path
        self.fault = fault
    }
}

/// A file in a repository.
package struct StoredFile: Hashable, Sendable {
    /// The path within the repository.
    package let file: String
    package let bytes: Int64
    /// The space that the file takes. It is less than `bytes` if the file has holes.
    package let allocatedBytes: Int64
    /// The time of the last change, as the file system has it. Nil if the storage does not tell.
    package let changed: PoolTime?
    /// The volume that the file's note names. Nil if no pool has made or adopted the file.
    package var label: VolumeLabel?
    /// Nil unless the file has no note, and begins like a disk image that is not raw.
    package var format: PackageMember.Format?
    /// Whether the file has no note, and is shorter than its partition table or its file system.
    package var isCut = false
    /// The path of a file with later changes of this disk. Nil for a file with a note.
    package var snapshot: String?

    package init(file: String, bytes: Int64, allocatedBytes: Int64, changed: PoolTime?) {
        self.file = file
        self.bytes = bytes
        self.allocatedBytes = allocatedBytes
        self.changed = changed
    }
}

/// A deleted volume in the bin of a repository.
package struct BinEntry: Hashable, Sendable {
    /// Its name in the bin. No other entry has it.
    package let entry: String
    package let label: VolumeLabel
    package let bytes: Int64
    package let allocatedBytes: Int64
    package let deleted: PoolTime

    package init(entry: String, label: VolumeLabel, bytes: Int64, allocatedBytes: Int64, deleted: PoolTime) {
        self.entry = entry
        self.label = label
        self.bytes = bytes
        self.allocatedBytes = allocatedBytes
        self.deleted = deleted
    }
}

/// The file or block device to which a path leads.
package struct DiskTarget: Hashable, Sendable {
    /// All names under which servers may know it, sorted.
    package var parts: [DiskPart] = []
    /// The repository that has the file, if there is one.
    package var repository: UniqueIdentifier?
    /// The path within that repository, or else the file's own name. Nil for a device without a file behind it.
    package var file: String?
    /// Whether the last component of the path is a symbolic link.
    package var isLink = false
    /// Whether it has hard links, or is a single file that was mounted here.
    package var hasOtherNames = false
    /// Whether another pool owns the repository.
    package var isOfOtherPool = false
    /// The volume of this pool that the file's note names.
    package var volume: UniqueIdentifier?

    package init() {}
}

/// An error of the storage. `message` has one sentence with the cause, and one with the advice.
package struct VolumeError: Error, Hashable, Sendable {
    package enum Kind: Hashable, Sendable {
        /// The upload does not exist on this server.
        case unknownUpload
        /// The bytes do not begin where the upload ended.
        case wrongOffset(expected: Int64)
        case full
        /// Another computer does not answer, or is busy. A later attempt may succeed.
        case interrupted
        /// This server sees an old copy of the repository, or cannot prove the contrary.
        case oldCopy
        case other
    }

    package let kind: Kind
    package let message: String
    /// Whether the cause is damage in a backup.
    package var blamesBackup = false

    package init(_ kind: Kind, _ message: String) {
        self.kind = kind
        self.message = message
    }
}

extension VolumePort {
    package func silent(among places: [RepositoryPlace]) -> [UniqueIdentifier] { [] }

    package func recentSightings(of places: [RepositoryPlace]) async -> [RepositorySighting] { await sightings(of: places) }
}
