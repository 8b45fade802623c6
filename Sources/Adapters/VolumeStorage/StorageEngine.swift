import AgentPorts
import PoolModel

/// One kind of storage. A new kind is one more type with this protocol, and a line in `VolumeStorage.engine`.
///
/// All functions block, so `VolumeStorage` calls them on threads of their own. Each of them can be repeated after a crash at any point.
///
/// A volume is made in three steps: `begin`, `makeDraft` and `publish`. Only the last one gives it its name.
protocol StorageEngine: Sendable {
    var settings: VolumeStorageSettings { get }

    /// The extra time that a look at sound storage can take, before the storage counts as silent.
    var graceTime: Duration { get }

    /// Returns nil if this server does not see the repository now, or if another pool owns it.
    func look() throws(StorageStop) -> RepositorySighting?

    /// Marks the storage as a repository, unless it is one.
    ///
    /// - Returns: its identity, which may be another one than that of the place.
    func prepare(as attempt: StorageAttempt) throws(StorageStop) -> UniqueIdentifier

    /// Makes this pool the owner of the repository and of its bin.
    ///
    /// - Parameter isKnown: whether the storage must have the identity of the place.
    func takeOver(isKnown: Bool, as attempt: StorageAttempt) throws(StorageStop) -> UniqueIdentifier

    /// Deletes the drafts of earlier attempts.
    ///
    /// - Returns: the volume if one of these attempts has finished it.
    func begin(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings?

    /// Makes a draft of `bytes`, which reads as zeros.
    ///
    /// - Parameter original: a volume of this repository. The draft shares its blocks if the storage can do that. It keeps the
    ///   exact length of the original, unless `bytes` adds at least a mebibyte.
    func makeDraft(_ file: String, as attempt: StorageAttempt, bytes: Int64, sharing original: String?) throws(StorageStop) -> VolumeDraft

    /// Returns the path at which another program makes a draft of `bytes`. A folder has no file there yet, and a thin pool has a device that
    /// reads as zeros.
    func draftPath(_ file: String, as attempt: StorageAttempt, bytes: Int64) throws(StorageStop) -> String

    /// Gives a complete draft its final name. Never replaces anything.
    ///
    /// - Parameters:
    ///   - size: the draft is enlarged if its length, rounded up, is less.
    ///   - stop: checked at the last moment.
    func publish(
        _ volume: VolumePlace, as attempt: StorageAttempt, size: Mebibytes, digest: SHA256Digest?, _ stop: StopSign
    ) throws(StorageStop) -> StorageFindings

    /// Deletes the drafts of this attempt and of earlier ones.
    func discard(_ file: String, as attempt: StorageAttempt) throws(StorageStop)

    /// Whether a draft can share the blocks of its original.
    func canClone() throws(StorageStop) -> Bool

    /// Opens a complete volume for reading.
    func open(_ file: String) throws(StorageStop) -> OpenFile

    func note(of file: String) throws(StorageStop) -> VolumeNote?

    /// Takes over a file that was not made by the pool.
    func adopt(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings

    /// Makes a volume larger. Never makes it smaller.
    func grow(_ volume: VolumePlace, to size: Mebibytes, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings

    /// Moves a volume into the bin, and deletes its base. It may be missing.
    ///
    /// - Returns: false if a file stays, because its note does not name this pool and this volume.
    func delete(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> Bool

    /// Lists the volumes that this pool has deleted, in no order. Other files in the bin are never touched.
    func bin() throws(StorageStop) -> [BinEntry]

    /// Makes a draft that shares the content of a deleted volume.
    func makeDraft(_ file: String, as attempt: StorageAttempt, restoring entry: String) throws(StorageStop)

    /// Deletes one entry of the bin for good. It may be missing.
    func purge(_ entry: String) throws(StorageStop)

    /// Deletes the entries of the bin, the drafts and the bases whose time is over.
    ///
    /// - Parameter now: the pool's proven time. With nil, only the work that needs no time is done.
    func expire(at now: PoolTime?) throws(StorageStop)

    /// See `VolumePort.descriptions`.
    func descriptions() throws(StorageStop) -> [String: String]

    func store(_ descriptions: [String: String?]) throws(StorageStop)

    func survey() throws(StorageStop) -> RepositorySurvey

    /// Reads a small text. Returns nil if there is none, or if it has more than `limit` bytes.
    func text(of file: String, limit: Int) throws(StorageStop) -> [UInt8]?

    /// Returns those of the files that do not exist.
    func missing(among files: [String]) throws(StorageStop) -> Set<String>

    /// Refuses work if `bytes` more would leave too little space for running machines.
    func requireSpace(for bytes: Int64) throws(StorageStop)

    /// Gives a volume its device at its path, with its present size. `open` and the drafts do that by themselves.
    func activate(_ file: String, for use: VolumeUse) throws(StorageStop)

    /// `requireNotOutdated` and `activate` in one call, for storage with slow questions.
    func admit(_ volume: VolumePlace, of pool: PoolID, for use: VolumeUse, _ stop: StopSign) throws(StorageStop)

    /// Ends the writes of `volume.writers.lost` for good, if the storage can do that. The volume may be missing.
    func barLostWriters(of volume: VolumePlace) throws(StorageStop)

    /// Refuses a disk that is outdated or cut short.
    func requireSound(_ volume: VolumePlace, of pool: PoolID) throws(StorageStop)

    /// `requireSound` and a shared draft in one call, without any device. Returns false if the engine has no such shortcut.
    func cloneDraft(_ file: String, as attempt: StorageAttempt, of original: VolumePlace) throws(StorageStop) -> Bool

    /// Removes the device of a volume or a draft. It may be missing. A device that is open stays.
    func deactivate(_ file: String) throws(StorageStop)

    /// The volumes and drafts that have a device on this server. It asks only the kernel.
    func activeFiles() throws(StorageStop) -> [String]

    /// See `VolumePort.probe`.
    func probe() throws(StorageStop)

    /// The place of the servers' marks. Only storage that can be shared has one.
    func markArea() throws(StorageStop) -> MarkArea

    /// Like `delete`, for a volume that is purged next. So it needs no room in the bin.
    func deleteCopy(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> Bool

    /// Fixes the content of a clone. A guest waits meanwhile. `discard` removes what it leaves.
    ///
    /// - Returns: false if the storage cannot clone now.
    func beginClone(_ clone: VolumeClone, as attempt: StorageAttempt) throws(StorageStop) -> Bool

    /// Completes the draft of `beginClone`, while the guest runs again.
    func finishClone(_ clone: VolumeClone, as attempt: StorageAttempt) throws(StorageStop)

    /// Prepares an image of one moment. Nil if the storage cannot keep one by itself.
    func stillDisk(of volume: VolumePlace, _ request: StillRequest) throws(StorageStop) -> (any StillDisk)?

    /// Deletes the images that this server has made, unless their token is in use.
    func tidyCaptures(deltas: ThinDelta?, isInUse: (String) -> Bool) throws(StorageStop)
}

// Most storage has its volumes always at their paths, and clones in one step.
extension StorageEngine {
    var graceTime: Duration { .zero }

    func activate(_ file: String, for use: VolumeUse) throws(StorageStop) {}
    func deactivate(_ file: String) throws(StorageStop) {}
    func expire() throws(StorageStop) { try expire(at: settings.provenNow()) }
    func activeFiles() throws(StorageStop) -> [String] { [] }
    func barLostWriters(of volume: VolumePlace) throws(StorageStop) {}
    func cloneDraft(_ file: String, as attempt: StorageAttempt, of original: VolumePlace) throws(StorageStop) -> Bool { false }

    func admit(_ volume: VolumePlace, of pool: PoolID, for use: VolumeUse, _ stop: StopSign) throws(StorageStop) {
        try requireNotOutdated(volume, of: pool)
        try stop.check()
        try activate(volume.file, for: use)
    }

    func deleteCopy(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> Bool { try delete(volume, as: attempt) }

    func beginClone(_ clone: VolumeClone, as attempt: StorageAttempt) throws(StorageStop) -> Bool {
        try makeDraft(clone.place.file, as: attempt, bytes: clone.size.bytes, sharing: clone.original.file).isShared
    }

    func finishClone(_ clone: VolumeClone, as attempt: StorageAttempt) throws(StorageStop) {}
    func tidyCaptures(deltas: ThinDelta?, isInUse: (String) -> Bool) throws(StorageStop) {}
}

extension Mebibytes {
    /// The length of a volume of this size that gets `length` bytes. The pool rounds sizes up, but a disk keeps its exact length unless
    /// somebody enlarges it: the copy of its GPT is in the last sector.
    func bytes(holding length: Int64) -> Int64 { length <= bytes && length > Swift.max(0, bytes - (1 << 20)) ? length : bytes }
}

/// A volume that does not have its final name yet.
struct VolumeDraft: Sendable {
    let file: OpenFile
    /// Whether it has the content of its original already.
    let isShared: Bool
}

/// Storage that keeps files of any kind and length, such as uploads. Thin pools have disks only.
protocol FileEngine: StorageEngine {
    /// Opens the folder of a file, and makes it if it is missing.
    func folder(of file: String) throws(StorageStop) -> (folder: OpenFolder, name: String)

    /// Opens the draft of an upload, and takes over the bytes that an earlier attempt has received.
    func resumeUpload(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> UploadStart

    /// Remembers that the disk has the first `bytes` of the draft.
    func recordReceived(_ bytes: Int64, of file: String, as attempt: StorageAttempt) throws(StorageStop)
}

enum UploadStart: Sendable {
    /// An earlier attempt has finished the volume.
    case finished(StorageFindings)
    case open(OpenFile, received: Int64)
}

extension StorageEngine {
    /// Refuses a file that this pool has made for another volume. It has come back with a backup, and may have the data of somebody else.
    func requireNotOutdated(_ volume: VolumePlace, of pool: PoolID) throws(StorageStop) {
        try requireNotOutdated(volume, of: pool, note: note(of: volume.file))
    }

    func requireNotOutdated(_ volume: VolumePlace, of pool: PoolID, note: VolumeNote?) throws(StorageStop) {
        guard let note, note.pool == pool.description, !note.names(volume.label, of: pool) else { return }
        throw .other("\(volume.path) is the file of an earlier disk with the same name. Check the repository (`ovm storage check`).")
    }

    /// Checks a disk before it is copied. A copy of a file that was cut short would have zeros instead of the lost data.
    func requireSound(_ volume: VolumePlace, of pool: PoolID) throws(StorageStop) {
        let known: VolumeNote? = try note(of: volume.file)
        try requireNotOutdated(volume, of: pool, note: known)
        guard volume.size > .zero else { return }
        let least: Int64? = known?.names(volume.label, of: pool) == true ? known?.leastBytes(at: volume.size) : nil
        try requireWhole(volume, bytes: open(volume.file).length(), least: least)
    }

    /// - Parameter least: the exact length, if it is known. The pool rounds each size up to a whole MiB.
    func requireWhole(_ volume: VolumePlace, bytes: Int64, least: Int64? = nil) throws(StorageStop) {
        guard bytes < least ?? volume.size.bytes - (1 << 20) + 1 else { return }
        throw .other(
            """
            \(volume.path) has lost data: it ends \((least ?? volume.size.bytes) - bytes) bytes before the end of its \(volume.size). Check \
            the repository (`ovm storage check`), and restore the disk from a backup.
            """)
    }
}
