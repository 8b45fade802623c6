import NIOCore

/// Gives each large write its own turn of the event loop. A whole batch of them would delay the heartbeats. Use it only on that loop.
final class LargeWriteQueue {
    /// The size of an entry from which it is large.
    static let bytes = 16 << 10
    private static let pause = TimeAmount.milliseconds(2)

    private let eventLoop: any EventLoop
    private var waiting = CircularBuffer<() -> Void>()
    private var isPausing = false

    init(on eventLoop: any EventLoop) { self.eventLoop = eventLoop }

    func add(_ write: @escaping () -> Void) {
        waiting.append(write)
        if !isPausing { passNext() }
    }

    func passAll() { while let write = waiting.popFirst() { write() } }

    private func passNext() {
        isPausing = !waiting.isEmpty
        guard let write = waiting.popFirst() else { return }
        write()
        // The core takes the write at the end of this turn, and the pause begins after that.
        eventLoop.assumeIsolated().execute {
            _ = self.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) { self.passNext() }
        }
    }
}
