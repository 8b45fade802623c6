import AgentCore
import FoundationEssentials
import Glibc
import PoolModel

/// A line of `journal.jsonl`. A domain without `machine` is unmanaged.
package struct HostJournalLine: Codable, Hashable, Sendable {
    /// The kind: `booted`, `created`, `started`, `paused`, `ended`, `dumped`, `saved-state-written`, `saved-state-consumed`,
    /// `saved-state-removed`, `sent`, `received`, `stopped`, `reset`, `barred` or `unbarred`.
    /// A domain runs from `started` to the next `paused`, `ended` or `stopped`.
    package let kind: String
    /// The time of the event: CLOCK_MONOTONIC of this computer, in nanoseconds.
    package let at: Int64
    /// The time of writing the line, before any client receives the event. It is never earlier than `at`.
    package let written: Int64
    /// The host's boot identifier.
    package let boot: String
    package var domain: UInt32?
    package var name: String?
    package var uuid: String?
    package var pool: String?
    package var machine: UInt64?
    package var epoch: UInt64?
    /// The reason of `ended`: `powerOff`, `reboot`, `crash` or `watchdog`.
    package var end: String?
    /// The file of `dumped` and of saved state events.
    package var path: String?

    init(_ event: SimulatedHostEvent, written: MonotonicInstant) {
        kind = event.kind.word
        at = event.instant.nanoseconds
        self.written = written.nanoseconds
        boot = event.boot.description
        domain = event.domain?.number
        name = event.domain?.name
        uuid = event.domain?.uuid.description
        pool = event.domain?.ownership?.pool.description
        machine = event.domain?.ownership?.machine.number
        epoch = event.domain?.ownership?.epoch.number
        if case .ended(let end) = event.kind { self.end = end.rawValue }
        path = event.kind.path
    }
}

extension HostJournalLine {
    /// Reads a journal. An incomplete last line is skipped: its process was killed while writing it.
    ///
    /// - Throws: an error if the file cannot be read or a complete line is invalid.
    package static func read(path: String) throws -> [HostJournalLine] {
        let lines = try Data(contentsOf: URL(filePath: path)).split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        return try lines.dropLast().map { try JSONDecoder().decode(HostJournalLine.self, from: $0) }
    }
}

extension SimulatedHostEventKind {
    /// The name of the event in the journal.
    var word: String {
        switch self {
        case .booted: "booted"
        case .created: "created"
        case .started: "started"
        case .paused: "paused"
        case .ended: "ended"
        case .dumped: "dumped"
        case .savedStateWritten: "saved-state-written"
        case .savedStateConsumed: "saved-state-consumed"
        case .savedStateRemoved: "saved-state-removed"
        case .sent: "sent"
        case .received: "received"
        case .stopped: "stopped"
        case .reset: "reset"
        case .barred: "barred"
        case .unbarred: "unbarred"
        }
    }
}

/// Appends to `journal.jsonl`. Each line is one write(2), so written lines survive any end of the process.
struct HostJournal: Sendable {
    private let descriptor: OwnedDescriptor
    private let path: String

    /// Opens the journal for appending. A journal that is too long is first renamed to `journal.jsonl.1`.
    init(_ folder: SimulatedHostFolder) throws(SimulatedHostError) {
        path = folder.journal
        var status = stat()
        if lstat(path, &status) == 0, Int(status.st_size) > SimulatedHostLimits.journalBytes {
            guard rename(path, path + ".1") == 0 else { throw .system(operation: "rename", path: path, code: errno) }
        }
        descriptor = OwnedDescriptor(open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600))
        guard descriptor.number >= 0 else { throw .system(operation: "open", path: path, code: errno) }
    }

    func append(_ event: SimulatedHostEvent) throws(SimulatedHostError) {
        let bytes = HostLine.encode(HostJournalLine(event, written: HostClock.now()))
        let count = bytes.withUnsafeBytes { Glibc.write(descriptor.number, $0.baseAddress, $0.count) }
        // An incomplete line is as bad as a missing one, because tests use the journal to find overlapping runs.
        guard count == bytes.count else { throw .system(operation: "append to", path: path, code: count < 0 ? errno : ENOSPC) }
    }
}
