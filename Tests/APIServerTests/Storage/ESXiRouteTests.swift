import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import PoolRequests

/// Its machines are off, except the one with the name `running`.
private struct FakeESXi: ESXiPort {
    func fingerprint(of address: String) -> SHA256Digest { Scene.digest(address) }
    func machines(_ login: ESXiLogin) -> [ESXiMachine] { [] }

    func inspect(_ name: String, _ login: ESXiLogin) -> ESXiPackage {
        var machine = PackagedMachine(name: name, memory: Mebibytes(512), virtualCPUs: 1)
        machine.disks = ["erp-flat.vmdk"]
        let disk = PackageMember(name: "erp-flat.vmdk", format: .raw, length: 1 << 20, size: Mebibytes(1))
        return ESXiPackage(
            machine: ESXiMachine(name: name, path: "", isOff: name != "running", used: .zero), version: "2", bytes: 2 << 20,
            contents: PackageContents(members: [disk], machines: [machine]))
    }

    func copy(_ machine: String, version: String, _ login: ESXiLogin, to volumes: any VolumePort, for job: TaskID, from offset: Int64)
        -> Int64
    { offset }
}

/// Answers with the name of the server, if it gets the session and the body.
private struct EchoingServer: MemberForwarding {
    func line(to server: MemberDocument, token: String) -> MemberForwarding.Line {
        { _, path, _, body in
            guard token == "admin-secret", path == "/v1/esxi/copies", body?.isEmpty == false else { return nil }
            return APIReply(status: 200, headers: [APIReply.Header("Set-Cookie", "a=b")], content: .bytes(Array(server.name.utf8)))
        }
    }
}

@Suite("Imports from ESXi")
struct ESXiRouteTests {
    private static let login = #"{"host": "esx1", "fingerprint": "\#(String(repeating: "0", count: 64))", "user": "root", "password": "x"}"#

    private static func body(_ name: String, isDry: Bool = true) -> String {
        #"{"package": "\#(name)", "esxi": \#(login), "dryRun": \#(isDry)}"#
    }

    @Test("before the copy, a quota must have room for the package and for the disks")
    func checksQuota() async throws {
        let scene = try await StorageScene(try await Scene(esxi: FakeESXi())).scene
        func trial(limit: Int) async throws -> Scene.Answer {
            _ = try await scene.send("POST", "/v1/groups", #"{"name": "shop\#(limit)", "diskLimitMiB": \#(limit)}"#)
            let body = #"{"package": "erp", "esxi": \#(Self.login), "dryRun": true, "group": "shop\#(limit)"}"#
            return try await scene.send("POST", "/v1/imports", body)
        }

        #expect(try await trial(limit: 1).problem?.refusal == "quota-exceeded")
        #expect(try await trial(limit: 2).document(ImportDocument.self).blockedReasons.count == 1)
        #expect(try await trial(limit: 3).document(ImportDocument.self).blockedReasons.count == 0)
    }

    @Test("for a copy on another server, a command is redirected, and the request of a browser is passed on")
    func reachesOtherServer() async throws {
        let scene = try await StorageScene(try await Scene(forwarding: EchoingServer(), esxi: FakeESXi())).scene
        let trial = try await scene.send("POST", "/v1/imports", Self.body("erp")).document(ImportDocument.self)
        let name = try #require(trial.copy).package
        let creation = #"{"name": "\#(name)", "kind": "package", "repository": "main", "upload": {"bytes": 2097152}}"#
        _ = try await scene.send("POST", "/v1/volumes", creation)
        await scene.gateway.apply(.released(server: ServerID(1), session: SessionNumber(1)), .server(ServerID(1)))
        let body = #"{"esxi": \#(Self.login), "machine": "erp", "package": "\#(name)"}"#

        let redirected = try await scene.send("POST", "/v1/esxi/copies", body)
        let passed = try await scene.send("POST", "/v1/esxi/copies", body, headers: ["cookie": "__Host-ovm-session=admin-secret"])
        let foreign = try await scene.send("POST", "/v1/esxi/copies", body.replacing(#""erp""#, with: #""crm""#))
        let gone = try await scene.send("POST", "/v1/esxi/copies", body.replacing(name, with: "gone"))

        #expect(redirected.status == 307 && redirected.headers["Location"]?.hasSuffix("/v1/esxi/copies") == true)
        #expect(passed.text == "beta" && passed.headers["Set-Cookie"] == nil)
        #expect(foreign.status == 409)
        #expect(gone.text.contains("ovm disk ls --all"))
    }

    @Test("a command in an error is only for the command line")
    func separatesCommands() {
        #expect(ESXiHandlers.refusal("It is busy. Wait (`ovm task ls`).").problem.remedy?.text == "Wait.")
    }

    @Test("a dry run needs an administrator, and finds obstacles and outdated copies before a package exists")
    func tries() async throws {
        let storage = try await StorageScene(try await Scene(esxi: FakeESXi()))
        let scene = storage.scene
        _ = try await scene.createMachine("taken")
        func trial(_ name: String) async throws -> ImportDocument {
            try await scene.send("POST", "/v1/imports", Self.body(name)).document(ImportDocument.self)
        }

        let first = try await trial("erp")
        let old = try #require(first.copy).package + "0"
        _ = try await scene.send("POST", "/v1/volumes", #"{"name": "\#(old)", "kind": "package", "upload": {"bytes": 100}}"#)

        #expect(first.blockedReasons.isEmpty && first.disks.count == 1)
        #expect(try await trial("erp").copy?.outdated == [old])
        #expect(try await trial("running").blockedReasons.count == 1)
        #expect(try await trial("taken").blockedReasons.count == 1)
        #expect(try await scene.send("POST", "/v1/imports", Self.body("erp"), as: "ulla").status == 403)
        #expect(try await scene.send("POST", "/v1/imports", Self.body("erp", isDry: false)).status == 400)
    }
}
