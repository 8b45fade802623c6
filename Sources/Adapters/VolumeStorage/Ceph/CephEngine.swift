import AgentPorts
import Glibc
import PoolModel
import Synchronization

/// A repository in a pool of Ceph. Each volume is an RBD image, and clones share the blocks of a hidden snapshot.
struct CephEngine: StorageEngine {
    /// The kernel refuses an image with 17 ancestors. `expire` flattens a clone with more than the first number, and its task does
    /// that above the second one.
    private static let usualAncestors = 8
    private static let mostAncestors = 14
    private static let draftLife = Duration.seconds(7 * 86_400)
    private static let descriptionsName = "ovm.descriptions"

    let place: RepositoryPlace
    let owner: PoolID
    let settings: VolumeStorageSettings
    let connection: CephConnection

    private var attachments: CephAttachments { connection.attachments }
    /// The object with the ids of the images that this server should flatten.
    private var deepName: String { "ovm.deep.\(settings.server.number)" }

    // MARK: The repository

    /// The path of the slots, if their mark names this repository and this pool. A success does not ask the monitors.
    private func ownSlots() throws(StorageStop) -> String? {
        try connection.slots(marked: SlotVolume.mark(repository: place.identity, pool: owner))
    }

    private var lost: StorageStop {
        .other("Ceph's pool \(place.location) has lost the repository, or another pool has taken it over. Check it (`ovm doctor`).")
    }

    /// Returns the client after checks of the owner, and of the name of a volume.
    private func checkedClient(for file: String? = nil) throws(StorageStop) -> CephClient {
        if let file, !CephLogin.isWord(file) { throw .other("A disk in Ceph cannot have the name \"\(file)\". Choose another name.") }
        guard try ownSlots() != nil else { throw lost }
        return try connection.client()
    }

    /// The kernel follows a resize by itself, and `CephConnection.tendBin` removes the devices of deleted volumes.
    func look() throws(StorageStop) -> RepositorySighting? {
        guard try ownSlots() != nil else { return nil }
        let space = connection.lastSpace()
        let capacity = Int(space.capacity >> 20)
        let step = max(1, capacity / 128)
        return RepositorySighting(
            identity: place.identity, capacity: Mebibytes(capacity), free: Mebibytes(Int(space.free >> 20) / step * step), canClone: true,
            binned: connection.binned())
    }

    func probe() throws(StorageStop) {
        guard let path = try ownSlots() else { throw lost }
        try SlotVolumeFile.probe(at: path, server: settings.server)
    }

    /// Each look makes the device.
    func markArea() throws(StorageStop) -> MarkArea {
        guard let device = try attachments.device(SlotVolume.name) else { throw lost }
        return .device(attachments.path(of: device))
    }

    func canClone() throws(StorageStop) -> Bool { true }

    func prepare(as attempt: StorageAttempt) throws(StorageStop) -> UniqueIdentifier {
        let object = try connection.client().object(CephMarker.name)
        var content = try object.content()
        if content.isEmpty {
            try object.append(CephMarker(identity: place.identity, owner: owner.description).line)
            content = try object.content()
        }
        guard let marker = CephMarker.first(in: content) else { throw lost }
        guard marker.owner == owner.description else {
            throw .other(
                """
                Ceph's pool \(place.location) belongs to another pool (\(marker.owner)). If that pool is lost or has stopped using it, \
                take it over (`ovm storage create ADDRESS --take-over`).
                """)
        }
        try markSlots(marker.identity)
        return marker.identity
    }

    func takeOver(isKnown: Bool, as attempt: StorageAttempt) throws(StorageStop) -> UniqueIdentifier {
        let object = try connection.client().object(CephMarker.name)
        guard let marker = CephMarker.first(in: try object.content()), !isKnown || marker.identity == place.identity else {
            throw .other(
                """
                Ceph's pool \(place.location) has no repository to take over, or another one than the pool knows. Check the address, or \
                make a new repository (`ovm storage create ADDRESS`).
                """)
        }
        if marker.owner != owner.description, let slots = try connection.attachSlots() {
            try requireNoLife(in: .device(slots), at: "Ceph's pool \(place.location)")
        }
        try object.replace(with: CephMarker(identity: marker.identity, owner: owner.description).line)
        try markSlots(marker.identity)
        return marker.identity
    }

    private func markSlots(_ identity: UniqueIdentifier) throws(StorageStop) {
        try connection.client().images.create(SlotVolume.name, bytes: SlotVolume.bytes, allowing: EEXIST)
        guard let slots = try connection.attachSlots() else { throw lost }
        try SlotVolumeFile.writeMark(at: slots, repository: identity, pool: owner)
    }

    /// A full pool stops the writes of all guests.
    func requireSpace(for bytes: Int64) throws(StorageStop) {
        let space = try connection.space()
        if bytes <= space.free - space.capacity / 20 { return }
        let message = "Ceph's pool \(place.location) has too little free space. Delete unused disks or enlarge the pool, then try again."
        throw .failed(VolumeError(.full, message))
    }

    // MARK: New volumes

    func begin(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings? {
        let client = try checkedClient(for: volume.file)
        let names = try client.images.names()
        let own = drafts(of: volume.file, among: names).filter { $0.attempt.job == attempt.job }
        guard own.allSatisfy({ $0.attempt.number <= attempt.number }) else { throw .cancelled }
        for draft in own { try remove(draft, client) }
        guard names.contains(volume.file) else { return nil }
        return try finished(volume, attempt.job, client)
    }

    func discard(_ file: String, as attempt: StorageAttempt) throws(StorageStop) {
        let client = try checkedClient(for: file)
        for draft in drafts(of: file, among: try client.images.names()) {
            if draft.attempt.job == attempt.job, draft.attempt.number <= attempt.number { try remove(draft, client) }
        }
    }

    private func drafts(of file: String, among names: [String]) -> [DraftName] {
        let begun = connection.clones.withLock { Array($0.keys) }
        let made = names.compactMap { DraftName($0) }
        return (begun + made).filter { $0.volume == file }
    }

    /// A draft stays for `expire` while a lost server seems to have its device.
    private func remove(_ draft: DraftName, _ client: CephClient) throws(StorageStop) {
        if let snapshot = connection.clones.withLock({ $0.removeValue(forKey: draft) }) { try client.images.removeSnapshot(snapshot) }
        try attachments.detach(draft.text, isRequired: true)
        _ = try client.images.remove(draft.text)
    }

    private func finished(_ volume: VolumePlace, _ job: TaskID, _ client: CephClient) throws(StorageStop) -> StorageFindings? {
        guard let image = try client.images.find(volume.file) else { return nil }
        guard let note = try readNote(image, client), note.names(volume.label, of: owner), note.job == job.number else {
            throw .other(
                """
                The image \(client.images.path(volume.file)) already exists. Choose another name for the new disk, or check the \
                repository (`ovm storage check`).
                """)
        }
        return StorageFindings(size: Mebibytes(roundingUp: image.size))
    }

    /// Nobody must bar the writer of a draft: only that writer publishes it, after the detachment.
    func makeDraft(_ file: String, as attempt: StorageAttempt, bytes: Int64, sharing original: String?) throws(StorageStop) -> VolumeDraft {
        let client = try checkedClient(for: original ?? file)
        let draft = DraftName(file, attempt)
        if let original {
            try fix(original, for: draft, client)
            try makeClone(draft, of: client.images.require(original), client)
        } else {
            // The kernel would hide a part of a sector.
            try client.images.create(draft.text, bytes: (min(max(1, bytes), 1 << 60) + 511) / 512 * 512)
        }
        let device = try attachments.attach(draft.text, client.images.require(draft.text), client)
        return VolumeDraft(file: try OpenFile.device(at: attachments.path(of: device), writable: true), isShared: original != nil)
    }

    func draftPath(_ file: String, as attempt: StorageAttempt, bytes: Int64) throws(StorageStop) -> String {
        try makeDraft(file, as: attempt, bytes: bytes, sharing: nil).file.path
    }

    func cloneDraft(_ file: String, as attempt: StorageAttempt, of original: VolumePlace) throws(StorageStop) -> Bool {
        let client = try checkedClient(for: original.file)
        let image = try client.images.require(original.file)
        try requireNotOutdated(original, of: owner, note: readNote(image, client))
        try requireWhole(original, bytes: image.size)
        try fix(original.file, for: DraftName(file, attempt), client)
        try makeClone(DraftName(file, attempt), of: image, client)
        return true
    }

    func beginClone(_ clone: VolumeClone, as attempt: StorageAttempt) throws(StorageStop) -> Bool {
        try fix(clone.original.file, for: DraftName(clone.place.file, attempt), checkedClient(for: clone.original.file))
        return true
    }

    func finishClone(_ clone: VolumeClone, as attempt: StorageAttempt) throws(StorageStop) {
        let client = try connection.client()
        try makeClone(DraftName(clone.place.file, attempt), of: client.images.require(clone.original.file), client)
    }

    private func fix(_ original: String, for draft: DraftName, _ client: CephClient) throws(StorageStop) {
        let snapshot = "\(original)@\(CephSnapshotName(.clone, on: settings.server, at: settings.now()).text)"
        connection.clones.withLock { $0[draft] = snapshot }
        try client.images.takeSnapshot(snapshot)
        try attachments.announceSnapshot(of: original)
    }

    private func makeClone(_ draft: DraftName, of original: CephImages.Image, _ client: CephClient) throws(StorageStop) {
        guard let snapshot = connection.clones.withLock({ $0[draft] }) else { throw .cancelled }
        try client.images.clone(snapshot, as: draft.text)
        try client.images.removeSnapshot(snapshot)
        connection.clones.withLock { $0[draft] = nil }
        let ancestors = try client.images.ancestors(of: original) + 1
        if ancestors > Self.mostAncestors {
            try requireSpace(for: original.size)
            try client.images.flatten(draft.text, within: CephClient.longTime)
        } else if ancestors > Self.usualAncestors {
            try client.object(deepName).set(client.images.require(draft.text).id, to: [])
        }
    }

    func publish(
        _ volume: VolumePlace, as attempt: StorageAttempt, size: Mebibytes, digest: SHA256Digest?, _ stop: StopSign
    ) throws(StorageStop) -> StorageFindings {
        let client = try checkedClient(for: volume.file)
        let draft = DraftName(volume.file, attempt)
        if let device = try attachments.device(draft.text) { try OpenFile.device(at: attachments.path(of: device), writable: true).sync() }
        try attachments.detach(draft.text, isRequired: true)
        do throws(StorageStop) {
            guard let image = try client.images.find(draft.text) else { throw .cancelled }
            let present = Mebibytes(roundingUp: image.size)
            if present < size { try client.images.grow(draft.text, to: size.bytes) }
            try client.notes.set(image.id, to: SmallDocument.encode(VolumeNote(volume.label, of: owner, job: attempt.job, digest: digest)))
            try stop.check()
            try client.images.rename(draft.text, to: volume.file)
            return StorageFindings(size: max(present, size))
        } catch {
            // Another attempt may have been faster, or only the answer was lost.
            guard let findings = try finished(volume, attempt.job, client) else { throw error }
            return findings
        }
    }

    // MARK: Devices

    func activate(_ file: String, for use: VolumeUse) throws(StorageStop) { _ = try attach(file, for: use) }

    func admit(_ volume: VolumePlace, of pool: PoolID, for use: VolumeUse, _ stop: StopSign) throws(StorageStop) {
        let client = try checkedClient(for: volume.file)
        let image = try client.images.require(volume.file)
        try requireNotOutdated(volume, of: pool, note: readNote(image, client))
        try stop.check()
        if use != .start { try barLostWriters(of: volume, image, client) }
        _ = try attach(volume.file, image, for: use, asOf: volume.writers.asOf, client)
    }

    func barLostWriters(of volume: VolumePlace) throws(StorageStop) {
        guard !volume.writers.lost.isEmpty, CephLogin.isWord(volume.file) else { return }
        let client: CephClient = try checkedClient()
        if let image: CephImages.Image = try client.images.find(volume.file) { try barLostWriters(of: volume, image, client) }
    }

    private func barLostWriters(of volume: VolumePlace, _ image: CephImages.Image, _ client: CephClient) throws(StorageStop) {
        guard !volume.writers.lost.isEmpty else { return }
        let writers: CephWriters = CephWriters(of: image.id, client)
        let own: CephDevice? = try attachments.device(volume.file)
        let lost: [String] = try writers.lost(by: volume.writers, of: owner, except: own)
        guard !lost.isEmpty else { return }
        try writers.bar(lost)
        // As at a start, an idle device is replaced by one whose map has the blocklist.
        if let own, try !writers.include(own), try attachments.detach(volume.file, isRequired: false) != nil {
            _ = try attachments.attach(volume.file, image, client)
        }
        try writers.forget(lost)
    }

    func open(_ file: String) throws(StorageStop) -> OpenFile { try OpenFile.device(at: attach(file, for: .read), writable: false) }

    private func attach(_ file: String, for use: VolumeUse) throws(StorageStop) -> String {
        let client = try checkedClient(for: file)
        return try attach(file, client.images.require(file), for: use, client)
    }

    private func attach(_ file: String, _ image: CephImages.Image, for use: VolumeUse, asOf index: LogIndex = .zero, _ client: CephClient)
        throws(StorageStop) -> String
    {
        let writers = CephWriters(of: image.id, client)
        if use == .start {
            let barred: [String] = try writers.others(than: attachments.device(file))
            try writers.bar(barred)
            // A new device has the map with the blocklist. Each OSD fetches that map before it serves the device.
            if !barred.isEmpty, let former = try attachments.detach(file, isRequired: true) { try writers.remove(former) }
            // The records go last, so that a repeated call replaces the device too.
            try writers.forget(barred)
        }
        // A barred guest gets I/O errors and may reboot. A new device would have an address that is not barred.
        if use == .reboot, let own = try attachments.device(file), try writers.haveReplaced(own) || !attachments.works(own) {
            throw .other("Another server has taken over the disk \(file). Check the pool (`ovm pool status`).")
        }
        let device = try attachments.attach(file, image, client)
        let origin: CephWriters.Origin = CephWriters.Origin(pool: owner.description, server: settings.server.number, index: index.number)
        if use != .read { try writers.add(device, from: origin) }
        return attachments.path(of: device)
    }

    func deactivate(_ file: String) throws(StorageStop) {
        guard let device = try attachments.detach(file, isRequired: false), DraftName(file) == nil else { return }
        try CephWriters(of: device.image, connection.client()).remove(device)
    }

    /// A capture removes its own device.
    func activeFiles() throws(StorageStop) -> [String] {
        try attachments.list().map(\.name).filter { CephLogin.isWord($0) || DraftName($0) != nil }
    }

    // MARK: Complete volumes

    private func readNote(_ image: CephImages.Image, _ client: CephClient) throws(StorageStop) -> VolumeNote? {
        try client.notes.value(of: image.id).flatMap { SmallDocument.decode(VolumeNote.self, $0) }
    }

    func note(of file: String) throws(StorageStop) -> VolumeNote? {
        let client = try checkedClient(for: file)
        return try readNote(client.images.require(file), client)
    }

    func adopt(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings {
        let client = try checkedClient(for: volume.file)
        let image = try client.images.require(volume.file)
        try client.notes.set(image.id, to: SmallDocument.encode(VolumeNote(volume.label, of: owner, job: attempt.job)))
        return StorageFindings(size: Mebibytes(roundingUp: image.size))
    }

    func grow(_ volume: VolumePlace, to size: Mebibytes, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings {
        let client = try checkedClient(for: volume.file)
        let image = try client.images.require(volume.file)
        guard try readNote(image, client)?.names(volume.label, of: owner) == true else { throw .foreign(volume.path) }
        if image.size < size.bytes { try client.images.grow(volume.file, to: size.bytes) }
        return StorageFindings(size: max(size, Mebibytes(roundingUp: image.size)))
    }

    /// Ceph's list has neither the used space nor the time of an image.
    func survey() throws(StorageStop) -> RepositorySurvey {
        let client = try checkedClient()
        let rows = try client.images.rows().filter {
            $0.snapshot == nil && CephLogin.isWord($0.image) && CephImages.sizes.contains($0.size)
        }
        let notes = try client.notes.table()
        var files: [StoredFile] = []
        for row in rows.sorted(by: { $0.image < $1.image }).prefix(100_000) {
            var file = StoredFile(file: row.image, bytes: row.size, allocatedBytes: row.size, changed: nil)
            if let id = row.id, let note = notes[id] { file.label = SmallDocument.decode(VolumeNote.self, note)?.label }
            files.append(file)
        }
        return RepositorySurvey(files: files, isCut: files.count < rows.count)
    }

    func text(of file: String, limit: Int) throws(StorageStop) -> [UInt8]? { nil }

    func missing(among files: [String]) throws(StorageStop) -> Set<String> {
        Set(files).subtracting(try connection.names(expecting: files.filter { CephLogin.isWord($0) }, checkedClient()))
    }

    func descriptions() throws(StorageStop) -> [String: String] {
        try checkedClient().object(Self.descriptionsName).table().mapValues { String(decoding: $0, as: UTF8.self) }
    }

    func store(_ descriptions: [String: String?]) throws(StorageStop) {
        let object = try checkedClient().object(Self.descriptionsName)
        for (name, text) in descriptions where !name.hasPrefix("-") {
            if let text { try object.set(name, to: Array(text.utf8)) } else { try object.remove(name) }
        }
    }

    // MARK: Captures

    func stillDisk(of volume: VolumePlace, _ request: StillRequest) throws(StorageStop) -> (any StillDisk)? {
        if request.isInUse { try requireSpace(for: 0) }
        let name = CephSnapshotName(.capture, on: settings.server, at: settings.now(), token: request.token)
        return try CephSnapshot(of: volume.file, name: name, checkedClient(for: volume.file), attachments)
    }

    func tidyCaptures(deltas: ThinDelta?, isInUse: (String) -> Bool) throws(StorageStop) {
        let images = try checkedClient().images
        for device in try attachments.list() {
            let words = device.name.split(separator: "@")
            guard words.count == 2, let name = CephSnapshotName(text: String(words[1])), !isInUse(name.token) else { continue }
            try attachments.detach(device.name, isRequired: false)
        }
        for row in try images.rows() {
            guard let name = CephSnapshotName(text: row.snapshot ?? ""), name.purpose == .capture else { continue }
            if name.server == "\(settings.server.number)", !isInUse(name.token) { try images.removeSnapshot("\(row.image)@\(name.text)") }
        }
    }

    // MARK: The bin

    func delete(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> Bool {
        let client = try checkedClient()
        let names = try client.images.names()
        for draft in drafts(of: volume.file, among: names) where draft.attempt.isBefore(attempt) { try remove(draft, client) }
        guard names.contains(volume.file), let image = try client.images.find(volume.file) else { return true }
        guard let note = try readNote(image, client), note.names(volume.label, of: owner) else { return false }
        defer { connection.noteChangedBin() }
        try attachments.detach(volume.file, isRequired: false)
        try CephSnapshot.discardBases(of: volume.file, client.images)
        // A repeated snapshot deletes its clones a second time.
        if names.contains(CephBin.prefix + volume.binEntry) { try purge(volume.binEntry) }
        try CephBin(client: client).add(volume, image, note, at: settings.now())
        return true
    }

    func bin() throws(StorageStop) -> [BinEntry] { try CephBin(client: checkedClient()).entries() }

    func makeDraft(_ file: String, as attempt: StorageAttempt, restoring entry: String) throws(StorageStop) {
        guard try bin().contains(where: { $0.entry == entry }) else { throw .notInBin }
        let client = try connection.client()
        try fix(CephBin.prefix + entry, for: DraftName(file, attempt), client)
        try makeClone(DraftName(file, attempt), of: client.images.require(CephBin.prefix + entry), client)
    }

    func purge(_ entry: String) throws(StorageStop) {
        defer { connection.noteChangedBin() }
        try CephBin(client: checkedClient()).purge(entry)
    }

    /// One image that fails must not keep the others. The next call tries it again.
    func expire(at now: PoolTime?) throws(StorageStop) {
        let client = try checkedClient()
        if let now {
            for entry in try CephBin(client: client).expired(after: settings.binTime, at: now) {
                do throws(StorageStop) { try purge(entry) } catch { continue }
            }
        }
        let deep = try client.object(deepName).table()
        let rows = try client.images.rows()
        if let now { try removeOld(among: rows, at: now, client) }
        // The next call comes in an hour, and continues the work.
        let deadline = WorkWatch.now() + .seconds(3_000)
        for id in deep.keys where CephLogin.isWord(id) && WorkWatch.now() < deadline {
            do throws(StorageStop) {
                if let row = rows.first(where: { $0.id == id && $0.snapshot == nil }), !row.image.hasPrefix(CephBin.prefix) {
                    try requireSpace(for: row.size)
                    try client.images.flatten(row.image, within: deadline - WorkWatch.now())
                }
                try client.object(deepName).remove(id)
            } catch { continue }
        }
    }

    private func removeOld(among rows: [CephImages.Row], at now: PoolTime, _ client: CephClient) throws(StorageStop) {
        let object: CephObject = client.object("ovm.first-sights")
        var sights: FirstSights = FirstSights(try object.content(), at: now, stamp: settings.now())
        for row in rows {
            do throws(StorageStop) {
                if let snapshot: String = row.snapshot {
                    guard let name = CephSnapshotName(text: snapshot), name.end <= now else { continue }
                    try client.images.removeSnapshot("\(row.image)@\(snapshot)")
                } else if DraftName(row.image) != nil, sights.isOver("\(row.image) \(row.id ?? "")", after: Self.draftLife) {
                    _ = try client.images.remove(row.image)
                }
            } catch { continue }
        }
        if let record: [UInt8] = try sights.changedRecord() { try record.isEmpty ? object.delete() : object.replace(with: record) }
    }
}
