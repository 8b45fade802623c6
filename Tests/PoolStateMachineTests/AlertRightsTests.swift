import PoolModel
import PoolStateMachine
import Testing

@Suite("Who may silence an alert")
struct AlertRightsTests {
    private static let mute = AlertHandling.mute(seconds: 365 * 86_400, reason: "known")

    private func open(_ subject: String, in scene: inout PoolScene) throws -> UInt64 {
        scene.apply(.alerts(.report(present: [AlertCause(subject, .warning, .foreign("trouble"))], gone: [])), by: .server(PoolScene.one))
        return try #require(scene.state.alerts.open.first { $0.cause.subject == subject }).id
    }

    @Test(
        "a manager cannot silence what only an administrator can resolve",
        arguments: [
            "secrets", "authority", "browsers", "web-certificate", "delivery/mail", "tokens/second-factor", "address", "time", "devices",
            "network/lab", "backup-key/nas", "backup-target/nas", "backup-plans", "backups/unplanned", "a-later-subject",
        ])
    func refusesManager(subject: String) throws {
        var scene = try PoolScene()
        let manager = try scene.createAccount("max", .manager).principal
        let id = try open(subject, in: &scene)

        for handling in [Self.mute, .acknowledge(reason: ""), .reset] {
            expectRefused(scene.apply(.alerts(.handle(id, handling)), by: manager), .notAllowed)
        }
        #expect(scene.apply(.alerts(.handle(id, Self.mute))) == .done(.none))
    }

    @Test(
        "a manager silences the alerts of servers, storage and machines",
        arguments: [
            "server/2", "server/2/disk", "repository/1/space", "machines/failed", "lease/master", "backups", "restore-tests", "load/cpu",
            "threshold/7",
        ])
    func acceptsManager(subject: String) throws {
        var scene = try PoolScene()
        let manager = try scene.createAccount("max", .manager).principal
        let id = try open(subject, in: &scene)

        #expect(scene.apply(.alerts(.handle(id, Self.mute)), by: manager) == .done(.none))
    }

    @Test("the upgrade ends such a mute of a manager, also one that waits for its cause, and sends the alert again")
    func endsFormerMutes() throws {
        var scene = try PoolScene(format: 1)
        let manager = try scene.createAccount("max", .manager).principal
        scene.apply(.alerts(.configure(AlertSettingsChange(mailTo: ["ops@example.org"]))))
        for (subject, author) in [("secrets", manager), ("time", manager), ("server/2", manager), ("authority", PoolScene.root)] {
            let id = try open(subject, in: &scene)
            #expect(scene.apply(.alerts(.handle(id, Self.mute)), by: author) == .done(.none))
        }
        scene.apply(.alerts(.report(present: [], gone: ["time"])), by: .server(PoolScene.one))

        scene.open(PoolScene.one, format: 2)
        scene.raiseFormat(to: 2)
        _ = try open("time", in: &scene)

        #expect(scene.state.alerts.open.filter { $0.muted != nil }.map(\.cause.subject) == ["server/2", "authority"])
        #expect(scene.state.alerts.unsent(by: .mail).filter(\.isOpen).map(\.cause.subject) == ["secrets", "time"])
        #expect(scene.state.inconsistency == nil)
    }

    @Test("a pool of 0.1.0 has an alert about browsers until an administrator acknowledges it, also with a new authority")
    func doubtsBrowsers() throws {
        var new = try WatchedPool()
        var old = try WatchedPool(format: 1)
        for server in old.scene.state.activeServers { old.scene.open(server.id, format: 2) }
        old.scene.raiseFormat(to: 2)
        old.scene.apply(.rotateAuthority)
        let authority = PoolAuthority(key: PoolScene.digest(3), certificate: [1], privateKey: [2])
        let replaced = old.scene.apply(.replaceAuthority(authority, asOf: old.scene.state.appliedIndex), by: .master(PoolScene.one))
        try #require(replaced == .done(.none))

        new.pass(15)
        old.pass(15)

        #expect(new.open == [])
        let alert = try #require(old.scene.state.alerts.open.first { $0.cause.message == .alertBrowsersTrustAnySite })
        old.scene.apply(.alerts(.handle(alert.id, .acknowledge(reason: "all browsers have the new file"))))
        old.pass(15)
        #expect(!old.open.contains(.alertBrowsersTrustAnySite))
    }
}
