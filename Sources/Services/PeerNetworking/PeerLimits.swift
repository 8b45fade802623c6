import AgentPorts

/// The limits of the connections between agents.
package struct PeerLimits: Hashable, Sendable {
    /// The longest frame before the introduction, in bytes.
    package var strangerFrameBytes = 64 * 1024
    /// The longest frame after the introduction, in bytes.
    package var frameBytes = 1024 * 1024
    /// The accepted connections without an introduction. If there is one more, the oldest is closed.
    package var strangers = 128
    /// The time limit for the introduction. It includes connecting and the TLS handshake.
    package var introduction: Duration = .seconds(5)
    /// The time limit for connecting.
    package var connecting: Duration = .seconds(1)
    /// The bytes that may wait on the urgent connection. If there are as many, new messages are dropped. The last message may exceed the
    /// limit.
    package var urgentQueueBytes = 1024 * 1024
    /// The same limit for the bulk connection. It holds a full window of Raft's messages of the default size.
    package var bulkQueueBytes = 64 * 1024 * 1024
    /// The pause after the first failed attempt to connect. It doubles with each failure, up to the longest pause.
    package var shortestPause: Duration = .milliseconds(20)
    /// The longest pause between attempts to connect.
    package var longestPause: Duration = .seconds(1)
    /// The time limit for the acknowledgement of sent bytes. After it, the connection counts as dead. Without this limit, the connection to
    /// a server that lost its power stays open for many minutes, and is still in the way when the server returns.
    package var unacknowledged: Duration = .seconds(3)
    /// The time without data after which the kernel checks whether the other end still exists.
    package var silence: Duration = .seconds(10)
    /// The consoles that this agent shows to other members at the same time.
    package var consoles = ConsoleLimits.sessions
    /// The time limit for the acknowledgement of a console's bytes. It is longer, because the viewer may be slow.
    package var unreadConsole: Duration = .seconds(30)
    /// The domains that this agent receives at the same time, and also those that it sends.
    package var transfers = TransferLimits.sessions
    /// The time that the first end of a transfer waits for the other.
    package var transferMeeting = TransferLimits.meeting
    /// The time after which a transfer without progress is broken.
    package var transferStandstill = TransferLimits.standstill
    /// The time limit for a test of the migration network, and for connecting there. Other migrations may fill that network.
    package var probe: Duration = .seconds(5)
    /// The log lines per minute about closed incoming connections. The others are only counted, so that unknown clients cannot fill the
    /// disk.
    package var logLinesPerMinute = 60

    /// Creates limits for a pool of up to 64 servers.
    package init() {}
}
