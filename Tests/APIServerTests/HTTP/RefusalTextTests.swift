import APIDocuments
import PoolModel
import Testing

@testable import APIServer

@Suite("The texts of refusals")
struct RefusalTextTests {
    @Test("a refusal of the pool has its code, its arguments, and its remedy as data")
    func keepsFacts() {
        let problem = APIRefusal(PoolRefusal(.machineLocked, .machineLocked(vm: "web01", operation: "stop"))).problem

        #expect(problem.code == "machine-locked" && problem.arguments == ["vm": "web01", "operation": "stop"])
        #expect(problem.remedy?.action == "vm-unlock" && problem.remedy?.target == "web01")
        #expect(problem.remedy?.commandLine?.contains("`ovm vm unlock web01`") == true)
        #expect(problem.remedy?.text.contains("ovm") == false && !problem.detail.contains("ovm"))
    }

    @Test("a number out of range is named in words, with the range")
    func namesNumbers() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let answer = try await scene.send("PATCH", "/v1/vms/web01", #"{"virtualCPUs": 0}"#)

        #expect(
            answer.problem?.whole
                == "A virtual machine can have 1 to 512 virtual CPUs, but the request has 0. Choose a number in this range.",
            "\(answer.text)")
    }
}
