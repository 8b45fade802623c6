import AgentPorts
import Glibc
import PoolModel

/// A repository in a thin pool of LVM. Each volume is a logical volume, and clones are thin snapshots.
///
/// The tags of a volume say which task made it. The thin pool has a tag with its identity.
struct ThinPoolEngine: StorageEngine {
    private static let identityTag = "ovm-repository="
    private static let jobTag = "ovm-task="
    private static let deletedTag = "ovm-deleted="
    private static let binPrefix = ".bin-"
    /// A thin pool that is nearly full is as bad for its machines as a full one: LVM then stops all writes.
    private static let fullest = 95.0

    let place: RepositoryPlace
    let settings: VolumeStorageSettings
    let lvm: LogicalVolumes

    init(place: RepositoryPlace, settings: VolumeStorageSettings) {
        self.place = place
        self.settings = settings
        let words = place.location.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        lvm = LogicalVolumes(program: settings.lvm, group: words.first ?? "", pool: words.dropFirst().joined(separator: "/"))
    }

    // MARK: The repository

    /// Names go to LVM as arguments, so they must not look like options.
    private static func isName(_ name: String) -> Bool {
        !name.isEmpty && name.utf8.count <= 100 && name.utf8.first != UInt8(ascii: "-") && name.utf8.first != UInt8(ascii: ".")
            && name.unicodeScalars.allSatisfy { $0.isASCII && ($0.properties.isAlphabetic || "0123456789+_.-".unicodeScalars.contains($0)) }
    }

    private func thinPool() throws(StorageStop) -> LogicalVolumes.Volume? {
        guard Self.isName(lvm.group), Self.isName(lvm.pool) else {
            throw .other("\"\(place.location)\" is not the name of a thin pool. Enter the volume group and the thin pool, as in vg0/thin.")
        }
        guard let pool = try lvm.thinPool() else { return nil }
        guard pool.clearsNewBlocks else {
            throw .other(
                """
                The thin pool \(place.location) does not clear new blocks, so a guest could read deleted data of another guest. Run \
                `lvchange --zero y \(place.location)`, then try again.
                """)
        }
        return pool.volume
    }

    private func identity(of pool: LogicalVolumes.Volume) -> UniqueIdentifier? {
        // Two servers may have marked the pool at the same moment. All take the first identity.
        pool.tags.filter { $0.hasPrefix(Self.identityTag) }.compactMap { UniqueIdentifier($0.dropFirst(Self.identityTag.count)) }.min()
    }

    private func requirePool() throws(StorageStop) -> LogicalVolumes.Volume {
        guard let pool = try thinPool(), identity(of: pool) == place.identity else {
            throw .other(
                """
                \(SystemText.thisServer) cannot find the repository (thin pool \(place.location)). \
                Run `lvs` on that server to check the thin pool.
                """)
        }
        return pool
    }

    func look() throws(StorageStop) -> RepositorySighting? {
        guard let pool = try thinPool(), identity(of: pool) == place.identity else { return nil }
        let capacity = Mebibytes(Int(pool.bytes >> 20))
        let step = max(1, capacity.count / 128)
        let free = Int(Double(capacity.count) * (100 - pool.used) / 100)
        return RepositorySighting(identity: place.identity, capacity: capacity, free: Mebibytes(max(0, free) / step * step), canClone: true)
    }

    func prepare(as attempt: StorageAttempt) throws(StorageStop) -> UniqueIdentifier {
        guard let pool = try thinPool() else {
            throw .other(
                "\(SystemText.thisServer) has no thin pool \(place.location). "
                    + "Create it with `lvcreate --type thin-pool`, then try again.")
        }
        if let identity = identity(of: pool) { return identity }
        try lvm.run(["lvchange", "--addtag", "\(Self.identityTag)\(place.identity)", place.location], to: "tag \(place.location)")
        return try thinPool().flatMap(identity) ?? place.identity
    }

    func requireSpace(for bytes: Int64) throws(StorageStop) {
        let pool = try requirePool()
        guard pool.used + Double(bytes) / Double(max(1, pool.bytes)) * 100 > Self.fullest else { return }
        let need = bytes > 0 ? "and has no room for another \(Mebibytes(roundingUp: bytes))" : "so the task was stopped"
        throw .failed(
            VolumeError(
                .full,
                """
                The thin pool \(place.location) is \(Int(pool.used)) % full, \(need). \
                Delete unused disks or extend the thin pool, then try again.
                """))
    }

    // MARK: New volumes

    private func draftName(_ file: String, _ attempt: StorageAttempt) -> String { DraftName(file, attempt).text }

    /// LVM uses these names itself. It would refuse them only at the end, when the draft gets its name.
    private static let reservedBeginnings = ["snapshot", "pvmove"]
    private static let reservedParts = [
        "_cdata", "_cmeta", "_corig", "_cpool", "_cvol", "_imeta", "_iorig", "_mimage", "_mlog", "_pmspare", "_rimage", "_rmeta", "_tdata",
        "_tmeta", "_vdata", "_vorigin", "_wcorig",
    ]

    private static func isReserved(_ name: String) -> Bool {
        reservedBeginnings.contains { name.hasPrefix($0) } || reservedParts.contains { name.contains($0) }
    }

    /// Returns the volumes of the pool, after checks of the repository and of the name.
    private func volumes(for file: String) throws(StorageStop) -> [LogicalVolumes.Volume] {
        guard Self.isName(file), !Self.isReserved(file) else {
            throw .other("LVM does not allow the disk name \"\(file)\". Choose another name.")
        }
        _ = try requirePool()
        return try lvm.volumes()
    }

    func begin(_ file: String, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings? {
        let volumes = try volumes(for: file)
        if let findings = try finished(file, attempt.job, volumes) { return findings }
        let drafts = volumes.compactMap { DraftName($0.name) }.filter { $0.volume == file && $0.attempt.job == attempt.job }
        guard drafts.allSatisfy({ $0.attempt.number <= attempt.number }) else { throw .cancelled }
        for draft in drafts { try remove(draft.text) }
        return nil
    }

    private func finished(_ file: String, _ job: TaskID, _ volumes: [LogicalVolumes.Volume]) throws(StorageStop) -> StorageFindings? {
        guard let volume = volumes.first(where: { $0.name == file }) else { return nil }
        guard volume.tags.contains("\(Self.jobTag)\(job)") else {
            throw .other(
                """
                The logical volume \(lvm.group)/\(file) already exists. Choose another name for the new disk, or check the repository \
                with `ovm storage check`.
                """)
        }
        return StorageFindings(size: Mebibytes(roundingUp: volume.bytes))
    }

    private func remove(_ name: String) throws(StorageStop) {
        try lvm.run(["lvremove", "--yes", "\(lvm.group)/\(name)"], to: "delete \(lvm.group)/\(name)")
    }

    func makeDraft(_ file: String, as attempt: StorageAttempt, bytes: Int64, sharing original: String?) throws(StorageStop) -> VolumeDraft {
        let name = draftName(file, attempt)
        let tag = "\(Self.jobTag)\(attempt.job)"
        if let original {
            // A snapshot of a running machine's disk is consistent: LVM stops the writes for a moment. Without `--setactivationskip n` the
            // volume would be missing after a boot. With `--snapshot` instead of the type, LVM would ask for the kernel module dm-snapshot.
            // Thin pools do not need that module, and the agent's service must not load any.
            try lvm.run(
                [
                    "lvcreate", "--type", "thin", "--setactivationskip", "n", "--addtag", tag, "--name", name,
                    "\(lvm.group)/\(original)",
                ], to: "clone \(lvm.group)/\(original)")
            try extend(name, to: bytes)
        } else {
            try lvm.run(
                [
                    "lvcreate", "--yes", "--type", "thin", "--virtualsize", "\(max(1, bytes))b", "--addtag", tag, "--name", name,
                    "--thinpool",
                    lvm.pool, lvm.group,
                ], to: "create the disk \"\(file)\"")
        }
        return VolumeDraft(file: try openDevice(name, O_RDWR), isShared: original != nil)
    }

    /// LVM refuses an extension to the present size.
    private func extend(_ name: String, to bytes: Int64) throws(StorageStop) {
        guard let volume = try lvm.volume(name), volume.bytes < bytes else { return }
        try lvm.run(["lvextend", "--size", "\(bytes)b", "\(lvm.group)/\(name)"], to: "extend \(lvm.group)/\(name)")
    }

    func draftPath(_ file: String, as attempt: StorageAttempt, bytes: Int64) throws(StorageStop) -> String {
        try makeDraft(file, as: attempt, bytes: bytes, sharing: nil).file.path
    }

    func publish(
        _ file: String, as attempt: StorageAttempt, size: Mebibytes, digest: SHA256Digest?, _ stop: StopSign
    ) throws(StorageStop) -> StorageFindings {
        let name = draftName(file, attempt)
        if let findings = try finished(file, attempt.job, volumes(for: file)) { return findings }
        try extend(name, to: size.bytes)
        try openDevice(name, O_RDWR).sync()
        try stop.check()
        // LVM never renames to a name that exists.
        try lvm.run(["lvrename", lvm.group, name, file], to: "rename the new disk to \"\(file)\"")
        guard let findings = try finished(file, attempt.job, lvm.volumes()) else { throw .cancelled }
        return findings
    }

    func discard(_ file: String, as attempt: StorageAttempt) throws(StorageStop) {
        for volume in try volumes(for: file) {
            guard let draft = DraftName(volume.name), draft.volume == file, draft.attempt.job == attempt.job,
                draft.attempt.number <= attempt.number
            else { continue }
            try remove(volume.name)
        }
    }

    private func openDevice(_ name: String, _ flags: Int32) throws(StorageStop) -> OpenFile {
        let path = "\(settings.devices)/\(lvm.group)/\(name)"
        let descriptor = Glibc.open(path, flags | O_CLOEXEC)
        guard descriptor >= 0 else { throw .system("open \(path)", errno) }
        return OpenFile(descriptor: descriptor, path: path)
    }

    // MARK: Complete volumes

    private func require(_ file: String) throws(StorageStop) -> LogicalVolumes.Volume {
        guard let volume = try volumes(for: file).first(where: { $0.name == file }) else {
            throw .other(
                """
                The logical volume \(lvm.group)/\(file) is missing. Somebody may have deleted or renamed it before the task could finish. \
                Check the repository with `ovm storage check`.
                """)
        }
        return volume
    }

    func open(_ file: String) throws(StorageStop) -> OpenFile {
        _ = try require(file)
        return try openDevice(file, O_RDONLY)
    }

    func adopt(_ file: String, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings {
        let volume = try require(file)
        let former = volume.tags.filter { $0.hasPrefix(Self.jobTag) }.sorted().flatMap { ["--deltag", $0] }
        try lvm.run(
            ["lvchange"] + former + ["--addtag", "\(Self.jobTag)\(attempt.job)", "\(lvm.group)/\(file)"], to: "tag \(lvm.group)/\(file)")
        return StorageFindings(size: Mebibytes(roundingUp: volume.bytes))
    }

    func grow(_ file: String, to size: Mebibytes, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings {
        _ = try require(file)
        try extend(file, to: size.bytes)
        return StorageFindings(size: Mebibytes(roundingUp: try require(file).bytes))
    }

    func survey() throws(StorageStop) -> RepositorySurvey {
        _ = try requirePool()
        let files = try lvm.volumes().filter { $0.name.first != "." }.sorted { $0.name < $1.name }.map { volume in
            StoredFile(
                file: volume.name, bytes: volume.bytes, allocatedBytes: Int64(Double(volume.bytes) * volume.used / 100),
                changed: PoolTime(ofFile: volume.made))
        }
        return RepositorySurvey(files: files)
    }

    /// A thin pool has only disks.
    func text(of file: String, limit: Int) throws(StorageStop) -> [UInt8]? { nil }

    func missing(among files: [String]) throws(StorageStop) -> Set<String> {
        _ = try requirePool()
        return Set(files).subtracting(try lvm.volumes().map(\.name))
    }

    // MARK: The bin

    /// Renames the volume to `.bin-TASK-NAME`, and notes the time in a tag.
    func delete(_ file: String, as attempt: StorageAttempt) throws(StorageStop) {
        let volumes = try volumes(for: file)
        for volume in volumes {
            guard let draft = DraftName(volume.name), draft.volume == file, draft.attempt.isBefore(attempt) else { continue }
            try remove(volume.name)
        }
        guard let volume = volumes.first(where: { $0.name == file }), !isNewer(volume, than: attempt.job) else { return }
        let path = "\(lvm.group)/\(file)"
        try lvm.run(["lvchange", "--addtag", "\(Self.deletedTag)\(Self.now())", path], to: "tag \(path)")
        try lvm.run(["lvrename", lvm.group, file, "\(Self.binPrefix)\(attempt.job)-\(file)"], to: "delete \(path)")
    }

    /// Whether a later task made the volume with this name. Then the task `job` is done.
    private func isNewer(_ volume: LogicalVolumes.Volume, than job: TaskID) -> Bool {
        volume.tags.contains { $0.hasPrefix(Self.jobTag) && UInt64($0.dropFirst(Self.jobTag.count)) ?? 0 > job.number }
    }

    func emptyBin() throws(StorageStop) {
        let binTime = try requirePool().used > 80 ? 0 : settings.binTime.components.seconds
        for volume in try lvm.volumes() where volume.name.hasPrefix(Self.binPrefix) {
            let deleted = volume.tags.filter { $0.hasPrefix(Self.deletedTag) }.compactMap { Int64($0.dropFirst(Self.deletedTag.count)) }
                .min()
            if (deleted ?? 0) + binTime <= Self.now() { try remove(volume.name) }
        }
    }

    private static func now() -> Int64 { Int64(time(nil)) }
}
