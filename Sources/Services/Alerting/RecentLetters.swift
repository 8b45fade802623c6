import PoolModel

/// The open alerts that one channel has just carried. An alert that only grows waits, so a wave of faults is not a wave of mails.
struct RecentLetters: Sendable {
    private static let pause = Duration.seconds(60)

    private var sent: [UInt64: (code: String, severity: AlertSeverity, instant: MonotonicInstant)] = [:]

    /// Whether the alert is worth a letter now. That letter takes the other waiting alerts along.
    func isDue(_ alert: Alert, at now: MonotonicInstant) -> Bool {
        guard alert.isOpen, let last = sent[alert.id], now - last.instant < Self.pause else { return true }
        return alert.cause.message.code != last.code || alert.cause.severity > last.severity
    }

    mutating func note(_ alerts: [Alert], at now: MonotonicInstant) {
        sent = sent.filter { now - $0.value.instant < Self.pause }
        for alert in alerts where alert.isOpen {
            sent[alert.id] = (code: alert.cause.message.code, severity: alert.cause.severity, instant: now)
        }
    }
}
