import APIDocuments
import Foundation
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("The pool's storage over the query port")
struct VolumeRouteTests {
    @Test("a repository is added, listed with its free space and servers, renamed and removed")
    func repositories() async throws {
        let storage = try await StorageScene()

        let list = try await storage.scene.send("GET", "/v1/repositories", as: "ulla").document(Page<RepositoryDocument>.self)
        let renamed = try await storage.scene.send("PATCH", "/v1/repositories/local", #"{"name": "fast"}"#)
        let removed = try await storage.scene.send("DELETE", "/v1/repositories/fast")
        let gone = try await storage.scene.send("GET", "/v1/repositories/fast")

        #expect(list.elements.map(\.name) == ["local", "main"])
        #expect(list.elements.map(\.servers) == [["alpha"], ["alpha", "beta"]])
        #expect(list.elements.map(\.freeMiB) == [8_000, 4_000] && list.elements.allSatisfy { $0.status == "ready" })
        #expect(renamed.status == 200 && removed.status == 200 && gone.status == 404)
    }

    @Test("a request for a repository names exactly one place")
    func places() async throws {
        let scene = try await Scene()

        let none = try await scene.send("POST", "/v1/repositories", #"{"name": "a"}"#)
        let both = try await scene.send("POST", "/v1/repositories", #"{"name": "a", "path": "/a", "thinPool": "vg/a"}"#)
        let pool = try await scene.send("POST", "/v1/repositories", #"{"name": "a", "thinPool": "vg/a"}"#)
        let user = try await scene.send("POST", "/v1/repositories", #"{"name": "b", "path": "/b"}"#, as: "ulla")

        #expect(none.status == 400 && both.status == 400 && user.status == 403)
        #expect(pool.status == 201 && pool.text.contains(#""location":"vg/a""#))
    }

    @Test("without a name, the repository is on shared storage if the volume fits there, and otherwise the one with the most free space")
    func choosesRepository() async throws {
        let storage = try await StorageScene()

        let small = try await storage.make(#"{"name": "small", "sizeMiB": 1000}"#)
        let large = try await storage.make(#"{"name": "large", "sizeMiB": 6000}"#)
        let huge = try await storage.scene.send("POST", "/v1/volumes", #"{"name": "huge", "sizeMiB": 20000}"#)

        #expect(small.repository == "main" && small.path == "/OVS/disks/small.img")
        #expect(large.repository == "local" && large.path == "/local/disks/large.img")
        #expect(huge.status == 409 && huge.problem?.refusal == PoolRefusalType.storageFull.rawValue)
    }

    @Test("an invalid idempotency key is refused, even if the request changes nothing")
    func checksKeyOfEmptyChange() async throws {
        let storage = try await StorageScene()
        _ = try await storage.make(#"{"name": "data", "sizeMiB": 100}"#)
        _ = try await storage.scene.send("POST", "/v1/groups", #"{"name": "web"}"#)

        for path in ["/v1/volumes/data", "/v1/groups/web", "/v1/accounts/ulla"] {
            let body = path.contains("accounts") ? #"{"ssoSubject": null}"# : "{}"
            #expect(try await storage.scene.send("PATCH", path, body).status == 200, "\(path)")
            #expect(try await storage.scene.send("PATCH", path, body, headers: ["Idempotency-Key": "again"]).status == 400, "\(path)")
        }
    }

    @Test("each route that changes something refuses an invalid idempotency key before it does anything else")
    func checksKeyEverywhere() async throws {
        let scene = try await Scene()
        let routes = PoolAPI.routes.filter { $0.method != "GET" && $0.access != .everyone }
        try #require(routes.count > 0)

        for route in routes {
            let path = route.pattern.replacing(#/\{[a-z.]+\}/#, with: "1")
            let answer = try await scene.send(route.method, path, headers: ["Idempotency-Key": "again"])
            #expect(answer.problem?.whole.contains("Idempotency-Key") == true, "\(route.method) \(path)")
        }
    }

    @Test("a disk is made, cloned beside its original, resized and deleted by tasks")
    func life() async throws {
        let storage = try await StorageScene()
        let disk = try await storage.make(#"{"name": "data", "sizeMiB": 100, "repository": "local"}"#)
        let clone = try await storage.make(#"{"name": "copy", "copyOf": "data"}"#)

        let resized = try await storage.scene.send("PATCH", "/v1/volumes/copy", #"{"sizeMiB": 200}"#)
        try await storage.end(resized.document(VolumeDocument.self).task, StorageFindings(size: Mebibytes(200)))
        let shrunk = try await storage.scene.send("PATCH", "/v1/volumes/copy", #"{"sizeMiB": 100}"#)
        let deleted = try await storage.scene.send("DELETE", "/v1/volumes/data")
        let task = try #require(try deleted.document(DoneDocument.self).task)
        let before = try await storage.show("data").status
        try await storage.end(task)

        #expect(disk.status == "ready" && clone.repository == "local" && clone.sizeMiB == 100)
        #expect(resized.status == 202 && resized.headers["Location"]?.hasPrefix("/v1/tasks/") == true)
        #expect(try await storage.show("copy").sizeMiB == 200)
        #expect(shrunk.status == 400 && deleted.status == 202 && deleted.headers["Location"] == "/v1/tasks/\(task)")
        #expect(before == "deleting")
        #expect(try await storage.scene.send("GET", "/v1/volumes/data").status == 404)
    }

    @Test("a list is filtered by kind, repository and virtual machine")
    func filters() async throws {
        let storage = try await StorageScene()
        try await storage.make(#"{"name": "a", "sizeMiB": 10, "repository": "main"}"#)
        try await storage.make(#"{"name": "b", "sizeMiB": 10, "repository": "local"}"#)
        try await storage.make(#"{"name": "c", "kind": "iso", "url": "https://example.org/c.iso", "repository": "local"}"#)
        _ = try await storage.createMachine(#"{"name": "vm1", "memoryMiB": 64, "disks": [{"volume": "b"}], "cd": "c"}"#)
        func names(_ query: String) async throws -> [String] {
            try await storage.scene.send("GET", "/v1/volumes?\(query)").document(Page<VolumeDocument>.self).elements.map(\.name)
        }

        #expect(try await names("kind=disk") == ["a", "b"])
        #expect(try await names("repository=local") == ["b", "c"])
        #expect(try await names("vm=vm1&kind=iso") == ["c"])
        #expect(try await names("limit=2") == ["a", "b"])
        #expect(try await storage.scene.send("GET", "/v1/volumes?vm=none").status == 404)
        #expect(try await storage.scene.send("GET", "/v1/volumes?kind=tape").status == 400)
    }

    @Test(
        "a request for a volume has exactly one content, and nothing that would be ignored",
        arguments: [
            #"{"name": "a"}"#, #"{"name": "a", "sizeMiB": 1, "url": "https://a/b"}"#, #"{"name": "a", "sizeMiB": 1, "sha256": "00"}"#,
            #"{"name": "a", "sizeMiB": 1, "member": "b"}"#, #"{"name": "a", "sizeMiB": 0}"#, #"{"name": "-", "sizeMiB": 1}"#,
            #"{"name": "a", "upload": {"bytes": 0}}"#, #"{"name": "a", "upload": {"bytes": 1, "sha256": "xyz"}}"#,
            #"{"name": "a", "kind": "template-disk", "sizeMiB": 1}"#,
        ])
    func contents(body: String) async throws {
        let storage = try await StorageScene()

        let answer = try await storage.scene.send("POST", "/v1/volumes", body)

        #expect(answer.status == 400 && answer.problem?.kind == .badRequest, "\(answer.text)")
    }

    @Test("an ISO file of a user can be used by others after a manager has approved it")
    func approves() async throws {
        let storage = try await StorageScene()
        let made = try await storage.scene.send(
            "POST", "/v1/volumes", #"{"name": "debian", "kind": "iso", "upload": {"bytes": 10}}"#, as: "ulla")
        try await storage.end(made.document(VolumeDocument.self).task)
        let account = AccountDefinition(name: "ugo", role: .user, token: Scene.digest("ugo-secret"))
        await storage.scene.gateway.apply(.createAccount(account), Scene.admin)

        let hidden = try await storage.scene.send("GET", "/v1/volumes/debian", as: "ugo")
        let own = try await storage.scene.send("PATCH", "/v1/volumes/debian", #"{"approved": true}"#, as: "ulla")
        let approved = try await storage.scene.send("PATCH", "/v1/volumes/debian", #"{"approved": true}"#)
        let seen = try await storage.scene.send("GET", "/v1/volumes/debian", as: "ugo")

        #expect(hidden.status == 404 && own.status == 403 && approved.status == 200 && seen.status == 200)
    }

    @Test("a disk image of a package is imported; its name can be absent if it is the only one")
    func imports() async throws {
        let storage = try await StorageScene()
        func members(_ names: String...) -> StorageFindings {
            StorageFindings(
                contents: PackageContents(
                    members: names.map { PackageMember(name: $0, format: .vmdk, length: 10, size: Mebibytes(40)) }))
        }
        let url = #""kind": "package", "url": "https://example.org/a""#
        let one = try await storage.make(#"{"name": "one.qcow2", \#(url)}"#, members("one.qcow2"))
        try await storage.make(#"{"name": "two.ova", \#(url)}"#, members("a.vmdk", "b.vmdk"))

        let only = try await storage.make(#"{"name": "d1", "importFrom": "one.qcow2"}"#)
        let named = try await storage.make(#"{"name": "d2", "importFrom": "two.ova", "member": "b.vmdk"}"#)
        let unnamed = try await storage.scene.send("POST", "/v1/volumes", #"{"name": "d3", "importFrom": "two.ova"}"#)

        #expect(one.contents?.members.map(\.sizeMiB) == [40] && only.sizeMiB == 40 && named.status == "ready")
        #expect(unnamed.status == 400 && unnamed.text.contains("a.vmdk") && unnamed.text.contains("b.vmdk"))
    }

    // MARK: Files

    @Test("an interrupted upload says so in lists, with the commands that continue and end it")
    func showsInterruptedUploads() async throws {
        let storage = try await StorageScene()
        let made = try await storage.scene.send(
            "POST", "/v1/volumes", #"{"name": "cd", "kind": "iso", "upload": {"bytes": 10}}"#)
        let task = try #require(try made.document(VolumeDocument.self).task)
        func cause() async throws -> String? {
            let volume = try await storage.scene.send("GET", "/v1/volumes").document(Page<VolumeDocument>.self).elements.first
            return volume?.cause?.followed(by: volume?.remedy)
        }

        await storage.scene.gateway.report([TaskProgress(task: TaskID(task), phase: .receiving, permille: 350)])
        let running = try await cause()
        await storage.scene.gateway.report([TaskProgress(task: TaskID(task), phase: .uploadPaused, permille: 350)])

        #expect(running == nil)
        #expect(
            try await cause() == """
                The upload was interrupted at 35 %. Upload the same file again, or cancel the upload: `ovm task cancel \(task)`.
                """)
    }

    @Test("a volume whose file does not exist is missing, in lists and alone")
    func showsMissingFiles() async throws {
        let storage = try await StorageScene()
        try await storage.make(#"{"name": "data", "sizeMiB": 10, "repository": "main"}"#)
        try await storage.make(#"{"name": "other", "sizeMiB": 10, "repository": "main"}"#)
        let before = try await storage.show("data")
        storage.volumes.lose("disks/data.img")

        let list = try await storage.scene.send("GET", "/v1/volumes").document(Page<VolumeDocument>.self).elements
        let shown = try await storage.show("data")

        #expect(before.status == "ready" && list.map(\.status) == ["missing", "ready"] && shown.status == "missing")
        #expect(shown.remedy?.whole.hasSuffix("or delete the disk from the pool: `ovm disk delete data`.") == true, "\(shown.cause ?? "")")
    }

    @Test("the files of a repository are listed with their volumes; a user sees only known files")
    func files() async throws {
        let storage = try await StorageScene()
        try await storage.make(#"{"name": "mine", "sizeMiB": 10, "repository": "main"}"#, as: "ulla")
        storage.volumes.add("disks/mine.img", bytes: 10_485_760)
        storage.volumes.add("disks/lost.img", bytes: 5)

        let all = try await storage.scene.send("GET", "/v1/repositories/main/files").document(Page<StoredFileDocument>.self)
        let known = try await storage.scene.send("GET", "/v1/repositories/main/files", as: "ulla").document(Page<StoredFileDocument>.self)
        let page = try await storage.scene.send("GET", "/v1/repositories/main/files?limit=1").document(Page<StoredFileDocument>.self)

        #expect(all.elements.map(\.file) == ["disks/lost.img", "disks/mine.img"] && all.elements.map(\.volume) == [nil, "mine"])
        #expect(known.elements.map(\.volume) == ["mine"])
        #expect(page.elements.count == 1 && page.next == "disks/lost.img")
    }

    @Test("a server that does not see a repository names one that does; without such a server the client can retry")
    func otherServer() async throws {
        let storage = try await StorageScene()
        let alone = Scene.facts(memory: 4_096)
        await storage.scene.gateway.apply(.serverFacts(server: ServerID(1), session: SessionNumber(1), alone), .server(ServerID(1)))

        let elsewhere = try await storage.scene.send("GET", "/v1/repositories/main/files?limit=7&after=a%20b")
        let nowhere = try await storage.scene.send("GET", "/v1/repositories/local/files")

        #expect(elsewhere.status == 307 && elsewhere.problem?.kind == .elsewhere)
        #expect(elsewhere.headers["Location"] == "https://10.0.0.2:4443/v1/repositories/main/files?after=a%20b&limit=7")
        #expect(nowhere.status == 503 && nowhere.headers["Retry-After"] != nil)
    }

    @Test("the metrics have the space of each repository, but not for users")
    func metrics() async throws {
        let storage = try await StorageScene()

        let all = try await storage.scene.send("GET", "/metrics").text
        let user = try await storage.scene.send("GET", "/metrics", as: "ulla").text

        #expect(all.contains("ovm_repository_free_bytes{repository=\"main\"} \(4_000 * 1_048_576)\n"))
        #expect(all.contains("ovm_repository_capacity_bytes{repository=\"main\"} \(10_000 * 1_048_576)\n"))
        #expect(all.contains("ovm_repository_servers{repository=\"local\"} 1\n"))
        #expect(!user.contains("ovm_repository_"))
    }
}
