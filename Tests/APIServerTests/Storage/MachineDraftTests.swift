import APIDocuments
import Foundation
import PoolModel
import PoolStateMachine
import Testing
import VMConfigFile

@testable import APIServer

@Suite("Virtual machines without a vm.cfg")
struct MachineDraftTests {
    private let storage: StorageScene

    init() async throws { storage = try await StorageScene() }

    private func settings(of machine: MachineDocument) throws -> DomainSettings {
        try DomainConfigurationText.parse(try #require(machine.configuration), file: "vm.cfg").settings
    }

    private func configuration(of template: String) async throws -> String {
        let answer = try await storage.scene.send("GET", "/v1/templates/\(template)")
        return try #require(try answer.document(TemplateDocument.self).configuration)
    }

    @Test("an installation from an ISO file gets an hvm machine with a new disk, a display and a network interface")
    func installs() async throws {
        try await storage.make(#"{"name": "debian", "kind": "iso", "url": "https://example.org/debian.iso"}"#)

        let made = try await storage.createMachine(
            #"{"name": "db01", "memoryMiB": 2048, "virtualCPUs": 2, "disks": [{"sizeMiB": 500}], "cd": "debian"}"#)
        let settings = try settings(of: made.machine)
        let disk = try await storage.show("db01-disk1")

        #expect(settings.domainType == .hardwareVirtualized && settings.boot == "cd")
        #expect(settings.memoryMebibytes == 2_048 && settings.virtualCPUs == 2 && settings.interfaces.map(\.bridge) == ["xenbr0"])
        #expect(settings.disks.map(\.target) == ["/OVS/disks/db01-disk1.img", "/OVS/iso/debian.iso"])
        #expect(settings.disks.map(\.virtualDevice) == ["xvda", "hdc"] && settings.disks.map(\.isCDROM) == [false, true])
        #expect(settings.displayEdits(isOn: true).isEmpty)
        #expect(disk.status == "creating" && disk.sizeMiB == 500 && disk.machines == ["db01"] && disk.task == made.task)
        #expect(made.machine.status == "PoweredOff" && made.warnings.isEmpty)
    }

    @Test("users can do this too, because the disks are their own volumes")
    func users() async throws {
        let made = try await storage.createMachine(#"{"name": "mine", "memoryMiB": 64, "disks": [{"sizeMiB": 5}]}"#, as: "ulla")

        #expect(made.machine.owner == "ulla")
        #expect(try await storage.show("mine-disk1").owner == "ulla")
    }

    @Test("a machine with `start` waits for its disks, and then starts by itself")
    func starts() async throws {
        let made = try await storage.createMachine(#"{"name": "a", "memoryMiB": 64, "disks": [{"sizeMiB": 5}], "start": true}"#)
        let name = try #require(VirtualMachineName("a"))

        #expect(made.task != nil)
        #expect(await storage.scene.gateway.state.machine(named: name)?.awaitedStart != nil)
    }

    /// Makes a template from a machine with one disk of 100 MiB and a password.
    private func makeTemplate() async throws {
        try await storage.make(#"{"name": "system", "sizeMiB": 100, "repository": "local"}"#)
        let text = """
            name = "golden"; memory = 512; uuid = "5ec7e75e-0000-4000-8000-000000000001"; bootloader = "pygrub"
            vif = ["mac=00:16:3e:00:00:01,bridge=xenbr0"]; vfb = ["type=vnc,vncpasswd=secret,vnclisten=0.0.0.0"]
            disk = ["/local/disks/system.img,raw,xvda,w"]

            """
        let golden = CreateMachineRequest(configuration: text)
        let created = try await storage.scene.send("POST", "/v1/vms", bytes: Array(try APIJSON.encode(golden)))
        try #require(created.status == 201, "\(created.text)")
        let made = try await storage.scene.send("POST", "/v1/templates", #"{"name": "base", "fromMachine": "golden"}"#)
        try #require(made.status == 201, "\(made.text)")
        #expect(try made.document(TemplateDocument.self).status == "creating")
        try await storage.end(made.document(TemplateDocument.self).task)
        let approved = try await storage.scene.send("PATCH", "/v1/templates/base", #"{"approved": true}"#)
        try #require(approved.status == 200, "\(approved.text)")
    }

    @Test("a template has a copy of the machine's disk, and none of its identifiers and passwords")
    func template() async throws {
        try await makeTemplate()

        let template = try await storage.scene.send("GET", "/v1/templates/base", as: "ulla")
        let text = try await configuration(of: "base")

        #expect(template.status == 200 && text.contains("/local/templates/base-template1.img"))
        for word in ["secret", "0.0.0.0", "00:16:3e:00:00:01", "5ec7e75e", "golden"] { #expect(!text.contains(word), "\(word)") }
    }

    @Test("a machine from a template has clones of its disks beside them, of the requested size, and the template's other settings")
    func fromTemplate() async throws {
        try await storage.scene.offerBridge()
        try await makeTemplate()
        let body = """
            {"name": "web.02", "template": "base", "memoryMiB": 1024, "disks": [{"sizeMiB": 200}, {"sizeMiB": 50}]}
            """

        let made = try await storage.createMachine(body, as: "ulla")
        let settings = try settings(of: made.machine)

        #expect(settings.domainType == .paravirtualized && settings.bootloader == "pygrub" && settings.memoryMebibytes == 1_024)
        #expect(
            settings.name == "web.02" && settings.interfaces.count == 1
                && settings.interfaces.first?.mac?.description.hasPrefix("02:") == true)
        #expect(
            settings.disks.map(\.target) == [
                "/local/disks/web.02-disk1.img", "/local/disks/web.02-disk2.img",
            ])
        #expect(settings.disks.map(\.virtualDevice) == ["xvda", "xvdb"])
        #expect(try await storage.show("web.02-disk1").sizeMiB == 200)
    }

    @Test("a template from a package has a disk for each disk image, and boots as hvm or pvh")
    func packages() async throws {
        let members = ["a.vmdk", "b.vmdk"].map { PackageMember(name: $0, format: .vmdk, length: 10, size: Mebibytes(40)) }
        var machine = PackagedMachine(name: "app", memory: Mebibytes(3_000), virtualCPUs: 4)
        (machine.interfaces, machine.disks) = ([.init(network: ""), .init(network: "")], members.map(\.name))
        try await storage.make(
            #"{"name": "app.ova", "kind": "package", "url": "https://example.org/app.ova"}"#,
            StorageFindings(contents: PackageContents(members: members, machines: [machine])))

        let usual = try await storage.scene.send("POST", "/v1/templates", #"{"name": "app", "fromPackage": "app.ova"}"#)
        let light = try await storage.scene.send(
            "POST", "/v1/templates", #"{"name": "light", "fromPackage": "app.ova", "domainType": "pvh"}"#)
        let settings = try DomainConfigurationText.parse(try await configuration(of: "app"), file: "vm.cfg").settings
        let other = try DomainConfigurationText.parse(try await configuration(of: "light"), file: "vm.cfg").settings

        #expect(usual.status == 201 && light.status == 201, "\(usual.text) \(light.text)")
        #expect(settings.domainType == .hardwareVirtualized && settings.memoryMebibytes == 3_000 && settings.virtualCPUs == 4)
        #expect(settings.disks.map(\.virtualDevice) == ["xvda", "xvdb"] && settings.interfaces.count == 2)
        #expect(other.domainType == .pvh && other.bootloader == nil && other.kernel == nil && other.boot == nil)
    }

    @Test(
        "a clone has copies of the disks and its own identifiers, and a shared disk stays shared")
    func clones() async throws {
        try await storage.make(#"{"name": "quorum", "sizeMiB": 10}"#)
        let first = try await storage.createMachine(
            #"{"name": "a", "memoryMiB": 64, "disks": [{"sizeMiB": 50}]}"#)
        try await storage.end(first.task)
        _ = try await storage.scene.send("POST", "/v1/vms/a/disks", #"{"disk": "/OVS/disks/quorum.img,raw,xvdb,w!"}"#)

        let cloned = try await storage.scene.send("POST", "/v1/vms/a/clone", #"{"name": "b"}"#)
        try #require(cloned.status == 201, "\(cloned.text)")
        let clone = try cloned.document(MachineCreatedDocument.self)
        let settings = try settings(of: clone.machine)

        #expect(settings.disks.map(\.target) == ["/OVS/disks/b-disk1.img", "/OVS/disks/quorum.img"])
        #expect(settings.disks.last?.access == .sharedWrite && clone.machine.uuid != first.machine.uuid && clone.task != nil)
        #expect(cloned.headers["Location"] == "/v1/vms/b")
    }

    @Test("a disk that is not a volume cannot be cloned, and the refusal says how to make it one")
    func foreignDisks() async throws {
        _ = try await storage.scene.createMachine()

        let clone = try await storage.scene.send("POST", "/v1/vms/web01/clone", #"{"name": "b"}"#)

        #expect(clone.status == 409 && clone.problem?.remedy?.whole.contains("ovm disk import") == true)
    }

    @Test("the disks of a deleted machine keep their names, so a new machine with its name gets other ones; `disks` deletes them too")
    func names() async throws {
        let body = #"{"name": "a", "memoryMiB": 64, "disks": [{"sizeMiB": 5}]}"#
        try await storage.end(storage.createMachine(body).task)
        let kept = try await storage.scene.send("DELETE", "/v1/vms/a")
        let second = try await storage.createMachine(body)
        try await storage.end(second.task)
        let removed = try await storage.scene.send("DELETE", "/v1/vms/a?disks=true")
        try await storage.end(removed.document(DoneDocument.self).task)

        #expect(kept.status == 200 && removed.status == 202)
        #expect(second.machine.requirements.diskPaths == ["/OVS/disks/a-disk2.img"])
        #expect(try await storage.scene.send("GET", "/v1/volumes/a-disk1").status == 200)
        #expect(try await storage.scene.send("GET", "/v1/volumes/a-disk2").status == 404)
    }

    @Test(
        "a request without a vm.cfg needs a name and a size, and a request with one has no other settings",
        arguments: [
            #"{"memoryMiB": 64}"#, #"{"name": "a"}"#, #"{"name": "a", "memoryMiB": 64, "disks": [{}]}"#,
            #"{"name": "a", "memoryMiB": 64, "disks": [{"sizeMiB": 1, "volume": "b"}]}"#,
            #"{"name": "a", "memoryMiB": 64, "interfaces": [{"gateways": ["10.0.0.1"]}]}"#,
            #"{"configuration": "name = 'a'", "memoryMiB": 64}"#,
        ])
    func incomplete(body: String) async throws {
        let answer = try await storage.scene.send("POST", "/v1/vms", body)

        #expect(answer.status == 400 && answer.problem?.kind == .badRequest, "\(answer.text)")
    }

    @Test("a machine from a template of an administrator may have settings that a user could not choose")
    func approvedSettings() async throws {
        try await storage.make(#"{"name": "system", "sizeMiB": 100}"#)
        let text = "name = 'golden'; memory = 64; type = 'pvh'; kernel = '/boot/vmlinuz'; disk = ['/OVS/disks/system.img,raw,xvda,w']\n"
        let golden = CreateMachineRequest(configuration: text)
        _ = try await storage.scene.send("POST", "/v1/vms", bytes: Array(try APIJSON.encode(golden)))
        let made = try await storage.scene.send("POST", "/v1/templates", #"{"name": "base", "fromMachine": "golden"}"#)
        try await storage.end(made.document(TemplateDocument.self).task)
        _ = try await storage.scene.send("PATCH", "/v1/templates/base", #"{"approved": true}"#)

        let allowed = try await storage.scene.send("POST", "/v1/vms", #"{"name": "a", "template": "base"}"#, as: "ulla")
        let chosen = try await storage.scene.send(
            "POST", "/v1/vms", bytes: Array(try APIJSON.encode(CreateMachineRequest(configuration: text, name: "b"))), as: "ulla")

        #expect(allowed.status == 201 && chosen.status == 403, "\(allowed.text)")
    }
}
