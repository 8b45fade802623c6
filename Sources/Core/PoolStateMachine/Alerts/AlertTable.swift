package import PoolModel

/// The pool's alerts, where they go, and which of them still have to be sent.
///
/// There is no queue of messages. Each alert knows the ways that lack its newest revision, so a way that fails for days costs no space.
package struct AlertTable: Hashable, Sendable {
    package private(set) var settings = AlertSettings()
    /// The open alerts and the newest ended ones, by revision.
    package private(set) var all: [Alert] = []
    /// The newest revision. The first revision of an alert is its number.
    package private(set) var revision: UInt64 = 0
    /// The cause for each way whose last delivery failed.
    package private(set) var failures: [AlertWay: Message] = [:]
    /// The digests of the secrets that the pool had at the last removal of a server, sorted. See `PoolSecrets`. No answer may show them.
    package internal(set) var exposedSecrets: [UInt64] = []

    package init() {}

    /// Restores the table from a state snapshot.
    package init(settings: AlertSettings, all: [Alert], revision: UInt64, failures: [AlertWay: Message], exposedSecrets: [UInt64] = []) {
        self.settings = settings
        self.all = all
        self.revision = revision
        self.failures = failures
        self.exposedSecrets = exposedSecrets
    }

    package var open: [Alert] { all.filter(\.isOpen) }

    /// The alerts that this way has yet to carry, the oldest change first.
    package func unsent(by way: AlertWay) -> [Alert] { all.filter { $0.unsent.contains(way) } }

    /// The first broken invariant, as a sentence.
    var inconsistency: String? {
        let open = open
        if Set(open.map(\.cause.subject)).count != open.count { return "One cause has two open alerts." }
        if open.count > Alert.mostOpen || all.count - open.count > Alert.mostEnded { return "The pool has too many alerts." }
        if !zip(all, all.dropFirst()).allSatisfy({ $0.revision < $1.revision }) || all.last?.revision ?? 0 > revision {
            return "The alerts are not in the order of their revisions."
        }
        return all.allSatisfy { $0.unsent.allSatisfy(settings.ways.contains) } ? nil : "An alert waits for a way that is switched off."
    }

    /// - Parameter pool: the name of the pool, for events.
    mutating func carryOut(_ command: AlertCommand, pool: String, _ context: inout ApplyContext) throws(Refused) -> CommandResult {
        switch command {
        case .configure(let change): try configure(change, pool, &context)
        case .report(let present, let gone):
            for subject in gone { end(subject, pool, &context) }
            for cause in present { raise(cause, pool, &context) }
        case .delivered(let way, let through, let failure):
            guard settings.ways.contains(way) else { break }
            for position in all.indices where all[position].revision <= through { all[position].unsent.removeAll { $0 == way } }
            failures[way] = failure?.bounded
        case .dismissSecrets:
            exposedSecrets = []
            context.note(.pool, pool, .settingChanged, .exposedSecretsDismissed)
        }
        all.removeAll { $0.isNotice && $0.unsent.isEmpty }
        return .none
    }

    /// Sends a message once by each way.
    mutating func notify(_ message: Message, at time: PoolTime) {
        guard !settings.ways.isEmpty else { return }
        let cause = AlertCause(Alert.noticeSubject, .warning, message, since: time)
        store(Alert(id: revision + 1, cause: cause, endedAt: time, revision: 0), unsent: settings.ways)
        limitEnded()
    }

    private mutating func configure(_ change: AlertSettingsChange, _ pool: String, _ context: inout ApplyContext) throws(Refused) {
        let former = settings
        settings = try former.applying(change)
        guard settings != former else { return }
        let changed = AlertWay.allCases.filter { settings.values(of: $0) != former.values(of: $0) }
        for way in changed { failures[way] = nil }
        // A new recipient learns of all open alerts. Their new revision keeps a delivery to the former one from counting.
        for alert in all {
            let unsent = settings.ways.filter { alert.unsent.contains($0) || alert.isOpen && changed.contains($0) }
            store(alert, unsent: unsent)
        }
        context.note(.pool, pool, .settingChanged, .alertSettingsChanged(ways: settings.ways))
    }

    private mutating func raise(_ reported: AlertCause, _ pool: String, _ context: inout ApplyContext) {
        var cause = reported
        guard let position = all.firstIndex(where: { $0.isOpen && $0.cause.subject == cause.subject }) else {
            guard all.count(where: \.isOpen) < Alert.mostOpen else { return }
            cause.since = min(cause.since, context.time)
            store(Alert(id: revision + 1, cause: cause, revision: 0), unsent: settings.ways)
            return context.note(.pool, pool, .alertOpened, cause.message)
        }
        let former = all[position].cause
        let isOtherKind = cause.message.code != former.message.code || cause.severity != former.severity
        (cause.since, cause.extent) = (former.since, isOtherKind ? cause.extent : max(cause.extent, former.extent))
        all[position].cause = cause
        guard isOtherKind || cause.extent > former.extent else { return }
        store(all[position], unsent: settings.ways)
        context.note(.pool, pool, .alertChanged, cause.message)
    }

    private mutating func end(_ subject: String, _ pool: String, _ context: inout ApplyContext) {
        guard var alert = all.first(where: { $0.isOpen && $0.cause.subject == subject }) else { return }
        alert.endedAt = max(context.time, alert.cause.since)
        store(alert, unsent: settings.ways)
        context.note(.pool, pool, .alertEnded, .alertIsOver(alert: alert.id, kind: alert.cause.message.code))
        limitEnded()
    }

    private mutating func limitEnded() {
        guard all.count(where: { !$0.isOpen }) > Alert.mostEnded,
            let oldest = all.firstIndex(where: { !$0.isOpen && $0.unsent.isEmpty }) ?? all.firstIndex(where: { !$0.isOpen })
        else { return }
        all.remove(at: oldest)
    }

    /// Stores an alert under the next revision.
    private mutating func store(_ alert: Alert, unsent: [AlertWay]) {
        var next = alert
        revision += 1
        (next.revision, next.unsent) = (revision, unsent)
        all.removeAll { $0.id == alert.id }
        all.append(next)
    }
}

extension PoolView {
    /// The open alerts and the newest ended ones, by revision. Nil for a reader of a part of the pool, because alerts name any object.
    package var alerts: [Alert]? { isComplete ? state.alerts.all.filter { !$0.isNotice } : nil }

    /// The cause for each way whose last delivery failed.
    package var alertFailures: [AlertWay: Message] { isComplete ? state.alerts.failures : [:] }

    /// Where alerts go. A valid placeholder stands for each secret that is set.
    package var alertSettings: AlertSettings {
        guard isComplete else { return AlertSettings() }
        var shown = state.alerts.settings
        if !shown.mailPassword.isEmpty { shown.mailPassword = "hidden" }
        if !shown.webhook.isEmpty { shown.webhook = "https://hidden" }
        return shown
    }
}
