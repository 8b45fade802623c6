import PoolModel

/// Continues the sender's measurement of a guest's pause at the receiver. The clocks of both differ, so only durations are compared.
///
/// Each end counts from the acceptance of the transfer, which crosses an idle connection. The announcement waits behind the last megabytes
/// of memory, and the difference of both counts is that wait.
struct AnnouncedPause {
    private let pause: GuestPause
    private let arrivedAfter: Duration

    /// The buffers of a connection hold less. A larger difference comes from clocks that run at different speeds.
    private static let longestWait: Duration = .seconds(1)

    /// - Parameters:
    ///   - sentAfter: the sender's count.
    ///   - arrivedAfter: the receiver's count.
    init(_ pause: GuestPause, sentAfter: Duration, arrivedAfter: Duration) {
        self.pause = pause.prolonged(by: min(max(.zero, arrivedAfter - sentAfter), Self.longestWait))
        self.arrivedAfter = arrivedAfter
    }

    /// - Parameter count: the receiver's present count.
    func pause(at count: Duration) -> GuestPause { pause.prolonged(by: count - arrivedAfter) }
}
