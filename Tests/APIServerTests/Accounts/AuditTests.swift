import AgentCore
import AgentPorts
import APIDocuments
import Logging
import PoolModel
import PoolStateMachine
import Synchronization
import Testing

@testable import APIServer
@testable import PoolRequests

/// Keeps the lines of the audit log.
final class AuditLines: Sendable {
    private let state = Mutex<[String]>([])

    var lines: [String] { state.withLock { $0 } }
    var logger: Logger { Logger(label: "test") { _ in Handler(lines: self) } }

    private struct Handler: LogHandler {
        let lines: AuditLines
        var logLevel = Logger.Level.info
        var metadata: Logger.Metadata = [:]

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) { lines.state.withLock { $0.append("\(event.message)") } }
    }
}

@Suite("Audit log")
struct AuditTests {
    private let audit = AuditLines()

    private func scene() async throws -> Scene {
        var scene = try await Scene(consoles: FakeConsoles(), audit: audit.logger)
        scene.address = "10.0.0.7"
        return scene
    }

    @Test("a change is one line with the account, the address, the object and the index")
    func records() async throws {
        let scene = try await scene()

        _ = try await scene.createMachine()
        let index = await scene.gateway.state.appliedIndex
        _ = try await scene.send("GET", "/v1/vms/web01")
        _ = try await scene.send("POST", "/v1/vms/web01/stop")

        #expect(
            audit.lines == [
                "change account=operator/admin address=10.0.0.7 request=createMachine object=vm/web01 event=vm-created index=\(index)",
                "refused account=operator/admin address=10.0.0.7 request=stopMachine path=/v1/vms/web01/stop status=409 refusal="
                    + PoolRefusalType.machineStateForbids.rawValue,
            ], "reads are left out")
    }

    private struct IdleDesk: SelfTestPort {
        var last: SelfTestDocument? { nil }

        func begin(_ request: SelfTestRequest, on name: String) -> SelfTestDocument? {
            SelfTestDocument(id: "1", server: name, isSimulated: true, startedAt: APITime(milliseconds: 0))
        }

        func cancel() -> SelfTestDocument? { nil }
        func isShared(folder: String) async -> Bool? { nil }

        func take(_ step: SelfTestStepRequest.Step, of test: String) async throws(APIRefusal) -> SelfTestStepDocument {
            SelfTestStepDocument(boot: "")
        }
    }

    @Test("the one line of a self-test names the server that it resets")
    func recordsFence() async throws {
        let scene = try await Scene(audit: audit.logger, selfTests: IdleDesk())

        for body in ["{}", #"{"fence": "beta"}"#] { _ = try await scene.send("POST", "/v1/pool/self-tests", body) }

        let line = "accepted account=operator/admin address=unknown request=beginSelfTest path=/v1/pool/self-tests"
        #expect(audit.lines == [line, "\(line) fence=beta"])
    }

    @Test("the line of a change for the next start names the disk that it attaches")
    func recordsSavedDisk() async throws {
        let storage = try await StorageScene(try await Scene(audit: audit.logger, volumes: FakeVolumes()))
        let volume = try await storage.make(#"{"name": "records", "sizeMiB": 9, "repository": "main"}"#)
        _ = try await storage.scene.createMachine("shop")
        try #require(try await storage.scene.send("POST", "/v1/vms/shop/start").status == 202)

        let saved = try await storage.scene.send("POST", "/v1/vms/shop/disks?atNextStart=true", #"{"disk": "\#(volume.path),raw,xvdb,w"}"#)

        #expect(saved.status == 200 && audit.lines.last?.hasSuffix(" disk=records") == true, "\(audit.lines)")
    }

    @Test("a long folder name does not hide the name of a file from a backup")
    func recordsFileName() throws {
        let subject = BackupSubject(kind: .machine, identifier: StorageScene.main, name: "web")
        let backup = StoredBackup(id: "1", subject: subject, time: .zero, sequence: 1, disks: [])
        let request = try APIRequest(method: "GET", target: "/", headers: [:], credential: .nothing) { _ in [] }
        let path = "/xvda/\(String(repeating: "d", count: 250))/payroll"

        AuditLog(audit.logger).recordReading("download", path, of: backup, by: Scene.admin, request)

        #expect(audit.lines.first?.contains(" file=payroll ") == true)
    }

    @Test("without a master, the log of a console can be read, and the audit log has the reader; otherwise an event has the reader")
    func recordsMasterlessConsole() async throws {
        let scene = try await scene()
        _ = try await scene.createMachine()
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        let machine = try #require(await scene.gateway.state.machines.values.first)
        let server = try #require(machine.placement?.server)
        await scene.gateway.apply(
            .observed(machine.id, server: server, session: SessionNumber(1), epoch: machine.epoch, .running), .server(server))
        let path = "/v1/vms/web01/console/log?consistency=stale"
        func events() async -> Int {
            await scene.gateway.state.events.events.count { $0.kind == PoolEventKind.machineConsoleOpened.rawValue }
        }

        let usual = try await scene.send("GET", path)
        await scene.gateway.loseMaster()
        await scene.gateway.refuseLinearizableReads("no master")
        await scene.gateway.answerWrites(with: .notTaken(cause: .foreign("no master")))
        let strict = try await scene.send("GET", "/v1/vms/web01/console/log")
        let masterless = try await scene.send("GET", path, headers: ["ovm-reason": "crash"])

        #expect(usual.status == 200 && strict.status == 503 && masterless.status == 200, "\(masterless.text)")
        #expect(masterless.headers[APIHeader.master] == "" && masterless.headers[APIHeader.age] != nil)
        #expect(await events() == 1)
        #expect(
            audit.lines.last
                == "console-without-master account=operator/admin address=10.0.0.7 request=showConsoleLog object=vm/web01 reason=crash")
    }

    @Test("a client cannot forge a field or a line")
    func escapes() async throws {
        let scene = try await scene()

        let reason = "x\naudit account=operator/eve \u{2028}\"%"
        _ = try await scene.send("PUT", "/v1/servers/beta/maintenance", headers: ["ovm-reason": reason])

        let line = try #require(audit.lines.first)
        #expect(audit.lines.count == 1)
        #expect(line.hasSuffix(" reason=x%0Aaudit%20account%3Doperator/eve%20%E2%80%A8%22%25"), "\(line)")
        #expect(line.utf8.allSatisfy { (0x20..<0x7F).contains($0) })
    }

    @Test("a repeated request has its event once; each repetition is an entry of the log, and has a line too")
    func recordsOnce() async throws {
        let scene = try await scene()
        let headers = [APIHeader.idempotencyKey.lowercased(): "5f0c3a52-6a0e-4f8e-9f43-4a7a1c3f7d11"]

        for _ in 0..<3 { _ = try await scene.send("PUT", "/v1/servers/beta/maintenance", headers: headers) }

        #expect(audit.lines.map { $0.contains(" event=") } == [true, false, false])
    }

    @Test("wrong credentials are recorded without their secret, and further ones from the address are counted")
    func wrongCredentials() async throws {
        let scene = try await scene()
        let count = APILimits.auditLines + 5

        for _ in 0..<count { _ = try await scene.send("GET", "/v1/pool", as: "eve") }
        _ = try await scene.send("GET", "/v1/pool", as: nil)
        scene.service.audit.reportLeftOut()
        scene.service.audit.reportLeftOut()

        let line = "refused-credential address=10.0.0.7 request=showPool"
        let rest = "refused-credentials-left-out address=10.0.0.7 count=5"
        #expect(audit.lines == Array(repeating: line, count: APILimits.auditLines) + [rest])
    }

    @Test("a failed login is recorded with the address and the account, but without a password or an unknown name")
    func wrongPasswords() async throws {
        let scene = try await scene()
        _ = try await scene.send("PUT", "/v1/accounts/ulla/password", #"{"password": "correct horse battery"}"#)
        func logIn(_ name: String, _ password: String) async throws {
            _ = try await scene.send("POST", "/v1/sessions", #"{"name": "\#(name)", "password": "\#(password)"}"#, as: nil)
        }

        try await logIn("ulla", "wrong horse battery")
        try await logIn("my-password", "ulla")
        try await logIn("ulla", "correct horse battery")
        _ = try await scene.send("PATCH", "/v1/accounts/ulla", #"{"isLocked": true}"#)
        try await logIn("ulla", "correct horse battery")

        let known = "refused-login claimed=operator/ulla address=10.0.0.7 request=beginSession"
        #expect(audit.lines.filter { $0.hasPrefix("refused") } == [known, "refused-login address=10.0.0.7 request=beginSession", known])
        #expect(audit.lines.contains { $0.hasPrefix("change account=operator/ulla address=10.0.0.7 request=beginSession ") })
        #expect(!audit.lines.contains { $0.contains("horse") || $0.contains("my-password") })
    }

    @Test("many tag changes are counted, and other changes are all recorded")
    func countsTags() async throws {
        let scene = try await scene()
        _ = try await scene.createMachine()

        for number in 0..<100 { _ = try await scene.send("PUT", "/v1/vms/web01/tags/a", "\"\(number)\"") }
        _ = try await scene.send("PUT", "/v1/servers/beta/maintenance")
        scene.service.audit.reportLeftOut()

        #expect(audit.lines.count == 1 + APILimits.auditLines + 2)
        #expect(audit.lines.suffix(2).first?.contains("event=maintenance-on") == true)
        #expect(audit.lines.last == "tag-changes-left-out account=operator/admin count=\(100 - APILimits.auditLines)")
    }

    @Test("an opened console is recorded, and a change without an answer")
    func recordsConsoles() async throws {
        let scene = try await scene()
        _ = try await scene.createMachine()
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        let machine = try #require(await scene.gateway.state.machines.values.first)
        let server = try #require(machine.placement?.server)
        await scene.gateway.apply(
            .observed(machine.id, server: server, session: SessionNumber(1), epoch: machine.epoch, .running), .server(server))

        let reply = try await scene.reply("GET", "/v1/vms/web01/console", headers: ConsoleRouteTests.upgrade)
        await scene.gateway.answerWrites(with: .unknown(cause: .foreign("nobody answered")))
        _ = try await scene.send("POST", "/v1/vms/web01/stop")

        #expect(reply.status == 101)
        #expect(audit.lines.suffix(2).first?.contains(" object=vm/web01 event=vm-console-opened ") == true)
        #expect(
            audit.lines.last
                == "unconfirmed-change account=operator/admin address=10.0.0.7 request=stopMachine path=/v1/vms/web01/stop")
    }

    @Test("a flood from many addresses hides neither an account nor the guess of its password")
    func survivesFlood() async throws {
        var scene = try await scene()
        for number in 0...APILimits.auditSources {
            scene.address = "10.1.\(number / 200).\(number % 200)"
            _ = try await scene.send("GET", "/v1/pool", as: "eve")
        }
        let before = audit.lines.count
        scene.address = "10.2.0.1"

        _ = try await scene.send("POST", "/v1/vms/nothing/start")
        _ = try await scene.send("POST", "/v1/sessions", #"{"name": "ulla", "password": "wrong horse battery"}"#, as: nil)

        let beginnings = audit.lines[before...].map { $0.split(separator: " ").prefix(2).joined(separator: " ") }
        #expect(beginnings == ["refused account=operator/admin", "refused-login claimed=operator/ulla"])
    }

    @Test("many refusals of one account are counted")
    func countsRefusals() async throws {
        let scene = try await scene()

        for _ in 0..<APILimits.auditLines + 5 { _ = try await scene.send("POST", "/v1/vms/nothing/start") }
        scene.service.audit.reportLeftOut()

        #expect(audit.lines.count == APILimits.auditLines + 1)
        #expect(audit.lines.last == "refusals-left-out account=operator/admin count=5")
    }
}
