import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("The adoption of an Oracle VM 3 repository over the query port")
struct OracleVM3RouteTests {
    private static let identifier = "0004fb0000030000aaaaaaaaaaaaaaaa"
    private static let mapping = #"{"networks": [{"from": "10aabbccdd", "to": "xenbr0"}]}"#

    private static func scene() async throws -> StorageScene {
        let storage = try await StorageScene()
        storage.volumes.add(".ovsrepo", text: "OVS_REPO_UUID=\(identifier)\n")
        storage.volumes.add(".ovsmeta", text: #"{"9.iso": {"SIMPLE_NAME": "OL 7.iso", "OBJECT_TYPE": "ISO"}, "other": 3}"#)
        storage.volumes.add("ISOs/9.iso", bytes: 1 << 20)
        for (number, name, isProtected) in [(1, "Payroll #2", "True"), (2, "test", "False")] {
            storage.volumes.add("VirtualDisks/\(number).img", bytes: 1 << 20)
            storage.volumes.add(
                "VirtualMachines/\(number)/vm.cfg",
                text: """
                    name = '\(number)a'; uuid = '0004fb00-0006-0000-aaaa-aaaaaaaaaaa\(number)'; memory = 64
                    OVM_simple_name = '\(name)'; OVM_description = 'Wages'; OVM_high_availability = \(isProtected)
                    vif = ['mac=00:21:f6:00:00:0\(number),bridge=\(number == 1 ? "10aabbccdd" : "xenbr0")']
                    disk = ['file:/OVS/Repositories/\(identifier)/VirtualDisks/\(number).img,xvda,w']
                    """)
        }
        return storage
    }

    private static func adopt(_ storage: StorageScene, _ body: String) async throws -> AdoptionDocument {
        let answer = try await storage.scene.send("POST", "/v1/repositories/main/adopt", body)
        try #require(answer.status == 200, "\(answer.text)")
        return try answer.document(AdoptionDocument.self)
    }

    private static func results(_ adoption: AdoptionDocument) -> [String] {
        adoption.objects.map { "\($0.name ?? $0.source) \($0.status)" }
    }

    @Test("a machine waits for the mapping of its bridge, and the same request can be repeated")
    func mapsBridges() async throws {
        let storage = try await Self.scene()

        let first = try await Self.adopt(storage, "{}")
        let second = try await Self.adopt(storage, Self.mapping)
        let third = try await Self.adopt(storage, Self.mapping)

        #expect(Self.results(first) == ["OL-7 adopted", "Payroll-2 left-out", "test adopted"])
        #expect(
            first.bridges == [
                .init(name: "10aabbccdd", network: nil, usedBy: ["Payroll-2"]), .init(name: "xenbr0", network: "xenbr0", usedBy: ["test"]),
            ])
        #expect(Self.results(second) == ["OL-7 present", "Payroll-2 adopted", "test present"])
        #expect(third.objects.allSatisfy { $0.status == "present" } && third.bridges.isEmpty)
        let machines = await storage.scene.gateway.state.machines.values.sorted { $0.name < $1.name }
        let payroll = try #require(machines.first { $0.name.text == "Payroll-2" })
        #expect(payroll.requirements.interfaces.map(\.bridge) == ["xenbr0"])
        #expect(payroll.requirements.interfaces.map(\.address) == [0x0021_F600_0001])
        #expect(payroll.uuid.description == "0004fb00-0006-0000-aaaa-aaaaaaaaaaa1" && payroll.configuration.contains("Wages"))
        // Two servers cannot protect a machine.
        #expect(payroll.protection == .auto && machines.first { $0.name.text == "test" }?.protection == .off)
    }

    @Test("a guest has its address already, so it gets none from the range of its new network")
    func keepsAddress() async throws {
        let storage = try await Self.scene()
        let body = #"{"name": "shop", "kind": "vlan", "vlan": 20, "settings": {"ranges": ["10.0.20.50-250/24"]}}"#
        let made = try await storage.scene.send("POST", "/v1/networks", body)
        try #require(made.status == 201, "\(made.text)")

        let adoption = try await Self.adopt(storage, #"{"networks": [{"from": "10aabbccdd", "to": "shop"}]}"#)

        let payroll = try #require(await storage.scene.gateway.state.machines.values.first { $0.name.text == "Payroll-2" })
        #expect(payroll.requirements.interfaces.map(\.bridge) == ["shop"] && payroll.requirements.interfaces[0].settings.addresses.isEmpty)
        let notes = try #require(adoption.objects.first { $0.name == "Payroll-2" }).notes.joined()
        #expect(notes.contains("vm nic set Payroll-2 0 --ip"))
    }

    @Test(
        "a wrong mapping is refused before anything changes",
        arguments: [
            (#"{"networks": [{"from": "10aabbccd", "to": "xenbr0"}]}"#, 400),
            (#"{"networks": [{"from": "10aabbccdd", "to": "xenbr9"}]}"#, 404),
            (#"{"networks": [{"from": "xenbr0", "to": "xenbr0"}, {"from": "xenbr0", "to": "xenbr0"}]}"#, 400),
            (#"{"file": "ISOs/9.iso", "networks": [{"from": "10aabbccdd", "to": "xenbr0"}]}"#, 400),
        ])
    func refusesMappings(body: String, status: Int) async throws {
        let storage = try await Self.scene()
        let index = await storage.scene.gateway.state.appliedIndex

        let answer = try await storage.scene.send("POST", "/v1/repositories/main/adopt", body)

        #expect(answer.status == status, "\(answer.text)")
        #expect(await storage.scene.gateway.state.appliedIndex == index)
    }

    @Test("a template with a program of the server needs a confirmation, and is not approved")
    func distrustsTemplates() async throws {
        let storage = try await Self.scene()
        for (name, loader) in [("usual", "/usr/bin/pygrub"), ("evil", "/bin/sh")] {
            storage.volumes.add("VirtualDisks/\(name).img", bytes: 1 << 20)
            let disk = "file:/OVS/Repositories/\(Self.identifier)/VirtualDisks/\(name).img,xvda,w"
            storage.volumes.add("Templates/\(name)/vm.cfg", text: "name = '\(name)'; bootloader = '\(loader)'; disk = ['\(disk)']")
        }

        let refused = try await Self.adopt(storage, Self.mapping).objects.filter { $0.confirmation != nil }
        let code = try #require(refused.first?.confirmation)
        _ = try await Self.adopt(storage, #"{"confirm": ["\#(code)"], "# + Self.mapping.dropFirst())

        let templates = try await storage.scene.send("GET", "/v1/templates").document(Page<TemplateDocument>.self).elements
        #expect(templates.map { "\($0.name) \($0.approved)" } == ["evil false", "usual true"])
        #expect(refused.map { "\($0.name ?? "") \($0.status) \($0.notes.joined().contains("/bin/sh"))" } == ["evil left-out true"])
    }
}
