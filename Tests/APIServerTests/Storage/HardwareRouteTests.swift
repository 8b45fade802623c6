import APIDocuments
import Foundation
import PoolModel
import PoolStateMachine
import Testing
import VMConfigFile

@testable import APIServer

@Suite("Requests that choose the firmware and the operating system, or change a template")
struct HardwareRouteTests {
    private let storage: StorageScene
    private var scene: Scene { storage.scene }

    init() async throws { storage = try await StorageScene() }

    private func settings(_ text: String?) throws -> DomainSettings {
        try DomainConfigurationText.parse(try #require(text), file: "vm.cfg").settings
    }

    /// Makes the template `base` from an hvm machine.
    private func makeTemplate(as account: String = "admin") async throws {
        let made = try await storage.createMachine(#"{"name": "golden", "memoryMiB": 64, "disks": [{"sizeMiB": 5}]}"#, as: account)
        try await storage.end(made.task)
        let template = try await scene.send("POST", "/v1/templates", #"{"name": "base", "fromMachine": "golden"}"#, as: account)
        try await storage.end(template.document(TemplateDocument.self).task)
    }

    @Test("a user creates a Windows machine with UEFI")
    func creates() async throws {
        try await scene.offerBridge()
        let made = try await storage.createMachine(#"{"name": "win", "memoryMiB": 64, "firmware": "uefi", "os": "windows"}"#, as: "ulla")

        #expect(made.machine.firmware == "uefi" && made.machine.os == "windows" && made.warnings.isEmpty)
        #expect(try settings(made.machine.configuration).interfaces.map(\.model) == ["e1000"])
    }

    @Test("a change keeps the comments of the vm.cfg, and needs a machine that is off if it changes the hardware")
    func changes() async throws {
        _ = try await storage.createMachine(##"{"configuration": "name = 'a' # mine\ntype = 'hvm'\n", "firmware": "uefi"}"##)

        let answer = try await scene.send("PATCH", "/v1/vms/a", #"{"os": "windows"}"#)
        let machine = try answer.document(MachineDocument.self)
        _ = try await scene.send("POST", "/v1/vms/a/start")
        await scene.observe(VirtualMachineID(machine.id), .running)

        #expect(machine.firmware == "uefi" && machine.os == "windows" && machine.configuration?.hasPrefix("name = 'a' # mine\n") == true)
        for body in [#"{"os": "linux"}"#, #"{"firmware": "bios"}"#] {
            #expect(try await scene.send("PATCH", "/v1/vms/a", body).problem?.code == Message.changeNeedsPowerOff.code)
        }
    }

    @Test("unknown words are refused, and so are a firmware and Windows without emulated hardware")
    func refuses() async throws {
        _ = try await storage.createMachine(#"{"configuration": "name = 'a'; type = 'pvh'"}"#)

        for (body, status) in [
            (#"{"firmware": "efi"}"#, 400), (#"{"os": "dos"}"#, 400), (#"{"firmware": "uefi"}"#, 409), (#"{"os": "windows"}"#, 409),
            (#"{"os": "linux"}"#, 200),
        ] {
            #expect(try await scene.send("PATCH", "/v1/vms/a", body).status == status, "\(body)")
        }
    }

    @Test("the owner changes a template, and new machines get its values")
    func changesTemplate() async throws {
        try await scene.offerBridge()
        try await makeTemplate(as: "ulla")
        let body = """
            {"name": "win", "description": "new", "memoryMiB": 128, "virtualCPUs": 2, "firmware": "uefi", "os": "windows", \
            "bootOrder": "c", "networks": ["xenbr0", "xenbr0"]}
            """

        let answer = try await scene.send("PATCH", "/v1/templates/base", body, as: "ulla")
        let template = try answer.document(TemplateDocument.self)
        let made = try await storage.createMachine(#"{"name": "a", "template": "win"}"#, as: "ulla").machine

        #expect(template.name == "win" && template.description == "new" && template.networks == ["xenbr0", "xenbr0"])
        #expect(template.firmware == "uefi" && template.os == "windows" && template.bootOrder == "c" && template.disks.count == 1)
        #expect(made.requirements.memoryMiB == 128 && made.requirements.maximumVirtualCPUs == 2 && made.firmware == "uefi")
        #expect(try settings(made.configuration).interfaces.map(\.model) == ["e1000", "e1000"])
    }

    @Test("a Windows machine from a template gets cloud-init settings only on request")
    func cloudInit() async throws {
        try await makeTemplate()

        let linux = try await storage.createMachine(#"{"name": "a", "template": "base"}"#)
        let windows = try await storage.createMachine(#"{"name": "b", "template": "base", "os": "windows"}"#)
        let asked = try await storage.createMachine(#"{"name": "c", "template": "base", "os": "windows", "cloudInit": {}}"#)

        #expect([linux, windows, asked].map { $0.machine.cloudInit != nil } == [true, false, true])
    }

    @Test(
        "a wrong change leaves the template as it is",
        arguments: [
            "{}", #"{"approved": true, "memoryMiB": 128}"#, #"{"name": "a b"}"#, #"{"memoryMiB": 0}"#, #"{"virtualCPUs": 0}"#,
            #"{"bootOrder": "c,x"}"#, #"{"description": "a\nb"}"#, #"{"networks": ["a,script=b"]}"#,
        ])
    func refusesTemplateChange(body: String) async throws {
        try await makeTemplate()
        let before = await scene.gateway.state.templates

        #expect(try await scene.send("PATCH", "/v1/templates/base", body).status == 400)
        #expect(await scene.gateway.state.templates == before)
    }
}
