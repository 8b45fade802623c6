package import PoolModel

/// The targets that store backups. Each target is one repository of restic.
///
/// Each call runs on a thread of its own, and ends when its task is cancelled or when the target stops answering. No program of the call
/// runs after it has returned. Backups to one target may run at the same time, from any servers. The calls marked *exclusive* and the
/// backups exclude each other: the later one fails with `locked`. The calls that only read need no lock and no right to write.
package protocol BackupStorePort: Sendable {
    /// Opens the target with its key. If the target has no repository and `mayCreate` is true, the call creates one.
    ///
    /// Two servers must never create the same repository at the same time.
    func open(_ target: BackupAccess, mayCreate: Bool) async throws(BackupError) -> OpenedTarget

    /// Makes the pool the owner of a target that has none, and returns the owner. The caller must know that the repository is there.
    ///
    /// - Parameter takesOver: also replaces another owner. The call then gives that pool's jobs up to 45 seconds to end.
    func claim(_ target: BackupAccess, for pool: PoolID, takesOver: Bool) async throws(BackupError) -> PoolID

    /// Returns the public keys that an SFTP server shows now, as lines of the form `ssh-ed25519 AAAA…`.
    func hostKeys(of address: String) async throws(BackupError) -> [String]

    /// Stores one complete backup. It reads only the pieces whose stamps differ from those in the subject's newest backup at this target,
    /// and a thirtieth of the others for the audit.
    ///
    /// - Parameter progress: called at most once a second, with the finished part from 0 to 1,000.
    func backUp(
        _ content: BackupContent, to target: BackupAccess, progress: @escaping @Sendable (Int) -> Void
    ) async throws(BackupError) -> BackupReceipt

    /// Lists the backups, sorted by subject and then by `sequence`. Snapshots that other programs have stored are left out.
    ///
    /// - Parameter subject: nil for all subjects.
    func list(_ target: BackupAccess, subject: UniqueIdentifier?) async throws(BackupError) -> [StoredBackup]

    /// Records at the target that these backups may lack a write, or may not show one moment. Each later list says so, in any pool.
    func markAsDoubtful(_ backups: [String], in target: BackupAccess) async throws(BackupError)

    /// Reads the data of backups from the target, and throws if any of it is missing or wrong. No cache helps.
    func verify(_ backups: [UnreadBackup], in target: BackupAccess) async throws(BackupError)

    /// Makes `key` the password of the target, and ends the former one. It can be repeated with the same arguments. *Exclusive.*
    func changeKey(of target: BackupAccess, to key: String) async throws(BackupError)

    /// Reads a small file of `BackupContent.files`. Its bytes come from outside: check them like any other input.
    func file(_ name: String, of backup: String, in target: BackupAccess) async throws(BackupError) -> [UInt8]

    /// Lists a folder on the disks of a backup. A path begins with the name of a volume, and the empty path lists the volumes.
    ///
    /// - Parameter backup: all 64 digits.
    func guestFolder(at path: [String], of backup: String, in target: BackupAccess) async throws(BackupError) -> GuestFolder

    /// Finds a regular file in the same way.
    func guestFile(at path: [String], of backup: String, in target: BackupAccess) async throws(BackupError) -> GuestFile

    /// Writes a disk into an existing file or device of at least the disk's size, and syncs it. A missing or damaged piece is an error.
    /// After an error the content of `path` is incomplete.
    ///
    /// - Parameters:
    ///   - bytes: the size that the caller expects, from `StoredBackup.disks`. Another size in the manifest is an error.
    ///   - isZeroed: whether `path` reads as zeros now. The call then writes no zeros, and a sparse file stays sparse.
    ///   - usesCache: whether this server's cache may replace files of the target.
    /// - Returns: the `CapturedImage.sectorBytes` of the disk. Nil if the backup does not record it, as those of release 0.1.0.
    @discardableResult
    func restore(
        disk: String, bytes: Int64, of backup: String, in target: BackupAccess, into path: String, isZeroed: Bool, usesCache: Bool,
        pace: any WritePace, progress: @escaping @Sendable (Int) -> Void
    ) async throws(BackupError) -> Int?

    /// Restores all readable pieces of a disk into a file or device of zeros. Returns the numbers of the other pieces, in order.
    func salvage(
        _ source: BackupSource, in target: BackupAccess, into path: String, pace: any WritePace,
        progress: @escaping @Sendable (Int) -> Void
    ) async throws(BackupError) -> [Int]

    /// Deletes backups. Identifiers that the target does not have are ignored. Only `prune` frees their space. *Exclusive.*
    func forget(_ backups: [String], in target: BackupAccess) async throws(BackupError)

    /// Frees the space that no backup uses. *Exclusive.*
    func prune(_ target: BackupAccess) async throws(BackupError)

    /// Checks the structure of the repository, and reads a part of its data. Returns nil if it finds no fault.
    ///
    /// - Parameter part: part `number` of `count` equal parts, from 1. Nil checks only the structure.
    func check(_ target: BackupAccess, part: (number: Int, count: Int)?) async throws(BackupError) -> TargetDamage?

    /// Keeps all data that can be read, and lets later backups store the rest again. *Exclusive.*
    func repair(_ damage: TargetDamage, in target: BackupAccess) async throws(BackupError)

    /// The backups that need data which the target's index does not have. Only a repair takes damaged data out of the index.
    func incompleteBackups(in target: BackupAccess) async throws(BackupError) -> [String]

    /// Removes the locks of dead programs of this server, and those that nobody has renewed for 30 minutes.
    func unlock(_ target: BackupAccess) async throws(BackupError)

    /// Locks each object of an S3 target again for the bucket's default retention, because new backups share old objects.
    ///
    /// - Returns: nil if the target is no bucket with a default retention.
    func extendLocks(_ target: BackupAccess) async throws(BackupError) -> ObjectLock?
}

/// A backup that nobody has read yet.
package struct UnreadBackup: Hashable, Sendable {
    package let id: String
    /// A verified backup of the same subject. The files that are the same there need no reading.
    package var base: String?

    package init(id: String, base: String?) {
        self.id = id
        self.base = base
    }
}

/// The faults that a check has found.
package struct TargetDamage: Hashable, Sendable {
    /// The identifiers of restic's data files that are missing or wrong.
    package let packs: [String]
    /// Whether the check has read its whole part, and all of that data was sound. Backups may still lack data.
    package let isRestSound: Bool

    package init(packs: [String], isRestSound: Bool) {
        self.packs = packs
        self.isRestSound = isRestSound
    }
}

/// A target that has answered, and has accepted the key.
package struct OpenedTarget: Hashable, Sendable {
    /// The identity of the repository: 64 hexadecimal digits. Two addresses with one identity are the same target.
    package var identity: String
    /// Nil unless the address is a folder.
    package var folder: BackupFolder?
    /// Whether this call has created the repository.
    package var isNew: Bool
    /// Nil unless the target is a bucket with a default retention.
    package var objectLock: ObjectLock?

    package init(identity: String, isNew: Bool, objectLock: ObjectLock? = nil) {
        self.identity = identity
        self.isNew = isNew
        self.objectLock = objectLock
    }
}

/// The default retention of an S3 bucket.
package struct ObjectLock: Hashable, Sendable {
    package var days: Int
    /// True for the mode `COMPLIANCE`. In the mode `GOVERNANCE`, credentials with a special right can delete locked objects.
    package var isStrict: Bool

    package init(days: Int, isStrict: Bool) {
        self.days = days
        self.isStrict = isStrict
    }
}

/// The thing that a backup saves.
package struct BackupSubject: Hashable, Sendable {
    package enum Kind: String, Hashable, Sendable {
        case machine, pool, disk
    }

    package var kind: Kind
    /// The identifier of the machine, the pool or the disk.
    package var identifier: UniqueIdentifier
    package var name: String
    /// Facts that a list shows, such as the group, the plan and the consistency. At most 32, with 1,024 bytes each.
    package var labels: [String: String]

    package init(kind: Kind, identifier: UniqueIdentifier, name: String, labels: [String: String] = [:]) {
        self.kind = kind
        self.identifier = identifier
        self.name = name
        self.labels = labels
    }
}

/// Everything that one backup stores. Disks and files share their names: 1 to 80 of `[A-Za-z0-9._-]`, with no dot at the beginning.
package struct BackupContent: Sendable {
    /// The limit for all `files` together, in bytes.
    package static let fileBytes = 256 * 1_024 * 1_024

    package var subject: BackupSubject
    /// The moment that the disks show.
    package var time: PoolTime
    /// Small files by name, such as `vm.cfg`. The name `manifest.json` is reserved.
    package var files: [String: [UInt8]]
    /// The disks of a machine, or the ISO files and templates of a pool. At most 1,000.
    package var disks: [BackupImage]
    /// Whether all pieces are read, for an operator, or because the target may lack some of the former backup. That audits them all.
    package var readsAll = false

    package init(subject: BackupSubject, time: PoolTime, files: [String: [UInt8]], disks: [BackupImage]) {
        self.subject = subject
        self.time = time
        self.files = files
        self.disks = disks
    }
}

/// A file or device that does not change during the backup.
package struct BackupImage: Sendable {
    /// The size of each piece but the last one.
    package static let pieceBytes: Int64 = 4 * 1_024 * 1_024

    /// The name in the backup, such as `xvda`.
    package var name: String
    package var path: String
    package var bytes: Int64
    /// One value for each piece: 0 for a hole, or else a positive number, such as the time of its last change. The same name, position
    /// and stamp must mean the same bytes in all backups of a subject. In doubt, use a new stamp.
    package var stamps: [Int64]
    /// The only pieces that may differ from this disk in a former backup. If that is the newest backup, the others keep its stamps.
    package var changes: (since: String, pieces: PieceRuns)?
    /// The `Volume.lineage` of a disk of the pool.
    package var lineage: UniqueIdentifier?
    /// If it is set, the backup reads this image instead of `path`. No backup is stored unless its `confirm` succeeds.
    package private(set) var captured: (any CapturedImage)?

    package init(name: String, path: String, bytes: Int64, stamps: [Int64]) {
        self.name = name
        self.path = path
        self.bytes = bytes
        self.stamps = stamps
    }

    /// An image whose pieces all have one stamp, such as an ISO file.
    package init(name: String, path: String, bytes: Int64, stamp: Int64) {
        self.init(name: name, path: path, bytes: bytes, stamps: Array(repeating: stamp, count: Self.pieces(in: bytes)))
    }

    package init(name: String, captured: any CapturedImage) {
        self.init(name: name, path: captured.path, bytes: captured.bytes, stamps: captured.stamps)
        self.captured = captured
    }

    package static func pieces(in bytes: Int64) -> Int { Int((bytes + pieceBytes - 1) / pieceBytes) }
}

/// A backup, as the list of a target has it. All of it comes from outside: only its form is checked.
package struct StoredBackup: Hashable, Sendable {
    package struct Disk: Hashable, Sendable {
        package var name: String
        package var bytes: Int64
        /// The bytes of the pieces that are no holes, from 0 to `bytes`. A restore writes at most so much.
        package var dataBytes: Int64
        /// The `Volume.lineage`. Nil for a disk that was no volume, and in the backups of release 0.1.0.
        package var lineage: UniqueIdentifier?

        package init(name: String, bytes: Int64, dataBytes: Int64 = 0) {
            self.name = name
            self.bytes = bytes
            self.dataBytes = max(0, min(dataBytes, bytes))
        }
    }

    /// The identifier of restic's snapshot: 64 hexadecimal digits. The calls accept its first 8 digits too.
    package var id: String
    package var subject: BackupSubject
    package var time: PoolTime
    /// Counts the subject's backups at this target, from 1. It gives their order, also if a clock was wrong.
    package var sequence: Int64
    package var disks: [Disk]
    /// Whether the target has a mark which says that the backup may lack a write, or may not show one moment.
    package var isDoubtful: Bool = false

    package init(id: String, subject: BackupSubject, time: PoolTime, sequence: Int64, disks: [Disk]) {
        self.id = id
        self.subject = subject
        self.time = time
        self.sequence = sequence
        self.disks = disks
    }
}

/// The result of a good backup.
package struct BackupReceipt: Hashable, Sendable {
    package var backup: StoredBackup
    /// The bytes that were read from the images.
    package var readBytes: Int64
    /// The bytes that the target did not have yet, before compression.
    package var addedBytes: Int64
    /// Whether the audit has found a piece that changed without a new stamp. This backup has then read all pieces, so it is good. Earlier
    /// backups may be wrong. The caller alerts, and discards its stamps.
    package var hadWrongStamps: Bool
    /// The earlier backups that may lack such a change. The target has their marks.
    package var doubted: [String] = []
    /// The time of the last backup that certainly lacked none. Nil unless there were wrong stamps.
    package var doubtedSince: PoolTime?

    package init(backup: StoredBackup, readBytes: Int64, addedBytes: Int64, hadWrongStamps: Bool) {
        self.backup = backup
        self.readBytes = readBytes
        self.addedBytes = addedBytes
        self.hadWrongStamps = hadWrongStamps
    }
}

/// An error of a target.
package struct BackupError: Error, Hashable, Sendable {
    package enum Kind: Hashable, Sendable {
        /// The address, a name or a credential has a wrong form.
        case invalid
        /// The target does not answer, or has stopped answering.
        case unreachable
        /// The target refuses the credentials, or the right to write.
        case denied
        /// The SSH key or the certificate of the target is not the expected one.
        case untrusted
        /// The address has no repository. A folder may not be mounted.
        case noRepository
        /// The folder is no place for a new repository.
        case unfit
        case wrongKey
        /// The clocks of this server and the target differ too much.
        case wrongClock
        case targetFull
        /// Another program has a lock, or has left one.
        case locked
        /// The target has no such backup, or the backup has no such disk or file.
        case notFound
        /// The guest's volumes have nothing of the wanted kind at this path.
        case noSuchPath
        /// The guest's data cannot be read within the limits. The backup may be sound.
        case unreadable
        /// Data at the target is missing or wrong.
        case damaged
        /// The destination of a restore has no space.
        case destinationFull
        /// This server cannot read an image, write a destination, or run restic.
        case local
        case cancelled
        case other
    }

    package let kind: Kind
    /// The cause in the words of restic or the system: one line of at most 300 bytes, without secrets. It may be empty.
    package let detail: String

    package init(_ kind: Kind, _ detail: String = "") {
        self.kind = kind
        self.detail = detail
    }
}

extension BackupStorePort {
    /// Tries once more without the locks of dead programs.
    package func unlocking<Value>(_ target: BackupAccess, _ work: () async throws(BackupError) -> Value) async throws(BackupError) -> Value
    {
        do { return try await work() } catch { guard error.kind == .locked else { throw error } }
        try await unlock(target)
        return try await work()
    }
}
