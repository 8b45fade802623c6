import AgentPorts
import Glibc
import PoolModel

/// One backup, with its audit.
struct BackupRun {
    /// The newest backup of the subject.
    private struct Parent {
        let id: String
        /// For each disk of the new backup: whether each piece has the same stamp and size as in the parent.
        let unchanged: [String: [Bool]]

        func hasAudit(in sequence: Int64) -> Bool {
            unchanged.values.contains { flags in flags.indices.contains { flags[$0] && PieceView.isAudited($0, sequence: sequence) } }
        }
    }

    /// A line of restic's output.
    private struct Report: Decodable {
        enum CodingKeys: String, CodingKey {
            case path, modifier
            case snapshot = "snapshot_id"
            case files = "total_files_processed"
            case added = "data_added"
        }

        var path, modifier, snapshot: String?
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
        let newest = try restic.catalog(of: content.subject.identifier).backups.last
        let sequence = (newest?.sequence ?? 0) + 1
        let parent = try parent(newest)
        let expected = bytesToRead(sequence: sequence, parent: parent)
        guard let parent, parent.hasAudit(in: sequence) else {
            return try completed(try store(sequence: sequence, parent: parent?.id, reading: expected))
        }
        // No list shows a draft. So an interruption leaves no backup that has not passed its audit.
        let draft = try store(sequence: sequence, parent: parent.id, reading: expected, isDraft: true)
        let isWrong = try hasWrongStamps(draft.backup.id, parent)
        var receipt =
            isWrong
            ? try store(sequence: sequence, parent: nil, reading: bytesToRead(sequence: sequence, parent: nil))
            : try store(sequence: sequence, parent: draft.backup.id, reading: 0)
        receipt.readBytes += draft.readBytes
        receipt.addedBytes += draft.addedBytes
        receipt.hadWrongStamps = isWrong
        return try completed(receipt)
    }

    /// Nil if all pieces must be read. Damage is an error, because restic would not store the lost data again before a repair.
    private mutating func parent(_ newest: StoredBackup?) throws(BackupError) -> Parent? {
        guard let newest, !content.readsAll, !content.disks.isEmpty else { return nil }
        let old: Manifest
        do { old = try restic.manifest(of: newest.id) } catch {
            guard [.notFound, .other].contains(error.kind) else { throw error }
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
        return Parent(id: newest.id, unchanged: unchanged)
    }

    /// - Parameter expected: the bytes that restic must read.
    private func store(sequence: Int64, parent: String?, reading expected: Int64, isDraft: Bool = false) throws(BackupError)
        -> BackupReceipt
    {
        let manifest = Manifest(content)
        let disks = manifest.disks.map {
            StoredBackup.Disk(name: $0.name, bytes: $0.bytes, dataBytes: $0.dataPieces * BackupImage.pieceBytes)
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

    private func bytesToRead(sequence: Int64, parent: Parent?) -> Int64 {
        content.disks.reduce(0) { sum, disk in
            let unchanged = parent?.unchanged[disk.name]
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
            guard bytesToRead(sequence: 0, parent: nil) <= min(Self.mostCopiedBytes, call.work.freeBytes / 4) else {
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
            try reports(of: program, with: "\"summary\"") { summary = $0 }
        } catch {
            // restic has saved a backup although it could not read a file. A restore would notice, but the list should not have it.
            if let id = summary.snapshot, Names.isIdentifier(id), error.kind != .cancelled { try restic.run(["forget", id]) }
            throw error
        }
        return summary
    }

    private func reports(of program: WatchedProgram, with mark: String, _ take: (Report) -> Void) throws(BackupError) {
        var lines = LineSplitter()
        try restic.run(program) { (part) throws(BackupError) in
            for line in lines.add(part) {
                // restic 0.14 may begin a line with the control characters that clear it.
                if line.contains(mark), let start = line.firstIndex(of: "{") { take(try JSON.read(line[start...].utf8)) }
            }
        }
    }

    /// Whether the content of an audited piece has changed, although its stamp has not.
    private func hasWrongStamps(_ draft: String, _ parent: Parent) throws(BackupError) -> Bool {
        var isWrong = false
        try reports(of: restic.program(["diff", "--json", "--no-lock", parent.id, draft]), with: "message_type") { report in
            let names = (report.path ?? "").split(separator: "/")
            guard report.modifier?.contains("M") == true, names.count == 3, let flags = parent.unchanged[String(names[0])],
                let index = Int(names[2]), flags.indices.contains(index)
            else { return }
            if flags[index] { isWrong = true }
        }
        return isWrong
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
