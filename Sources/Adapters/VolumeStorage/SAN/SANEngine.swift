import AgentPorts
import Glibc
import PoolModel

/// A repository on a LUN that all servers share. Each volume is a thick logical volume, and its tags are its note.
struct SANEngine: StorageEngine {
    /// After so many cleared bytes, the engine checks that the draft is still wanted.
    private static let clearingStep: Int64 = 4 << 30
    /// After this time, any server ends a draft. After the same time again, any server frees it.
    private static let draftTime = Duration.seconds(7 * 86_400)

    let place: RepositoryPlace
    let pool: PoolID
    let settings: VolumeStorageSettings
    let lock: MetadataLock
    var cache = GroupCache()

    private var devices: LUNDevices { LUNDevices(wwid: place.location, settings: settings) }
    private var maker: String { "\(pool).\(settings.server.number)" }

    // MARK: The repository

    private func metadata() throws(StorageStop) -> LUNMetadata {
        guard let device = devices.mapper.device(ofLUN: place.location) else {
            throw .san("use the LUN \(place.location)", "it is not connected")
        }
        return LUNMetadata(device: device, pool: pool, settings: settings)
    }

    func ownGroup() throws(StorageStop) -> LUNGroup {
        guard let group = try metadata().group(), group.identity == place.identity else {
            throw .san("find the repository", "the LUN \(place.location) does not have its volume group")
        }
        try requireOwner(of: group)
        return group
    }

    private func requireOwner(of group: LUNGroup) throws(StorageStop) {
        guard group.owner != pool else { return }
        throw .other(
            """
            The LUN \(place.location) belongs to another pool (\(group.owner)). If that pool is lost or has stopped using the LUN, take it \
            over (`ovm storage create san:\(place.location) --take-over`).
            """)
    }

    private func locked<Value>(_ work: (LUNMetadata, OpenFile) throws(StorageStop) -> Value) throws(StorageStop) -> Value {
        let lvm = try metadata()
        // A server without a path must wait before it has the lock.
        try lvm.requireAnswer()
        return try lock.holding { (file) throws(StorageStop) -> Value in try work(lvm, file) }
    }

    private func changing<Value>(_ work: (LUNChange) throws(StorageStop) -> Value) throws(StorageStop) -> Value {
        try locked { (lvm, file) throws(StorageStop) -> Value in
            try work(LUNChange(group: ownGroup(), metadata: lvm, devices: devices, lock: file, maker: maker, now: settings.now()))
        }
    }

    func look() throws(StorageStop) -> RepositorySighting? {
        let former = devices.sizes
        guard devices.mapper.device(ofLUN: place.location) != nil, let group = try cache.group(of: metadata()) else { return nil }
        try devices.update(former, from: group)
        guard group.identity == place.identity, group.owner == pool, let slots = group[SlotVolume.name] else { return nil }
        if !devices.isActive(slots) { try devices.activate(slots, of: group, as: slots.name) }
        return RepositorySighting(
            identity: place.identity, capacity: Mebibytes(roundingUp: group.bytes), free: Mebibytes(roundingUp: group.freeBytes),
            canClone: false, binned: group.volumes.compactMap(\.facts.binEntry).size)
    }

    /// A LUN that is a repository already keeps its sectors.
    private func requireUsualSectors() throws(StorageStop) {
        let lvm: LUNMetadata = try metadata()
        let bytes: Int = try OpenFile.device(at: lvm.device, writable: false).sectorBytes()
        guard bytes != DiskSectors.usual, case .blank = try lvm.content() else { return }
        throw DiskSectors.tooLarge(
            bytes, of: "The LUN \(place.location)", remedy: "Make the LUN again with logical blocks of 512 bytes (512e) on the array.")
    }

    func prepare(as attempt: StorageAttempt) throws(StorageStop) -> UniqueIdentifier {
        try requireUsualSectors()
        let identity = try locked { (lvm, file) throws(StorageStop) -> UniqueIdentifier in
            switch try lvm.content() {
            case .repository(let group):
                try requireOwner(of: group)
                return group.identity
            case .foreign(let signature):
                throw StorageStop.other(
                    "The LUN \(place.location) has other data (\(signature)). Choose an empty LUN (`ovm storage scan`).")
            case .blank:
                // LVM limits the names of a group and a volume together.
                let name = "ovm_" + String(UInt32.random(in: .min ... .max), radix: 16)
                let command = ["vgcreate", "--setautoactivation", "n", "--physicalextentsize", "4m", "--metadatasize", "32m", "--addtag"]
                try lvm.change(command + ["\(LUNGroup.identityTag)\(place.identity)", name, lvm.device], under: file)
                return place.identity
            }
        }
        try engine(for: identity).makeHiddenVolumes(as: attempt)
        return identity
    }

    func takeOver(isKnown: Bool, as attempt: StorageAttempt) throws(StorageStop) -> UniqueIdentifier {
        if let group = try metadata().group(), group.owner != pool, let slots = group[SlotVolume.name] {
            try requireNoLife(in: .device(devices.activate(slots, of: group, as: slots.name)), at: "the LUN \(place.location)")
        }
        let identity = try locked { (lvm, file) throws(StorageStop) -> UniqueIdentifier in
            guard let group = try lvm.group(), !isKnown || group.identity == place.identity else {
                throw StorageStop.other(
                    "The LUN \(place.location) has no repository, or another one than the pool knows. Check the LUNs (`ovm storage scan`).")
            }
            if group.owner != pool {
                let former = LUNMetadata(device: lvm.device, pool: group.owner, settings: settings)
                try former.change(["vgchange", "--yes", "--systemid", pool.description, group.name], under: file)
            }
            return group.identity
        }
        try engine(for: identity).makeHiddenVolumes(as: attempt)
        return identity
    }

    private func engine(for identity: UniqueIdentifier) -> SANEngine {
        SANEngine(
            place: RepositoryPlace(kind: .san, location: place.location, identity: identity), pool: pool, settings: settings, lock: lock)
    }

    private func makeHiddenVolumes(as attempt: StorageAttempt) throws(StorageStop) {
        let group = try ownGroup()
        for (file, bytes) in [(DescriptionVolume.name, DescriptionVolume.bytes), (SlotVolume.name, SlotVolume.bytes)]
        where group[file] == nil {
            try abandonDrafts(in: group) { $0.volume == file }
            let draft = try makeCleared(DraftName(file, attempt), bytes: bytes)
            try changing { (change) throws(StorageStop) in try change.rename(current(draft, in: change.group), to: file) }
        }
        try SlotVolumeFile.writeMark(at: activated(SlotVolume.name), repository: place.identity, pool: pool)
    }

    /// open-iscsi needs 10 s to notice a silent portal, and multipath then waits 5 s for it.
    var graceTime: Duration { .seconds(20) }

    func probe() throws(StorageStop) { try SlotVolumeFile.probe(at: activated(SlotVolume.name), server: settings.server) }

    /// Each look makes the device.
    func markArea() throws(StorageStop) -> MarkArea { .device(devices.path(of: SlotVolume.name)) }

    func canClone() throws(StorageStop) -> Bool { false }
    func beginClone(_ clone: VolumeClone, as attempt: StorageAttempt) throws(StorageStop) -> Bool { false }
    func stillDisk(of volume: VolumePlace, _ request: StillRequest) throws(StorageStop) -> (any StillDisk)? { nil }

    /// Each volume has all its space from the beginning, so running machines need no reserve.
    func requireSpace(for bytes: Int64) throws(StorageStop) {}

    // MARK: Devices

    func activate(_ file: String, for use: VolumeUse) throws(StorageStop) {
        try LogicalVolumeName.require(file)
        _ = try activated(file)
    }

    private func activated(_ file: String) throws(StorageStop) -> String {
        let group = try ownGroup()
        return try devices.activate(require(file, in: group), of: group, as: file)
    }

    func deactivate(_ file: String) throws(StorageStop) { try devices.deactivate(file) }

    func activeFiles() throws(StorageStop) -> [String] { devices.files.filter { $0 != SlotVolume.name && $0 != DescriptionVolume.name } }

    // MARK: New volumes

    func begin(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings? {
        try LogicalVolumeName.require(volume.file)
        let group = try ownGroup()
        let drafts = group.drafts.compactMap(\.draft).filter { $0.volume == volume.file && $0.attempt.job == attempt.job }
        guard drafts.allSatisfy({ $0.attempt.number <= attempt.number }) else { throw .cancelled }
        try abandonDrafts(in: group) { drafts.contains($0) }
        return try group[volume.file]?.facts.findings(as: volume, of: pool, job: attempt.job)
    }

    func makeDraft(_ file: String, as attempt: StorageAttempt, bytes: Int64, sharing original: String?) throws(StorageStop) -> VolumeDraft {
        VolumeDraft(file: try OpenFile.device(at: draftPath(file, as: attempt, bytes: bytes), writable: true), isShared: false)
    }

    func draftPath(_ file: String, as attempt: StorageAttempt, bytes: Int64) throws(StorageStop) -> String {
        try LogicalVolumeName.require(file)
        let name = DraftName(file, attempt)
        _ = try makeCleared(name, bytes: bytes)
        return devices.path(of: name.text)
    }

    /// The clearing can take many minutes, so it runs outside the lock.
    private func makeCleared(_ name: DraftName, bytes: Int64) throws(StorageStop) -> LUNGroup.Volume {
        let made = try changing { (change) throws(StorageStop) -> (volume: LUNGroup.Volume, file: OpenFile) in
            for twin in change.group.drafts where twin.draft == name { try change.abandon(twin) }
            return try change.create(name, bytes: bytes)
        }
        let end = made.volume.facts.bytes
        for offset in stride(from: 0, to: end, by: Int(Self.clearingStep)) {
            if offset > 0 { _ = try current(made.volume, in: ownGroup()) }
            try devices.mapper.clear(offset..<min(end, offset + Self.clearingStep), of: devices.name(of: made.volume))
        }
        try made.file.sync()
        return made.volume
    }

    /// Finds a volume in newer metadata, unless another attempt has ended or renamed it.
    private func current(_ volume: LUNGroup.Volume, in group: LUNGroup) throws(StorageStop) -> LUNGroup.Volume {
        guard let found = group[volume.name], found.uuid == volume.uuid, found.draft == volume.draft else { throw .cancelled }
        return found
    }

    func publish(
        _ volume: VolumePlace, as attempt: StorageAttempt, size: Mebibytes, digest: SHA256Digest?, _ stop: StopSign
    ) throws(StorageStop) -> StorageFindings {
        try LogicalVolumeName.require(volume.file)
        let group = try ownGroup()
        if let found = group[volume.file] { return try found.facts.findings(as: volume, of: pool, job: attempt.job) }
        let name = DraftName(volume.file, attempt)
        guard let draft = (group.drafts + group.bin).first(where: { $0.draft == name }) else { throw .cancelled }
        let exact: Int64? = volume.keepsExactLength ? draft.facts.length(publishedWith: size) : nil
        try extend(draft, to: size.bytes, for: volume.file, as: attempt)
        // Without a device only the array's cache can have data, and a flush of any volume empties it.
        let hasDevice = devices.files.contains(name.text)
        try OpenFile.device(at: hasDevice ? devices.path(of: name.text) : activated(SlotVolume.name), writable: true).sync()
        return try changing { (change) throws(StorageStop) -> StorageFindings in
            if let found = change.group[volume.file] { return try found.facts.findings(as: volume, of: pool, job: attempt.job) }
            let complete = try current(draft, in: change.group)
            try stop.check()
            let length: Int64 = exact ?? complete.facts.bytes
            try change.setLength(length, of: complete)
            try change.tag(complete, VolumeNote(volume.label, of: pool, job: attempt.job).tags)
            if length < complete.facts.bytes { try devices.shorten(complete, of: change.group, to: length) }
            try change.rename(complete, to: volume.file)
            return StorageFindings(size: Mebibytes(roundingUp: length))
        }
    }

    func discard(_ file: String, as attempt: StorageAttempt) throws(StorageStop) {
        try abandonDrafts(in: ownGroup()) { $0.volume == file && $0.attempt.job == attempt.job && $0.attempt.number <= attempt.number }
    }

    private func abandonDrafts(in group: LUNGroup, where isOver: (DraftName) -> Bool) throws(StorageStop) {
        for draft in group.drafts {
            guard let name = draft.draft, isOver(name) else { continue }
            try changing { (change) throws(StorageStop) in
                guard let found = change.group[draft.name] else { return }
                try change.abandon(found)
            }
        }
    }

    private func extend(_ volume: LUNGroup.Volume, to bytes: Int64, for file: String, as attempt: StorageAttempt) throws(StorageStop) {
        guard volume.facts.bytes < bytes else { return }
        let name = DraftName(file, attempt, .part)
        do throws(StorageStop) {
            let part = try makeCleared(name, bytes: bytes - volume.facts.bytes)
            try changing { (change) throws(StorageStop) in
                try change.extend(current(volume, in: change.group), to: bytes, with: current(part, in: change.group))
            }
        } catch {
            try abandonDrafts(in: ownGroup()) { $0 == name }
            throw error
        }
    }

    // MARK: Complete volumes

    private func require(_ file: String, in group: LUNGroup) throws(StorageStop) -> LUNGroup.Volume {
        guard let volume = group[file] else {
            throw .other("The logical volume \(place.path(of: file)) is missing. Check the repository (`ovm storage check`).")
        }
        return volume
    }

    func open(_ file: String) throws(StorageStop) -> OpenFile {
        try LogicalVolumeName.require(file)
        return try OpenFile.device(at: activated(file), writable: false)
    }

    func note(of file: String) throws(StorageStop) -> VolumeNote? { try require(file, in: ownGroup()).facts.note }

    func adopt(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings {
        try LogicalVolumeName.require(volume.file)
        return try changing { (change) throws(StorageStop) -> StorageFindings in
            let found = try require(volume.file, in: change.group)
            try change.tag(found, VolumeNote(volume.label, of: pool, job: attempt.job).tags)
            return StorageFindings(size: Mebibytes(roundingUp: found.facts.length))
        }
    }

    func grow(_ volume: VolumePlace, to size: Mebibytes, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings {
        let group = try ownGroup()
        let found = try require(volume.file, in: group)
        guard found.facts.note?.names(volume.label, of: pool) == true else { throw .foreign(volume.path) }
        try abandonDrafts(in: group) { $0.volume == volume.file && !attempt.isBefore($0.attempt) }
        func setLength() throws(StorageStop) {
            try changing { (change) throws(StorageStop) in try change.setLength(size.bytes, of: current(found, in: change.group)) }
        }
        // Other servers follow each step, and a device never becomes shorter. So no step may show more than the new length.
        let isShort: Bool = found.facts.length < found.facts.bytes
        let isGrowing: Bool = found.facts.length < size.bytes
        let needsTag: Bool = !size.bytes.isMultiple(of: LUNGroup.extentBytes) || found.facts.changedTag(forLength: nil) != nil
        if isGrowing, !isShort, needsTag, volume.keepsExactLength { try setLength() }
        try extend(found, to: size.bytes, for: volume.file, as: attempt)
        if isGrowing, isShort { try setLength() }
        let former = devices.sizes
        let grown = try ownGroup()
        try devices.update(former, from: grown)
        return StorageFindings(size: Mebibytes(roundingUp: try current(found, in: grown).facts.length))
    }

    func survey() throws(StorageStop) -> RepositorySurvey { RepositorySurvey(files: try ownGroup().volumes.compactMap(\.facts.storedFile)) }

    func text(of file: String, limit: Int) throws(StorageStop) -> [UInt8]? { nil }

    func missing(among files: [String]) throws(StorageStop) -> Set<String> { Set(files).subtracting(try ownGroup().volumes.map(\.name)) }

    // MARK: Descriptions

    func descriptions() throws(StorageStop) -> [String: String] {
        try DescriptionVolume(OpenFile.device(at: activated(DescriptionVolume.name), writable: false)).read()
    }

    func store(_ descriptions: [String: String?]) throws(StorageStop) {
        let volume = try DescriptionVolume(OpenFile.device(at: activated(DescriptionVolume.name), writable: true))
        let stored = try volume.read()
        guard descriptions.contains(where: { stored[$0.key] != $0.value }) else { return }
        try changing { (_) throws(StorageStop) in try volume.change(descriptions, after: stored) }
    }

    // MARK: The bin

    func delete(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> Bool {
        try abandonDrafts(in: ownGroup()) { $0.volume == volume.file && $0.attempt.isBefore(attempt) }
        let name = LogicalVolumeName.binPrefix + volume.binEntry
        return try changing { (change) throws(StorageStop) -> Bool in
            guard let found = change.group[volume.file] else { return true }
            guard found.facts.note?.names(volume.label, of: pool) == true else { return false }
            // A repeated snapshot deletes its clones a second time.
            if let former = change.group.bin.first(where: { $0.name == name }) { try change.remove(former) }
            try change.tag(found, ["deleted": "\(change.now.seconds)", "name": volume.label.name.text, "draft": "none"])
            try change.rename(found, to: name)
            return true
        }
    }

    /// A move writes to its copy after `publish`. So the copy ends like a draft.
    func deleteCopy(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> Bool {
        try abandonDrafts(in: ownGroup()) { $0.volume == volume.file && $0.attempt.isBefore(attempt) }
        return try changing { (change) throws(StorageStop) -> Bool in
            guard let found = change.group[volume.file] else { return true }
            guard found.facts.note?.names(volume.label, of: pool) == true else { return false }
            try change.abandon(found)
            return true
        }
    }

    func bin() throws(StorageStop) -> [BinEntry] { try ownGroup().volumes.compactMap(\.facts.binEntry) }

    /// The volume stays in the bin until `publish` renames it. So a failed attempt deletes nothing.
    func makeDraft(_ file: String, as attempt: StorageAttempt, restoring entry: String) throws(StorageStop) {
        try changing { (change) throws(StorageStop) in
            guard let found = change.group.bin.first(where: { $0.facts.binEntry?.entry == entry }) else { throw StorageStop.notInBin }
            try change.tag(found, ["draft": DraftName(file, attempt).text])
        }
    }

    func purge(_ entry: String) throws(StorageStop) {
        try changing { (change) throws(StorageStop) in
            for found in change.group.bin where found.facts.binEntry?.entry == entry { try change.remove(found) }
        }
    }

    func expire(at now: PoolTime?) throws(StorageStop) {
        for volume in try ownGroup().volumes where isExpired(volume, at: now) || now != nil && lacksStamp(volume) {
            try changing { (change) throws(StorageStop) in
                guard let found = change.group[volume.name] else { return }
                guard isExpired(found, at: now) else {
                    if let now, lacksStamp(found) { try change.tag(found, ["made": "\(now.seconds)"]) }
                    return
                }
                // Its maker may still write, because a copy can be slow.
                if found.facts.binEntry == nil, found.draft != nil { return try change.abandon(found) }
                try change.free(found)
            }
        }
    }

    /// A draft of release 0.1.0.
    private func lacksStamp(_ volume: LUNGroup.Volume) -> Bool {
        volume.name.hasPrefix(LUNGroup.draftPrefix) && volume.facts.stamp("ended") == nil && volume.facts.stamp("made") == nil
    }

    private func isExpired(_ volume: LUNGroup.Volume, at now: PoolTime?) -> Bool {
        if let entry = volume.facts.binEntry { return now.map { entry.deleted + settings.binTime <= $0 } ?? false }
        guard volume.name.hasPrefix(LUNGroup.draftPrefix) else { return false }
        if volume.draft == nil, volume.facts["maker"] == maker { return true }
        guard let now, let since: PoolTime = volume.facts.stamp("ended") ?? volume.facts.stamp("made") else { return false }
        return since + Self.draftTime <= now
    }
}
