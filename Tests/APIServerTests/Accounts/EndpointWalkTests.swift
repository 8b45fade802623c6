import APIDocuments
import Foundation
import PoolModel
import PoolStateMachine
import Synchronization
import Testing

@testable import APIServer
@testable import PoolRequests

@Suite("A walk over all endpoints")
struct EndpointWalkTests {
    private static let accounts: [(name: String, role: OperatorRole)] = [
        ("mona", .monitor), ("vera", .viewer), ("ulla", .user), ("mark", .manager),
    ]

    @Test("a role that is too low is refused before its body is read, and has a line in the audit log")
    func checksRoles() async throws {
        for route in PoolAPI.routes {
            guard let least = route.leastRole, least > .monitor else { continue }
            let audit = AuditLines()
            let scene = try await Self.scene(audit)
            for account in Self.accounts where account.role < least {
                let isRead = Atomic(false)
                let request = try APIRequest(
                    method: route.method, target: Self.target(of: route.declaration),
                    headers: ["content-type": route.mediaType, "content-length": "2"],
                    credential: .bearer(Scene.digest("\(account.name)-secret"))
                ) { _ in
                    isRead.store(true, ordering: .relaxed)
                    return Array("{}".utf8)
                }

                let status = await scene.service.reply(to: request).status

                let wasRead = isRead.load(ordering: .relaxed)
                #expect(status == 403 && !wasRead, "\(route.operation) as \(account.name): \(status)")
                #expect(audit.lines.last?.hasPrefix("refused account=operator/\(account.name) ") == true, "\(route.operation)")
            }
        }
    }

    @Test("below the role user, a request changes only credentials, or nothing")
    func keepsViewersOut() {
        let open = PoolAPI.routes.filter { $0.method != "GET" && ($0.leastRole ?? .monitor) < .user && $0.declaration.kind != .read }
        let homes = ["/v1/accounts/{name}/", "/v1/session", "/v1/sso/", "/v1/join", "/v1/pool/rehearsal"]

        #expect(open.filter { route in !homes.contains { route.pattern.hasPrefix($0) } }.map(\.operation) == [])
    }

    @Test("each accepted request that may change something has a line with its account")
    func recordsChanges() async throws {
        let document = try #require(try JSONSerialization.jsonObject(with: Data(OpenAPIDocument.text.utf8)) as? [String: Any])
        let schemas = try #require((document["components"] as? [String: Any])?["schemas"] as? [String: [String: Any]])
        var accepted = 0
        for route in PoolAPI.routes where route.method != "GET" && route.leastRole != nil && route.declaration.kind != .read {
            let audit = AuditLines()
            let scene = try await Self.scene(audit)
            try await Self.fill(scene)
            let example = (route.declaration.request as? any APIObject.Type).flatMap { schemas[$0.schema.name]?["example"] }
            let bodies = try (example.map { [Array(try JSONSerialization.data(withJSONObject: $0))] } ?? []) + [Array("{}".utf8), []]
            for body in bodies {
                let before = audit.lines.count

                let status = try await scene.reply(route.method, Self.target(of: route.declaration), bytes: body).status

                guard status < 300 else { continue }
                accepted += 1
                let own = audit.lines[before...].filter { $0.contains(" account=operator/admin ") }
                #expect(own.contains { $0.contains(" request=\(route.operation) ") }, "\(route.operation)")
                break
            }
        }
        // The others need a backup target, a running guest or a file. EndToEndTests has some of them.
        #expect(accepted >= 35)
    }

    @Test("a server cannot get a name that options use", arguments: ["any", "auto"])
    func reservesNames(name: String) async throws {
        #expect(try await Scene().send("PATCH", "/v1/servers/beta", #"{"name": "\#(name)"}"#).status == 400)
    }

    @Test("a path, a query and a header have the same limit for combining marks as a body")
    func limitsMarks() async throws {
        let scene = try await Scene()
        let encoded = "a" + String(repeating: "%CC%81", count: 100)
        let plain = "a" + String(repeating: "\u{301}", count: 100)

        #expect(try await scene.send("GET", "/v1/vms/\(encoded)").status == 400)
        #expect(try await scene.send("GET", "/v1/vms?tag=\(encoded)").status == 400)
        #expect(try await scene.send("GET", "/v1/vms", headers: ["ovm-reason": plain]).status == 400)
    }

    private static func scene(_ audit: AuditLines) async throws -> Scene {
        let scene = try await Scene(consoles: FakeConsoles(), audit: audit.logger, volumes: FakeVolumes())
        for (name, role) in accounts where role == .monitor || role == .manager {
            let definition = AccountDefinition(name: name, role: role, token: Scene.digest("\(name)-secret"))
            await scene.gateway.apply(.createAccount(definition), Scene.admin)
        }
        return scene
    }

    /// Creates the objects that `target(of:)` names.
    private static func fill(_ scene: Scene) async throws {
        let storage = try await StorageScene(scene)
        try await storage.make(#"{"name": "mine", "sizeMiB": 8, "repository": "main"}"#)
        _ = try await scene.createMachine("mine")
        _ = try await scene.send("POST", "/v1/groups", #"{"name": "mine"}"#)
        _ = try await scene.send("POST", "/v1/rules", #"{"name": "mine", "kind": "anti-affinity", "strength": "soft", "tags": ["a"]}"#)
    }

    private static func target(of operation: APIOperation) -> String {
        let names = ["accounts": "ulla", "servers": "beta", "repositories": "local"]
        let name = names[String(operation.pattern.split(separator: "/").dropFirst().first ?? "")] ?? "mine"
        return operation.pattern.replacing("{name}", with: name).replacing(/\{[^}]*\}/, with: "7")
    }
}
