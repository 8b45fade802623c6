import AgentCore
import PoolModel
import PoolStateMachine

/// The alert of a server that has no master. The log cannot take it, so the server keeps it, and sends it by itself.
struct LostMajority: Sendable {
    /// The part that a file keeps. So a restart neither repeats the alert nor loses its end.
    struct Record: Codable, Hashable, Sendable {
        /// Milliseconds since 1970, as is `endedAt`.
        var since: Int64
        var endedAt: Int64?
        /// The channels that have carried the present state of the alert.
        var sent: [String] = []
        /// True if the server has frozen its machines meanwhile.
        var hasFrozen: Bool?
    }

    /// An election takes a second, and the restart of all agents a few.
    static let hold = Duration.seconds(20)
    static let subject = "majority"

    private(set) var record: Record?
    /// The time since which the record has been wrong.
    private var differing: AgentTime?

    init(_ record: Record?) { self.record = record }

    mutating func follow(hasMaster: Bool, channels: [AlertChannel], at now: AgentTime) {
        if let ended = record, ended.endedAt != nil, channels.allSatisfy({ ended.sent.contains($0.rawValue) }) { record = nil }
        let isOpen = record != nil && record?.endedAt == nil
        guard isOpen == hasMaster else {
            differing = nil
            return
        }
        let start = differing ?? now
        differing = start
        guard now.monotonic - start.monotonic >= (isOpen ? AlertWatch.endHold : Self.hold) else { return }
        differing = nil
        record = isOpen ? record.map { Record(since: $0.since, endedAt: start.wall.milliseconds) } : Record(since: start.wall.milliseconds)
    }

    /// Adds a freeze to the open alert, which is then sent again.
    mutating func noteFreeze() {
        guard record?.endedAt == nil, record?.hasFrozen == nil else { return }
        record?.hasFrozen = true
        record?.sent = []
    }

    func alert(of server: String, channels: [AlertChannel]) -> Alert? {
        record.map { record in
            Alert(
                id: 0,
                cause: AlertCause(
                    Self.subject, .critical, .alertNoMaster(server: server, frozen: record.hasFrozen == true),
                    since: PoolTime(milliseconds: record.since)),
                endedAt: record.endedAt.map(PoolTime.init), revision: 0, unsent: channels.filter { !record.sent.contains($0.rawValue) })
        }
    }

    /// Notes a delivery, unless the alert has changed in the meantime.
    mutating func noteSent(_ alert: Alert, by channel: AlertChannel) {
        guard record?.since == alert.cause.since.milliseconds, record?.endedAt == alert.endedAt?.milliseconds else { return }
        record?.sent.append(channel.rawValue)
    }
}
