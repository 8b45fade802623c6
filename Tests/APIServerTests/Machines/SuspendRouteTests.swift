import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("Requests for suspend and resume")
struct SuspendRouteTests {
    @Test("suspend and resume are tasks; the machine shows the place of its memory before and afterwards")
    func suspends() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine(preferred: ["alpha"])
        let id = VirtualMachineID(try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self).id)
        let early = try await scene.send("POST", "/v1/vms/web01/suspend")
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        await scene.observe(id, .running)

        let running = try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self)
        let listed = try await scene.send("GET", "/v1/vms").document(Page<MachineDocument>.self)
        let suspended = try await scene.send("POST", "/v1/vms/web01/suspend")
        await scene.observe(id, .suspended)
        await scene.observe(id, .stopped(.requested, cause: .foreign("Its memory is in its saved state.")))
        let resting = try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self)
        let start = try await scene.send("POST", "/v1/vms/web01/start")
        let resumed = try await scene.send("POST", "/v1/vms/web01/resume")
        let resuming = try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self)

        let savedState = SavedStateDocument(server: "alpha", sharedRoot: "/OVS")
        #expect(early.status == 409 && start.status == 409)
        #expect(running.suspendsTo == savedState && running.savedState == nil && running.operations.contains("suspend"))
        #expect(listed.elements.first?.suspendsTo == nil)
        #expect(suspended.status == 202 && resumed.status == 202, "\(suspended.text) \(resumed.text)")
        #expect(try resumed.document(TaskBegunDocument.self).task.kind == "resume")
        #expect(resting.status == "Suspended" && resting.savedState == savedState && resting.operations == ["resume", "stop"])
        #expect(start.problem?.code == Message.wouldDiscardSavedState.code)
        #expect(resuming.status == "Resuming" && resuming.savedState == savedState)
    }
}
