package import PoolModel

/// A cause that is present now, and the time for which it must last before the pool's list shows it.
package struct AlertFinding: Hashable, Sendable {
    package let cause: AlertCause
    /// Nil for a cause that only follows from another alert. It keeps its own alert open, but neither opens nor changes it.
    package let hold: Duration?

    package init(
        _ subject: String, _ severity: AlertSeverity, _ message: Message, extent: Int = 1, object: AlertObject? = nil,
        machines: [VirtualMachineID] = [], hold: Duration?
    ) {
        cause = AlertCause(subject, severity, message, extent: extent, object: object, machines: machines)
        self.hold = hold
    }

    /// The finding about a subject whose state is unknown now.
    static func unchanged(_ subject: String) -> AlertFinding { AlertFinding(subject, .warning, .empty, hold: nil) }
}

/// Compares the present causes with the open alerts, and reports the differences that last.
///
/// A watch stores nothing for good. A new master continues the hold times that it has foreseen, and begins the others again.
package struct AlertWatch: Sendable {
    /// An alert ends when its cause has been gone for this time.
    package static let endHold = Duration.seconds(10)
    /// An alert that comes back within this time after its end must then be gone for as long. So a flapping cause sends few messages.
    package static let relapseHold = Duration.seconds(300)

    /// The start of each difference between a finding and the list.
    private var differing: [String: (instant: MonotonicInstant, time: PoolTime, known: AlertCause?)] = [:]
    /// The time since which the cause of an open alert has been gone.
    private var missing: [String: MonotonicInstant] = [:]

    package init() {}

    /// Returns the report that is due, or nil. It is due again until the list has it.
    ///
    /// - Parameters:
    ///   - alerts: the open and the ended alerts that this watch is responsible for.
    ///   - foreseen: the subjects of present causes that another server must report. Their hold times run here too.
    package mutating func report(
        _ findings: [AlertFinding], beside alerts: [Alert], foreseen: [String] = [], at now: MonotonicInstant, time: PoolTime
    )
        -> AlertCommand?
    {
        let open = alerts.filter(\.isOpen).map(\.cause)
        let listed = Dictionary(open.map { ($0.subject, $0) }) { first, _ in first }
        let (wereDiffering, wereMissing) = (differing, missing)
        (differing, missing) = ([:], [:])
        for subject in foreseen { differing[subject] = wereDiffering[subject] ?? (instant: now, time: time, known: nil) }
        var present: [AlertCause] = []
        // One entry of the log has room for the largest cause, but not for many of that size.
        var machinesLeft = PoolLimits.machines
        for finding in findings {
            var cause = finding.cause
            let known = listed[cause.subject]
            guard let hold = finding.hold,
                known?.message != cause.message || known?.severity != cause.severity || known?.machines != cause.machines,
                known != nil || open.count < Alert.mostOpen
            else { continue }
            var start = wereDiffering[cause.subject] ?? (instant: now, time: time, known: known)
            // A cause that changes all the time is written once in each hold time.
            if start.known != known { start = (instant: now, time: time, known: known) }
            differing[cause.subject] = start
            cause.since = start.time
            guard now - start.instant >= hold, machinesLeft >= 0 else { continue }
            machinesLeft -= cause.machines.count
            present.append(cause)
        }
        var gone: [String] = []
        let found = Set(findings.map(\.cause.subject))
        for cause in open where !found.contains(cause.subject) {
            let start = wereMissing[cause.subject] ?? now
            missing[cause.subject] = start
            let isRelapse = alerts.contains { former in
                former.cause.subject == cause.subject && former.endedAt.map { $0 + Self.relapseHold > cause.since } ?? false
            }
            let hold = isRelapse ? Self.relapseHold : Self.endHold
            if cause.severity == .advice || now - start >= hold { gone.append(cause.subject) }
        }
        // Each report ends the mutes that have run out.
        let hasEndedMute = alerts.contains { $0.isOpen && $0.muted?.hasEnded(at: time) == true }
        guard !present.isEmpty || !gone.isEmpty || hasEndedMute else { return nil }
        return .report(present: Array(present.prefix(Alert.mostInReport)), gone: Array(gone.prefix(Alert.mostInReport)))
    }
}
