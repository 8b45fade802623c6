import APIDocuments
import Testing

@testable import APIServer

@Suite("Requests that name a virtual machine by its UUID")
struct UUIDRouteTests {
    private static let secret = "5ec7e75e-0000-4000-8000-000000000001"

    @Test("the UUID finds a renamed machine, and never the machine that has got its name")
    func followsRename() async throws {
        let scene = try await Scene()
        let uuid = try await scene.createMachine().document(MachineCreatedDocument.self).machine.uuid
        let version = try #require(try await scene.send("GET", "/v1/vms/\(uuid)").headers["ETag"])

        let renamed = try await scene.send("PATCH", "/v1/vms/\(uuid)", #"{"name": "shop"}"#, headers: ["if-match": version])
        let late = try await scene.send("DELETE", "/v1/vms/\(uuid)", headers: ["if-match": version])
        _ = try await scene.createMachine()
        let shown = try await scene.send("GET", "/v1/vms/\(uuid.uppercased())").document(MachineDocument.self)
        let listed = try await scene.send("GET", "/v1/vms?name=\(uuid)").document(Page<MachineDocument>.self).elements

        #expect(renamed.status == 200 && late.status == 412)
        #expect(shown.name == "shop" && listed.map(\.name) == ["shop"])
        #expect(try await scene.send("DELETE", "/v1/vms/\(uuid)").status == 200)
        #expect(try await scene.send("DELETE", "/v1/vms/\(uuid)").status == 404)
        #expect(try await scene.send("GET", "/v1/vms/web01").status == 200)
    }

    @Test("a machine can have only its own UUID as a name")
    func reservesNames() async throws {
        let scene = try await Scene()
        let uuid = try await scene.createMachine().document(MachineCreatedDocument.self).machine.uuid

        let created = try await scene.createMachine(uuid)
        let renamed = try await scene.send("PATCH", "/v1/vms/web01", #"{"name": "\#(Self.secret)"}"#)
        let own = try await scene.send("PATCH", "/v1/vms/web01", #"{"name": "\#(uuid)"}"#)

        #expect(created.problem?.code == "machine-name-is-uuid")
        #expect(renamed.problem?.code == "machine-name-is-uuid")
        #expect(own.status == 200)
    }

    @Test("a rule takes the UUID of a machine that the caller sees")
    func listsInRule() async throws {
        let scene = try await TwoGroups().scene
        let body = #"{"name": "near", "kind": "affinity", "strength": "soft", "machines": ["mine", "\#(Self.secret)"]}"#

        let refused = try await scene.send("POST", "/v1/rules", body, as: "mallory")
        let listed = try await scene.send("GET", "/v1/vms?name=\(Self.secret)", as: "mallory").document(Page<MachineDocument>.self)
        let made = try await scene.send("POST", "/v1/rules", body).document(RuleDocument.self)

        #expect(refused.status == 404 && !refused.text.contains("payroll"))
        #expect(listed.elements.isEmpty)
        #expect(made.machines.sorted() == ["mine", "payroll-db"])
    }
}
