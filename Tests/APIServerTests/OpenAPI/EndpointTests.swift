import AgentPorts
import APIDocuments
import Testing

@testable import APIServer
@testable import PoolRequests

@Suite("The declaration of an endpoint")
struct EndpointTests {
    @Test("a path encodes its values, keeps the slashes of a tag's key, and leaves out absent parameters")
    func encodesPaths() {
        #expect(API.showMachine.path("a/b?c") == "/v1/vms/a%2Fb%3Fc")
        #expect(API.showTag.path("web01", "owner/a b") == "/v1/vms/web01/tags/owner/a%20b")
        #expect(API.listMachines.path(query: ["name": nil, "tag": "a=b&c", "server": "alpha"]) == "/v1/vms?tag=a%3Db%26c&server=alpha")
    }

    @Test("the path that a client makes for an endpoint reaches the route of this endpoint")
    func reachesRoutes() throws {
        let table = RouteTable(routes: PoolAPI.routes)

        for operation in OpenAPIDocument.operations {
            let values = operation.pattern.filter { $0 == "{" }.map { _ in "7" }
            let request = try APIRequest(method: operation.method, target: operation.target(values), headers: [:], credential: .nothing) {
                _ in []
            }
            #expect(try table.find(request).route.operation == operation.identifier)
        }
    }

    @Test("a page has its elements under the name of their resource")
    func namesElements() throws {
        let page = Page<RuleDocument>([], next: "b")

        let json = try APIJSON.encode(page)

        #expect(String(decoding: json, as: UTF8.self) == #"{"next":"b","rules":[]}"#)
        #expect(try APIJSON.decode(Page<RuleDocument>.self, from: json) == page)
    }
}
