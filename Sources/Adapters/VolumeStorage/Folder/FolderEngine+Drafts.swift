import AgentPorts
import Glibc
import PoolModel

// A volume gets its name in these steps: its draft and its note are on disk; the draft gets the volume's name as a second name; the note
// gets its name; the draft's name is deleted; the folder is synced. A server that finds both names on one file finishes the other steps.
extension FolderEngine {
    func begin(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings? {
        let location = try make(volume.file)
        if let findings = try finish(location, volume.label, attempt.job) { return findings }
        let drafts = try ownDrafts(location, attempt)
        for draft in drafts { try location.folder.remove(draft.text) }
        return nil
    }

    func makeDraft(_ file: String, as attempt: StorageAttempt, bytes: Int64, sharing original: String?) throws(StorageStop) -> VolumeDraft {
        let location = try make(file)
        let draft = try location.folder.make(DraftName(location.name, attempt).text)
        var isShared = false
        var wanted = bytes
        if let original {
            let source = try open(original)
            let length = try source.status().bytes
            guard length <= bytes else { throw .tooLarge(source.path, bytes: length) }
            isShared = try CloningTrials.clone(source, to: draft)
            wanted = Mebibytes(roundingUp: bytes).bytes(holding: length)
        }
        try draft.setLength(wanted)
        return VolumeDraft(file: draft, isShared: isShared)
    }

    func draftPath(_ file: String, as attempt: StorageAttempt, bytes: Int64) throws(StorageStop) -> String {
        let location = try make(file)
        return "\(location.folder.path)/\(DraftName(location.name, attempt).text)"
    }

    func publish(
        _ volume: VolumePlace, as attempt: StorageAttempt, size: Mebibytes, digest: SHA256Digest?, _ stop: StopSign
    ) throws(StorageStop) -> StorageFindings {
        let location = try make(volume.file)
        let (folder, name) = (location.folder, DraftName(location.name, attempt))
        guard let draft = try folder.open(name.text, O_RDWR) else {
            // Another attempt has deleted the draft, because it has finished the volume, or because it is a later one.
            guard let findings = try finish(location, volume.label, attempt.job) else { throw .cancelled }
            return findings
        }
        if try Mebibytes(roundingUp: draft.status().bytes) < size { try draft.setLength(size.bytes) }
        try draft.sync()
        let note = VolumeNote(volume.label, of: pool, job: attempt.job, digest: digest, bytes: try draft.status().bytes)
        try folder.write(SmallDocument.encode(note), to: DraftName(location.name, attempt, .note).text)
        try stop.check()
        if !settings.isOnSMB(folder.descriptor) {
            _ = try folder.link(name.text, as: location.name)
        } else if try folder.status(of: location.name) == nil {
            // Without a second name, only the note can prove after a crash whose file this is. So the note goes first.
            try folder.move(DraftName(location.name, attempt, .note).text, to: VolumeNote.name(for: location.name))
            if try !folder.move(name.text, toNew: location.name) { try folder.remove(VolumeNote.name(for: location.name)) }
        }
        guard let findings = try finish(location, volume.label, attempt.job) else { throw missing(volume.file) }
        return findings
    }

    func discard(_ file: String, as attempt: StorageAttempt) throws(StorageStop) {
        guard let location = try find(file) else { return }
        for draft in try drafts(of: location) where draft.attempt.job == attempt.job && draft.attempt.number <= attempt.number {
            try location.folder.remove(draft.text)
        }
        try location.folder.sync()
    }

    /// Returns the drafts of a volume, of all tasks.
    func drafts(of location: Location) throws(StorageStop) -> [DraftName] {
        try location.folder.names().compactMap(DraftName.init).filter { $0.volume == location.name }
    }

    /// Returns the drafts of the same task. Ends this attempt if there is a later one.
    private func ownDrafts(_ location: Location, _ attempt: StorageAttempt) throws(StorageStop) -> [DraftName] {
        let drafts = try drafts(of: location).filter { $0.attempt.job == attempt.job }
        guard drafts.allSatisfy({ $0.attempt.number <= attempt.number }) else { throw .cancelled }
        return drafts
    }

    /// Finishes the steps after the one that gave the volume its name.
    ///
    /// - Returns: nil if the volume does not have its name yet.
    private func finish(_ location: Location, _ label: VolumeLabel, _ job: TaskID) throws(StorageStop) -> StorageFindings? {
        let folder = location.folder
        guard let status = try folder.status(of: location.name) else { return nil }
        let drafts = try drafts(of: location).filter { $0.attempt.job == job }
        for draft in drafts where draft.kind == .content {
            guard try folder.status(of: draft.text)?.inode == status.inode else { continue }
            try folder.move(DraftName(location.name, draft.attempt, .note).text, to: VolumeNote.name(for: location.name))
        }
        // The name is taken, so no draft of this task can get it any more.
        for draft in drafts { try folder.remove(draft.text) }
        guard status.isFile, let note = try location.note(), note.names(label, of: pool), note.job == job.number else {
            throw .other(
                """
                The file \(location.path) already exists. Choose another name, or check the repository \
                (`ovm storage check`).
                """)
        }
        try folder.sync()
        return StorageFindings(size: Mebibytes(roundingUp: status.bytes), digest: note.sha256.flatMap(SHA256Digest.init(hexadecimal:)))
    }
}

// MARK: Uploads

extension FolderEngine {
    func resumeUpload(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> UploadStart {
        let location = try make(volume.file)
        if let findings = try finish(location, volume.label, attempt.job) { return .finished(findings) }
        let (folder, own) = (location.folder, DraftName(location.name, attempt))
        let drafts = try ownDrafts(location, attempt)
        var best: (draft: DraftName, received: Int64)?
        for draft in drafts where draft.kind == .content {
            let received = try received(draft, in: folder)
            if received > best?.received ?? 0 { best = (draft, received) }
        }
        if let best, best.draft != own {
            // After a crash between the two steps, the upload begins again.
            try folder.move(best.draft.text, to: own.text)
            try folder.move(
                DraftName(location.name, best.draft.attempt, .received).text, to: DraftName(location.name, attempt, .received).text)
        }
        for draft in drafts where draft.attempt != attempt { try folder.remove(draft.text) }
        guard let best, let file = try folder.open(own.text, O_RDWR) else {
            try folder.remove(own.text)
            return .open(try folder.make(own.text), received: 0)
        }
        // A crash of the server may have lost all bytes after these.
        try file.setLength(best.received)
        return .open(file, received: best.received)
    }

    func recordReceived(_ bytes: Int64, of file: String, as attempt: StorageAttempt) throws(StorageStop) {
        let location = try make(file)
        try location.folder.replace(
            DraftName(location.name, attempt, .received).text, with: Array("\(bytes)\n".utf8),
            by: DraftName(location.name, attempt, .note).text)
    }

    /// Returns the number of bytes that the disk certainly has.
    private func received(_ draft: DraftName, in folder: OpenFolder) throws(StorageStop) -> Int64 {
        let name = DraftName(draft.volume, draft.attempt, .received).text
        guard let bytes = try folder.read(name, limit: 32), let length = try folder.status(of: draft.text)?.bytes else { return 0 }
        return min(length, Int64(String(decoding: bytes, as: UTF8.self).prefix { $0 != "\n" }) ?? 0)
    }
}
