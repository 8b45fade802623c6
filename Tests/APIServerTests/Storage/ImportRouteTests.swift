import APIDocuments
import PoolModel
import PoolStateMachine
import Testing
import VMConfigFile

@testable import APIServer
@testable import MachineDrafts

@Suite("Imports of virtual machines")
struct ImportRouteTests {
    private let storage: StorageScene
    private var scene: Scene { storage.scene }
    private static let uuid = "421fc952-0f3a-712f-a740-1eb1568fe60a"
    private static let mapping = #""networks": [{"from": "VM Network", "to": "shop"}, {"from": "DMZ", "to": "shop"}]"#

    /// ulla is in the group `staff`, which has the network `shop`. She has uploaded an appliance with two sizes.
    init() async throws {
        storage = try await StorageScene()
        try await scene.shareMachines()
        _ = try await scene.send(
            "POST", "/v1/networks", #"{"name": "shop", "kind": "vlan", "vlan": 20, "settings": {"addGroups": ["staff"]}}"#)
        var members = ["boot.vmdk", "data.vmdk", "setup.iso"].map { PackageMember(name: $0, format: .raw, length: 10, size: Mebibytes(40)) }
        (members[0].firmware, members[2].isCD) = (.uefi, true)
        var small = PackagedMachine(name: "ERP #2", memory: Mebibytes(512), virtualCPUs: 1)
        small.size = "small"
        small.summary = "It's \"ours\""
        small.uuid = UniqueIdentifier(Self.uuid)
        small.system = .windows
        small.disks = ["boot.vmdk"]
        small.drives = ["setup.iso"]
        small.omissions = [.init(.accessory, "Floppy")]
        small.interfaces = [.init(network: "VM Network", address: 0x0050_568A_1007), .init(network: "DMZ", isUnplugged: true)]
        var large = small
        large.size = "large"
        large.virtualCPUs = 4
        large.disks = ["boot.vmdk", "data.vmdk"]
        try await storage.make(
            #"{"name": "erp.ova", "kind": "package", "upload": {"bytes": 100}}"#, as: "ulla",
            StorageFindings(size: Mebibytes(1), contents: PackageContents(members: members, machines: [small, large])))
    }

    private func send(_ fields: String..., as account: String = "admin") async throws -> (status: Int, code: String, made: ImportDocument?)
    {
        let body = "{\(([#""package": "erp.ova""#] + fields).joined(separator: ", "))}"
        let answer = try await scene.send("POST", "/v1/imports", body, as: account)
        guard answer.status == 200 else { return (answer.status, try answer.document(ProblemDocument.self).code, nil) }
        return (200, "", try answer.document(ImportDocument.self))
    }

    private func settings(of name: String) async throws -> DomainSettings {
        try ConfigurationEdit.presentSettings(of: try #require(await VirtualMachineName(name).flatMap(scene.gateway.state.machine)))
    }

    @Test("a machine keeps its identity, its hardware and its CD, and a duplicate needs a new identity")
    func imports() async throws {
        let made = try #require(try await send(Self.mapping, #""size": "large""#).made)
        try await storage.end(made.task)
        let duplicate = try await send(Self.mapping, #""name": "twin""#)
        let copy = try await send(Self.mapping, #""name": "twin""#, #""newIdentity": true"#)

        let (machine, twin) = (try await settings(of: "ERP-2"), try await settings(of: "twin"))
        #expect(machine.uuid == Self.uuid && machine.virtualCPUs == 4 && machine.firmware == .uefi && machine.system == .windows)
        #expect(machine.oracle.summary == "It's \"ours\"" && machine.disks.map(\.virtualDevice) == ["xvda", "xvdb", "hdc"])
        #expect(machine.interfaces.first?.mac?.value == 0x0050_568A_1007 && machine.interfaces.map(\.model) == ["e1000", "e1000"])
        #expect(try await storage.show("ERP-2-cd1").path == machine.disks[2].target && made.notes.contains { $0.contains("Floppy") })
        #expect(duplicate.code == Message.uuidTaken.code && copy.status == 200)
        #expect(twin.uuid != Self.uuid && twin.virtualCPUs == 1 && twin.interfaces.first?.mac?.value != 0x0050_568A_1007)
    }

    @Test("a dry run changes nothing, and names each obstacle")
    func triesOut() async throws {
        let before = await scene.gateway.state.appliedIndex

        let unmapped = try #require(try await send(#""dryRun": true"#).made)
        let mapped = try #require(try await send(#""dryRun": true"#, Self.mapping, #""firmware": "bios""#).made)

        #expect(unmapped.blockedReasons.allSatisfy { !$0.text.contains("--") && $0.whole.contains("--map-network") })
        #expect(unmapped.blockedReasons.count == 1 && unmapped.interfaces.map(\.network) == [nil, nil])
        #expect(
            mapped.blockedReasons.isEmpty && mapped.task == nil && mapped.firmware == "bios"
                && mapped.sizes.map(\.name) == ["small", "large"])
        #expect(await scene.gateway.state.appliedIndex == before)
    }

    @Test("a user gets new MAC addresses, and only the networks of the group")
    func limitsUsers() async throws {
        let bridge = try await send(Self.mapping.replacing("shop", with: "xenbr0"), as: "ulla")
        let made = try #require(try await send(Self.mapping, as: "ulla").made)

        #expect(bridge.status == 404 && made.interfaces.map(\.mac) == [nil, nil] && made.uuid == Self.uuid)
        #expect(made.notes.contains { $0.contains("administrator") })
    }

    @Test(
        "a wrong value is refused, and so are networks without a mapping",
        arguments: [
            (#""name": "erp""#, 409), (#""size": "huge""#, 400), (#""firmware": "efi""#, 400), (#""name": "a b""#, 400),
            (#""networks": [{"from": "LAN", "to": "shop"}]"#, 400), (#""networks": [{"from": "DMZ", "to": "shoq"}]"#, 404),
        ])
    func refuses(field: String, status: Int) async throws {
        let before = await scene.gateway.state.appliedIndex

        #expect(try await send(field).status == status)
        #expect(await scene.gateway.state.appliedIndex == before)
    }

    @Test("the package of an administrator is not for everybody")
    func keepsPackagePrivate() async throws {
        let contents = PackageContents(members: [], machines: [PackagedMachine(name: "payroll")])

        let package = try await storage.make(
            #"{"name": "payroll.ova", "kind": "package", "upload": {"bytes": 100}}"#,
            StorageFindings(size: Mebibytes(1), contents: contents))

        #expect(!package.approved)
    }

    @Test("a guest gets no address from the range of its network, because it has its own")
    func keepsAddresses() async throws {
        _ = try await scene.send("POST", "/v1/networks", #"{"name": "lan", "kind": "private", "settings": {"ranges": ["10.0.0.5-9/24"]}}"#)

        let made = try #require(try await send(Self.mapping.replacing("shop", with: "lan")).made)

        let machine = try #require(await VirtualMachineName(made.name).flatMap(scene.gateway.state.machine))
        #expect(
            machine.requirements.interfaces.map(\.settings.addresses.count) == [0, 0] && made.commands.contains { $0.contains("--ip") })
        #expect(!made.notes.contains { $0.contains("`ovm") })
    }

    @Test("an interface that was not connected is unplugged, also behind one that is left out", arguments: [false, true])
    func unplugs(isAlone: Bool) async throws {
        let alone = #""leaveOut": ["interface 0"], "networks": [{"from": "DMZ", "to": "shop"}]"#
        let expected: [Bool] = isAlone ? [true] : [false, true]

        let made = try #require(try await send(isAlone ? alone : Self.mapping).made)

        let machine = try #require(await VirtualMachineName(made.name).flatMap(scene.gateway.state.machine))
        #expect(machine.requirements.interfaces.map(\.settings.isUnplugged) == expected)
    }

    @Test("an unusable part stops a machine and a template until it is named, and a guest from Xen keeps its devices")
    func leavesOut() async throws {
        let members = ["a", "b"].map { PackageMember(name: $0, format: .raw, length: 10, size: Mebibytes(1)) }
        var machine = PackagedMachine(name: "mail", memory: Mebibytes(64), virtualCPUs: 1)
        machine.disks = ["a", "b"]
        machine.devices = ["xvda", "xvde"]
        machine.omissions = [.init(.device, "GPU"), .init(.file, "x")]
        try await storage.make(
            #"{"name": "mail.xva", "kind": "package", "upload": {"bytes": 100}}"#,
            StorageFindings(size: Mebibytes(1), contents: PackageContents(members: members, machines: [machine])))

        var statuses: [Int] = []
        for (path, source) in [("imports", #""package""#), ("templates", #""name": "base", "fromPackage""#)] {
            for names in ["", #""GPU""#, #""gpu", "x""#, #""GPU", "x""#] {
                let answer = try await scene.send("POST", "/v1/\(path)", #"{\#(source): "mail.xva", "leaveOut": [\#(names)]}"#)
                statuses.append(answer.status < 300 ? 200 : Int(answer.status))
            }
        }

        #expect(statuses == [409, 409, 400, 200, 409, 409, 400, 200])
        #expect(try await settings(of: "mail").disks.map(\.virtualDevice) == ["xvda", "xvde"])
    }

    @Test("a package with several machines needs a choice")
    func choosesMachine() async throws {
        let machines = ["web", "db"].map { PackagedMachine(name: $0, memory: Mebibytes(64), virtualCPUs: 1) }
        try await storage.make(
            #"{"name": "two.ova", "kind": "package", "upload": {"bytes": 100}}"#,
            StorageFindings(size: Mebibytes(1), contents: PackageContents(members: [], machines: machines)))

        var statuses: [Int] = []
        for choice in ["", #", "machine": "mail""#, #", "machine": "db""#] {
            statuses.append(Int(try await scene.send("POST", "/v1/imports", #"{"package": "two.ova"\#(choice)}"#).status))
        }

        #expect(try await settings(of: "db").disks.isEmpty && statuses == [409, 400, 200])
    }

    @Test("a template has no identity, and its CD becomes an ISO file")
    func makesTemplate() async throws {
        let answer = try await scene.send("POST", "/v1/templates", #"{"name": "erp", "fromPackage": "erp.ova", \#(Self.mapping)}"#)
        let template = try answer.document(TemplateDocument.self)
        try await storage.end(template.task)

        let settings = try MachineReading.parse(template.configuration ?? "").settings
        #expect(
            settings.uuid == nil && settings.interfaces.map(\.mac) == [nil, nil] && settings.disks.map(\.target.isEmpty) == [false, true])
        #expect(try await storage.show("erp-cd1").kind == "iso" && template.disks.count == 1 && template.notes?.isEmpty == false)
    }
}
