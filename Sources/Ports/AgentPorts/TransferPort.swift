package import PoolModel

/// The connections that carry the memory of domains between servers. Each attempt to migrate a machine has its own connection, named by
/// machine and epoch.
package protocol TransferPort: Sendable {
    /// Opens the connection of an attempt to the receiving server. Returns when that server has confirmed that it waits for the attempt.
    ///
    /// The time limit is ``TransferLimits/meeting``. A cancelled caller gives up.
    func openTransfer(_ transfer: DomainTransfer) async throws(TransferFailure) -> any TransferStream

    /// Waits until the sending server has opened the connection of an attempt. It may have done so before. The time limit is the same.
    func awaitTransfer(_ transfer: DomainTransfer) async throws(TransferFailure) -> any TransferStream
}

/// One end of a connection. The bytes go from the sending server to the receiving one.
package protocol TransferStream: Sendable {
    /// Waits for bytes. Returns nil after the last ones, when the other end has marked the end. One caller at a time. A cancelled caller
    /// closes the stream.
    func read() async throws(TransferFailure) -> [UInt8]?

    /// Writes bytes, and returns when there is room for more. A cancelled caller closes the stream.
    func write(_ bytes: [UInt8]) async throws(TransferFailure)

    /// Tells the receiver how long the guest has paused so far. The sender calls it after the last bytes, and before `finish`.
    func announce(_ pause: GuestPause)

    /// The announced pause, prolonged up to now. Nil if the receiver has got none.
    func announcedPause() async -> GuestPause?

    /// Marks the end of the bytes, and returns when the other end has received all of them. It may not have processed them yet.
    func finish() async throws(TransferFailure)

    /// Closes the stream within a time limit. Calls that read or write then fail. Only the first call has an effect.
    ///
    /// - Parameter failure: the reason that the other end receives. Nil if all bytes were received.
    func close(_ failure: TransferFailure?)
}

/// The reason why a connection was not opened, or broke. No code depends on the cause: the attempt is over in any case.
package struct TransferFailure: Error, Hashable, Sendable {
    /// A sentence.
    package let cause: String

    package init(_ cause: String) { self.cause = cause }

    /// The sender gives up, because its guest would pause for too long.
    package static func longPause(_ expected: Duration, limit: PauseLimit?) -> TransferFailure {
        func words(_ milliseconds: Int) -> String { milliseconds < 10_000 ? "\(milliseconds) ms" : "\(milliseconds / 1_000) s" }
        let pause: String = words(GuestPause(expected).milliseconds)
        guard case .requested(let milliseconds)? = limit else {
            return TransferFailure("The guest would have paused for \(pause) or more, which is too long for a migration of the balance.")
        }
        return TransferFailure(
            """
            The guest would have paused for \(pause) or more, and the limit is \(words(milliseconds)). Migrate the machine when its load \
            is lower, or allow a longer pause.
            """)
    }
}

/// The limits of the connections that carry the memory of domains.
package enum TransferLimits {
    /// The domains that a server sends at the same time, and also those that it receives.
    package static let sessions = 8
    /// The bytes that are passed on at once. Other work of an event loop waits for no more than these.
    package static let pieceBytes = 64 * 1_024
    /// The bytes that are buffered for a slow reader.
    package static let bufferBytes = 1_024 * 1_024
    /// The time that the first end waits for the other.
    package static let meeting = Duration.seconds(30)
    /// The time after which a connection is broken: the receiver has taken nothing, or the sender has sent nothing.
    package static let standstill = Duration.seconds(30)
    /// The bytes of a cause.
    package static let causeBytes = 1_024
}
