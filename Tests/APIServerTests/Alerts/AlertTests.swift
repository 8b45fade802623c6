import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@Suite("Alerts in the API")
struct AlertTests {
    private static let settings = """
        {"mailTo": ["ops@example.org"], "mailServer": "smtps://mail", "mailUser": "ovm", "mailPassword": "s3cret",
         "webhook": "https://s3cret.example.org/s3cret"}
        """

    @Test("readers of the whole pool see the alerts, their delivery and their number")
    func lists() async throws {
        let scene = try await Scene()
        let causes = [
            AlertCause("a", .warning, .alertAgentDown(server: "beta")), AlertCause("b", .critical, .alertServerUnreachable(server: "beta")),
            AlertCause("c", .warning, .alertRepositoryFull(repository: "main")),
        ]
        _ = try await scene.send("PATCH", "/v1/alerts/settings", Self.settings)
        let commands: [AlertCommand] = [
            .report(present: causes, gone: []), .report(present: [], gone: ["c"]), .delivered(.mail, through: 9, failure: nil),
            .delivered(.webhook, through: 0, failure: .alertSendBusy(server: "alpha")),
        ]
        for command in commands { await scene.gateway.apply(.alerts(command), .server(ServerID(1))) }

        let list: AlertListDocument = try await scene.send("GET", "/v1/alerts", as: "vera").document()
        let all: AlertListDocument = try await scene.send("GET", "/v1/alerts?all=true", as: "vera").document()

        #expect(list.alerts.map(\.subject) == ["b", "a"] && all.alerts.map(\.subject) == ["b", "a", "c"])
        #expect(list.alerts.allSatisfy { $0.unsent == ["webhook"] && $0.remedy?.target == "beta" })
        #expect(list.ways.map(\.code) == [nil, "alert-send-busy"])
        #expect(try await scene.send("GET", "/v1/pool").document(PoolDocument.self).openAlerts == 2)
        #expect(try await scene.send("GET", "/metrics").text.contains("ovm_alerts_open{severity=\"critical\"} 1\n"))
        #expect(try await scene.send("GET", "/v1/alerts", as: "ulla").status == 403)
        #expect(try await scene.send("GET", "/v1/pool", as: "ulla").document(PoolDocument.self).openAlerts == nil)
    }

    @Test("only administrators reach the settings, a refused request stays out of the log, and no answer has a secret")
    func keepsSecrets() async throws {
        let scene = try await Scene()
        let before = await scene.gateway.state.appliedIndex

        for account in ["vera", "ulla"] {
            #expect(try await scene.send("PATCH", "/v1/alerts/settings", Self.settings, as: account).status == 403)
            #expect(try await scene.send("GET", "/v1/alerts/settings", as: account).status == 403)
            #expect(try await scene.send("POST", "/v1/alerts/test", as: account).status == 403)
        }
        var answers = [try await scene.send("PATCH", "/v1/alerts/settings", #"{"webhook": "ftp://s3cret"}"#)]
        let after = await scene.gateway.state.appliedIndex
        for body in [Self.settings, #"{"mailTo": ["other@example.org"]}"#] {
            answers.append(try await scene.send("PATCH", "/v1/alerts/settings", body))
        }
        for path in ["alerts/settings", "alerts", "events", "pool/state", "pool/diff?from=1"] {
            answers.append(try await scene.send("GET", "/v1/\(path)"))
        }

        #expect(after == before && answers.map(\.status) == [400, 200, 200, 200, 200, 200, 200, 200])
        #expect(!answers.contains { $0.text.contains("s3cret") })
        #expect(await scene.gateway.state.alerts.settings.mailPassword == "s3cret")
    }
}
