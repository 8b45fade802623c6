import AgentCore
import AgentPorts
import PoolModel
import Synchronization

/// Shares the pacer of one send between libxl's thread and a timer. It closes the stream when the pacer gives up.
///
/// That ends the send in the same way as a cancellation. A shutdown of libxl's socket would release the last bytes before the disks are
/// synced.
final class SendWatch: Sendable {
    private let transfer: DomainTransfer
    private let stream: any TransferStream
    private let began: ContinuousClock.Instant = .now
    private let pacer: Mutex<MigrationPacer?> = Mutex(nil)

    private static let interval: Duration = .milliseconds(100)

    init(_ transfer: DomainTransfer, _ stream: any TransferStream) {
        self.transfer = transfer
        self.stream = stream
    }

    private var now: Duration { ContinuousClock.now - began }

    /// The pause so far. Nil before the guest is suspended.
    var pause: GuestPause? { pacer.withLock { $0?.pause(at: now) } }

    var isSuspendNear: Bool { pacer.withLock { $0?.isSuspendNear ?? false } }

    /// - Parameter ownCap: 0 without one.
    func begin(virtualCPUs: Int, ownCap: Int) {
        let fresh: MigrationPacer = MigrationPacer(
            memory: transfer.memory, virtualCPUs: virtualCPUs, ownCap: ownCap == 0 ? nil : ownCap, limit: transfer.pauseLimit, at: now)
        pacer.withLock { $0 = fresh }
    }

    /// - Returns: the cap that the guest should have now. Nil for its own one.
    func take(_ progress: SaveProgress, processorTime: Duration?) -> Int? {
        let time: Duration = now
        return change { pacer in
            switch progress {
            case .roundBegan(let pages): pacer.beginRound(pages: pages, processorTime: processorTime, at: time)
            case .roundEnded: pacer.endRound(at: time)
            case .guestSuspended: pacer.guestSuspended(at: time)
            }
        }
    }

    /// Gives the pacer the time until the task is cancelled.
    ///
    /// - Parameter raise: gets a cap that may have risen within a round. The call is repeated each second, because it can fail.
    func keepTime(raising raise: @Sendable (Int) async -> Void) async {
        var nextRaise: Duration = .zero
        while transfer.isLive || transfer.pauseLimit != nil {
            do { try await Task.sleep(for: Self.interval) } catch { return }
            let time: Duration = now
            let wanted: Int? = change { $0.timePassed(to: time) }
            let hasStarved: Bool = pacer.withLock { $0?.hasStarved ?? false }
            guard let wanted, hasStarved, time >= nextRaise else { continue }
            nextRaise = time + Duration.seconds(1)
            await raise(wanted)
        }
    }

    private func change(_ body: @Sendable (inout MigrationPacer) -> Void) -> Int? {
        let changed: MigrationPacer? = pacer.withLock { stored in
            guard var present: MigrationPacer = stored else { return nil }
            body(&present)
            stored = present
            return present
        }
        if let expected: Duration = changed?.refusedPause { stream.close(.longPause(expected, limit: transfer.pauseLimit)) }
        return changed?.cap
    }
}
