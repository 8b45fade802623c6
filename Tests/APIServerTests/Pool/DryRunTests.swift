import APIDocuments
import Testing

@testable import APIServer

@Suite("The parameter dryRun") struct DryRunTests {
    private static let requests: [(method: String, path: String, body: String)] = [
        ("POST", "/v1/groups", #"{"name": "lab"}"#),
        ("PATCH", "/v1/groups/lab", #"{"virtualCPULimit": 8}"#),
        ("POST", "/v1/networks", #"{"name": "db", "kind": "private", "settings": {"everyone": true}}"#),
        ("PATCH", "/v1/networks/db", #"{"ranges": ["10.9.0.0/24"]}"#),
        ("POST", "/v1/volumes", #"{"name": "data", "sizeMiB": 8}"#),
        ("POST", "/v1/vms", #"{"name": "one", "memoryMiB": 64, "networks": ["db"]}"#),
        ("PATCH", "/v1/vms/one", #"{"description": "The first one"}"#),
        ("PUT", "/v1/vms/one/tags/role", #""web""#),
        ("POST", "/v1/vms/one/assign", #"{"group": "lab"}"#),
        ("POST", "/v1/vms/one/disks", #"{"disk": "/OVS/other.img,raw,xvdb,w"}"#),
        ("POST", "/v1/vms/one/interfaces", #"{"interface": "bridge=db"}"#),
        ("PATCH", "/v1/vms/one/interfaces/0", #"{"addresses": ["10.9.0.77"]}"#),
        ("PATCH", "/v1/vms/one/firewall", #"{"add": ["tcp:22"]}"#),
        ("PATCH", "/v1/vms/one/cloud-init", #"{"user": "anna"}"#),
        ("POST", "/v1/rules", #"{"name": "apart", "kind": "anti-affinity", "tags": ["web"]}"#),
        ("PATCH", "/v1/rules/apart", #"{"strength": "soft"}"#),
    ]

    @Test("a dry run writes nothing, and the same request then succeeds")
    func writesNothing() async throws {
        let scene = try await StorageScene(format: 2).scene

        for (method, path, body) in Self.requests {
            let before = await scene.gateway.entries.count
            let tried = try await scene.send(method, path + "?dryRun=true", body)
            let after = await scene.gateway.entries.count
            let done = try await scene.send(method, path + "?dryRun=false", body)

            #expect(tried.status == 204 && tried.body.isEmpty && after == before, "\(path): \(tried.text)")
            #expect([200, 201].contains(done.status), "\(path): \(done.text)")
        }
    }

    @Test(
        "a dry run gets the refusal of the request",
        arguments: [
            ("admin", #"{"name": "web01", "memoryMiB": 64}"#), ("admin", #"{"name": "one", "memoryMiB": 64, "firewall": ["tcp:x"]}"#),
            ("ulla", #"{"name": "one", "memoryMiB": 64, "networks": ["xenbr0"]}"#), ("vera", #"{"name": "one", "memoryMiB": 64}"#),
        ])
    func sameRefusal(account: String, body: String) async throws {
        let scene = try await StorageScene(format: 2).scene
        _ = try await scene.createMachine()

        let tried = try await scene.send("POST", "/v1/vms?dryRun=true", body, as: account)
        let done = try await scene.send("POST", "/v1/vms", body, as: account)

        #expect(tried.status >= 400 && tried.status == done.status, "\(tried.text)")
        #expect(try #require(tried.problem).detail == done.problem?.detail)
    }

    @Test("a dry run of several commands is refused, because only the first one would be checked")
    func severalCommands() async throws {
        let storage = try await StorageScene(format: 2)
        try await storage.make(#"{"name": "data", "sizeMiB": 8}"#)
        try await storage.scene.shareMachines()

        let one = try await storage.scene.send("PATCH", "/v1/volumes/data?dryRun=true", #"{"sizeMiB": 16}"#)
        let two = try await storage.scene.send("PATCH", "/v1/volumes/data?dryRun=true", #"{"name": "other", "sizeMiB": 4}"#)
        let group = try await storage.scene.send("PATCH", "/v1/groups/staff?dryRun=true", #"{"name": "other", "virtualCPULimit": 8}"#)

        #expect([one.status, two.status, group.status] == [204, 400, 400])
        #expect(try await storage.show("data").sizeMiB == 8)
    }

    @Test("a request without a dry run refuses the parameter")
    func refusedElsewhere() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        #expect(try await scene.send("DELETE", "/v1/vms/web01?dryRun=true").status == 400)
        #expect(try await scene.send("GET", "/v1/vms/web01").status == 200)
    }
}
