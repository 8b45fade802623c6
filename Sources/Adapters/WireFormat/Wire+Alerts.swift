import PoolModel
import PoolStateMachine
import SwiftProtobuf

extension WireAlertCommand {
    init(_ command: AlertCommand) {
        self.init()
        switch command {
        case .configure(let change): configure = WireAlertSettings(change)
        case .report(let present, let gone): report = .with { ($0.present, $0.gone) = (present.map { WireAlertCause($0) }, gone) }
        case .delivered(let way, let through, let failure): delivered = WireAlertDelivery(way, through: through, failure: failure)
        case .dismissSecrets: dismissSecrets = true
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
                try WireField.alertWay(wire.way), through: wire.through, failure: wire.hasFailure ? try wire.failure.model() : nil)
        case .dismissSecrets: return .dismissSecrets
        case nil: throw .unknown("alerts.kind")
        }
    }
}

extension WireField {
    fileprivate static func alertWay(_ word: String) throws(WireError) -> AlertWay {
        guard let way = AlertWay(rawValue: word) else { throw .unknown("alerts.way") }
        return way
    }
}

extension WireAlertDelivery {
    fileprivate init(_ way: AlertWay, through: UInt64 = 0, failure: PoolModel.Message?) {
        self.init()
        (self.way, self.through) = (way.rawValue, through)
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
    }

    fileprivate var model: AlertSettingsChange {
        AlertSettingsChange(
            mailTo: changesMailTo ? mailTo : nil, mailFrom: hasMailFrom ? mailFrom : nil, mailServer: hasMailServer ? mailServer : nil,
            mailUser: hasMailUser ? mailUser : nil, mailPassword: hasMailPassword ? mailPassword : nil, webhook: hasWebhook ? webhook : nil,
            proxy: hasProxy ? proxy : nil)
    }
}

extension WireAlertCause {
    fileprivate init(_ cause: AlertCause) {
        self.init()
        subject = cause.subject
        severity = cause.severity.rawValue
        message = WireMessage(cause.message)
        (extent, sinceMilliseconds) = (Int64(cause.extent), cause.since.milliseconds)
    }

    fileprivate func model() throws(WireError) -> AlertCause {
        guard let severity = AlertSeverity(rawValue: severity) else { throw .unknown("alert.severity") }
        guard Alert.subjectBytes.contains(subject.utf8.count) else { throw .outOfRange("alert.subject") }
        return AlertCause(
            subject, severity, try message.model(), extent: try WireField.amount(extent, "alert.extent"),
            since: PoolTime(milliseconds: sinceMilliseconds))
    }
}

extension WireAlertState {
    init(_ table: AlertTable) {
        self.init()
        (settings, revision) = (WireAlertSettings(AlertSettingsChange(to: table.settings)), table.revision)
        failures = AlertWay.allCases.compactMap { way in table.failures[way].map { WireAlertDelivery(way, failure: $0) } }
        exposedSecrets = table.exposedSecrets
        alerts = table.all.map { alert in
            var wire = WireAlert()
            (wire.id, wire.revision) = (alert.id, alert.revision)
            (wire.cause, wire.unsent) = (WireAlertCause(alert.cause), alert.unsent.map(\.rawValue))
            if let end = alert.endedAt { wire.endedAtMilliseconds = end.milliseconds }
            return wire
        }
    }

    func model() throws(WireError) -> AlertTable {
        let checked: AlertSettings
        do { checked = try AlertSettings().applying(settings.model) } catch { throw .outOfRange("alerts.settings") }
        guard revision < 1 << 62, alerts.count <= Alert.mostOpen + Alert.mostEnded else { throw .outOfRange("alerts") }
        var causes: [AlertWay: PoolModel.Message] = [:]
        for wire in failures { causes[try WireField.alertWay(wire.way)] = try wire.failure.model() }
        let all = try alerts.converted { (wire) throws(WireError) in
            Alert(
                id: wire.id, cause: try wire.cause.model(),
                endedAt: wire.hasEndedAtMilliseconds ? PoolTime(milliseconds: wire.endedAtMilliseconds) : nil, revision: wire.revision,
                unsent: try wire.unsent.converted(WireField.alertWay))
        }
        return AlertTable(settings: checked, all: all, revision: revision, failures: causes, exposedSecrets: exposedSecrets)
    }
}
