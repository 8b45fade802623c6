import APIDocuments
import OpenSSLTransport
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import PoolRequests

@Suite("Accounts, their tokens and groups")
struct AccountRouteTests {
    @Test("a new token never has more permissions than its scope, and can be removed")
    func scopes() async throws {
        let scene = try await Scene()
        let digest = Scene.digest("reader").hexadecimal
        let body = #"{"tokenDigest": "\#(digest)", "scope": "viewer", "label": "inventory"}"#

        let added = try await scene.send("POST", "/v1/accounts/admin/tokens", body)
        let token = try added.document(AccessTokenDocument.self)
        let read = try await scene.send("GET", "/v1/pool", credential: .bearer(Scene.digest("reader")))
        let write = try await scene.send("PUT", "/v1/servers/beta/maintenance", credential: .bearer(Scene.digest("reader")))
        let list = try await scene.send("GET", "/v1/accounts/admin/tokens").document(Page<AccessTokenDocument>.self)
        let removed = try await scene.send("DELETE", "/v1/accounts/admin/tokens/\(token.number)")

        #expect(added.status == 201 && token.scope == "viewer" && token.label == "inventory" && !token.isSession)
        #expect(read.status == 200 && write.status == 403)
        #expect(list.elements.count == 2 && list.elements.last == token)
        #expect(removed.status == 200)
        #expect(try await scene.send("GET", "/v1/pool", credential: .bearer(Scene.digest("reader"))).status == 401)
        #expect(try await scene.send("GET", "/v1/accounts/admin/tokens", as: "vera").status != 200)
    }

    @Test("a token shows the role that it really has, and so does its event")
    func effectiveRole() async throws {
        struct Token: Decodable {
            let scope: String
            let role: String
        }
        let scene = try await Scene()
        let body = #"{"tokenDigest": "\#(Scene.digest("script").hexadecimal)"}"#

        let token = try await scene.send("POST", "/v1/accounts/ulla/tokens", body).document(Token.self)
        let events = try await scene.send("GET", "/v1/events").document(EventListDocument.self).events

        #expect(token.scope == "administrator" && token.role == "user")
        #expect(events.contains { $0.message.contains("new token") && $0.message.hasSuffix("the role `user`.") })
    }

    @Test("several changes of an account are made by one request, and once if it is repeated")
    func changes() async throws {
        let scene = try await Scene()
        _ = try await scene.send("POST", "/v1/groups", #"{"name": "shop"}"#)
        let key = ["idempotency-key": "5f0c3a52-6a0e-4f8e-9f43-4a7a1c3f7d99"]
        let body = #"{"role": "manager", "addGroups": ["shop"], "ttlSeconds": 3600}"#

        let answers = [
            try await scene.send("PATCH", "/v1/accounts/ulla", body, headers: key),
            try await scene.send("PATCH", "/v1/accounts/ulla", body, headers: key),
        ]
        let account = try answers[0].document(AccountDocument.self)
        let permanent = try await scene.send("PATCH", "/v1/accounts/ulla", #"{"isPermanent": true, "removeGroups": ["shop"]}"#)

        #expect(answers.map(\.status) == [200, 200])
        #expect(account.role == "manager" && account.groups == ["shop"] && account.expiresAt != nil)
        #expect(try permanent.document(AccountDocument.self).expiresAt == nil)
        #expect(try permanent.document(AccountDocument.self).groups == [])
        let mistyped = try await scene.send("PATCH", "/v1/accounts/ulla", #"{"addGroups": ["shpo"]}"#)
        #expect(mistyped.problem?.whole.contains(#""shop"?"#) == true)
        #expect(try await scene.send("PATCH", "/v1/accounts/admin", #"{"isLocked": true}"#).status == 409)
    }

    @Test("a group has limits, members and machines; it can be renamed, and deleted when it is empty")
    func groups() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let created = try await scene.send("POST", "/v1/groups", #"{"name": "shop", "memoryLimitMiB": 512, "virtualCPULimit": 4}"#)
        _ = try await scene.send("PATCH", "/v1/accounts/ulla", #"{"addGroups": ["shop"]}"#)
        let assigned = try await scene.send("POST", "/v1/vms/web01/assign", #"{"owner": "ulla", "group": "shop"}"#)
        let start = try await scene.send("POST", "/v1/vms/web01/start")
        let changed = try await scene.send("PATCH", "/v1/groups/shop", #"{"name": "store", "memoryLimitMiB": 0, "diskLimitMiB": 9}"#)
        let group = try changed.document(GroupDocument.self)
        let started = try await scene.send("POST", "/v1/vms/web01/start")

        #expect(created.status == 201 && created.headers["Location"] == "/v1/groups/shop")
        #expect(try assigned.document(MachineDocument.self).owner == "ulla")
        #expect(start.status == 409 && start.problem?.refusal == "quota-exceeded")
        #expect(group.name == "store" && group.memoryLimitMiB == nil && group.virtualCPULimit == 4)
        #expect(group.diskLimitMiB == 9 && group.usedDiskMiB == 0)
        #expect(group.members == ["ulla"] && group.machineCount == 1)
        #expect(started.status == 202)
        #expect(try await scene.send("DELETE", "/v1/groups/store").status == 409)
        #expect(try await scene.send("GET", "/v1/groups").document(Page<GroupDocument>.self).elements.map(\.name) == ["store"])
        #expect(try await scene.send("POST", "/v1/groups", #"{"name": "mine"}"#, as: "ulla").status == 403)
    }
}
