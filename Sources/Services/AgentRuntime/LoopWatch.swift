package import AgentPorts
package import CoreMetrics
import Glibc
import NIOCore
package import NIOPosix
import Synchronization

/// Measures how long the agent's event loop is held up. Heartbeats and votes wait for this loop.
package final class LoopWatch: NIOEventLoopMetricsDelegate {
    package static let countedMetrics = [delay, turn]

    private static let bounds = [0.001, 0.002_5, 0.005, 0.01, 0.02, 0.05, 0.1, 0.25, 0.5, 1, 5]
    private static let delay = MetricFamily(
        "ovm_event_loop_delay_seconds", .histogram(bounds: bounds), "How late the agent's event loop runs its timer")
    private static let turn = MetricFamily(
        "ovm_event_loop_turn_cpu_seconds", .histogram(bounds: bounds), "Processor time of each turn of the agent's event loop")

    private let delays: Timer
    private let turns: Timer
    /// The processor time of the loop's thread at the end of the last turn, in nanoseconds.
    private let used = Atomic<Int64>(0)

    /// - Parameter factory: must know ``countedMetrics``.
    package init(_ factory: any MetricsFactory) {
        delays = Timer(label: Self.delay.name, factory: factory)
        turns = Timer(label: Self.turn.name, factory: factory)
    }

    /// The core's timer runs at least four times a second, so the measurement needs no timer of its own.
    func recordDelay(since due: NIODeadline) { delays.recordNanoseconds((NIODeadline.now() - due).nanoseconds) }

    /// NIO calls this on the loop's thread. The time includes the reads from all sockets before the tasks.
    package func processedTick(info: NIOEventLoopTickInfo) {
        var time = timespec()
        guard clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time) == 0 else { return }
        let now = Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
        turns.recordNanoseconds(now - used.exchange(now, ordering: .relaxed))
    }
}
