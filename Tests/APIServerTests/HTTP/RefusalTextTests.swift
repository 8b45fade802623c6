import APIDocuments
import PoolModel
import Testing

@testable import APIServer

@Suite("The texts of refusals")
struct RefusalTextTests {
    @Test("the first sentence is the cause, and all others are the remedy")
    func keepsWholeRemedy() {
        let refusal = APIRefusal(PoolRefusal(.serverAlive, "Server beta was on. Wait 10 seconds. Then repeat it."))

        #expect(refusal.problem.remedy == "Wait 10 seconds. Then repeat it.")
        #expect(refusal.problem.detail == "Server beta was on. Wait 10 seconds. Then repeat it.")
    }

    @Test("a number out of range is named in words, with the range")
    func namesNumbers() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let answer = try await scene.send("PATCH", "/v1/vms/web01", #"{"virtualCPUs": 0}"#)

        #expect(
            answer.problem?.detail
                == "A virtual machine can have 1 to 512 virtual CPUs, but the request has 0. Choose a number in this range.",
            "\(answer.text)")
    }
}
