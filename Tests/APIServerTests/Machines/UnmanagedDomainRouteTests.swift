import AgentCore
import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("Machines with unmanaged domains")
struct UnmanagedDomainRouteTests {
    /// A pool in which beta reports an unmanaged domain of web01.
    private static func scene() async throws -> Scene {
        let scene = try await Scene()
        let created = try await scene.createMachine().document(MachineCreatedDocument.self).machine
        await scene.gateway.apply(
            .unmanagedDomains(
                server: ServerID(2), session: SessionNumber(1), [UnmanagedDomain(machine: VirtualMachineID(created.id), domain: 7)]),
            .server(ServerID(2)))
        return scene
    }

    @Test("the machine shows the unmanaged domain and cannot be started; the server shows the domain too")
    func shows() async throws {
        let scene = try await Self.scene()

        let machine = try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self)
        let server = try await scene.send("GET", "/v1/servers/beta").document(ServerDocument.self)
        let other = try await scene.send("GET", "/v1/servers/alpha").document(ServerDocument.self)

        #expect(machine.status == "PoweredOff")
        #expect(machine.unmanagedDomains == [UnmanagedDomainLocationDocument(server: "beta", domain: 7)])
        #expect(machine.operations == ["resize", "change-devices"])
        #expect(server.unmanagedDomains == [UnmanagedDomainDocument(vm: "web01", domain: 7)])
        #expect(other.unmanagedDomains == nil)
    }

    @Test("a start is a conflict that names the server, and the explanation refuses all servers")
    func refuses() async throws {
        let scene = try await Self.scene()

        let start = try await scene.send("POST", "/v1/vms/web01/start")
        let explanation = try await scene.send("GET", "/v1/vms/web01/explain").document(ExplanationDocument.self)

        #expect(start.status == 409)
        #expect(start.problem?.refusal == "machine-runs-unmanaged")
        #expect(start.problem?.detail.contains("beta") == true)
        #expect(explanation.chosen == nil)
        #expect(explanation.servers.map(\.refusal?.type) == ["runs-unmanaged", "runs-unmanaged"])
    }
}
