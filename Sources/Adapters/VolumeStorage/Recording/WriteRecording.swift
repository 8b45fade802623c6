package import AgentPorts
package import PoolModel

/// Joins the journals, the recorders and the seals of this server's disks.
package final class WriteRecording: WriteRecordPort {
    /// A start or a stop waits so long at most for one step.
    private static let stepTime = Duration.seconds(10)
    private static let backupTime = Duration.seconds(120)

    private let storage: VolumeStorage
    private let recorders: any WriteRecorders
    private let files: WriteJournals
    private let threads = RepositoryThreads()
    private let report: @Sendable (String) -> Void

    /// - Parameter report: gets the cause of each step that has failed.
    package init(_ storage: VolumeStorage, report: @escaping @Sendable (String) -> Void) {
        let folder = "\(storage.settings.runFolder)/writes"
        self.storage = storage
        self.report = report
        files = WriteJournals(folder: folder, server: storage.settings.server)
        if let guests = storage.guests {
            recorders = EraRecorders(guests: guests, folder: folder)
        } else {
            recorders = SimulatedRecorders(folder: folder)
        }
    }

    package func journals() -> [JournalName] { files.names }
    package func void(_ journal: JournalName) { files.void(journal) }
    package func discard(_ journal: JournalName) { files.discard(journal) }

    // MARK: Backups

    package func position(of volume: VolumePlace, in turn: DiskTurn?) async -> WritePosition? {
        guard volume.repository.kind == .folder || volume.repository.kind == .san, recorders.accepts(volume.size) else { return nil }
        guard let file = await look(at: volume, isResting: turn == nil) else { return nil }
        guard let turn else { return .resting(seal: file.seal) }
        let name = Self.name(volume, turn)
        return await ask(about: volume, within: Self.backupTime) { [recorders, files] () throws(StorageStop) -> WritePosition in
            if let known = files[name], known.isAttached, recorders.isRecording(known.recorder) {
                return .recording(recorder: known.recorder, era: try recorders.beginEra(of: known.recorder))
            }
            let journal = WriteJournal(inode: file.inode)
            files.begin(journal, as: name)
            _ = try recorders.attach(journal.recorder, to: volume.path)
            files.change(name, of: journal.recorder) { $0.isAttached = true }
            return .recording(recorder: journal.recorder, era: 0)
        }
    }

    package func writes(to volume: VolumePlace, in turn: DiskTurn?, since position: WritePosition) async -> WriteSpan {
        guard let file = await look(at: volume) else { return WriteSpan(end: .lost) }
        guard let turn else { return WriteSpan(end: position == .resting(seal: file.seal) ? position : .foreign) }
        guard let journal = files[Self.name(volume, turn)] else { return WriteSpan(end: .lost) }
        let start = journal.inode == file.inode ? journal.continuation(of: position) : .foreign
        guard case .recording(let recorder, let era) = start else { return WriteSpan(end: start) }
        let span = await ask(about: volume, within: Self.backupTime) { [recorders] () throws(StorageStop) -> WriteSpan in
            let pieces = try recorders.pieces(of: recorder, since: era)
            return WriteSpan(pieces, end: recorders.isRecording(recorder) ? start : .lost)
        }
        return span ?? WriteSpan(end: .lost)
    }

    // MARK: Domains

    package func note(_ event: TurnEvent, of volume: VolumePlace, in turn: DiskTurn) async {
        let name = Self.name(volume, turn)
        if event == .willStart || event == .willArrive { files.begin(WriteJournal(), as: name) }
        guard let journal = files[name], journal.lastSeal == nil else { return }
        let recorder = journal.recorder
        let recorders = recorders
        switch event {
        case .willStart, .willArrive:
            guard let file = await look(at: volume) else { return files.void(name) }
            files.change(name, of: recorder) { journal in
                journal.hasArrived = event == .willArrive
                journal.inode = file.inode
                journal.firstSeal = file.seal
            }
        case .built:
            let isUnwritten = await ask(about: volume) { () throws(StorageStop) in try recorders.attach(recorder, to: volume.path) }
            files.change(name, of: recorder) { journal in
                journal.isAttached = isUnwritten != nil
                journal.sawBeginning = isUnwritten == true
            }
        case .willDestroy:
            let isRecording = await ask(about: nil) { () throws(StorageStop) in recorders.isRecording(recorder) }
            files.change(name, of: recorder) { $0.sawEnd = isRecording == true }
        case .destroyed:
            guard journal.sawEnd, await ask(about: nil, { () throws(StorageStop) in try recorders.end(recorder) }) != nil else { return }
            guard let file = await look(at: volume, isResting: true), file.inode == journal.inode else { return }
            files.change(name, of: recorder) { $0.lastSeal = file.seal }
        }
    }

    package func finalWrites(in name: JournalName, since position: WritePosition) async -> WriteSpan? {
        guard let journal = files[name], let seal = journal.lastSeal else { return WriteSpan(end: .lost) }
        let start = journal.continuation(of: position)
        guard case .recording(let recorder, let era) = start else { return WriteSpan(end: start) }
        let answer = await ask(about: nil, within: Self.backupTime) { [recorders] () throws(StorageStop) -> PieceRuns? in
            try recorders.finalPieces(of: recorder, since: era)
        }
        guard let pieces = answer else { return WriteSpan(end: .lost) }
        return pieces.map { WriteSpan($0.bounded, end: .resting(seal: seal)) }
    }

    // MARK: The storage

    /// A write to a file changes its ctime, and no program can set that back. A mapped page does that only if it is clean.
    private func look(at volume: VolumePlace, isResting: Bool = false) async -> (inode: UInt64, seal: UInt64)? {
        guard volume.repository.kind.hasFiles else { return (0, 0) }
        let engine = storage.engine(for: volume.repository)
        return await ask(about: volume) { () throws(StorageStop) -> (inode: UInt64, seal: UInt64) in
            let file = try engine.open(volume.file)
            if isResting { try file.sync() }
            let inode = try file.status().inode
            return (inode, inode.byteSwapped ^ UInt64(bitPattern: try file.changeTime()))
        }
    }

    /// - Parameter volume: nil for work that does not wait for any storage.
    private func ask<Value: Sendable>(
        about volume: VolumePlace?, within time: Duration = WriteRecording.stepTime,
        _ work: @escaping @Sendable () throws(StorageStop) -> Value
    ) async -> Value? {
        do throws(StorageStop) {
            let value: Value = try await threads.of([volume?.repository.location ?? ""]).ask(within: time, work)
            return value
        } catch {
            report("The record of the writes to \(volume?.path ?? "a disk") has a gap. \(error.failure.message)")
            return nil
        }
    }

    private static func name(_ volume: VolumePlace, _ turn: DiskTurn) -> JournalName {
        JournalName(volume: VolumeID(volume.label.identity.low), turn: turn)
    }
}
