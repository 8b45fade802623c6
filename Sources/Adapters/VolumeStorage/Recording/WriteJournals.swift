import AgentPorts
import Glibc
import PoolModel
import ServerEnvironment
import Synchronization

/// The facts about the recorder of one disk in one turn. A missing fact is a gap, so a killed agent or a failed step only costs reads.
struct WriteJournal: Codable, Sendable {
    var recorder = UInt64.random(in: .min ... .max)
    /// Whether the guest came from another server, so that the disk has not rested before this turn.
    var hasArrived = false
    /// The inode at the disk's path before the recorder began; 0 for a block device. The guest keeps its file if somebody replaces it.
    var inode: UInt64?
    var firstSeal: UInt64?
    /// Whether the recorder is in its place.
    var isAttached = false
    /// Whether the recorder was there before the first write.
    var sawBeginning = false
    /// Whether the recorder was still there when the agent destroyed the domain.
    var sawEnd = false
    var lastSeal: UInt64?

    /// Returns the position of this recorder that continues a record, or else the gap between both.
    func continuation(of position: WritePosition) -> WritePosition {
        switch position {
        case .recording(let former, _): former == recorder ? position : .lost
        case .resting where !sawBeginning: .lost
        case .resting(let seal): hasArrived || firstSeal == seal ? .recording(recorder: recorder, era: 0) : .foreign
        case .lost, .foreign: position
        }
    }
}

/// The journals of this server, as files with the name `VOLUME.MACHINE.EPOCH`. Their folder is in memory, so no call waits for storage.
final class WriteJournals: Sendable {
    private let folder: String
    private let server: ServerID
    private let lock = Mutex(())

    init(folder: String, server: ServerID) {
        self.folder = folder
        self.server = server
    }

    var names: [JournalName] {
        lock.withLock { _ in SystemFile.names(in: folder, limit: 1 << 20) }.compactMap { file in
            let numbers = file.split(separator: ".").compactMap { UInt64($0) }
            guard numbers.count == 3 else { return nil }
            let turn = DiskTurn(machine: VirtualMachineID(numbers[1]), epoch: PlacementEpoch(numbers[2]), server: server)
            return JournalName(volume: VolumeID(numbers[0]), turn: turn)
        }
    }

    /// Nil if the journal is missing or void.
    subscript(name: JournalName) -> WriteJournal? { lock.withLock { _ in read(name) } }

    /// Replaces a former journal.
    func begin(_ journal: WriteJournal, as name: JournalName) {
        void(name)
        lock.withLock { _ in store(journal, name) }
    }

    /// Does nothing if the journal has become void, or has another recorder now.
    func change(_ name: JournalName, of recorder: UInt64, _ body: (inout WriteJournal) -> Void) {
        lock.withLock { _ in
            guard var journal = read(name), journal.recorder == recorder else { return }
            body(&journal)
            store(journal, name)
        }
    }

    /// The empty file shows that the turn has had a domain. This also works in a full folder.
    func void(_ name: JournalName) {
        lock.withLock { _ in
            if let journal = read(name) { unlink("\(folder)/\(journal.recorder)") }
            _ = truncate("\(folder)/\(Self.file(name))", 0)
        }
    }

    func discard(_ name: JournalName) {
        void(name)
        unlink("\(folder)/\(Self.file(name))")
    }

    private static func file(_ name: JournalName) -> String {
        "\(name.volume.number).\(name.turn.machine.number).\(name.turn.epoch.number)"
    }

    private func read(_ name: JournalName) -> WriteJournal? {
        SystemFile.text("\(folder)/\(Self.file(name))").flatMap { SmallDocument.decode(WriteJournal.self, Array($0.utf8)) }
    }

    /// Half a journal is no JSON, so it is void.
    private func store(_ journal: WriteJournal, _ name: JournalName) {
        do throws(StorageStop) {
            let file = try OpenFolder.making(folder, mode: 0o700).open(Self.file(name), O_WRONLY | O_CREAT | O_TRUNC)
            try file?.write(SmallDocument.encode(journal))
        } catch { return }
    }
}
