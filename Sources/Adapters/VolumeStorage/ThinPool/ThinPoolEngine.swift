import AgentPorts
import Glibc
import PoolModel
import ServerEnvironment

/// A repository in a thin pool of LVM. Each volume is a logical volume, and clones are thin snapshots.
///
/// The tags of a volume are its note. The thin pool has tags with its identity and its owner.
struct ThinPoolEngine: StorageEngine {
    /// A thin pool that is nearly full is as bad for its machines as a full one: LVM then stops all writes.
    static let fullest = 95.0

    let place: RepositoryPlace
    let owner: PoolID
    let settings: VolumeStorageSettings
    let lvm: LogicalVolumes

    init(place: RepositoryPlace, pool: PoolID, settings: VolumeStorageSettings) {
        owner = pool
        self.place = place
        self.settings = settings
        let words = place.location.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        lvm = LogicalVolumes(program: settings.lvm, group: words.first ?? "", pool: words.dropFirst().joined(separator: "/"))
    }

    var shortVolumes: ShortVolumes { ShortVolumes(lvm: lvm, settings: settings) }

    // MARK: The repository

    /// A look waits for the lock of LVM, which each change of a volume holds.
    var graceTime: Duration { settings.silenceTime * 4.5 }

    /// No other server writes to a thin pool.
    func probe() throws(StorageStop) {}

    private func thinPool() throws(StorageStop) -> (pool: LogicalVolumes.Volume, content: [LogicalVolumes.Volume])? {
        guard LogicalVolumeName.isName(lvm.group), LogicalVolumeName.isName(lvm.pool) else {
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
        return (pool.volume, pool.content)
    }

    private func identity(of pool: LogicalVolumes.Volume) -> UniqueIdentifier? { pool["repository"].flatMap { UniqueIdentifier($0) } }

    private func requireOwner(of pool: LogicalVolumes.Volume) throws(StorageStop) {
        if let other = pool["pool"], other != owner.description { throw .owned(place.location, by: other) }
    }

    func requirePool() throws(StorageStop) -> (pool: LogicalVolumes.Volume, content: [LogicalVolumes.Volume]) {
        guard let found = try thinPool(), identity(of: found.pool) == place.identity else {
            throw .other(
                """
                \(SystemText.thisServer) cannot find the repository (thin pool \(place.location)). \
                Run `lvs` on that server to check the thin pool.
                """)
        }
        try requireOwner(of: found.pool)
        return found
    }

    func markArea() throws(StorageStop) -> MarkArea { throw .other("A thin pool has no marks. Report this as a bug in ovm.") }

    func look() throws(StorageStop) -> RepositorySighting? {
        guard let (pool, content) = try thinPool(), identity(of: pool) == place.identity,
            pool["pool"] ?? owner.description == owner.description
        else { return nil }
        // The other disks stay usable. The next use of that disk reports the failure.
        _ = Result { () throws(StorageStop) in try shortVolumes.show(content) }
        let capacity = Mebibytes(Int(pool.bytes >> 20))
        let step = max(1, capacity.count / 128)
        let free = Int(Double(capacity.count) * (100 - pool.used) / 100)
        return RepositorySighting(
            identity: place.identity, capacity: capacity, free: Mebibytes(max(0, free) / step * step), canClone: true,
            binned: bin(in: content).size)
    }

    func canClone() throws(StorageStop) -> Bool { true }

    func prepare(as attempt: StorageAttempt) throws(StorageStop) -> UniqueIdentifier {
        guard let pool = try thinPool()?.pool else {
            throw .other(
                "\(SystemText.thisServer) has no thin pool \(place.location). "
                    + "Create it with `lvcreate --type thin-pool`, then try again.")
        }
        try requireOwner(of: pool)
        if let identity = identity(of: pool), pool["pool"] != nil { return identity }
        if identity(of: pool) == nil { try requireUsualSectors() }
        try lvm.tag(pool, ["repository": (identity(of: pool) ?? place.identity).description, "pool": owner.description])
        guard let marked = try thinPool()?.pool else { return place.identity }
        try requireOwner(of: marked)
        return identity(of: marked) ?? place.identity
    }

    /// Each thin volume has the sectors of the pool's data device. That device has no path, so sysfs must tell them.
    private func requireUsualSectors() throws(StorageStop) {
        let name: String = [lvm.group, lvm.pool + "_tdata"].map { $0.replacing("-", with: "--") }.joined(separator: "-")
        let blocks: String = "\(settings.system)/block"
        let found: String? = SystemFile.names(in: blocks, limit: 100_000).first { SystemFile.line("\(blocks)/\($0)/dm/name") == name }
        guard let found, let bytes: Int = Int(SystemFile.line("\(blocks)/\(found)/queue/logical_block_size") ?? ""),
            bytes != DiskSectors.usual
        else { return }
        throw DiskSectors.tooLarge(
            bytes, of: "The thin pool \(place.location)",
            remedy: "Use a folder on XFS on those disks, or make the thin pool on disks with sectors of 512 bytes.")
    }

    func takeOver(isKnown: Bool, as attempt: StorageAttempt) throws(StorageStop) -> UniqueIdentifier {
        guard let (pool, content) = try thinPool(), let identity = identity(of: pool), !isKnown || identity == place.identity else {
            throw .nothingToTakeOver(place.location)
        }
        let deleted = content.filter { $0.name.hasPrefix(LogicalVolumeName.binPrefix) && $0.note != nil && $0["pool"] == pool["pool"] }
        for volume in deleted + [pool] { try lvm.tag(volume, ["pool": owner.description]) }
        return identity
    }

    func requireSpace(for bytes: Int64) throws(StorageStop) {
        let pool = try requirePool().pool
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

    /// Returns the volumes of the pool, after checks of the repository and of the name.
    private func volumes(for file: String) throws(StorageStop) -> [LogicalVolumes.Volume] {
        try LogicalVolumeName.require(file)
        return try requirePool().content
    }

    func begin(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings? {
        let (file, volumes) = (volume.file, try volumes(for: volume.file))

        let drafts = volumes.compactMap { DraftName($0.name) }.filter { $0.volume == file && $0.attempt.job == attempt.job }
        guard drafts.allSatisfy({ $0.attempt.number <= attempt.number }) else { throw .cancelled }
        for draft in drafts { try remove(draft.text) }
        return try finished(volume, attempt.job, volumes)
    }

    private func finished(_ wanted: VolumePlace, _ job: TaskID, _ volumes: [LogicalVolumes.Volume]) throws(StorageStop) -> StorageFindings?
    {
        try volumes.first { $0.name == wanted.file }?.findings(as: wanted, of: owner, job: job)
    }

    func remove(_ name: String) throws(StorageStop) {
        try settings.thinMapper.unmap(shortVolumes.path(of: name))
        try lvm.run(["lvremove", "--yes", "\(lvm.group)/\(name)"], to: "delete \(lvm.group)/\(name)")
    }

    func makeDraft(_ file: String, as attempt: StorageAttempt, bytes: Int64, sharing original: String?) throws(StorageStop) -> VolumeDraft {
        let name = draftName(file, attempt)

        if let original {
            try snapshot(original, as: name)
        } else {
            try lvm.run(
                [
                    "lvcreate", "--yes", "--type", "thin", "--virtualsize", "\(Mebibytes(roundingUp: max(1, bytes)).bytes)b", "--name",
                    name,
                    "--thinpool",
                    lvm.pool, lvm.group,
                ], to: "create the disk \"\(file)\"")
        }
        let device: OpenFile = try openDevice(name, O_RDWR)
        if original == nil, bytes > 0, try bytes < device.length() { try tagDraft(name, length: bytes) }
        return VolumeDraft(file: device, isShared: original != nil)
    }

    private func tagDraft(_ name: String, length: Int64) throws(StorageStop) {
        let path: String = "\(lvm.group)/\(name)"
        try lvm.run(["lvchange"] + LogicalVolumes.tagging(["length": "\(length)"]) + [path], to: "tag \(path)")
    }

    /// The draft gets its note at once, which saves one change of LVM's metadata.
    func beginClone(_ clone: VolumeClone, as attempt: StorageAttempt) throws(StorageStop) -> Bool {
        let note = VolumeNote(clone.place.label, of: owner, job: attempt.job)
        try snapshot(clone.original.file, as: draftName(clone.place.file, attempt), options: LogicalVolumes.tagging(note.tags))
        return true
    }

    private func snapshot(_ original: String, as name: String, options: [String] = []) throws(StorageStop) {
        // A snapshot of a running machine's disk is consistent: LVM stops the writes for a moment. Without `--setactivationskip n` the
        // volume would be missing after a boot. With `--snapshot` instead of the type, LVM would ask for the kernel module dm-snapshot.
        // Thin pools do not need that module, and the agent's service must not load any.
        var command: [String] = ["lvcreate", "--type", "thin", "--setactivationskip", "n", "--name", name]
        let whole: String = shortVolumes.nameInLVM(of: original)
        if whole != original { command += LogicalVolumes.tagging(["length": "\(try openDevice(original, O_RDONLY).length())"]) }
        try lvm.run(command + options + ["\(lvm.group)/\(whole)"], to: "clone \(lvm.group)/\(original)")
    }

    /// LVM refuses an extension to the present size.
    private func extend(_ volume: LogicalVolumes.Volume, to bytes: Int64) throws(StorageStop) {
        let path = "\(lvm.group)/\(volume.nameInLVM)"
        if volume.bytes < bytes { try lvm.run(["lvextend", "--size", "\(bytes)b", path], to: "extend \(path)") }
    }

    /// Writes the note.
    private func mark(_ volume: LogicalVolumes.Volume, _ label: VolumeLabel, _ job: TaskID) throws(StorageStop) {
        try lvm.tag(volume, VolumeNote(label, of: owner, job: job).tags)
    }

    func draftPath(_ file: String, as attempt: StorageAttempt, bytes: Int64) throws(StorageStop) -> String {
        try makeDraft(file, as: attempt, bytes: bytes, sharing: nil).file.path
    }

    func publish(
        _ volume: VolumePlace, as attempt: StorageAttempt, size: Mebibytes, digest: SHA256Digest?, _ stop: StopSign
    ) throws(StorageStop) -> StorageFindings {
        let file = volume.file
        let name = draftName(volume.file, attempt)
        let volumes = try volumes(for: volume.file)
        if let findings = try finished(volume, attempt.job, volumes) { return findings }
        guard let draft = volumes.first(where: { $0.name == name }) else { throw .cancelled }
        try extend(draft, to: size.bytes)
        if draft.note != VolumeNote(volume.label, of: owner, job: attempt.job) { try mark(draft, volume.label, attempt.job) }
        // Only LVM knows how far it has rounded an extension up.
        let whole: Int64 = draft.bytes < size.bytes ? try openDevice(name, O_RDONLY).length() : draft.bytes
        let exact: Int64 = draft.length(publishedWith: size)
        let isShort: Bool = volume.keepsExactLength && exact < whole && settings.thinMapper.canMap(shortVolumes.path(of: name))
        if let value: String = draft.changedTag(forLength: isShort ? exact : nil) { try lvm.tag(draft, ["length": value]) }
        try openDevice(name, O_RDWR).sync()
        try stop.check()
        // LVM never renames to a name that exists. But it does not compare the name of a short volume with the rest of the group.
        if isShort, access(shortVolumes.path(of: file), F_OK) == 0 { throw .foreign(volume.path) }
        try lvm.run(["lvrename", lvm.group, name, isShort ? ShortVolumes.prefix + file : file], to: "rename the new disk to \"\(file)\"")
        if isShort { _ = try require(file) }
        return StorageFindings(size: Mebibytes(roundingUp: isShort ? exact : whole))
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

    /// Afterwards the volume has its device.
    func require(_ file: String) throws(StorageStop) -> LogicalVolumes.Volume {
        guard let volume = try volumes(for: file).first(where: { $0.name == file }) else {
            throw .other(
                """
                The logical volume \(lvm.group)/\(file) is missing. Somebody may have deleted or renamed it before the task could finish. \
                Check the repository (`ovm storage check`).
                """)
        }
        try shortVolumes.show([volume])
        return volume
    }

    func open(_ file: String) throws(StorageStop) -> OpenFile {
        _ = try require(file)
        return try openDevice(file, O_RDONLY)
    }

    func note(of file: String) throws(StorageStop) -> VolumeNote? { try require(file).note }

    /// One listing serves both checks.
    func requireSound(_ volume: VolumePlace, of pool: PoolID) throws(StorageStop) {
        try requireNotOutdated(volume, of: pool, note: require(volume.file).note)
        if volume.size > .zero { try requireWhole(volume, bytes: openDevice(volume.file, O_RDONLY).length()) }
    }

    func adopt(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings {
        let found = try require(volume.file)
        try mark(found, volume.label, attempt.job)
        return StorageFindings(size: Mebibytes(roundingUp: found.length))
    }

    func grow(_ volume: VolumePlace, to size: Mebibytes, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings {
        let found = try require(volume.file)
        guard found.note?.names(volume.label, of: owner) == true else { throw .foreign(volume.path) }
        try extend(found, to: size.bytes)
        // Any other volume fills its new extents, because its guest may have LVM's device open.
        if found.isShort, found.length < size.bytes { try lvm.tag(found, ["length": "\(size.bytes)"]) }
        return StorageFindings(size: Mebibytes(roundingUp: try require(volume.file).length))
    }

    func survey() throws(StorageStop) -> RepositorySurvey {
        RepositorySurvey(files: try requirePool().content.compactMap(\.storedFile).sorted { $0.file < $1.file })
    }

    /// A thin pool has only disks.
    func text(of file: String, limit: Int) throws(StorageStop) -> [UInt8]? { nil }

    func missing(among files: [String]) throws(StorageStop) -> Set<String> {
        Set(files).subtracting(try requirePool().content.map(\.name))
    }

    // MARK: Descriptions

    func descriptions() throws(StorageStop) -> [String: String] {
        guard try requirePool().content.contains(where: { $0.name == DescriptionVolume.name }) else { return [:] }
        return try DescriptionVolume(try openDevice(DescriptionVolume.name, O_RDONLY)).read()
    }

    func store(_ descriptions: [String: String?]) throws(StorageStop) {
        let name = DescriptionVolume.name
        if try !requirePool().content.contains(where: { $0.name == name }) {
            try lvm.run(
                [
                    "lvcreate", "--yes", "--type", "thin", "--virtualsize", "\(DescriptionVolume.bytes)b", "--name", name, "--thinpool",
                    lvm.pool, lvm.group,
                ],
                to: "create \(lvm.group)/\(name)")
        }
        try DescriptionVolume(try openDevice(name, O_RDWR)).change(descriptions)
    }

    // MARK: The bin

    /// Renames the volume to `.bin-ENTRY`, and notes the time in a tag.
    func delete(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> Bool {
        let volumes = try requirePool().content
        try discardBase(of: volume.label, among: volumes)
        for draft in volumes.compactMap({ DraftName($0.name) }) where draft.volume == volume.file && draft.attempt.isBefore(attempt) {
            try remove(draft.text)
        }
        guard let found = volumes.first(where: { $0.name == volume.file }) else { return true }
        guard found.note?.names(volume.label, of: owner) == true else { return false }
        // A repeated snapshot deletes its clones a second time.
        if bin(in: volumes).contains(where: { $0.entry == volume.binEntry }) { try remove(LogicalVolumeName.binPrefix + volume.binEntry) }
        try lvm.tag(found, ["deleted": "\(settings.now().seconds)", "name": volume.label.name.text])
        let command: [String] = ["lvrename", lvm.group, found.nameInLVM, LogicalVolumeName.binPrefix + volume.binEntry]
        try shortVolumes.hiding(found) { () throws(StorageStop) in try lvm.run(command, to: "delete \(lvm.group)/\(found.name)") }
        return true
    }

    func bin() throws(StorageStop) -> [BinEntry] { bin(in: try requirePool().content) }

    private func bin(in volumes: [LogicalVolumes.Volume]) -> [BinEntry] {
        volumes.filter { $0["pool"] == owner.description }.compactMap(\.binEntry)
    }

    func makeDraft(_ file: String, as attempt: StorageAttempt, restoring entry: String) throws(StorageStop) {
        guard let found: BinEntry = try bin().first(where: { $0.entry == entry }) else { throw .notInBin }
        let draft: VolumeDraft = try makeDraft(file, as: attempt, bytes: 0, sharing: LogicalVolumeName.binPrefix + entry)
        if try found.bytes < draft.file.length() { try tagDraft(draftName(file, attempt), length: found.bytes) }
    }

    func purge(_ entry: String) throws(StorageStop) {
        if try bin().contains(where: { $0.entry == entry }) { try remove(LogicalVolumeName.binPrefix + entry) }
    }

    func expire(at now: PoolTime?) throws(StorageStop) {
        if let now {
            for entry in try bin() where entry.deleted + settings.binTime <= now { try remove(LogicalVolumeName.binPrefix + entry.entry) }
        }
        try expireBases(at: now)
    }
}
