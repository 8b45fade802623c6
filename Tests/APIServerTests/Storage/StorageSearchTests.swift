import APIDocuments
import CoreMetrics
import PoolModel
import PoolRequests
import PoolStateMachine
import Testing

@testable import APIServer

/// Beta finds the same storage as alpha.
private struct AgreeingServer: MemberReading {
    let volumes: FakeVolumes

    func read(_ path: String, from server: MemberDocument) -> [UInt8]? { nil }

    func post(_ body: [UInt8], to path: String, of server: MemberDocument) -> [UInt8]? {
        guard let found = volumes.offered else { return nil }
        let offer = StorageOfferDocument(address: found.address, location: found.location, content: found.content.rawValue, warnings: [])
        return try? APIJSON.bytes(of: StorageSearchDocument(servers: [ServerOffersDocument(server: server.name, offers: [offer])]))
    }
}

@Suite("The trial of shared storage on all servers")
struct StorageSearchTests {
    private func answer(_ content: String = "free", at location: String = "a", version: String? = nil, caveats: [String] = [])
        -> ServerOffersDocument
    {
        let warnings = caveats.map { FindingDocument(cause: "", code: $0) }
        let offer = StorageOfferDocument(address: "a", location: location, content: content, version: version, warnings: warnings)
        return ServerOffersDocument(server: "alpha", offers: [offer])
    }

    @Test("the worst finding and the oldest version count")
    func joins() throws {
        let answers = [answer(version: "4.2"), answer("other-pool", version: "3", caveats: ["caveat-full-copies"])]

        let offer = try StorageVerdict.offer(of: "a", from: answers)

        #expect(offer == StorageOffer(address: "a", location: "a", content: .otherPool, version: "3", caveats: [.fullCopies]))
    }

    @Test("one server with a fault, foreign data or other storage refuses the source")
    func refuses() {
        for other in [ServerOffersDocument(server: "beta", fault: "denied", offers: []), answer("foreign"), answer(at: "b")] {
            #expect(throws: APIRefusal.self) { try StorageVerdict.offer(of: "a", from: [answer(), other]) }
        }
    }

    @Test("another server gets the same source")
    func passesOn() throws {
        let requests = [
            StorageSourceRequest(address: "nfs://nas"), StorageSourceRequest(address: "nfs://nas/"),
            StorageSourceRequest(address: "nfs://nas/vms?version=3"),
            StorageSourceRequest(address: "iscsi://a,b"), StorageSourceRequest(address: "ceph://a,b/vms", user: "ovm", secret: "AQ=="),
            StorageSourceRequest(address: "san:0x6001405000000001", portals: ["a", "b"], user: "ovm", secret: "hush"),
        ]
        for request in requests {
            let source = try StorageSearch.source(request)
            let passed = try #require(StorageSearch.request(for: source))
            #expect(try StorageSearch.source(passed) == source)
        }
    }

    /// Adds the repository `far`, whose storage reports no space.
    private func add(_ source: String, at location: String, _ volumes: FakeVolumes) async throws -> StorageScene {
        let monitoring = APIMonitoring(factory: NOOPMetricsHandler.instance, sources: [], members: AgreeingServer(volumes: volumes))
        let storage = try await StorageScene(try await Scene(monitoring: monitoring, volumes: volumes))
        volumes.offer(.free, at: location)
        let added = try await storage.scene.send("POST", "/v1/repositories", #"{"name": "far", "source": \#(source)}"#)
        try #require(added.status == 201, "\(added.text)")
        let identity = UniqueIdentifier(high: 7, low: 3)
        try await storage.end(added.document(RepositoryDocument.self).task, StorageFindings(identity: identity))
        let space = RepositorySighting.assumedSpace
        let sighting = RepositorySighting(identity: identity, capacity: space, free: space, canClone: true)
        let facts = Scene.facts(memory: 4_096, repositories: [sighting])
        await storage.scene.gateway.apply(.serverFacts(server: ServerID(1), session: SessionNumber(1), facts), .server(ServerID(1)))
        return storage
    }

    @Test("a filer that only one server sees comes before a local folder with more space")
    func prefersFiler() async throws {
        let storage = try await add(#"{"address": "nfs://a/vms"}"#, at: "/srv/ovm/far", FakeVolumes())
        let size = Mebibytes(10_000)
        let local = RepositorySighting(identity: StorageScene.local, capacity: size, free: size, canClone: true)
        let far = RepositorySighting(identity: UniqueIdentifier(high: 7, low: 3), capacity: size, free: Mebibytes(3_000), canClone: true)
        let facts = Scene.facts(memory: 4_096, repositories: [local, far])
        await storage.scene.gateway.apply(.serverFacts(server: ServerID(1), session: SessionNumber(1), facts), .server(ServerID(1)))

        let disk = try await storage.make(#"{"name": "data", "sizeMiB": 8}"#)

        #expect(disk.repository == "far")
    }

    @Test("a new key must lead to the same repository, and no answer has it or an assumed space")
    func changesKey() async throws {
        let volumes = FakeVolumes()
        let location = "\(Scene.pool)/vms"
        let scene = try await add(#"{"address": "ceph://a/vms", "user": "ovm", "secret": "AQ=="}"#, at: location, volumes).scene
        let body = #"{"source": {"address": "ceph://b/vms", "secret": "hush"}}"#

        let empty = try await scene.send("PATCH", "/v1/repositories/far", body)
        volumes.offer(.thisPool, at: location)
        let keyless = try await scene.send("PATCH", "/v1/repositories/far", #"{"source": {"address": "ceph://b/vms"}}"#)
        let changed = try await scene.send("PATCH", "/v1/repositories/far", body)

        let shown = try changed.document(RepositoryDocument.self)
        let sources = await scene.gateway.state.storageConnections.map(\.source)
        #expect(empty.status == 409)
        #expect(keyless.status == 400)
        #expect(sources == [StorageSource(kind: .ceph, hosts: ["b"], path: "vms", user: "ovm", secret: "hush")])
        #expect(shown.servers == ["alpha"])
        #expect(shown.capacityMiB == nil)
        #expect(!changed.text.contains("hush"))
    }

    @Test("a filer changes only while its machines are off, and a start names its wait for the filer")
    func changesFiler() async throws {
        let volumes = FakeVolumes()
        let storage = try await add(#"{"address": "nfs://a/vms"}"#, at: "/srv/ovm/far", volumes)
        let scene = storage.scene
        let disk = try await storage.make(#"{"name": "data", "sizeMiB": 8, "repository": "far"}"#)
        _ = try await storage.createMachine(#"{"configuration": "name = 'db'\nmemory = 512\ndisk = ['file:\#(disk.path),xvda,w']\n"}"#)
        volumes.offer(.thisPool, at: "/srv/ovm/far")

        let idle = try await scene.send("PATCH", "/v1/repositories/far", #"{"source": {"address": "nfs://b/vms"}}"#)
        let start = try await scene.send("POST", "/v1/vms/db/start").document(TaskBegunDocument.self)
        let busy = try await scene.send("PATCH", "/v1/repositories/far", #"{"source": {"address": "nfs://c/vms"}}"#)
        let blind = Scene.facts(memory: 4_096)
        await scene.gateway.apply(.serverFacts(server: ServerID(1), session: SessionNumber(1), blind), .server(ServerID(1)))
        let task = try await scene.send("GET", "/v1/tasks/\(start.task.id)").document(TaskDocument.self)

        #expect(idle.status == 200)
        #expect(busy.status == 409)
        #expect(task.progress?.phase == TaskPhase.storageSilent.rawValue)
    }

    @Test("a chosen version of NFS is stored and shown, and no other one replaces it")
    func choosesVersion() async throws {
        let volumes = FakeVolumes()
        let scene = try await add(#"{"address": "nfs://a/vms"}"#, at: "/srv/ovm/far", volumes).scene
        volumes.offer(.thisPool, at: "/srv/ovm/far", version: "4.1")

        let unsound = try await scene.send("PATCH", "/v1/repositories/far", #"{"source": {"address": "nfs://a/vms?version=4.2"}}"#)
        let changed = try await scene.send("PATCH", "/v1/repositories/far", #"{"source": {"address": "nfs://a/vms?version=4.1"}}"#)

        #expect(unsound.status == 409)
        #expect(try changed.document(RepositoryDocument.self).nfsVersion == "4.1")
    }

    @Test("a failed trial names the servers, adds nothing, and shows no secret")
    func addsNothing() async throws {
        let audit = AuditLines()
        let scene = try await Scene(audit: audit.logger, volumes: FakeVolumes())
        let body = #"{"name": "iso", "source": {"address": "smb://files/iso", "user": "ovm", "secret": "hush"}}"#

        let refused = try await scene.send("POST", "/v1/repositories", body)
        let shown = try await scene.send("GET", "/v1/repositories/iso")

        #expect(refused.status == 409 && shown.status == 404)
        #expect(refused.text.contains("On alpha") && refused.text.contains("On beta"))
        #expect(!(audit.lines.joined() + refused.text).contains("hush"))
    }
}
