import APIDocuments
import PoolModel
import Testing

@testable import APIServer
@testable import PoolRequests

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

    @Test("a refusal that a browser can get has a remedy without a command")
    func separatesCommands() {
        let console = ConsoleHandlers.withoutConsole("web01", MachineStatus.suspended.rawValue)
        let refusals = [console, SessionHandlers.wrongPassword, APIRefusal.accountLocked("anna"), APIRefusal.accountExpired("anna")]

        #expect(refusals.map(\.problem.remedy?.action) == ["vm-resume", "account-password", "account-unlock", "account-set"])
        #expect(console.problem.remedy?.target == "web01")
        for remedy in refusals.compactMap(\.problem.remedy) { #expect(!remedy.text.contains("ovm") && remedy.whole.contains("`ovm ")) }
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
