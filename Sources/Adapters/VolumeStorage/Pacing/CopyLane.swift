import AgentPorts
import CLinuxFiles
import Glibc
import PoolModel
import Synchronization

/// The way of one copy's bytes. It counts them, brings each piece to the storage, and says how long the copy must pause.
///
/// Without it Linux would collect gigabytes, and then write them at once while the guests, the leases and the pool's log wait.
final class CopyLane: Sendable {
    /// A repository from which the copy reads, or to which it writes.
    struct End: Sendable {
        let station: CopyStation
        let engine: any StorageEngine
        let isRead: Bool
        let isWritten: Bool
    }

    private struct State {
        var bound: QueueBound = QueueBound()
        var read: Int = 0
        var written: Int = 0
        /// The work for the piece that is not complete.
        var pieceRead: Int = 0
        var pieceWritten: Int = 0
        var pieceTime: Duration = .zero
        var unflushed: Int = 0
        var resumption: MonotonicInstant = .zero
    }

    /// A disk's cache and a file server collect writes too. They must store them after so many pieces, or after `leastFlush` bytes.
    static let piecesOfFlush: Int = 16
    private static let leastFlush: Int = 8 << 20
    /// The parts of a download are small. A pause for each one would take longer than its bytes allow.
    private static let shortestLimitPause: Duration = .milliseconds(20)
    private static let mostDebt: Duration = .seconds(5)

    private let job: TaskID?
    private let ends: [End]
    private let control: CopyControl
    private let keepsCache: Bool
    private let state: Mutex<State> = Mutex(State())

    /// - Parameter keepsCache: whether somebody reads the written pages soon. Otherwise they must not push out those of others.
    init(_ job: TaskID?, _ ends: [End], _ control: CopyControl, keepsCache: Bool) {
        self.job = job
        self.ends = ends
        self.control = control
        self.keepsCache = keepsCache
        for end in ends { end.station.enter() }
    }

    deinit { for end in ends { end.station.leave() } }

    /// The most bytes for the next step. It is a multiple of 64 KiB.
    var pieceBytes: Int { pieceBytes(advice(at: WorkWatch.now())) }

    /// Carries out one step, and pauses afterwards if that is due.
    ///
    /// - Parameter work: reads `count` bytes, and returns the number that it has written to the target.
    func step(reading count: Int = 0, to target: OpenFile?, _ stop: StopSign, _ work: () throws(StorageStop) -> Int) throws(StorageStop) {
        try stop.check()
        let begin: MonotonicInstant = WorkWatch.now()
        let written: Int = try work()
        let file: WrittenFile? = target.map { WrittenFile(descriptor: $0.descriptor, path: $0.path) }
        defer { withExtendedLifetime(target) {} }
        try stop.pause(for: try account(read: count, written: written, to: file, in: WorkWatch.now() - begin, hold: {}))
    }

    /// Reads bytes in as many steps as the gear needs.
    ///
    /// - Parameters:
    ///   - target: the file that the same copy writes. A read can complete a piece, which must then reach the storage.
    ///   - work: reads one part. It gets the place of the part within the bytes.
    func read(_ count: Int, for target: OpenFile?, _ stop: StopSign, _ work: (Range<Int>) throws(StorageStop) -> Void) throws(StorageStop) {
        var done: Int = 0
        while done < count {
            let part: Range<Int> = done..<min(count, done + pieceBytes)
            try step(reading: part.count, to: target, stop) { () throws(StorageStop) in
                try work(part)
                return 0
            }
            done = part.upperBound
        }
    }

    /// Counts bytes that the kernel has copied by itself, and returns the terms for its next ones. It does not block.
    func terms(afterCopying bytes: Int) -> MirrorGovernor.Terms {
        let now: MonotonicInstant = WorkWatch.now()
        let advice: [CopyStation.Advice] = self.advice(at: now)
        let debt: Duration = charge(read: bytes, written: bytes, advice)
        let limits: [CopyPace] = self.limits(advice)
        // The kernel cannot go as slowly as each limit asks. The other copies must not wait for ever because of that.
        for limit in limits { limit.forgive(after: now + Self.mostDebt) }
        return MirrorGovernor.Terms(gear: advice.map(\.gear).max() ?? .fastest, limit: limits.map(\.bytesPerSecond).min(), debt: debt)
    }

    /// Whether the copies rest now, so that a governor can measure the usual latency.
    var isResting: Bool { advice(at: WorkWatch.now()).contains { $0.rest > .zero } }

    /// Writes bytes in as many steps as the gear needs.
    ///
    /// - Parameter work: writes one part. It gets the place of the part within the bytes.
    func write(
        _ bytes: [UInt8], to target: OpenFile, _ stop: StopSign, _ work: ([UInt8], Int64) throws(StorageStop) -> Void
    ) throws(StorageStop) {
        var done: Int = 0
        while done < bytes.count {
            let count: Int = min(pieceBytes, bytes.count - done)
            try step(to: target, stop) { () throws(StorageStop) in
                try work(count == bytes.count ? bytes : Array(bytes[done..<done + count]), Int64(done))
                return count
            }
            done += count
        }
    }

    private func account(read: Int, written: Int, to file: WrittenFile?, in time: Duration, hold: () -> Void) throws(StorageStop)
        -> Duration
    {
        let advice: [CopyStation.Advice] = self.advice(at: WorkWatch.now())
        let gear: CopyGear = advice.map(\.gear).max() ?? .fastest
        let size: Int = pieceBytes(advice)
        var pause: Duration = charge(read: read, written: written, advice)
        let piece: (bytes: Int, time: Duration, isFlushed: Bool)? = state.withLock { state in
            state.pieceRead += read
            state.pieceWritten += written
            state.pieceTime += time
            state.unflushed += written
            let bytes: Int = max(state.pieceRead, state.pieceWritten)
            guard bytes >= size else { return nil }
            let isFlushed: Bool = state.unflushed >= max(size * Self.piecesOfFlush, Self.leastFlush)
            defer {
                state.pieceRead = 0
                state.pieceWritten = 0
                state.pieceTime = .zero
                if isFlushed { state.unflushed = 0 }
            }
            return (bytes, state.pieceTime, isFlushed)
        }
        if let piece {
            if !gear.overlaps || piece.isFlushed || piece.bytes >= 2 * size { hold() }
            let begin: MonotonicInstant = WorkWatch.now()
            if let file { try writeBack(file, overlaps: gear.overlaps, isFlushed: piece.isFlushed) }
            let time: Duration = piece.time + (WorkWatch.now() - begin)
            state.withLock { $0.bound.notePiece(of: piece.bytes, in: time) }
            pause = max(pause, gear.pause(after: piece.bytes, in: time))
        }
        let now: MonotonicInstant = WorkWatch.now()
        let rest: Duration = self.advice(at: now).map(\.rest).max() ?? .zero
        return state.withLock { state in
            state.resumption = max(state.resumption, now + max(pause, rest))
            return state.resumption - now
        }
    }

    private func advice(at now: MonotonicInstant) -> [CopyStation.Advice] { ends.map { $0.station.advice(at: now, probing: $0.engine) } }

    private func limits(_ advice: [CopyStation.Advice]) -> [CopyPace] { (advice.map(\.limit) + [control.limit]).compactMap { $0 } }

    private func pieceBytes(_ advice: [CopyStation.Advice]) -> Int {
        let bound: QueueBound = state.withLock { $0.bound }
        let gear: CopyGear = advice.map(\.gear).max() ?? .fastest
        var bytes: Int = min(bound.pieceBytes, max(gear.pieceBytes, bound.leastPieceBytes))
        // A low limit must give an even stream, and a new limit must apply soon.
        for limit in limits(advice) { bytes = min(bytes, Int(limit.bytesPerSecond / 8)) }
        return max(1, bytes >> 16) << 16
    }

    /// Returns the pause that the limits ask for. A byte that is read and then written counts once against a limit.
    private func charge(read: Int, written: Int, _ advice: [CopyStation.Advice]) -> Duration {
        let moved: Int = state.withLock { state in
            let before: Int = max(state.read, state.written)
            state.read += read
            state.written += written
            return max(state.read, state.written) - before
        }
        let now: MonotonicInstant = WorkWatch.now()
        var pause: Duration = moved > 0 ? control.limit?.pause(before: moved, at: now) ?? .zero : .zero
        for (end, advice) in zip(ends, advice) {
            if let job {
                control.ledger.add(
                    read: Int64(end.isRead ? read : 0), written: Int64(end.isWritten ? written : 0), in: end.station.repository, for: job)
            }
            let bytes: Int = end.isRead && end.isWritten ? moved : end.isRead ? read : written
            if bytes > 0, let limit: CopyPace = advice.limit { pause = max(pause, limit.pause(before: bytes, at: now)) }
        }
        return pause > Self.shortestLimitPause ? pause : .zero
    }

    /// Linux reports lost data only to the first call that waits. So a later sync would not find this error.
    private func writeBack(_ file: WrittenFile, overlaps: Bool, isFlushed: Bool) throws(StorageStop) {
        let descriptor: Int32 = file.descriptor
        let result: Int32 =
            isFlushed ? fdatasync(descriptor) : overlaps ? ovm_continue_write(descriptor) : ovm_finish_write(descriptor, 0, 0)
        let code: Int32 = errno
        guard result == 0 || [EINVAL, ESPIPE, ENOSYS, EOPNOTSUPP].contains(code) else { throw .system("write to \(file.path)", code) }
        if isFlushed, !keepsCache { _ = posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED) }
    }
}

extension CopyLane: WritePace {
    func pause(afterReading read: Int, writing written: Int, to file: WrittenFile, hold: () -> Void) throws(VolumeError) -> Duration {
        do throws(StorageStop) { return try account(read: read, written: written, to: file, in: .zero, hold: hold) } catch {
            throw error.failure
        }
    }
}
