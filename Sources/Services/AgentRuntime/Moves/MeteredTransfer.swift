import AgentPorts
import PoolModel

/// A stream that counts its bytes and can limit the bandwidth.
actor MeteredTransfer: TransferStream {
    private let base: any TransferStream
    private let progress: @Sendable (Int) -> Void
    private let clock: TransferClock
    private let announcesPause: Bool
    private let began: Duration
    private var throttle: TransferThrottle?
    private var bytes = 0
    private var toldAt: Duration
    /// The bytes that `awaitBytes` has read.
    private var ahead: [UInt8]?

    /// - Parameters:
    ///   - bandwidth: the limit for writing in MiB per second; nil for no limit.
    ///   - announcesPause: whether the other end can read the guest's pause.
    ///   - progress: receives the transferred MiB, about once a second while data flows.
    init(
        _ base: any TransferStream, at bandwidth: Int?, announcesPause: Bool = false, clock: TransferClock = TransferClock(),
        _ progress: @escaping @Sendable (Int) -> Void
    ) {
        self.base = base
        self.announcesPause = announcesPause
        self.clock = clock
        self.progress = progress
        began = clock.now()
        toldAt = began
        throttle = bandwidth.map { TransferThrottle(bytesPerSecond: max(1, $0) * 1_048_576) }
    }

    /// Returns when the first bytes can be read.
    func awaitBytes() async throws(TransferFailure) { ahead = try await read() }

    func read() async throws(TransferFailure) -> [UInt8]? {
        if let bytes = ahead.take() { return bytes }
        let bytes = try await base.read()
        if let bytes { count(bytes.count) }
        return bytes
    }

    func write(_ bytes: [UInt8]) async throws(TransferFailure) {
        guard throttle != nil else {
            try await base.write(bytes)
            return count(bytes.count)
        }
        // The bytes are written in pieces, so that the speed is even also with a low limit.
        var rest = bytes[...]
        while !rest.isEmpty {
            let piece = Array(rest.prefix(TransferLimits.pieceBytes))
            rest = rest.dropFirst(piece.count)
            try await waitForTurn(piece.count)
            try await base.write(piece)
            count(piece.count)
        }
    }

    nonisolated func announce(_ pause: GuestPause) { if announcesPause { base.announce(pause) } }
    func announcedPause() async -> GuestPause? { await base.announcedPause() }
    func finish() async throws(TransferFailure) { try await base.finish() }
    nonisolated func close(_ failure: TransferFailure?) { base.close(failure) }

    private func waitForTurn(_ bytes: Int) async throws(TransferFailure) {
        let pause = throttle?.pause(before: bytes, at: clock.now() - began) ?? .zero
        guard pause > .zero else { return }
        do {
            try await clock.sleep(pause)
        } catch {
            // A cancelled caller closes the stream.
            base.close(TransferFailure("Its agent is stopping."))
            throw TransferFailure("The migration was cancelled.")
        }
    }

    private func count(_ more: Int) {
        bytes += more
        let now = clock.now()
        guard now - toldAt >= .seconds(1) else { return }
        toldAt = now
        progress(bytes >> 20)
    }
}

/// The clock of a transfer.
struct TransferClock: Sendable {
    /// The time since a fixed moment of this process.
    var now: @Sendable () -> Duration
    var sleep: @Sendable (Duration) async throws -> Void

    /// Creates a clock that uses the system time.
    init() {
        let start = ContinuousClock.now
        now = { ContinuousClock.now - start }
        sleep = { try await Task.sleep(for: $0) }
    }
}

/// Limits the speed with a token bucket. In any period, at most the limit is sent, plus the data of a tenth of a second.
struct TransferThrottle: Sendable {
    private let bytesPerSecond: Int
    /// The time at which all accepted bytes are sent at the speed limit.
    private var paidUntil = Duration.zero

    /// The time that can be caught up after a pause of the sender.
    private static let burst = Duration.milliseconds(100)

    /// - Precondition: `bytesPerSecond` is greater than zero.
    init(bytesPerSecond: Int) {
        precondition(bytesPerSecond > 0, "a transfer was limited to \(bytesPerSecond) bytes a second")
        self.bytesPerSecond = bytesPerSecond
    }

    /// - Parameter now: the time since the start.
    mutating func pause(before bytes: Int, at now: Duration) -> Duration {
        paidUntil = max(paidUntil, now - Self.burst)
        let pause = max(.zero, paidUntil - now)
        paidUntil += .seconds(1) * bytes / bytesPerSecond
        return pause
    }
}
