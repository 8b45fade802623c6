import CSQLite
import Foundation
import PoolModel
import Synchronization

/// A disk that loses unsynced data and fails on request. Every write, truncation and sync counts as one step.
///
/// The files are real. In addition, the disk remembers the synced content and all changes after it.
final class FaultDisk: Sendable {
    /// The type of a fault and its time. Steps and syncs are counted from 1.
    struct Plan: Hashable {
        /// The machine stops at this step. All later operations fail.
        var stopsAtStep: Int?
        /// Only this sync fails.
        var failsAtSync: Int?
        /// The disk is full from this step on.
        var isFullFromStep: Int?
    }

    enum Change: Hashable {
        case write(offset: Int, bytes: [UInt8])
        case truncate(size: Int)
    }

    private struct File {
        /// The content at the last sync.
        var durable: [UInt8]
        /// The changes after the last sync, in order.
        var pending: [Change] = []
    }

    private struct State {
        var plan = Plan()
        var steps = 0
        var syncs = 0
        var isStopped = false
        var failedAtStep: Int?
        /// The file whose last pending change was interrupted by the stop. The real file does not have that change.
        var interrupted: String?
        var files: [String: File] = [:]
    }

    private let state = Mutex(State())
    let folder: String

    /// Controls the files in `folder`. Their present content counts as synced.
    init(_ folder: TemporaryFolder) {
        self.folder = folder.path
        FaultInjectingVFS.attach(self)
    }

    deinit { FaultInjectingVFS.detach(folder) }

    var steps: Int { state.withLock { $0.steps } }
    var syncs: Int { state.withLock { $0.syncs } }
    var isStopped: Bool { state.withLock { $0.isStopped } }

    /// The number of operations that were attempted after the failed sync.
    var stepsSinceFailedSync: Int? { state.withLock { state in state.failedAtStep.map { state.steps - $0 } } }

    func follow(_ plan: Plan) { state.withLock { $0.plan = plan } }

    /// Simulates the end of the process while the machine continues. Unsynced changes stay, and the counters start again.
    func restartProcess() {
        state.withLock {
            // After a stop of the machine, no process could have made this mark.
            if $0.isStopped { unlink(folder + "/pool.sqlite.refused") }
            // A process that dies before a write has not made it. Otherwise data that no read has seen could appear after a power failure.
            if let path = $0.interrupted.take() { _ = $0.files[path]?.pending.popLast() }
            $0.plan = Plan()
            $0.isStopped = false
            $0.steps = 0
            $0.syncs = 0
        }
    }

    func opened(_ path: String) {
        state.withLock {
            guard $0.files[path] == nil else { return }
            $0.files[path] = File(durable: [UInt8](FileManager.default.contents(atPath: path) ?? Data()))
        }
    }

    /// Performs one operation.
    ///
    /// - Returns: SQLite's code. A failed operation does not change the real file.
    func change(_ path: String, _ change: Change) -> Int32 {
        state.withLock {
            if $0.isStopped { return SQLiteCode.writeFailed }
            $0.steps += 1
            if let full = $0.plan.isFullFromStep, $0.steps >= full, case .write = change { return SQLITE_FULL }
            // The operation during a power failure may be stored partly.
            $0.files[path]?.pending.append(change)
            if $0.steps == $0.plan.stopsAtStep { ($0.isStopped, $0.interrupted) = (true, path) }
            return $0.isStopped ? SQLiteCode.writeFailed : SQLITE_OK
        }
    }

    func sync(_ path: String) -> Int32 {
        let now = [UInt8](FileManager.default.contents(atPath: path) ?? Data())
        return state.withLock {
            if $0.isStopped { return SQLiteCode.syncFailed }
            $0.steps += 1
            $0.syncs += 1
            if $0.steps == $0.plan.stopsAtStep { $0.isStopped = true }
            if $0.syncs == $0.plan.failsAtSync { $0.failedAtStep = $0.steps }
            if $0.isStopped || $0.syncs == $0.plan.failsAtSync { return SQLiteCode.syncFailed }
            $0.files[path] = File(durable: now)
            return SQLITE_OK
        }
    }

    /// Simulates a power failure. Each sector that was changed since the last sync is stored or lost at random.
    func cutPower(_ random: inout SplitMix64) throws {
        let files = state.withLock { $0.files }
        for (path, file) in files.sorted(by: { $0.key < $1.key }) {
            var content = file.durable
            // Sometimes everything is stored, sometimes nothing, mostly a part.
            let chance = [0, 50, 50, 90, 100][Int.random(in: 0..<5, using: &random)]
            for change in file.pending { apply(change, to: &content, chance: chance, &random) }
            try Data(content).write(to: URL(fileURLWithPath: path))
        }
        state.withLock { $0.files = [:] }
        restartProcess()
    }

    private func apply(_ change: Change, to content: inout [UInt8], chance: Int, _ random: inout SplitMix64) {
        let sector = 512
        switch change {
        case .truncate(let size):
            guard Int.random(in: 0..<100, using: &random) < chance else { return }
            content = Array(content.prefix(size))
        case .write(let offset, let bytes):
            var start = 0
            while start < bytes.count {
                let end = min(bytes.count, start + sector - (offset + start) % sector)
                if Int.random(in: 0..<100, using: &random) < chance {
                    let missing = offset + end - content.count
                    if missing > 0 { content += [UInt8](repeating: 0, count: missing) }
                    content.replaceSubrange(offset + start..<offset + end, with: bytes[start..<end])
                }
                start = end
            }
        }
    }
}

/// Extended result codes. The macros of sqlite3.h that define them cannot be imported.
enum SQLiteCode {
    /// SQLITE_IOERR_WRITE
    static let writeFailed = SQLITE_IOERR | 3 << 8
    /// SQLITE_IOERR_FSYNC
    static let syncFailed = SQLITE_IOERR | 4 << 8
}
