package enum AlertSeverity: String, Hashable, Comparable, Sendable, CaseIterable {
    /// Nothing has failed, and nothing needs haste. The pool sends no message.
    case advice
    /// Everything runs, but the pool has lost a reserve.
    case warning
    /// Virtual machines are down or out of reach, or will be soon.
    case critical

    package static func < (left: AlertSeverity, right: AlertSeverity) -> Bool { left != right && (left == .advice || right == .critical) }
}

/// The channels by which an alert reaches people.
package enum AlertChannel: String, Hashable, Sendable, CaseIterable, MessageArgument {
    case mail
    case webhook
}

/// The object that has the fault.
package struct AlertObject: Hashable, Sendable {
    package enum Kind: String, Hashable, Sendable, CaseIterable {
        case server, repository, machine, target, network
    }

    package let kind: Kind
    package let name: String

    package init(_ kind: Kind, _ name: String) {
        self.kind = kind
        self.name = name.cut(toBytes: PoolLimits.factBytes)
    }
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
    package let object: AlertObject?
    /// The machines that suffer, sorted. Their readers see the alert.
    package var machines: [VirtualMachineID]

    package init(
        _ subject: String, _ severity: AlertSeverity, _ message: Message, extent: Int = 1, since: PoolTime = .zero,
        object: AlertObject? = nil, machines: [VirtualMachineID] = []
    ) {
        self.subject = subject
        self.severity = severity
        self.message = message.bounded
        self.extent = extent
        self.since = since
        self.object = object
        self.machines = machines.sorted()
    }

    /// Whether the severity has risen, or further objects suffer. Advice does not get worse by its size.
    package func isWorse(than former: AlertCause) -> Bool {
        guard severity != .advice else { return false }
        if object?.kind == .server, former.object != nil, object != former.object { return true }
        return severity > former.severity || extent > former.extent || !machines.allSatisfy(former.affects)
    }

    /// A binary search, because callers ask for each machine of the pool.
    package func affects(_ machine: VirtualMachineID) -> Bool {
        var low = 0
        var high = machines.count
        while low < high {
            let middle = (low + high) / 2
            if machines[middle] < machine { low = middle + 1 } else { high = middle }
        }
        return low < machines.count && machines[low] == machine
    }
}

/// An operator's acknowledgement or mute of an alert.
package struct AlertMark: Hashable, Sendable {
    package static let muteSeconds = 1...365 * 86_400

    /// The name of the account, or `root`.
    package let author: String
    package let time: PoolTime
    package let reason: String
    /// The end of a mute. Nil for an acknowledgement.
    package let until: PoolTime?

    package init(author: String, time: PoolTime, reason: String, until: PoolTime? = nil) {
        self.author = author
        self.time = time
        self.reason = reason
        self.until = until
    }

    package func hasEnded(at now: PoolTime) -> Bool { until.map { $0 <= now } ?? false }
}

/// An operator's answer to an open alert.
package enum AlertHandling: Hashable, Sendable {
    case acknowledge(reason: String)
    case mute(seconds: Int, reason: String)
    /// Takes both back.
    case reset

    package func check() throws(Refused) {
        switch self {
        case .acknowledge(let reason): try Self.check(reason, leastBytes: 0)
        case .mute(let seconds, let reason):
            guard AlertMark.muteSeconds.contains(seconds) else {
                throw Refused(.invalidValue, .alertMuteInvalid(limit: AlertMark.muteSeconds.upperBound))
            }
            try Self.check(reason, leastBytes: 1)
        case .reset: break
        }
    }

    private static func check(_ reason: String, leastBytes: Int) throws(Refused) {
        guard (leastBytes...PoolLimits.reasonBytes).contains(reason.utf8.count), reason.isEmpty || isReadable(reason) else {
            throw Refused(.invalidValue, .alertReasonInvalid(limit: PoolLimits.reasonBytes))
        }
    }

    /// The numbers are written out, because Unicode's tables can differ between two agents.
    private static func isReadable(_ reason: String) -> Bool {
        var isVisible = false
        for scalar in reason.unicodeScalars {
            switch scalar.value {
            // Control characters, line breaks, and changes of the direction.
            case 0...0x1F, 0x7F...0x9F, 0x2028...0x202E, 0x2066...0x2069: return false
            // Spaces, also those without a width.
            case 0x20, 0xA0, 0xAD, 0x1680, 0x2000...0x200F, 0x202F, 0x205F...0x2064, 0x3000, 0xFEFF: break
            // Fillers, variation selectors and tags.
            case 0x34F, 0x61C, 0x115F, 0x1160, 0x17B4, 0x17B5, 0x180B...0x180F, 0x206A...0x206F, 0x2800, 0x3164: break
            case 0xFE00...0xFE0F, 0xFFA0, 0xE0000...0xE0FFF: break
            default: isVisible = true
            }
        }
        return isVisible
    }
}

/// An alert of the pool, open or over.
package struct Alert: Hashable, Sendable {
    /// The limit for open alerts. The built-in causes of the largest pool stay below it.
    package static let mostOpen = 1_024
    /// The number of ended alerts that the pool keeps.
    package static let mostEnded = 128
    /// An ended alert with more machines forgets them.
    package static let mostMachinesOfEnded = 1_000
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
    /// The channels that have not carried this revision yet, in the order of `AlertChannel.allCases`.
    package var unsent: [AlertChannel]
    package var acknowledged: AlertMark?
    package var muted: AlertMark?
    /// The cause as it was at the newest of these marks. Both end when the cause gets worse than this.
    package var markedCause: AlertCause?

    package init(id: UInt64, cause: AlertCause, endedAt: PoolTime? = nil, revision: UInt64, unsent: [AlertChannel] = []) {
        self.id = id
        self.cause = cause
        self.endedAt = endedAt
        self.revision = revision
        self.unsent = unsent
    }

    package var isOpen: Bool { endedAt == nil }
    /// Whether it is only a message that takes the channels of alerts. No list shows it, and the pool keeps it only until it is sent.
    package var isNotice: Bool { !isOpen && cause.subject == Self.noticeSubject }
}

/// The commands about alerts.
package enum AlertCommand: Hashable, Sendable {
    /// An administrator changes where alerts go. Either all of the changes are applied or none.
    case configure(AlertSettingsChange)
    /// A server opens or updates the alerts of these causes, and ends those of these subjects. A repetition changes nothing.
    case report(present: [AlertCause], gone: [String])
    /// A server reports a delivery. All revisions through `through` went by this channel; 0 if none did.
    /// `failure` is nil if all went well.
    case delivered(AlertChannel, through: UInt64, failure: Message?)
    /// An administrator accepts that removed servers know secrets which the pool still uses.
    case dismissSecrets
    /// A manager answers the open alert with this number, for everybody.
    case handle(UInt64, AlertHandling)
    /// A manager adds a threshold, or replaces the one with its name.
    case putThreshold(AlertThreshold)
    case deleteThreshold(ThresholdName)
    /// A server has the pool note the used space of each repository that lacks today's note.
    case noteSpace
}
