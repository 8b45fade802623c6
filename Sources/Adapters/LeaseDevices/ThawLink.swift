import Glibc
package import Leases

/// The connection of `ovm agent thaw` and `stop-guests` to the holder. The calls block.
package final class ThawLink {
    /// The holder sends a status each second.
    private static let timeoutMilliseconds: Int32 = 10_000

    private let descriptor: Int32

    /// Nil if no holder runs, or if it belongs to another user.
    package init?(folder: HolderFolder) {
        guard let descriptor = HolderSocket.connect(to: folder.thawSocket) else { return nil }
        self.descriptor = descriptor
    }

    deinit { close(descriptor) }

    /// Nil if the holder has ended or is silent.
    package func nextStatus() -> HolderStatus? {
        var buffer = [UInt8](repeating: 0, count: HolderSocket.longestMessage)
        var waiting = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        poll(&waiting, 1, Self.timeoutMilliseconds)
        return HolderSocket.receive(on: descriptor, into: &buffer).flatMap { HolderStatus(bytes: $0) }
    }

    /// Asks for a thaw, and returns the status after the thaw or the refusal. Nil if the holder does not get that far.
    package func thaw() -> HolderStatus? {
        HolderSocket.send([1], on: descriptor)
        let end = ContinuousClock.now + .milliseconds(Self.timeoutMilliseconds)
        while ContinuousClock.now < end, let status = nextStatus() {
            if !status.isFrozen || status.hasSeenFence { return status }
        }
        return nil
    }
}
