import APIDocuments
import PoolModel
import PoolRequests
import Testing

@testable import APIServer

@Suite("The trial of shared storage on all servers")
struct StorageSearchTests {
    private func answer(_ content: String = "free", at location: String = "a", version: String? = nil, caveats: [String] = [])
        -> ServerOffersDocument
    {
        let offer = StorageOfferDocument(address: "a", location: location, content: content, version: version, caveats: caveats)
        return ServerOffersDocument(server: "alpha", offers: [offer])
    }

    @Test("the worst finding and the oldest version count")
    func joins() throws {
        let answers = [answer(version: "4.2"), answer("other-pool", version: "3", caveats: ["full-copies"])]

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
            StorageSourceRequest(address: "iscsi://a,b"), StorageSourceRequest(address: "ceph://a,b/vms", user: "ovm", secret: "AQ=="),
            StorageSourceRequest(address: "san:0x6001405000000001", portals: ["a", "b"], user: "ovm", secret: "hush"),
        ]
        for request in requests {
            let source = try StorageSearch.source(request)
            let passed = try #require(StorageSearch.request(for: source))
            #expect(try StorageSearch.source(passed) == source)
        }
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
