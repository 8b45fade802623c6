import PoolModel
import PoolStateMachine
import SwiftProtobuf

extension WireAlertCommand {
    init(_ command: AlertCommand) {
        self.init()
        switch command {
        case .configure(let change): configure = WireAlertSettings(change)
        case .report(let present, let gone): report = .with { ($0.present, $0.gone) = (present.map { WireAlertCause($0) }, gone) }
        case .delivered(let channel, let through, let failure): delivered = WireAlertDelivery(channel, through: through, failure: failure)
        case .dismissSecrets: dismissSecrets = true
        case .handle(let id, let handling): handle = WireAlertHandling(id, handling)
        case .putThreshold(let threshold): putThreshold = WireAlertThreshold(threshold)
        case .deleteThreshold(let name): deleteThreshold = name.text
        case .noteSpace: noteSpace = true
        }
    }

    func model() throws(WireError) -> AlertCommand {
        switch kind {
        case .configure(let wire): return .configure(wire.model)
        case .report(let wire):
            guard max(wire.present.count, wire.gone.count) <= Alert.mostInReport else { throw .outOfRange("alerts.report") }
            return .report(present: try wire.present.converted { (cause) throws(WireError) in try cause.model() }, gone: wire.gone)
        case .delivered(let wire):
            return .delivered(
                try WireField.alertChannel(wire.channel), through: wire.through, failure: wire.hasFailure ? try wire.failure.model() : nil)
        case .dismissSecrets: return .dismissSecrets
        case .handle(let wire): return .handle(wire.alert, try wire.model())
        case .putThreshold(let wire): return .putThreshold(try wire.model())
        case .deleteThreshold(let text): return .deleteThreshold(try WireField.thresholdName(text))
        case .noteSpace: return .noteSpace
        case nil: throw .unknown("alerts.kind")
        }
    }
}

extension WireAlertThreshold {
    fileprivate init(_ threshold: AlertThreshold) {
        self.init()
        name = threshold.name.text
        figure = threshold.figure.rawValue
        limit = Int64(threshold.limit)
        if let count: Int = threshold.minutes { minutes = Int64(count) }
        isForAll = threshold.isForAll
        tags = threshold.tags.map { WireTagSelector($0) }
        machines = threshold.machines.sorted { ($0.high, $0.low) < ($1.high, $1.low) }.map { WireUuid($0) }
        groups = threshold.groups.map(\.number).sorted()
    }

    fileprivate func model() throws(WireError) -> AlertThreshold {
        guard let known: ThresholdFigure = ThresholdFigure(rawValue: figure) else { throw .unknown("threshold.figure") }
        var threshold: AlertThreshold = AlertThreshold(
            name: try WireField.thresholdName(name), figure: known, limit: Int(clamping: limit),
            minutes: hasMinutes ? Int(clamping: minutes) : nil)
        threshold.isForAll = isForAll
        threshold.tags = try WireField.tags(tags)
        threshold.machines = Set(machines.map(\.model))
        threshold.groups = Set(groups.map { GroupID($0) })
        return threshold
    }
}

extension WireAlertHandling {
    fileprivate init(_ id: UInt64, _ handling: AlertHandling) {
        self.init()
        alert = id
        switch handling {
        case .acknowledge(let text):
            acknowledge = true
            reason = text
        case .mute(let seconds, let text):
            muteSeconds = Int64(seconds)
            reason = text
        case .reset: reset = true
        }
    }

    fileprivate func model() throws(WireError) -> AlertHandling {
        switch kind {
        case .acknowledge: return .acknowledge(reason: reason)
        case .muteSeconds(let seconds): return .mute(seconds: Int(clamping: seconds), reason: reason)
        case .reset: return .reset
        case nil: throw .unknown("alerts.handle")
        }
    }
}

extension WireAlertMark {
    fileprivate init(_ mark: AlertMark) {
        self.init()
        author = mark.author
        milliseconds = mark.time.milliseconds
        reason = mark.reason
        if let until = mark.until { untilMilliseconds = until.milliseconds }
    }

    fileprivate var model: AlertMark {
        AlertMark(
            author: author, time: PoolTime(milliseconds: milliseconds), reason: reason,
            until: hasUntilMilliseconds ? PoolTime(milliseconds: untilMilliseconds) : nil)
    }
}

extension WireField {
    fileprivate static func thresholdName(_ text: String) throws(WireError) -> ThresholdName {
        guard let name: ThresholdName = ThresholdName(text) else { throw .outOfRange("threshold.name") }
        return name
    }

    fileprivate static func alertChannel(_ word: String) throws(WireError) -> AlertChannel {
        guard let channel = AlertChannel(rawValue: word) else { throw .unknown("alerts.channel") }
        return channel
    }
}

extension WireAlertDelivery {
    fileprivate init(_ channel: AlertChannel, through: UInt64 = 0, failure: PoolModel.Message?) {
        self.init()
        (self.channel, self.through) = (channel.rawValue, through)
        if let failure { self.failure = WireMessage(failure) }
    }
}

extension WireAlertSettings {
    fileprivate init(_ change: AlertSettingsChange) {
        self.init()
        (changesMailTo, mailTo) = (change.mailTo != nil, change.mailTo ?? [])
        if let text = change.mailFrom { mailFrom = text }
        if let text = change.mailServer { mailServer = text }
        if let text = change.mailUser { mailUser = text }
        if let text = change.mailPassword { mailPassword = text }
        if let text = change.webhook { webhook = text }
        if let text = change.proxy { proxy = text }
        guard let client = change.mailClient else { return }
        mailClient.tokenURL = client.tokenURL
        mailClient.id = client.id
        mailClient.scope = client.scope
    }

    fileprivate var model: AlertSettingsChange {
        AlertSettingsChange(
            mailTo: changesMailTo ? mailTo : nil, mailFrom: hasMailFrom ? mailFrom : nil, mailServer: hasMailServer ? mailServer : nil,
            mailUser: hasMailUser ? mailUser : nil, mailPassword: hasMailPassword ? mailPassword : nil,
            mailClient: hasMailClient ? MailClient(tokenURL: mailClient.tokenURL, id: mailClient.id, scope: mailClient.scope) : nil,
            webhook: hasWebhook ? webhook : nil, proxy: hasProxy ? proxy : nil)
    }
}

extension WireAlertCause {
    fileprivate init(_ cause: AlertCause) {
        self.init()
        subject = cause.subject
        severity = cause.severity.rawValue
        message = WireMessage(cause.message)
        (extent, sinceMilliseconds) = (Int64(cause.extent), cause.since.milliseconds)
        machines = cause.machines.map(\.number)
        guard let root = cause.object else { return }
        object.kind = root.kind.rawValue
        object.name = root.name
    }

    fileprivate func model() throws(WireError) -> AlertCause {
        guard let severity = AlertSeverity(rawValue: severity) else { throw .unknown("alert.severity") }
        guard Alert.subjectBytes.contains(subject.utf8.count) else { throw .outOfRange("alert.subject") }
        guard machines.count <= PoolLimits.machines else { throw .outOfRange("alert.machines") }
        let kind = AlertObject.Kind(rawValue: object.kind)
        guard kind != nil || !hasObject else { throw .unknown("alert.object") }
        return AlertCause(
            subject, severity, try message.model(), extent: try WireField.amount(extent, "alert.extent"),
            since: PoolTime(milliseconds: sinceMilliseconds), object: kind.map { AlertObject($0, object.name) },
            machines: machines.map { VirtualMachineID($0) })
    }
}

extension WireAlertState {
    init(_ table: AlertTable) {
        self.init()
        (settings, revision) = (WireAlertSettings(AlertSettingsChange(to: table.settings)), table.revision)
        failures = AlertChannel.allCases.compactMap { channel in table.failures[channel].map { WireAlertDelivery(channel, failure: $0) } }
        exposedSecrets = table.exposedSecrets
        doubtsBrowsers = table.doubtsBrowsers
        changedAt = table.changedAt.number
        for entry in table.thresholds.entries {
            var wire: WireThresholdEntry = WireThresholdEntry()
            wire.threshold = WireAlertThreshold(entry.threshold)
            wire.number = entry.number.number
            thresholds.append(wire)
        }
        for (repository, notes) in table.space.notes.sorted(by: { $0.key < $1.key }) {
            for note in notes {
                var wire: WireSpaceNote = WireSpaceNote()
                wire.repository = repository.number
                wire.minute = note.minute
                wire.mebibytes = note.mebibytes
                spaceNotes.append(wire)
            }
        }
        alerts = table.all.map { alert in
            var wire = WireAlert()
            (wire.id, wire.revision) = (alert.id, alert.revision)
            (wire.cause, wire.unsent) = (WireAlertCause(alert.cause), alert.unsent.map(\.rawValue))
            if let end = alert.endedAt { wire.endedAtMilliseconds = end.milliseconds }
            if let mark = alert.acknowledged { wire.acknowledged = WireAlertMark(mark) }
            if let mark = alert.muted { wire.muted = WireAlertMark(mark) }
            if let cause = alert.markedCause { wire.markedCause = WireAlertCause(cause) }
            return wire
        }
    }

    func model() throws(WireError) -> AlertTable {
        let checked: AlertSettings
        do { checked = try AlertSettings().applying(settings.model) } catch { throw .outOfRange("alerts.settings") }
        guard revision < 1 << 62, alerts.count <= Alert.mostOpen + Alert.mostEnded else { throw .outOfRange("alerts") }
        var causes: [AlertChannel: PoolModel.Message] = [:]
        for wire in failures { causes[try WireField.alertChannel(wire.channel)] = try wire.failure.model() }
        let all = try alerts.converted { (wire) throws(WireError) in
            var alert = Alert(
                id: wire.id, cause: try wire.cause.model(),
                endedAt: wire.hasEndedAtMilliseconds ? PoolTime(milliseconds: wire.endedAtMilliseconds) : nil, revision: wire.revision,
                unsent: try wire.unsent.converted(WireField.alertChannel))
            if wire.hasAcknowledged { alert.acknowledged = wire.acknowledged.model }
            if wire.hasMuted { alert.muted = wire.muted.model }
            if wire.hasMarkedCause { alert.markedCause = try wire.markedCause.model() }
            return alert
        }
        var table: AlertTable = AlertTable(
            settings: checked, all: all, revision: revision, failures: causes, exposedSecrets: exposedSecrets,
            changedAt: LogIndex(changedAt))
        table.doubtsBrowsers = doubtsBrowsers
        table.thresholds = try thresholdTable()
        table.space = try spaceHistory()
        return table
    }

    private func thresholdTable() throws(WireError) -> ThresholdTable {
        let entries: [ThresholdTable.Entry] = try thresholds.converted { (wire) throws(WireError) in
            ThresholdTable.Entry(try wire.threshold.model(), number: LogIndex(wire.number))
        }
        guard let table: ThresholdTable = ThresholdTable(entries) else { throw .outOfRange("alerts.thresholds") }
        return table
    }

    private func spaceHistory() throws(WireError) -> SpaceHistory {
        var notes: [RepositoryID: [SpaceHistory.Note]] = [:]
        for wire in spaceNotes {
            notes[RepositoryID(wire.repository), default: []].append(SpaceHistory.Note(minute: wire.minute, mebibytes: wire.mebibytes))
        }
        guard let history: SpaceHistory = SpaceHistory(notes) else { throw .outOfRange("alerts.space") }
        return history
    }
}
