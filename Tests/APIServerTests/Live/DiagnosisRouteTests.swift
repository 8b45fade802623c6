import AgentCore
import AgentPorts
import APIDocuments
import CoreMetrics
import PoolModel
import PoolStateMachine
import PrometheusMetrics
import Testing

@testable import APIServer
@testable import PoolRequests

/// Server beta, on which web01 and secret01 load repository main.
private struct LoadedMember: MemberReading {
    func post(_ body: [UInt8], to path: String, of server: MemberDocument) -> [UInt8]? { nil }

    func read(_ path: String, from server: MemberDocument) async -> [UInt8]? {
        guard server.name == "beta", path == "/v1/usage/recent?local=true" else { return nil }
        var usage = RecentUsageDocument(repositories: [RecentRepositoryDocument(name: "main", traffic: 3e6)])
        for (id, name) in [(1 as UInt64, "web01"), (2, "secret01")] {
            usage.machines.append(RecentMachineDocument(id: id, name: name, server: "beta", virtualCPUs: 1, runningProcessors: 0.5))
            var user = RepositoryUserDocument(kind: "machine", traffic: 1e6 * Double(id))
            user.id = id
            user.name = name
            usage.repositories[0].users.append(user)
        }
        return try? APIJSON.bytes(of: usage)
    }
}

@Suite("The recent load and the diagnosis in the API")
struct DiagnosisRouteTests {
    /// web01 belongs to ulla and to the group shop.
    private func scene() async throws -> Scene {
        let scene = try await Scene(monitoring: APIMonitoring(factory: NOOPMetricsHandler.instance, sources: [], members: LoadedMember()))
        for name in ["web01", "secret01"] { #expect(try await scene.createMachine(name).status == 201) }
        #expect(try await scene.send("POST", "/v1/groups", #"{"name": "shop"}"#).status == 201)
        #expect(try await scene.send("POST", "/v1/vms/web01/assign", #"{"owner": "ulla", "group": "shop"}"#).status == 200)
        return scene
    }

    @Test("a user gets the load of foreign machines without their names, also after an administrator has read them")
    func hides() async throws {
        let scene = try await scene()

        let whole = try await scene.send("GET", "/v1/usage/recent").document(RecentUsageDocument.self)
        let answer = try await scene.send("GET", "/v1/usage/recent", as: "ulla")

        #expect(whole.repositories.first?.users.map(\.name) == ["secret01", "web01"])
        #expect(!answer.text.contains("secret01"))
        #expect(try answer.document(RecentUsageDocument.self).repositories.first?.users.map(\.kind) == ["others", "machine"])
        #expect(try await scene.send("GET", "/v1/vms/secret01/diagnosis", as: "ulla").status == 404)
    }

    @Test("a machine that is off gets no verdict, and a chart is of a machine or of an existing repository")
    func refuses() async throws {
        let scene = try await scene()

        let diagnosis = try await scene.send("GET", "/v1/vms/web01/diagnosis", as: "ulla").document(DiagnosisDocument.self)

        #expect(diagnosis.verdict == "unknown" && diagnosis.summary.contains("PoweredOff"))
        #expect(try await scene.send("GET", "/v1/usage?repository=none").status == 404)
    }

    @Test("the metrics of a machine have its group")
    func labels() async throws {
        let state = PoolView(try await scene().gateway.state, seenBy: .everything)
        let pool = try #require(UniqueIdentifier(Scene.pool))
        var usage = DomainUsage(
            domain: 1, ownership: DomainOwnership(pool: pool, machine: VirtualMachineID(1), epoch: PlacementEpoch(1)), processorTime: .zero,
            memory: 1)
        usage.waitTime = .seconds(3)

        let text = PrometheusText.write(UsageMetrics.tables(of: [usage], state))

        #expect(text.contains(#"ovm_machine_cpu_wait_seconds_total{machine="web01",group="shop"} 3"#))
    }
}
