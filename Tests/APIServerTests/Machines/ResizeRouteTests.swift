import APIDocuments
import PoolModel
import Testing

@testable import APIServer

@Suite("Requests that change the size of a running virtual machine")
struct ResizeRouteTests {
    @Test("a loss of more than half of the memory needs force")
    func confirmsLoss() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine(preferred: ["alpha"])
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        await scene.observe(VirtualMachineID(1), .running)

        let refused = try await scene.send("PATCH", "/v1/vms/web01", #"{"memoryMiB": 64}"#)
        let unconfirmed = try await scene.send("PATCH", "/v1/vms/web01", #"{"memoryMiB": 64, "force": false}"#)
        let forced = try await scene.send("PATCH", "/v1/vms/web01", #"{"memoryMiB": 64, "force": true}"#)

        for answer in [refused, unconfirmed] {
            #expect(answer.status == 409 && answer.problem?.refusal == "force-needed", "\(answer.text)")
        }
        #expect(refused.problem?.code == Message.memoryLossNeedsForce.code && refused.problem?.arguments?["memory"] == .integer(64))
        #expect(forced.status == 202, "\(forced.text)")
    }
}
