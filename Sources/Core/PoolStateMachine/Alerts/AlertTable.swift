package import PoolModel

/// The pool's alerts, where they go, and which of them still have to be sent.
///
/// There is no queue of messages. Each alert knows the channels that lack its newest revision, so a long failure costs no space.
package struct AlertTable: Hashable, Sendable {
    package internal(set) var settings = AlertSettings()
    /// The open alerts and the newest ended ones, by revision.
    package private(set) var all: [Alert] = []
    /// The newest revision. The first revision of an alert is its number.
    package private(set) var revision: UInt64 = 0
    /// The cause for each channel whose last delivery failed.
    package private(set) var failures: [AlertChannel: Message] = [:]
    /// The digests of the secrets that the pool had at the last removal of a server, sorted. See `PoolSecrets`. No answer may show them.
    package internal(set) var exposedSecrets: [UInt64] = []
    /// Whether browsers may have the authority that release 0.1.0 offered. The pool cannot see that, so an acknowledgement ends it.
    package var doubtsBrowsers: Bool = false
    package var thresholds: ThresholdTable = ThresholdTable()
    package var space: SpaceHistory = SpaceHistory()
    /// The index of the last command that has changed the list or its delivery.
    package private(set) var changedAt = LogIndex.zero

    package init() {}

    /// Restores the table from a state snapshot.
    package init(
        settings: AlertSettings, all: [Alert], revision: UInt64, failures: [AlertChannel: Message], exposedSecrets: [UInt64] = [],
        changedAt: LogIndex = .zero
    ) {
        self.changedAt = changedAt
        self.settings = settings
        self.all = all
        self.revision = revision
        self.failures = failures
        self.exposedSecrets = exposedSecrets
    }

    package var open: [Alert] { all.filter(\.isOpen) }

    /// The cause of the open alert with this subject.
    func listed(_ subject: String) -> AlertCause? { all.first { $0.isOpen && $0.cause.subject == subject }?.cause }

    /// The alerts that this channel has yet to carry, the oldest change first.
    package func unsent(by channel: AlertChannel) -> [Alert] { all.filter { $0.unsent.contains(channel) } }

    /// The first broken invariant, as a sentence.
    var inconsistency: String? {
        let open = open
        if Set(open.map(\.cause.subject)).count != open.count { return "One cause has two open alerts." }
        if open.count > Alert.mostOpen || all.count - open.count > Alert.mostEnded { return "The pool has too many alerts." }
        if !zip(all, all.dropFirst()).allSatisfy({ $0.revision < $1.revision }) || all.last?.revision ?? 0 > revision {
            return "The alerts are not in the order of their revisions."
        }
        return all.allSatisfy { $0.unsent.allSatisfy(settings.channels.contains) }
            ? nil : "An alert waits for a channel that is switched off."
    }

    /// - Parameter pool: the name of the pool, for events.
    mutating func carryOut(_ command: AlertCommand, pool: String, _ context: inout ApplyContext) throws(Refused) -> CommandResult {
        let former = self
        switch command {
        case .handle(let id, let handling): try handle(id, handling, pool, &context)
        case .configure(let change): try configure(change, pool, &context)
        case .report(let present, let gone):
            for subject in gone { end(subject, pool, &context) }
            for cause in present { raise(cause, pool, &context) }
            endMutes(pool, &context)
        case .delivered(let channel, let through, let failure):
            guard settings.channels.contains(channel) else { break }
            for position in all.indices where all[position].revision <= through { all[position].unsent.removeAll { $0 == channel } }
            failures[channel] = failure?.bounded
        case .putThreshold(let threshold): try thresholds.put(threshold, pool: pool, &context)
        case .deleteThreshold(let name): try thresholds.delete(name, pool: pool, &context)
        // It needs the repositories, so the state carries it out.
        case .noteSpace: break
        case .dismissSecrets:
            exposedSecrets = []
            context.note(.pool, pool, .settingChanged, .exposedSecretsDismissed)
        }
        all.removeAll { $0.isNotice && $0.unsent.isEmpty }
        if self != former { changedAt = context.index }
        return .none
    }

    /// Sends a message once by each channel.
    mutating func notify(_ message: Message, at time: PoolTime) {
        guard !settings.channels.isEmpty else { return }
        let cause = AlertCause(Alert.noticeSubject, .warning, message, since: time)
        store(Alert(id: revision + 1, cause: cause, endedAt: time, revision: 0), unsent: settings.channels)
        limitEnded()
    }

    private mutating func configure(_ change: AlertSettingsChange, _ pool: String, _ context: inout ApplyContext) throws(Refused) {
        let former = settings
        settings = try former.applying(change)
        guard settings != former else { return }
        let changed = AlertChannel.allCases.filter { settings.values(of: $0) != former.values(of: $0) }
        for channel in changed { failures[channel] = nil }
        // A new recipient learns of all open alerts. Their new revision keeps a delivery to the former one from counting.
        for position in all.indices {
            let alert = all[position]
            let unsent = settings.channels.filter { alert.unsent.contains($0) || alert.isOpen && !alert.isQuiet && changed.contains($0) }
            revision += 1
            all[position].revision = revision
            all[position].unsent = unsent
        }
        context.note(.pool, pool, .settingChanged, .alertSettingsChanged(channels: settings.channels))
    }

    private mutating func raise(_ reported: AlertCause, _ pool: String, _ context: inout ApplyContext) {
        guard let position = all.firstIndex(where: { $0.isOpen && $0.cause.subject == reported.subject }) else {
            return begin(reported, pool, &context)
        }
        var alert = all[position]
        let former = alert.cause
        let isOtherKind = reported.message.code != former.message.code || reported.severity != former.severity
        alert.cause = reported
        alert.cause.since = former.since
        if !isOtherKind { alert.cause.extent = max(reported.extent, former.extent) }
        let outgrowsMarks = alert.markedCause.map { reported.isWorse(than: $0) } ?? false
        if outgrowsMarks { alert.removeMarks() }
        all[position] = alert
        guard isOtherKind || outgrowsMarks || reported.isWorse(than: former) else { return }
        announce(alert)
        if reported.severity != .advice { context.note(.pool, pool, .alertChanged, reported.message) }
    }

    private mutating func begin(_ cause: AlertCause, _ pool: String, _ context: inout ApplyContext) {
        guard all.count(where: \.isOpen) < Alert.mostOpen else { return }
        var alert = Alert(id: revision + 1, cause: cause, revision: 0)
        alert.cause.since = min(cause.since, context.time)
        // People mute a cause that comes and goes, so the mute passes to its next alert.
        if let position = all.lastIndex(where: { $0.cause.subject == cause.subject }), let marked = all[position].markedCause {
            if let mute = all[position].muted, !mute.hasEnded(at: context.proposedAt), !cause.isWorse(than: marked) {
                alert.muted = mute
                alert.markedCause = marked
            }
            all[position].markedCause = nil
        }
        announce(alert)
        if cause.severity != .advice { context.note(.pool, pool, .alertOpened, cause.message) }
    }

    private mutating func end(_ subject: String, _ pool: String, _ context: inout ApplyContext) {
        guard var alert = all.first(where: { $0.isOpen && $0.cause.subject == subject }) else { return }
        alert.endedAt = max(context.time, alert.cause.since)
        if alert.cause.machines.count > Alert.mostMachinesOfEnded { alert.cause.machines = [] }
        if alert.muted == nil { alert.markedCause = nil }
        let isAdvice = alert.cause.severity == .advice
        // A receiver that got the beginning needs the end, also during a mute.
        let beganMuted = alert.muted.map { $0.time < alert.cause.since } ?? false
        store(alert, unsent: isAdvice || beganMuted ? [] : settings.channels)
        if !isAdvice { context.note(.pool, pool, .alertEnded, .alertIsOver(alert: alert.id, kind: alert.cause.message.code)) }
        limitEnded()
    }

    private mutating func handle(_ id: UInt64, _ handling: AlertHandling, _ pool: String, _ context: inout ApplyContext) throws(Refused) {
        guard let position = all.firstIndex(where: { $0.isOpen && $0.id == id }) else { throw Refused(.alertNotFound, .alertNotOpen) }
        try handling.check()
        var alert = all[position]
        let wasMuted = alert.muted != nil
        let author = context.account == nil ? context.principal.kind.rawValue : context.principal.name
        // The pool's own time may be far ahead. A mute would then last too long.
        let now = context.proposedAt
        alert.markedCause = alert.cause
        switch handling {
        case .acknowledge(let reason):
            alert.acknowledged = AlertMark(author: author, time: now, reason: reason)
            if alert.cause.subject == CredentialTroubles.browserSubject { doubtsBrowsers = false }
            context.note(.pool, pool, .alertHandled, .alertAcknowledged(alert: id, reason: reason))
        case .mute(let seconds, let reason):
            alert.muted = AlertMark(author: author, time: now, reason: reason, until: now + .seconds(seconds))
            alert.unsent = []
            context.note(.pool, pool, .alertHandled, .alertMuted(alert: id, seconds: seconds, reason: reason))
        case .reset:
            alert.removeMarks()
            context.note(.pool, pool, .alertHandled, .alertWasReset(alert: id))
        }
        all[position] = alert
        if wasMuted, alert.muted == nil { announce(alert) }
    }

    /// Takes back the mute and the acknowledgement of an open or an ended alert. An open one is sent again.
    mutating func removeMarks(of marked: Alert, at index: LogIndex) {
        guard let position: Int = all.firstIndex(where: { $0.id == marked.id }) else { return }
        all[position].removeMarks()
        if marked.isOpen { announce(all[position]) }
        changedAt = index
    }

    private mutating func endMutes(_ pool: String, _ context: inout ApplyContext) {
        for var alert in open where alert.muted?.hasEnded(at: context.proposedAt) == true {
            alert.muted = nil
            if alert.acknowledged == nil { alert.markedCause = nil }
            announce(alert)
            context.note(.pool, pool, .alertHandled, .alertMuteEnded(alert: alert.id))
        }
    }

    private mutating func limitEnded() {
        guard all.count(where: { !$0.isOpen }) > Alert.mostEnded else { return }
        let needless = all.firstIndex { !$0.isOpen && $0.unsent.isEmpty && $0.markedCause == nil }
        if let oldest = needless ?? all.firstIndex(where: { !$0.isOpen }) { all.remove(at: oldest) }
    }

    private mutating func announce(_ alert: Alert) { store(alert, unsent: alert.isQuiet ? [] : settings.channels) }

    /// Stores an alert under the next revision.
    private mutating func store(_ alert: Alert, unsent: [AlertChannel]) {
        var next = alert
        revision += 1
        (next.revision, next.unsent) = (revision, unsent)
        all.removeAll { $0.id == alert.id }
        all.append(next)
    }
}

extension Alert {
    fileprivate var isQuiet: Bool { cause.severity == .advice || muted != nil }

    fileprivate mutating func removeMarks() {
        acknowledged = nil
        muted = nil
        markedCause = nil
    }
}

extension PoolView {
    /// The open alerts by revision, with or without the newest ended ones.
    package func alerts(withEnded: Bool = false) -> [Alert] {
        let listed = state.alerts.all.filter { $0.isOpen || withEnded && !$0.isNotice }
        return isComplete ? listed : listed.compactMap(ownPart)
    }

    /// The number of open alerts that are more than advice.
    package var troubleCount: Int {
        state.alerts.open.count { alert in
            alert.cause.severity != .advice && (isComplete || alert.cause.machines.contains { storedMachine($0) != nil })
        }
    }

    package var alertsChangedAt: LogIndex { state.alerts.changedAt }

    /// The alert for a reader of a part of the pool. The stored message and the marks can name any object, so none of them is shown.
    private func ownPart(of alert: Alert) -> Alert? {
        let cause = alert.cause
        let own = MachineGroup(cause.machines.compactMap(storedMachine))
        guard !own.isEmpty else { return nil }
        // A slow repository is not lost.
        let load: String? = LoadCondition.trouble(of: cause.subject)
        let root = cause.object.flatMap { load == nil && ($0.kind == .server || $0.kind == .repository) ? $0 : nil }
        let message = Message.alertOfOwnMachines(
            kind: root?.kind.rawValue ?? load ?? cause.subject, name: root?.name, vms: own.names, vm: own.first?.name)
        let shown = AlertCause(
            cause.subject, cause.severity, message, since: cause.since, object: root ?? own.soleObject, machines: own.numbers)
        return Alert(id: alert.id, cause: shown, endedAt: alert.endedAt, revision: alert.revision)
    }

    /// The cause for each channel whose last delivery failed.
    package var alertFailures: [AlertChannel: Message] { isComplete ? state.alerts.failures : [:] }

    /// Where alerts go. A valid placeholder stands for each secret that is set.
    package var alertSettings: AlertSettings {
        guard isComplete else { return AlertSettings() }
        var shown = state.alerts.settings
        if !shown.mailPassword.isEmpty { shown.mailPassword = "hidden" }
        if !shown.webhook.isEmpty { shown.webhook = "https://hidden" }
        return shown
    }
}
