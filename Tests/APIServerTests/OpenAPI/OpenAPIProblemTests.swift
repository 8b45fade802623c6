import AgentCore
import AgentPorts
import APIDocuments
import Foundation
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import PoolRequests

@Suite("The documented problems are those of the service")
struct OpenAPIProblemTests {
    /// Compares the documented problem of an operation with the service's answer. Numbers may differ.
    private func expect(
        _ identifier: String, _ kind: ProblemKind, _ answer: Scene.Answer, sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let operation = try #require(OpenAPIDocument.operations.first { $0.identifier == identifier }, sourceLocation: sourceLocation)
        let shown = OpenAPIProblems.example(of: kind, of: operation).problem
        let said = try #require(answer.problem, sourceLocation: sourceLocation)

        #expect(said.kind == kind, sourceLocation: sourceLocation)
        #expect(shape(said.detail) == shape(shown.detail), sourceLocation: sourceLocation)
        #expect(shape(said.remedy?.whole ?? "") == shape(shown.remedy?.whole ?? ""), sourceLocation: sourceLocation)
        #expect(said.code == shown.code, sourceLocation: sourceLocation)
        #expect(said.refusal == shown.refusal, sourceLocation: sourceLocation)
        #expect(said.servers?.map { $0.refusal?.type } == shown.servers?.map { $0.refusal?.type }, sourceLocation: sourceLocation)
    }

    private func shape(_ text: String) -> String { text.replacing(/[0-9]+/, with: "#") }

    private func create(_ name: String, memory: String, in scene: Scene) async throws {
        let text = Scene.configuration.replacing("memory = 1024", with: memory)
        let request = CreateMachineRequest(configuration: text, preferredServers: [], name: name)
        let answer = try await scene.send("POST", "/v1/vms", bytes: Array(try APIJSON.encode(request)))
        #expect(answer.status == 201)
    }

    @Test("for invalid requests")
    func unreadable() async throws {
        let scene = try await Scene()
        let configuration = Array(try APIJSON.encode(CreateMachineRequest(configuration: "name = \"web02\"\nmemory = \"much\"\n")))

        try expect("showPool", .badRequest, await scene.send("GET", "/v1/pool?consistency=fresh"))
        try expect("startMachine", .badRequest, await scene.send("POST", "/v1/vms/a/start", headers: ["idempotency-key": "again"]))
        try expect("health", .badRequest, await scene.send("GET", "/healthz?verbose=1"))
        try expect("createMachine", .badConfiguration, await scene.send("POST", "/v1/vms", bytes: configuration))
        try expect(
            "createMachine", .unsupportedMediaType,
            await scene.send("POST", "/v1/vms", bytes: configuration, headers: ["content-type": "application/x-www-form-urlencoded"]))
        try expect("showPool", .tooLarge, await scene.send("GET", "/v1/pool?a=\(String(repeating: "b", count: 5_000))"))
    }

    @Test("for unknown callers, and callers without the right")
    func notAllowed() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        try expect("showPool", .unauthenticated, await scene.send("GET", "/v1/pool", as: nil))
        try expect("beginSession", .unauthenticated, await scene.send("POST", "/v1/sessions", #"{"name": "a", "password": "b"}"#, as: nil))
        try expect("startMachine", .forbidden, await scene.send("POST", "/v1/vms/web01/start", as: "vera"))
    }

    @Test("for unknown objects and deleted history")
    func absent() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let rule = #"{"name": "spread-web", "kind": "anti-affinity", "machines": ["web01", "web09"]}"#

        try expect("showMachine", .notFound, await scene.send("GET", "/v1/vms/web1"))
        try expect("showServer", .notFound, await scene.send("GET", "/v1/servers/aplha"))
        try expect("showToken", .notFound, await scene.send("GET", "/v1/tokens/999"))
        try expect("revokeToken", .notFound, await scene.send("DELETE", "/v1/tokens/999"))
        try expect("showAccount", .notFound, await scene.send("GET", "/v1/accounts/vear"))
        _ = try await scene.send("POST", "/v1/groups", #"{"name": "shop"}"#)
        try expect("showGroup", .notFound, await scene.send("GET", "/v1/groups/shpo"))
        try expect("showTask", .notFound, await scene.send("GET", "/v1/tasks/999"))
        try expect("cancelTask", .notFound, await scene.send("DELETE", "/v1/tasks/999"))
        try expect("showPoolState", .notFound, await scene.send("GET", "/v1/pool/state?at=999"))
        try expect("createRule", .notFound, await scene.send("POST", "/v1/rules", rule))
        await scene.archive.refuse(.notKept(first: LogIndex(90)))
        try expect("showPoolState", .gone, await scene.send("GET", "/v1/pool/state?at=7"))
    }

    @Test("for conflicts")
    func conflicts() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        _ = try await scene.createMachine("web02")
        let rule = #"{"name": "spread-web", "kind": "anti-affinity", "machines": ["web01", "web02"]}"#
        _ = try await scene.send("POST", "/v1/rules", rule)

        try expect("createRule", .conflict, await scene.send("POST", "/v1/rules", rule))
        try expect("createMachine", .conflict, await scene.createMachine())
        try expect("revokeAccount", .conflict, await scene.send("DELETE", "/v1/accounts/admin"))
        for operation in ["stop", "reboot", "pause", "unpause"] {
            try expect("\(operation)Machine", .conflict, await scene.send("POST", "/v1/vms/web01/\(operation)"))
        }
        let task = try await scene.send("POST", "/v1/vms/web01/start").document(TaskBegunDocument.self).task.id
        try expect("startMachine", .conflict, await scene.send("POST", "/v1/vms/web01/start"))
        try expect("resetMachineStatus", .conflict, await scene.send("POST", "/v1/vms/web01/reset-status"))
        try expect("deleteMachine", .conflict, await scene.send("DELETE", "/v1/vms/web01"))
        try expect("changeMachine", .conflict, await scene.send("PATCH", "/v1/vms/web01", #"{"memoryMiB": 512}"#))
        try expect("attachDisk", .conflict, await scene.send("POST", "/v1/vms/web01/disks", #"{"disk": "/OVS/a,raw,xvdb,w"}"#))
        try expect("ejectMedium", .conflict, await scene.send("DELETE", "/v1/vms/web01/cds/hdc"))
        try expect("detachInterface", .conflict, await scene.send("DELETE", "/v1/vms/web01/interfaces/0"))
        try expect("removeServer", .conflict, await scene.send("DELETE", "/v1/servers/beta"))
        let declaration = try await scene.send("POST", "/v1/servers/beta/declare-dead", #"{"session": 1}"#)
        try expect("declareServerDead", .conflict, declaration)
        _ = try await scene.send("DELETE", "/v1/tasks/\(task)")
        try expect("cancelTask", .conflict, await scene.send("DELETE", "/v1/tasks/\(task)"))
    }

    @Test("for conflicts with accounts and groups")
    func conflictsOfAccounts() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let group = #"{"name": "shop", "memoryLimitMiB": 1024}"#
        _ = try await scene.send("PATCH", "/v1/vms/web01", #"{"memoryMiB": 2048}"#)
        _ = try await scene.send("POST", "/v1/groups", group)
        _ = try await scene.send("POST", "/v1/accounts", #"{"name": "anna", "role": "user", "groups": ["shop"]}"#)

        try expect("changeAccount", .conflict, await scene.send("PATCH", "/v1/accounts/admin", #"{"role": "viewer"}"#))
        try expect("createGroup", .conflict, await scene.send("POST", "/v1/groups", group))
        try expect("deleteGroup", .conflict, await scene.send("DELETE", "/v1/groups/shop"))
        try expect("endSession", .conflict, await scene.send("DELETE", "/v1/sessions/current"))
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        try expect("assignMachine", .conflict, await scene.send("POST", "/v1/vms/web01/assign", #"{"group": "shop"}"#))
    }

    @Test("for conflicts of the storage")
    func conflictsOfStorage() async throws {
        let storage = try await StorageScene()
        let scene = storage.scene
        try await storage.make(#"{"name": "data01", "sizeMiB": 9}"#)
        let machine = #"{"name": "web01", "memoryMiB": 64, "disks": [{"sizeMiB": 9}]}"#
        let made = try await storage.createMachine(machine)

        try expect("createRepository", .conflict, await scene.send("POST", "/v1/repositories", #"{"name": "main", "path": "/a"}"#))
        try expect("createVolume", .conflict, await scene.send("POST", "/v1/volumes", #"{"name": "data01", "sizeMiB": 9}"#))
        try expect("changeVolume", .conflict, await scene.send("PATCH", "/v1/volumes/web01-disk1", #"{"sizeMiB": 10}"#))
        try await storage.end(made.task)
        try expect("removeRepository", .conflict, await scene.send("DELETE", "/v1/repositories/main"))
        try expect("deleteVolume", .conflict, await scene.send("DELETE", "/v1/volumes/web01-disk1"))
        let template = #"{"name": "debian12", "fromMachine": "web01"}"#
        _ = try await scene.send("POST", "/v1/templates", template)
        try expect("createTemplate", .conflict, await scene.send("POST", "/v1/templates", template))
        try expect("showVolume", .notFound, await scene.send("GET", "/v1/volumes/web1-disk1"))
    }

    @Test("for conflicts of snapshots")
    func conflictsOfSnapshots() async throws {
        let storage = try await StorageScene()
        let scene = storage.scene
        let list = "/v1/vms/web01/snapshots"
        let name = #"{"name": "before-update"}"#
        try await storage.end(try await storage.createMachine(#"{"name": "web01", "memoryMiB": 64, "disks": [{"sizeMiB": 9}]}"#).task)
        try await storage.end(try await scene.send("POST", list, name).document(TaskBegunDocument.self).task.id)

        try expect("createSnapshot", .conflict, await scene.send("POST", list, name))
        _ = try await scene.send("PUT", "/v1/vms/web01/lock")
        try expect("changeSnapshot", .conflict, await scene.send("PATCH", list + "/before-update", "{}"))
    }

    @Test("for servers without enough resources")
    func noRoom() async throws {
        let scene = try await Scene()
        try await create("web04", memory: "memory = 1024\nmaxmem = 9216", in: scene)

        _ = try await scene.send("POST", "/v1/vms/web04/start")
        let machine = try #require(await scene.gateway.state.machines.values.first { $0.name.text == "web04" })
        await scene.gateway.apply(
            .observed(machine.id, server: ServerID(2), session: SessionNumber(1), epoch: machine.epoch, .running),
            .server(ServerID(2)))
        try expect("changeMachine", .noPlacement, await scene.send("PATCH", "/v1/vms/web04", #"{"memoryMiB": 9216}"#))
        try expect(
            "attachDisk", .noPlacement, await scene.send("POST", "/v1/vms/web04/disks", #"{"disk": "/dev/vg/data,raw,xvdb,w"}"#))
        let interface = #"{"interface": "mac=00:16:3e:2a:4c:8d,bridge=xenbr7"}"#
        try expect("attachInterface", .noPlacement, await scene.send("POST", "/v1/vms/web04/interfaces", interface))
        // This machine would fit on beta if no other one ran there.
        _ = try await scene.createMachine("web05")
        _ = try await scene.send("PATCH", "/v1/vms/web05", #"{"memoryMiB": 8192}"#)
        try expect("startMachine", .noPlacement, await scene.send("POST", "/v1/vms/web05/start"))
    }

    @Test("for wrong versions and reused keys")
    func versions() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let key = ["idempotency-key": "5f0c3a52-6a0e-4f8e-9f43-4a7a1c3f7d99"]
        _ = try await scene.send("PUT", "/v1/vms/web01/tags/a", #""1""#, headers: key)
        let token = ["idempotency-key": "5f0c3a52-6a0e-4f8e-9f43-4a7a1c3f7d98"]
        _ = try await scene.send("POST", "/v1/tokens", headers: token)

        let changed = try await scene.send("PUT", "/v1/vms/web01/tags/a", #""2""#, headers: ["if-match": #""1-0""#])
        try expect("putTag", .preconditionFailed, changed)
        try expect("putTag", .keyReused, await scene.send("PUT", "/v1/vms/web01/tags/a", #""2""#, headers: key))
        try expect("createToken", .conflict, await scene.send("POST", "/v1/tokens", headers: token))
    }

    @Test("a body with another type than JSON gets 415, but any spelling of the JSON type and an empty body are accepted")
    func mediaTypes() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        func status(_ type: String, _ body: String = "{}") async throws -> Int {
            try await scene.send("POST", "/v1/vms/web01/stop", body, headers: ["content-type": type]).status
        }

        for type in ["application/json", "Application/JSON; charset=utf-8", "application/json ;charset=UTF-8"] {
            #expect(try await status(type) == 409)
        }
        for type in ["text/plain", "application/x-www-form-urlencoded", "application/jsonp", "", "application/json, text/plain"] {
            #expect(try await status(type) == 415)
        }
        #expect(try await status("text/plain", "") == 409)
    }

    @Test("a write from a web page of another origin gets 403, with or without a body, but a read is answered")
    func foreignPages() async throws {
        let scene = try await Scene()
        let foreign = ["host": "alpha:4443", "origin": "https://evil.example"]

        let written = try await scene.send("POST", "/v1/vms/web01/start", headers: foreign)
        let joined = try await scene.send("POST", "/v1/join", "{}", as: nil, headers: foreign)
        let fetched = try await scene.send("DELETE", "/v1/vms/web01", headers: ["sec-fetch-site": "cross-site"])
        let read = try await scene.send("GET", "/v1/pool", headers: foreign)
        let entered = try await scene.send("DELETE", "/v1/vms/web01", headers: ["sec-fetch-site": "none"])

        for answer in [written, joined, fetched] {
            #expect(answer.status == 403 && answer.problem?.remedy?.whole == "Use the web UI of this server, or `ovm`.", "\(answer.text)")
        }
        #expect(read.status == 200 && entered.status == 404)
    }
}
