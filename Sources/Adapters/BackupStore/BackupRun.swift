import AgentPorts
import Glibc
import PoolModel

/// One backup, with its audit.
struct BackupRun {
    /// A line of restic's output.
    private struct Report: Decodable {
        enum CodingKeys: String, CodingKey {
            case snapshot = "snapshot_id"
            case files = "total_files_processed"
            case added = "data_added"
        }

        var snapshot: String?
        var files, added: Int64?
    }

    /// The limit for a backup on a computer that cannot mount the view, in bytes. The demonstration needs no root that way.
    private static let mostCopiedBytes: Int64 = 4 << 30

    private var content: BackupContent
    private let restic: Restic
    private let progress: ProgressReport

    init(_ content: BackupContent, _ restic: Restic, _ progress: ProgressReport) throws(BackupError) {
        let names = content.disks.map(\.name) + content.files.keys + [Manifest.name]
        guard names.allSatisfy(Names.isFileName), Set(names).count == names.count else {
            throw BackupError(.invalid, "the name of a disk or file has a wrong form, or is used twice")
        }
        let labels = content.subject.labels
        let texts = labels.keys.map { "label.\($0)" } + labels.values + [content.subject.name]
        guard content.disks.count <= Catalog.mostDisks, labels.count <= Catalog.mostLabels,
            (0..<1 << 48).contains(content.time.milliseconds),
            texts.allSatisfy({ $0.utf8.count <= Catalog.textBytes }),
            content.files.values.reduce(0, { $0 + $1.count }) <= BackupContent.fileBytes
        else { throw BackupError(.invalid, "the backup has too many disks or labels, or a text is too long") }
        for disk in content.disks {
            guard (0...Manifest.mostDiskBytes).contains(disk.bytes), disk.stamps.count == BackupImage.pieces(in: disk.bytes),
                disk.stamps.allSatisfy({ $0 >= 0 })
            else { throw BackupError(.invalid, "the stamps of \(disk.name) do not fit its size") }
        }
        self.content = content
        self.restic = restic
        self.progress = progress
    }

    mutating func run() throws(BackupError) -> BackupReceipt {
        let former: [StoredBackup] = try restic.catalog(of: content.subject.identifier).backups
        let sequence: Int64 = (former.last?.sequence ?? 0) + 1
        let audit: BackupAudit? = try audit(after: former)
        let parent: String? = content.readsAll ? nil : audit?.former.last?.id
        let expected: Int64 = bytesToRead(sequence: sequence, keeping: parent == nil ? nil : audit?.unchanged)
        guard let audit, audit.hasPieces(in: sequence, readsAll: content.readsAll) else {
            return try completed(try store(sequence: sequence, parent: parent, reading: expected))
        }
        // No list shows a draft. So an interruption leaves no backup that has not passed its audit.
        var drafts: [BackupReceipt] = [try store(sequence: sequence, parent: parent, reading: expected, isDraft: true)]
        var wrong: [BackupAudit.Piece] = try wrongPieces(in: drafts[0].backup.id, audit)
        var doubted: [StoredBackup] = try markBackups(lacking: wrong, sequence: sequence, audit, besides: [])
        if !wrong.isEmpty, parent != nil {
            drafts.append(try store(sequence: sequence, parent: nil, reading: bytesToRead(sequence: sequence, keeping: nil), isDraft: true))
            wrong = try wrongPieces(in: drafts[1].backup.id, audit)
            doubted += try markBackups(lacking: wrong, sequence: sequence, audit, besides: doubted)
        }
        var receipt: BackupReceipt = try store(sequence: sequence, parent: drafts.last?.backup.id, reading: 0)
        for draft in drafts {
            receipt.readBytes += draft.readBytes
            receipt.addedBytes += draft.addedBytes
        }
        receipt.hadWrongStamps = drafts.count > 1 || !wrong.isEmpty
        receipt.doubted = doubted.map(\.id)
        let first: Int64 = doubted.map(\.sequence).min() ?? sequence
        if receipt.hadWrongStamps { receipt.doubtedSince = former.last { $0.sequence < first }?.time ?? .zero }
        return try completed(receipt)
    }

    /// A backup that reads all needs nothing of its parent, and that one may be damaged.
    private func wrongPieces(in draft: String, _ audit: BackupAudit) throws(BackupError) -> [BackupAudit.Piece] {
        do { return try audit.wrongPieces(in: draft) } catch {
            guard content.readsAll, [.damaged, .notFound].contains(error.kind) else { throw error }
            return []
        }
    }

    /// The marks come before the good backup, which would hide the evidence.
    private func markBackups(lacking pieces: [BackupAudit.Piece], sequence: Int64, _ audit: BackupAudit, besides marked: [StoredBackup])
        throws(BackupError) -> [StoredBackup]
    {
        let doubted: [StoredBackup] = try audit.doubtedBackups(lacking: pieces, sequence: sequence).filter { !marked.contains($0) }
        try DoubtMark.write(for: doubted.filter { !$0.isDoubtful }.map(\.id), restic)
        return doubted
    }

    /// Gives the disks the stamps that they inherit. Nil if there is no parent. Damage is an error unless all pieces are read, because
    /// restic would not store the lost data again before a repair.
    private mutating func audit(after former: [StoredBackup]) throws(BackupError) -> BackupAudit? {
        guard let newest = former.last, !content.disks.isEmpty else { return nil }
        let old: Manifest
        do { old = try restic.manifest(of: newest.id) } catch {
            guard [.notFound, .other].contains(error.kind) || error.kind == .damaged && content.readsAll else { throw error }
            return nil
        }
        var unchanged: [String: [Bool]] = [:]
        for (number, given) in content.disks.enumerated() {
            guard let before = old.disks.first(where: { $0.name == given.name }) else { continue }
            let disk = given.inheriting(from: before, of: newest.id)
            content.disks[number] = disk
            unchanged[disk.name] = before.stamps(disk.stamps.count).enumerated().map { index, stamp in
                stamp != 0 && stamp == disk.stamps[index]
                    && Manifest.length(ofPiece: index, in: before.bytes) == Manifest.length(ofPiece: index, in: disk.bytes)
            }
        }
        return BackupAudit(former: former, disks: content.disks, unchanged: unchanged, restic: restic)
    }

    /// - Parameter expected: the bytes that restic must read.
    private func store(sequence: Int64, parent: String?, reading expected: Int64, isDraft: Bool = false) throws(BackupError)
        -> BackupReceipt
    {
        let manifest = Manifest(content)
        let disks = zip(manifest.disks, content.disks).map { saved, image in
            var disk = StoredBackup.Disk(name: saved.name, bytes: saved.bytes, dataBytes: saved.dataPieces * BackupImage.pieceBytes)
            disk.lineage = image.lineage
            return disk
        }
        var backup = StoredBackup(id: "", subject: content.subject, time: content.time, sequence: sequence, disks: disks)
        var files = content.files
        files[Manifest.name] = try manifest.encoded()
        let view = try PieceView(files: files, disks: content.disks, sequence: sequence, expectedBytes: expected)
        let arguments = ["backup", "--json", "--ignore-inode", "--ignore-ctime", "."] + Catalog.arguments(for: backup, isDraft: isDraft)
        let summary = try save(view, arguments, parent: parent)
        guard let id = summary.snapshot, Names.isIdentifier(id) else { throw BackupError(.other, "restic has not named the backup") }
        guard summary.files == manifest.disks.reduce(Int64(files.count), { $0 + $1.dataPieces }), view.readBytes >= expected else {
            try restic.run(["forget", id])
            throw BackupError(.other, "restic has left out a piece")
        }
        backup.id = id
        return BackupReceipt(backup: backup, readBytes: view.readBytes, addedBytes: summary.added ?? 0, hadWrongStamps: false)
    }

    private func bytesToRead(sequence: Int64, keeping kept: [String: [Bool]]?) -> Int64 {
        content.disks.reduce(0) { sum, disk in
            let unchanged = kept?[disk.name]
            let pieces = disk.stamps.indices.filter {
                disk.stamps[$0] != 0 && (unchanged?[$0] != true || PieceView.isAudited($0, sequence: sequence))
            }
            return pieces.reduce(sum) { $0 + Manifest.length(ofPiece: $1, in: disk.bytes) }
        }
    }

    /// Runs `restic backup` on the mounted view, or else on a copy of it.
    private func save(_ view: PieceView, _ arguments: [String], parent: String?) throws(BackupError) -> Report {
        let call = restic.call
        var server: FuseServer?
        do {
            server = try FuseServer(view, device: call.settings.fuseDevice)
            defer { server?.disconnect() }
            // Each mount has its own namespace, so all use one folder. restic shows it as the path of a backup.
            let folder = "\(call.settings.folder)/view"
            mkdir(folder, 0o700)
            var program = restic.program(
                arguments + (parent.map { ["--parent", $0] } ?? ["--force"]), launcher: FuseServer.launcher(on: folder))
            program.view = server
            program.onTick = { progress.note(view.readBytes, of: view.expectedBytes) }
            return try summary(of: program)
        } catch {
            guard server?.requests ?? 0 == 0, error.kind != .cancelled else { throw error }
            guard bytesToRead(sequence: 0, keeping: nil) <= min(Self.mostCopiedBytes, call.work.freeBytes / 4) else {
                throw BackupError(.local, "cannot mount the disks for restic with FUSE: \(error.detail)")
            }
        }
        WorkFolder.remove("\(call.work.path)/copy")
        try view.copy(to: "copy", call)
        return try summary(of: restic.program(arguments + ["--force"], launcher: ["env", "-C", "\(call.work.path)/copy"]))
    }

    private func summary(of program: WatchedProgram) throws(BackupError) -> Report {
        var summary = Report()
        do {
            try restic.documents(of: program, with: "\"summary\"") { (report: Report) in summary = report }
        } catch {
            // restic has saved a backup although it could not read a file. A restore would notice, but the list should not have it.
            if let id = summary.snapshot, Names.isIdentifier(id), error.kind != .cancelled { try restic.run(["forget", id]) }
            throw error
        }
        return summary
    }

    /// restic 0.14 names only the beginning of the identifier.
    private func completed(_ receipt: BackupReceipt) throws(BackupError) -> BackupReceipt {
        guard receipt.backup.id.utf8.count < 64 else { return receipt }
        let backups = try restic.catalog(of: content.subject.identifier).backups
        guard let stored = backups.last(where: { $0.id.hasPrefix(receipt.backup.id) }) else {
            throw BackupError(.damaged, "the target does not list the new backup")
        }
        var receipt = receipt
        receipt.backup = stored
        return receipt
    }
}

extension BackupImage {
    /// Gives the pieces that nobody has written since a backup their stamps of that backup.
    fileprivate func inheriting(from former: Manifest.Disk, of backup: String) -> BackupImage {
        guard let changes, changes.since == backup, former.bytes == bytes else { return self }
        var image = self
        image.stamps = zip(stamps, former.stamps(stamps.count)).map { new, old in new > 0 && old > 0 ? old : new }
        for run in changes.pieces.runs {
            for index in (Int(run.lowerBound)..<Int(run.upperBound)).clamped(to: stamps.indices) { image.stamps[index] = stamps[index] }
        }
        return image
    }
}
