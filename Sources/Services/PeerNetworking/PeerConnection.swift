import NIOCore
import PoolModel
import WireFormat

/// The number of a connection, unique in this process.
struct PeerConnectionID: Hashable, Comparable, Sendable {
    let number: UInt64

    static func < (left: PeerConnectionID, right: PeerConnectionID) -> Bool { left.number < right.number }
}

/// One of the two connections to a peer.
struct PeerRoute: Hashable, Sendable {
    let server: ServerID
    let channel: PeerChannel
}

/// A connection that this agent opened or accepted, from before its TLS handshake until its end.
struct PeerConnection {
    let channel: any Channel
    /// The destination; nil for an accepted connection.
    let route: PeerRoute?
    /// Closes the connection if there is no introduction in time.
    let introductionTimer: Scheduled<Void>
    /// The member that the certificate names, after the handshake.
    var server: ServerID?
    /// The kind of messages on an accepted connection.
    var channelKind: PeerChannel?
    var isIntroduced = false
    var saidGoodbye = false
    /// Whether the connection carries a console and no messages.
    var isConsole = false
    /// The migration attempt whose memory the connection carries. Such a connection has no messages.
    var transfer: TransferAttempt?
    /// Whether a migration was requested on the connection and refused.
    var isRefusedTransfer = false
    /// The bytes that the kernel has not accepted yet.
    var queuedBytes = 0
    /// The frames since the last flush. They go through TLS together.
    var unsent: ByteBuffer?
    var isFlushScheduled = false
    /// The reason why this agent closed the connection.
    var refusal: PeerRefusal?
    /// Any other error of the connection.
    var failure: String?

    init(channel: any Channel, route: PeerRoute?, introductionTimer: Scheduled<Void>) {
        self.channel = channel
        self.route = route
        self.introductionTimer = introductionTimer
    }

    /// Adds a frame, with its length before it.
    mutating func queue(frame bytes: [UInt8]) {
        var frames = unsent.take() ?? channel.allocator.buffer(capacity: bytes.count + 4)
        queuedBytes += frames.writeInteger(UInt32(bytes.count))
        queuedBytes += frames.writeBytes(bytes)
        unsent = frames
    }

    /// Whether another end opened the connection and has not proved yet that it is a member.
    var isStranger: Bool { route == nil && !isIntroduced }
    /// Whether the connection carries messages, after its introduction.
    var isForMessages: Bool { !isConsole && transfer == nil && !isRefusedTransfer }
    var cause: String? { refusal?.message ?? failure }
}
