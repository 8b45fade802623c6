import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The requests about alerts.
struct AlertHandlers: Handlers {
    static let routes = [
        Route(AlertAPI.listAlerts, listAlerts),
        Route(AlertAPI.showAlertSettings, showAlertSettings),
        Route(AlertAPI.changeAlertSettings, changeAlertSettings),
        Route(AlertAPI.testAlerts, testAlerts),
    ]

    let api: PoolAPI

    func listAlerts(_ request: APIRequest) async throws(APIRefusal) -> Reply<AlertListDocument> {
        let (wantsAll, own) = (try RequestValues.isSet("all", request), await api.alerts?.ownAlert())
        return try await reads.answer(request) { state, _ throws(APIRefusal) in
            guard let listed = state.alerts else { throw APIRefusal(.forbidden, .alertsNeedWholePool) }
            let all = listed + (own.map { [$0] } ?? [])
            func rank(_ alert: Alert) -> (Int, PoolTime, UInt64) {
                (alert.cause.severity == .critical ? 0 : 1, alert.cause.since, alert.id)
            }
            let open = all.filter(\.isOpen).sorted { rank($0) < rank($1) }
            let ended = wantsAll ? all.filter { !$0.isOpen }.sorted { ($0.endedAt ?? .zero, $0.id) > ($1.endedAt ?? .zero, $1.id) } : []
            return AlertListDocument(
                alerts: (open + ended).map(AlertDocument.init),
                ways: state.alertSettings.ways.map { AlertWayDocument($0, failure: state.alertFailures[$0]) })
        }
    }

    func showAlertSettings(_ request: APIRequest) async throws(APIRefusal) -> Reply<AlertSettingsDocument> {
        try await reads.answer(request, Self.settings)
    }

    func changeAlertSettings(
        _ request: APIRequest, _ wanted: ChangeAlertSettingsRequest
    ) async throws(APIRefusal) -> Reply<AlertSettingsDocument> {
        let change = AlertSettingsChange(
            mailTo: wanted.mailTo, mailFrom: wanted.mailFrom, mailServer: wanted.mailServer, mailUser: wanted.mailUser,
            mailPassword: wanted.mailPassword, webhook: wanted.webhook, proxy: wanted.proxy)
        let present = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in state.alertSettings }.document
        do throws(Refused) { _ = try present.applying(change) } catch { throw APIRefusal(error.refusal) }
        let body = [wanted.mailTo?.joined(separator: ","), wanted.mailFrom, wanted.mailServer, wanted.mailUser, wanted.proxy].description
        return try await writes.write(.alerts(.configure(change)), for: request, body: Array(body.utf8), Self.settings)
    }

    func testAlerts(_ request: APIRequest) async throws(APIRefusal) -> Reply<AlertTestDocument> {
        let read = try await reads.look(request, .stale) { state, context throws(APIRefusal) in state.nameOfServer(context.answeredBy) }
        let results = await api.alerts?.test() ?? []
        guard !results.isEmpty else { throw APIRefusal(.conflict, .alertsGoNowhere) }
        let ways = results.map { AlertWayDocument($0.way, failure: $0.failure) }
        return Reply(AlertTestDocument(server: read.document?.text ?? "", ways: ways), read)
    }

    private static let settings: View<AlertSettingsDocument> = { state, _ throws(APIRefusal) in
        let settings = state.alertSettings
        func set(_ text: String) -> String? { text.isEmpty ? nil : text }
        return AlertSettingsDocument(
            mailTo: settings.mailTo, mailFrom: set(settings.mailFrom), mailServer: set(settings.mailServer),
            mailUser: set(settings.mailUser),
            hasWebhook: !settings.webhook.isEmpty, proxy: set(settings.proxy))
    }

    // MARK: Metrics

    static func metrics(of state: PoolView) -> [MetricTable] {
        guard let alerts = state.alerts else { return [] }
        var (bySeverity, byWay) = (MetricTable(open), MetricTable(unsent))
        for severity in AlertSeverity.allCases {
            bySeverity.add(alerts.count { $0.isOpen && $0.cause.severity == severity }, MetricLabel("severity", severity.rawValue))
        }
        for way in AlertWay.allCases { byWay.add(alerts.count { $0.unsent.contains(way) }, MetricLabel("way", way.rawValue)) }
        return [bySeverity, byWay]
    }

    private static let open = MetricFamily("ovm_alerts_open", .gauge, "Open alerts of the pool, by severity")
    private static let unsent = MetricFamily("ovm_alerts_unsent", .gauge, "Alerts that the pool has yet to send, by way")
}

extension AlertDocument {
    fileprivate init(_ alert: Alert) {
        let (cause, shown) = (alert.cause, alert.cause.message.shown)
        self.init(
            id: alert.id, subject: cause.subject, severity: cause.severity.rawValue, code: cause.message.code,
            arguments: cause.message.argumentsDocument, message: shown.sentence ?? "", remedy: alert.isOpen ? shown.remedy : nil,
            since: APITime(cause.since), endedAt: alert.endedAt.map { APITime($0) }, unsent: alert.unsent.map(\.rawValue))
    }
}

extension AlertWayDocument {
    fileprivate init(_ way: AlertWay, failure: Message?) {
        let shown = failure?.shown
        self.init(way: way.rawValue, cause: shown?.sentence, code: failure?.code, remedy: shown?.remedy)
    }
}
