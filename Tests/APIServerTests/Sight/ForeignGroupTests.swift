import AgentCore
import APIDocuments
import Foundation
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("A member of another group learns nothing")
struct ForeignGroupTests {
    @Test("no answer to any operation of the OpenAPI document has a secret name", arguments: OpenAPIDocument.operations.map(\.identifier))
    func everyRoute(identifier: String) async throws {
        let pool = try await TwoGroups()
        let operation = try #require(OpenAPIDocument.operations.first { $0.identifier == identifier })

        for sample in try await pool.samples(of: operation) {
            let text = try await pool.text(of: sample, as: "mallory")
            for secret in TwoGroups.secrets where text.localizedCaseInsensitiveContains(secret) {
                Issue.record("\(sample.method) \(sample.target) shows \(secret): \(text)")
            }
        }
    }

    @Test("an administrator finds all of these names with the same requests")
    func secretsExist() async throws {
        let pool = try await TwoGroups(consoles: FakeConsoles())
        var texts = ""

        for operation in OpenAPIDocument.operations where operation.method == "GET" {
            for sample in try await pool.samples(of: operation) { texts += try await pool.text(of: sample, as: "admin") }
        }
        texts += try await pool.scene.send("GET", "/v1/vms/payroll-db").text

        #expect(TwoGroups.secrets.filter { !texts.localizedCaseInsensitiveContains($0) } == [])
    }

    @Test("only a reader who cannot see all templates gets the hint about approval")
    func hintsAtApproval() async throws {
        let pool = try await TwoGroups()

        let user = try await pool.scene.send("GET", "/v1/templates/treasure-base", as: "mallory")
        let administrator = try await pool.scene.send("GET", "/v1/templates/missing")

        #expect(user.text.contains("ovm template approve") && !administrator.text.contains("approve"))
    }

    /// The operations whose path names an object, with the name of a secret one.
    private static let secretPaths: [(prefix: String, name: String)] = [
        ("/v1/vms/{name}", "payroll-db"), ("/v1/rules/{name}", "bonus-apart"), ("/v1/accounts/{name}", "fiona-cfo"),
        ("/v1/groups/{name}", "finance"), ("/v1/volumes/{name}", "crown-jewels"), ("/v1/templates/{name}", "treasure-base"),
        ("/v1/vms/{name}", "5ec7e75e-0000-4000-8000-000000000001"),
    ]

    @Test("a secret object gets the same answers as one that does not exist", arguments: secretPaths.map(\.name))
    func sameAsUnknown(secret: String) async throws {
        let pool = try await TwoGroups(consoles: FakeConsoles())
        let prefix = try #require(Self.secretPaths.first { $0.name == secret }?.prefix)
        let unknown = UniqueIdentifier(secret) == nil ? String(repeating: "z", count: secret.count) : Scene.pool
        func answer(_ sample: TwoGroups.Sample, _ name: String) async throws -> String {
            var headers = sample.headers
            if sample.method != "GET" { headers["if-match"] = "\"1\"" }
            let target = sample.target.replacing("NAME", with: name)
            let answer = try await pool.scene.send(sample.method, target, bytes: sample.body, as: "mallory", headers: headers)
            let problem = answer.problem
            return "\(answer.status) \(problem?.detail ?? "") \(problem?.remedy?.whole ?? "") \(problem?.refusal ?? "")".replacing(
                name, with: "NAME")
        }

        for operation in OpenAPIDocument.operations where operation.path.hasPrefix(prefix) {
            for sample in try await pool.samples(of: operation, named: ["NAME"]) {
                let (one, other) = (try await answer(sample, secret), try await answer(sample, unknown))
                #expect(one == other, "\(sample.method) \(sample.target)")
            }
        }
    }

    @Test("conflicts with secret objects name only the names that the request has itself")
    func conflicts() async throws {
        let pool = try await TwoGroups()
        func create(_ name: String, _ settings: String) async throws -> Scene.Answer {
            let request = CreateMachineRequest(configuration: "name = \"\(name)\"\nmemory = 512\n\(settings)\n", name: name)
            return try await pool.scene.send("POST", "/v1/vms", bytes: Array(try APIJSON.encode(request)), as: "mallory")
        }

        let sameName = try await create("payroll-db", "")
        let sameUUID = try await create("other", "uuid = \"5ec7e75e-0000-4000-8000-000000000001\"")
        let sameAddress = try await create("another", "vif = ['mac=00:16:3e:5e:c7:e7']")

        #expect(sameName.status == 409 && sameName.problem?.code == Message.machineNameIsTaken.code)
        #expect(sameUUID.status == 409 && !sameUUID.text.contains("payroll"))
        #expect(sameAddress.status == 403)
        #expect(!sameAddress.text.contains("payroll"))
    }

    @Test("a disk that a secret machine uses is refused without the name of that machine")
    func diskInUse() async throws {
        let pool = try await TwoGroups()
        let text = "name = \"thief\"\nmemory = 512\ndisk = ['file:/OVS/ledger.img,xvda,w']\n"
        let request = CreateMachineRequest(configuration: text, name: "thief")
        _ = try await pool.scene.send("POST", "/v1/vms", bytes: Array(try APIJSON.encode(request)))
        let thief = try await pool.machine("thief").name
        await pool.scene.gateway.apply(.machine(.named(thief), .assign(owner: .named("mallory"), group: nil)), Scene.admin)

        let mallory = try await pool.scene.send("POST", "/v1/vms/thief/start", as: "mallory")
        let admin = try await pool.scene.send("POST", "/v1/vms/thief/start")

        #expect(mallory.status == 409 && mallory.text.contains("/OVS/ledger.img, because another virtual machine uses"))
        #expect(!mallory.text.contains("payroll"))
        #expect(admin.status == 409 && admin.text.contains("virtual machine payroll-db uses"))
    }

    @Test("lists, counts and metrics have only the reader's machines")
    func counts() async throws {
        let pool = try await TwoGroups()

        let machines = try await pool.scene.send("GET", "/v1/vms", as: "mallory").document(Page<MachineDocument>.self)
        let summary = try await pool.scene.send("GET", "/v1/pool", as: "mallory").document(PoolDocument.self)
        let state = try await pool.scene.send("GET", "/v1/pool/state", as: "mallory").document(PoolStateDocument.self)
        let metrics = try await pool.scene.send("GET", "/metrics", as: "mallory").text
        let volumes = try await pool.scene.send("GET", "/v1/volumes", as: "mallory").document(Page<VolumeDocument>.self)
        let repository = try await pool.scene.send("GET", "/v1/repositories/main", as: "mallory").document(RepositoryDocument.self)
        let events = try await pool.scene.send("GET", "/v1/events", as: "mallory").document(EventListDocument.self)

        #expect(machines.elements.map(\.name) == ["mine"])
        #expect(summary.machines.total == 1 && state.machines.map(\.name) == ["mine"] && state.tagCount == 0 && state.ruleCount == 0)
        #expect(metrics.contains("ovm_machine_status{machine=\"mine\"") && !metrics.contains("ovm_server_"))
        #expect(Set(events.events.map(\.target)) == ["vm mine", "volume my-disk"])
        #expect(volumes.elements.map(\.name) == ["my-disk"] && repository.volumeCount == 1)
    }
}
