import APIDocuments
import PoolModel
import PoolStateMachine
import Testing
import VMConfigFile

@testable import APIServer

@Suite("Requests that change a vm.cfg")
struct ConfigurationRouteTests {
    private static let all = """
        {"bootOrder": "dc", "onCrash": "restart", "maximumMemoryMiB": 4096, "maximumVirtualCPUs": 8, "display": true, \
        "description": "the shop"}
        """

    /// The vm.cfg as `ovm vm show --config` prints it.
    private func present(_ machine: MachineDocument) throws -> String {
        let needs = machine.requirements
        let kept = KeptValues(
            uuid: machine.uuid, memoryMebibytes: needs.memoryMiB, maximumMemoryMebibytes: needs.maximumMemoryMiB,
            virtualCPUs: needs.virtualCPUs, maximumVirtualCPUs: needs.maximumVirtualCPUs)
        return try DomainConfigurationText.present(try #require(machine.configuration), with: kept)
    }

    @Test("boot order, action after a crash, maxima, display and description change together")
    func changesSettings() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        let answer = try await scene.send("PATCH", "/v1/vms/web01", Self.all)
        let machine = try answer.document(MachineDocument.self)
        let settings = try DomainConfigurationText.parse(machine.configuration ?? "", file: "").settings

        #expect(answer.status == 200, "\(answer.text)")
        #expect(settings.boot == "dc" && settings.oracle.summary == "the shop")
        #expect(settings.others.contains { $0.key == "vnc" && $0.value == .number(1) })
        #expect(machine.requirements.maximumMemoryMiB == 4_096 && machine.requirements.maximumVirtualCPUs == 8)
        #expect(machine.requirements.onCrash == "restart" && machine.requirements.memoryMiB == 1_024)
    }

    @Test("while the machine runs, only the action after a crash and the description change")
    func isLimitedWhileRunning() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let id = VirtualMachineID(try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self).id)
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        await scene.observe(id, .running)

        let allowed = try await scene.send("PATCH", "/v1/vms/web01", #"{"onCrash": "preserve", "description": "busy"}"#)
        let refused = try await scene.send("PATCH", "/v1/vms/web01", #"{"bootOrder": "n"}"#)

        #expect(allowed.status == 200, "\(allowed.text)")
        #expect(try allowed.document(MachineDocument.self).requirements.onCrash == "preserve")
        let reset = try await scene.send("PATCH", "/v1/vms/web01", #"{"onCrash": "auto"}"#)
        #expect(try reset.document(MachineDocument.self).requirements.onCrash == "auto")
        #expect(
            refused.status == 409 && refused.problem?.code == Message.changeNeedsPowerOff.code
                && refused.problem?.remedy?.action == "vm-stop", "\(refused.text)")
    }

    @Test("a new text is refused if the configuration has changed since it was read")
    func checksVersion() async throws {
        let scene = try await Scene()
        let read = try await scene.createMachine().document(MachineCreatedDocument.self).machine
        _ = try await scene.send("PATCH", "/v1/vms/web01", #"{"memoryMiB": 512}"#)
        func change(_ version: String?) async throws -> Scene.Answer {
            let text = "name = 'web01'\nmemory = 256\n"
            let request = ChangeMachineRequest(configuration: text, configurationVersion: version)
            return try await scene.send("PATCH", "/v1/vms/web01", bytes: Array(try APIJSON.encode(request)))
        }

        let late = try await change(read.configurationVersion)
        let present = try await scene.send("GET", "/v1/vms/web01").document(MachineDocument.self)
        let accepted = try await change(present.configurationVersion)

        #expect(late.status == 412 && late.problem?.refusal == "changed-meanwhile", "\(late.text)")
        #expect(present.configuration?.contains("memory = 512") == true)
        #expect(try accepted.document(MachineDocument.self).requirements.memoryMiB == 256, "\(accepted.text)")
    }

    @Test("a machine that is created again from its own configuration has the same UUID and MAC addresses")
    func recreates() async throws {
        let scene = try await Scene()
        let first = try await scene.createMachine().document(MachineCreatedDocument.self).machine
        let text = try present(first)
        func addresses(_ scene: Scene) async throws -> [String] {
            let machine = try #require(await scene.gateway.state.machines.values.first)
            let settings = try DomainConfigurationText.parse(machine.configuration, file: "").settings
            return settings.devices(machine.requirements.interfaces.map(\.address)).map(\.device)
        }
        let before = try await addresses(scene)
        _ = try await scene.send("DELETE", "/v1/vms/web01")

        let request = CreateMachineRequest(configuration: text)
        let again = try await scene.send("POST", "/v1/vms", bytes: Array(try APIJSON.encode(request)))
        let second = try again.document(MachineCreatedDocument.self).machine

        #expect(second.uuid == first.uuid)
        #expect(before.contains { $0.hasPrefix("02:") })
        #expect(try await addresses(scene) == before)
    }

    @Test("a new text cannot rename the machine or give it another UUID, and a maximum below the present size is refused")
    func refuses() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let texts = ["name = 'other'\nmemory = 64\n", "name = 'web01'\nuuid = '0c36bd52-9f2e-4cf2-b9a8-2a4c8d2f7a01'\n"]

        for text in texts {
            let bytes = Array(try APIJSON.encode(ChangeMachineRequest(configuration: text)))
            let answer = try await scene.send("PATCH", "/v1/vms/web01", bytes: bytes)
            #expect(answer.problem?.kind == .badConfiguration, "\(answer.text)")
        }
        let low = try await scene.send("PATCH", "/v1/vms/web01", #"{"maximumMemoryMiB": 512}"#)
        #expect(low.status == 409 && low.problem?.detail.contains("memory (1 GiB) would exceed") == true, "\(low.text)")
    }
}
