import APIDocuments
import Testing

@testable import APIServer

@Suite("Requests to lock virtual machines")
struct LockRouteTests {
    @Test("a locked machine is shown as such, and cannot be deleted until it is unlocked")
    func locks() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let locked = try await scene.send("PUT", "/v1/vms/web01/lock").document(MachineDocument.self)
        let refused = try await scene.send("DELETE", "/v1/vms/web01")
        let listed = try await scene.send("GET", "/v1/vms").document(Page<MachineDocument>.self).elements
        let unlocked = try await scene.send("DELETE", "/v1/vms/web01/lock").document(MachineDocument.self)

        #expect(locked.isLocked && locked.operations == ["start"])
        #expect(refused.status == 409 && refused.problem?.refusal == "machine-locked")
        #expect(refused.problem?.remedy?.action == "vm-unlock" && refused.problem?.remedy?.target == "web01", "\(refused.text)")
        #expect(listed.map(\.isLocked) == [true])
        #expect(!unlocked.isLocked)
        #expect(try await scene.send("DELETE", "/v1/vms/web01").status == 200)
    }
}
