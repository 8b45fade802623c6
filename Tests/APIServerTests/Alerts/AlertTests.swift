import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

extension Scene {
    /// Opens the alerts of the present causes without their hold times. Returns those that are more than advice.
    func troubles() async throws -> [AlertDocument] {
        let state = await gateway.state
        let findings = AlertCauses(state, at: state.poolTime).ofPool(lackOfRoom: nil, authorityEnd: PoolTime(milliseconds: 1 << 50))
        let causes = findings.filter { $0.hold != nil && $0.cause.severity != .advice }.map(\.cause)
        await gateway.apply(.alerts(.report(present: causes, gone: [])), .server(ServerID(1)))
        return try await send("GET", "/v1/alerts").document(AlertListDocument.self).alerts
    }
}

extension AlertDocument {
    var whole: String { message.followed(by: remedy) }
}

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
        #expect(list.channels.map(\.code) == [nil, "alert-send-busy"])
        #expect(try await scene.send("GET", "/v1/pool").document(PoolDocument.self).openAlerts == 2)
        #expect(try await scene.send("GET", "/metrics").text.contains("ovm_alerts_open{severity=\"critical\"} 1\n"))
        #expect(try await scene.send("GET", "/v1/alerts", as: "ulla").document(AlertListDocument.self).alerts.isEmpty)
        #expect(try await scene.send("GET", "/v1/pool", as: "ulla").document(PoolDocument.self).openAlerts == 0)
    }

    @Test("the alert whose machines stay down comes first, and its title begins with them")
    func listsWorstFirst() async throws {
        let scene: Scene = try await Scene()
        let names: Message = .alertNames(names: ["db"])
        let fates: [Message] = [.alertMachineFates(moved: names), .alertMachineFates(restarting: names), .alertMachineFates(stuck: names)]
        let causes: [AlertCause] = fates.enumerated().map { number, effects in
            AlertCause("server/\(number)", .critical, .alertServerUnreachable(server: "s\(number)", effects: effects))
        }
        await scene.gateway.apply(.alerts(.report(present: causes, gone: [])), .server(ServerID(1)))

        let list: AlertListDocument = try await scene.send("GET", "/v1/alerts").document()

        #expect(
            list.alerts.map(\.title) == [
                "db cannot restart. Server s2 is unreachable", "db will restart soon. Server s1 is unreachable", "Server s0 is unreachable",
            ])
    }

    @Test("a manager mutes an alert for everybody, and a user sees only his own part of it")
    func handles() async throws {
        let scene = try await Scene()
        for name in ["mine", "foreign"] { _ = try await scene.createMachine(name) }
        let ids = await scene.gateway.state.machinesInOrder.map(\.id)
        await scene.gateway.apply(.machine(.numbered(ids[1]), .assign(owner: .named("ulla"), group: nil)), Scene.admin)
        let cause = AlertCause("crashes", .critical, .foreign("foreign"), object: AlertObject(.machine, "foreign"), machines: ids)
        await scene.gateway.apply(.alerts(.report(present: [cause], gone: [])), .server(ServerID(1)))

        let muted: AlertDocument = try await scene.send("POST", "/v1/alerts/1/mute", #"{"seconds": 60, "reason": "foreign"}"#).document()
        let seen = try await scene.send("GET", "/v1/alerts", as: "ulla")
        let list: AlertListDocument = try seen.document()
        let metrics = try await scene.send("GET", "/metrics").text
        let reset: AlertDocument = try await scene.send("POST", "/v1/alerts/1/reset").document()

        #expect(muted.muted?.by == "admin" && muted.machineCount == 2 && reset.muted == nil)
        #expect(list.alerts.map(\.machines) == [["mine"]] && list.alerts.first?.machineCount == 1)
        #expect(!list.mayHandle && !seen.text.contains("foreign") && metrics.contains("state=\"muted\""))
        #expect(try await scene.send("POST", "/v1/alerts/1/mute", #"{"seconds": 60, "reason": ""}"#).status == 400)
        #expect(try await scene.send("POST", "/v1/alerts/9/acknowledge", "{}").status == 404)
    }

    @Test("the disks of a lost repository are unreachable")
    func showsLostDisks() async throws {
        let storage = try await StorageScene()
        let scene = storage.scene
        try await storage.make(#"{"name": "data", "sizeMiB": 8, "repository": "main"}"#)

        for server in await scene.gateway.state.activeServers {
            await scene.gateway.apply(
                .serverFacts(server: server.id, session: server.session, Scene.facts(memory: 4_096)), .server(server.id))
        }

        #expect(try await scene.send("GET", "/v1/volumes/data").document(VolumeDocument.self).status == "unreachable")
        #expect(try await scene.troubles().contains { $0.code == Message.alertRepositoryLost.code && $0.object?.name == "main" })
    }

    @Test("a secret goes only to the place for which it was given, and a password replaces OAuth")
    func changesLogin() async throws {
        let scene = try await Scene()
        func change(_ body: String) async throws -> Int { try await scene.send("PATCH", "/v1/alerts/settings", body).status }
        func stored() async -> AlertSettings { await scene.gateway.state.alerts.settings }
        let client = #""mailTokenURL": "https://issuer/token", "mailClientID": "app-1""#
        #expect(try await change(Self.settings) == 200)

        for body in ["{\(client)}", #"{"mailClientSecret": "a"}"#, #"{\#(client), "mailPassword": "a"}"#] {
            #expect(try await change(body) == 400, "\(body)")
        }
        #expect(try await change(#"{\#(client), "mailClientSecret": "s3cret-1"}"#) == 200)
        for body in [
            #"{"mailTokenURL": "https://other/token"}"#, #"{"mailScope": "other"}"#, #"{"mailServer": "smtps://other"}"#,
            #"{"mailClientID": ""}"#, #"{"mailClientSecret": ""}"#, #"{"mailClientID": "app 1", "mailClientSecret": "a"}"#,
            #"{"mailTokenURL": "http://issuer/token", "mailClientSecret": "a"}"#,
            #"{"mailTokenURL": "https://a:b@issuer/token", "mailClientSecret": "a"}"#,
        ] {
            #expect(try await change(body) == 400, "\(body)")
        }
        #expect(try await change(#"{"mailClientSecret": "s3cret-2"}"#) == 200)
        #expect(try await change(#"{"mailTo": ["other@example.org"]}"#) == 200)
        let shown = try await scene.send("GET", "/v1/alerts/settings")

        #expect(await stored().mailClient == MailClient(tokenURL: "https://issuer/token", id: "app-1", scope: MailClient.standardScope))
        #expect(await stored().mailPassword == "s3cret-2")
        #expect(try shown.document(AlertSettingsDocument.self).mailClientID == "app-1" && !shown.text.contains("s3cret"))
        #expect(try await change(#"{"mailPassword": "b"}"#) == 200)
        #expect(await stored().mailClient == nil)
        #expect(try await change(#"{\#(client), "mailClientSecret": "c"}"#) == 200)
        #expect(try await change(#"{"mailUser": ""}"#) == 200)
        #expect(await stored().mailClient == nil)
        #expect(await stored().mailPassword == "")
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
