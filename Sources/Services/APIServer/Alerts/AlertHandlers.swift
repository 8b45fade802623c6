import AgentCore
import AgentPorts
import APIDocuments
import PoolMessages
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The requests about alerts.
struct AlertHandlers: Handlers {
    static let routes = [
        Route(AlertAPI.listAlerts, listAlerts),
        Route(AlertAPI.acknowledgeAlert, acknowledgeAlert),
        Route(AlertAPI.muteAlert, muteAlert),
        Route(AlertAPI.resetAlert, resetAlert),
        Route(AlertAPI.showAlertSettings, showAlertSettings),
        Route(AlertAPI.changeAlertSettings, changeAlertSettings),
        Route(AlertAPI.testAlerts, testAlerts),
    ]

    let api: PoolAPI

    func listAlerts(_ request: APIRequest) async throws(APIRefusal) -> Reply<AlertListDocument> {
        let (wantsAll, own) = (try RequestValues.isSet("all", request), await api.alerts?.ownAlert())
        let mayHandle = try await callers.caller(of: request).role >= .manager
        return try await reads.answer(request) { state, _ throws(APIRefusal) in
            let all = state.alerts(withEnded: wantsAll) + (own.map { [$0] } ?? [])
            let open = all.filter(\.isOpen).sorted { AlertRank($0) < AlertRank($1) }
            let ended = wantsAll ? all.filter { !$0.isOpen }.sorted { ($0.endedAt ?? .zero, $0.id) > ($1.endedAt ?? .zero, $1.id) } : []
            return AlertListDocument(
                alerts: (open + ended).map { AlertDocument($0, state) },
                channels: state.alertSettings.channels.map { AlertChannelDocument($0, failure: state.alertFailures[$0]) },
                mayHandle: mayHandle)
        }
    }

    func acknowledgeAlert(_ request: APIRequest, _ wanted: AcknowledgeAlertRequest) async throws(APIRefusal) -> Reply<AlertDocument> {
        try await handle(.acknowledge(reason: wanted.reason ?? ""), request)
    }

    func muteAlert(_ request: APIRequest, _ wanted: MuteAlertRequest) async throws(APIRefusal) -> Reply<AlertDocument> {
        try await handle(.mute(seconds: wanted.seconds, reason: wanted.reason), request)
    }

    func resetAlert(_ request: APIRequest) async throws(APIRefusal) -> Reply<AlertDocument> { try await handle(.reset, request) }

    private func handle(_ handling: AlertHandling, _ request: APIRequest) async throws(APIRefusal) -> Reply<AlertDocument> {
        guard let id = UInt64(request.parameter("id")) else { throw Self.notOpen }
        do throws(Refused) { try handling.check() } catch { throw APIRefusal(error.refusal) }
        return try await writes.write(.alerts(.handle(id, handling)), for: request) { state, _ throws(APIRefusal) in
            guard let alert = state.alerts(withEnded: true).first(where: { $0.id == id }) else { throw Self.notOpen }
            return AlertDocument(alert, state)
        }
    }

    static var notOpen: APIRefusal { APIRefusal(PoolRefusal(.alertNotFound, .alertNotOpen)) }

    func showAlertSettings(_ request: APIRequest) async throws(APIRefusal) -> Reply<AlertSettingsDocument> {
        try await reads.answer(request, Self.settings)
    }

    func changeAlertSettings(
        _ request: APIRequest, _ wanted: ChangeAlertSettingsRequest
    ) async throws(APIRefusal) -> Reply<AlertSettingsDocument> {
        var change = AlertSettingsChange(
            mailTo: wanted.mailTo, mailFrom: wanted.mailFrom, mailServer: wanted.mailServer, mailUser: wanted.mailUser,
            mailPassword: wanted.mailPassword, webhook: wanted.webhook, proxy: wanted.proxy)
        let present = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in state.alertSettings }.document
        let client: [String?] = [wanted.mailTokenURL, wanted.mailClientID, wanted.mailScope]
        let given: [String] = (client + [wanted.mailClientSecret]).compactMap(\.self)
        // Empty values ask for nothing if the client goes anyway. Otherwise the client without them is checked.
        let keepsClient: Bool = present.mailClient != nil && wanted.mailPassword == nil && wanted.mailUser != "" && wanted.mailServer != ""
        if given.contains(where: { !$0.isEmpty || keepsClient }) {
            guard wanted.mailPassword?.isEmpty != false else {
                throw APIRefusal(
                    .badRequest, cause: "The request has both a password and values for OAuth.", remedy: "Choose one kind of login.")
            }
            change.mailPassword = wanted.mailClientSecret
            change.mailClient = Self.client(of: wanted, present.mailClient)
        }
        do throws(Refused) { _ = try present.applying(change) } catch { throw APIRefusal(error.refusal) }
        let shown: [String?] = [wanted.mailTo?.joined(separator: ","), wanted.mailFrom, wanted.mailServer, wanted.mailUser, wanted.proxy]
        let body: String = (shown + client.filter { $0 != nil }).description
        return try await writes.write(.alerts(.configure(change)), for: request, body: Array(body.utf8), Self.settings)
    }

    private static func client(of wanted: ChangeAlertSettingsRequest, _ present: MailClient?) -> MailClient {
        let scope: String = wanted.mailScope ?? present?.scope ?? ""
        return MailClient(
            tokenURL: wanted.mailTokenURL ?? present?.tokenURL ?? "", id: wanted.mailClientID ?? present?.id ?? "",
            scope: scope.isEmpty ? MailClient.standardScope : scope)
    }

    func testAlerts(_ request: APIRequest) async throws(APIRefusal) -> Reply<AlertTestDocument> {
        let read = try await reads.look(request, .stale) { state, context throws(APIRefusal) in state.nameOfServer(context.answeredBy) }
        let results = await api.alerts?.test() ?? []
        guard !results.isEmpty else { throw APIRefusal(.conflict, .alertsGoNowhere) }
        guard !results.contains(where: { $0.failure == .witnessLacksKeys }) else { throw .witnessLacksKeys }
        let channels = results.map { AlertChannelDocument($0.channel, failure: $0.failure) }
        return Reply(AlertTestDocument(server: read.document?.text ?? "", channels: channels), read)
    }

    private static let settings: View<AlertSettingsDocument> = { state, _ throws(APIRefusal) in
        let settings = state.alertSettings
        func set(_ text: String) -> String? { text.isEmpty ? nil : text }
        var document: AlertSettingsDocument = AlertSettingsDocument(
            mailTo: settings.mailTo, mailFrom: set(settings.mailFrom), mailServer: set(settings.mailServer),
            mailUser: set(settings.mailUser),
            hasWebhook: !settings.webhook.isEmpty, proxy: set(settings.proxy))
        document.mailTokenURL = settings.mailClient?.tokenURL
        document.mailClientID = settings.mailClient?.id
        document.mailScope = settings.mailClient?.scope
        return document
    }

    // MARK: Metrics

    static func metrics(of state: PoolView) -> [MetricTable] {
        let alerts = state.alerts(withEnded: true)
        var (bySeverity, byChannel) = (MetricTable(open), MetricTable(unsent))
        for severity in AlertSeverity.allCases {
            bySeverity.add(alerts.count { $0.isOpen && $0.cause.severity == severity }, MetricLabel("severity", severity.rawValue))
        }
        for channel in AlertChannel.allCases {
            byChannel.add(alerts.count { $0.unsent.contains(channel) }, MetricLabel("channel", channel.rawValue))
        }
        var list = MetricTable(listed)
        for alert in alerts where alert.isOpen {
            let cause = alert.cause
            list.add(
                1, MetricLabel("subject", cause.subject), MetricLabel("severity", cause.severity.rawValue),
                MetricLabel("code", cause.message.code), MetricLabel("object", cause.object?.name ?? ""),
                MetricLabel("state", alert.muted != nil ? "muted" : alert.acknowledged != nil ? "acknowledged" : "open"))
        }
        return [list, bySeverity, byChannel]
    }

    private static let listed = MetricFamily("ovm_alert", .gauge, "1 for each open alert of the pool")
    private static let open = MetricFamily("ovm_alerts_open", .gauge, "Open alerts of the pool, by severity")
    private static let unsent = MetricFamily("ovm_alerts_unsent", .gauge, "Alerts that the pool has yet to send, by channel")
}

extension AlertDocument {
    fileprivate init(_ alert: Alert, _ state: PoolView) {
        let cause = alert.cause
        let shown = cause.explained.shown
        self.init(
            id: alert.id, subject: cause.subject, severity: cause.severity.rawValue, code: cause.message.code,
            arguments: cause.message.argumentsDocument, message: shown.sentence ?? "", remedy: alert.isOpen ? shown.remedy : nil,
            since: APITime(cause.since), endedAt: alert.endedAt.map { APITime($0) }, unsent: alert.unsent.map(\.rawValue))
        title = cause.message.title
        object = cause.object.map { AlertObjectDocument($0) }
        machines = cause.machines.prefix(Self.mostMachines).compactMap { state.storedMachine($0)?.machine.name.text }.sorted()
        machineCount = cause.machines.count
        acknowledged = alert.acknowledged.map { AlertMarkDocument($0) }
        muted = alert.muted.map { AlertMarkDocument($0) }
        handledBy = AlertRights.role(for: cause.subject).word
    }
}

extension AlertChannelDocument {
    fileprivate init(_ channel: AlertChannel, failure: Message?) {
        let shown = failure?.shown
        self.init(channel: channel.rawValue, cause: shown?.sentence, code: failure?.code, remedy: shown?.remedy)
    }
}
