package enum AlertSeverity: String, Hashable, Sendable, CaseIterable {
    /// Everything runs, but the pool has lost a reserve.
    case warning
    /// Virtual machines are down or out of reach, or will be soon.
    case critical
}

/// The ways by which an alert reaches people.
package enum AlertWay: String, Hashable, Sendable, CaseIterable, MessageArgument {
    case mail
    case webhook
}

/// A condition that needs an operator.
package struct AlertCause: Hashable, Sendable {
    /// Names the cause, for example `server/3`. The pool has at most one open alert for each subject. 1 to 64 bytes.
    package let subject: String
    package let severity: AlertSeverity
    /// The facts and the remedy. Its code is the kind of the alert.
    package let message: Message
    /// The number of affected objects. An open alert is sent again when this number exceeds all former ones.
    package var extent: Int
    /// The time at which the condition was first seen.
    package var since: PoolTime

    package init(_ subject: String, _ severity: AlertSeverity, _ message: Message, extent: Int = 1, since: PoolTime = .zero) {
        self.subject = subject
        self.severity = severity
        self.message = message.bounded
        self.extent = extent
        self.since = since
    }
}

/// An alert of the pool, open or over.
package struct Alert: Hashable, Sendable {
    /// The limit for open alerts. The built-in causes of the largest pool stay below it.
    package static let mostOpen = 512
    /// The number of ended alerts that the pool keeps.
    package static let mostEnded = 128
    /// The limit for each list of one report.
    package static let mostInReport = 32
    package static let subjectBytes = 1...64
    package static let noticeSubject = "notice"

    /// Never used again.
    package let id: UInt64
    package var cause: AlertCause
    /// Nil while the alert is open.
    package var endedAt: PoolTime?
    /// Grows with each change that people must learn of. All alerts share one counter, so it orders the deliveries.
    package var revision: UInt64
    /// The ways that have not carried this revision yet, in the order of `AlertWay.allCases`.
    package var unsent: [AlertWay]

    package init(id: UInt64, cause: AlertCause, endedAt: PoolTime? = nil, revision: UInt64, unsent: [AlertWay] = []) {
        self.id = id
        self.cause = cause
        self.endedAt = endedAt
        self.revision = revision
        self.unsent = unsent
    }

    package var isOpen: Bool { endedAt == nil }
    /// Whether it is only a message that takes the ways of alerts. No list shows it, and the pool keeps it only until it is sent.
    package var isNotice: Bool { !isOpen && cause.subject == Self.noticeSubject }
}

/// The commands about alerts.
package enum AlertCommand: Hashable, Sendable {
    /// An administrator changes where alerts go. Either all of the changes are applied or none.
    case configure(AlertSettingsChange)
    /// A server opens or updates the alerts of these causes, and ends those of these subjects. A repetition changes nothing.
    case report(present: [AlertCause], gone: [String])
    /// A server reports a delivery. All revisions through `through` have gone this way; 0 if nothing has. `failure` is nil if all went well.
    case delivered(AlertWay, through: UInt64, failure: Message?)
    /// An administrator accepts that removed servers know secrets which the pool still uses.
    case dismissSecrets
}
