import AgentCore
import PoolModel
import RaftCore
import Testing
import WireFormat

@Suite("The content of a package is the same after decoding")
struct PackageRoundTripTests {
    @Test("with every value of a machine and of an image; so are an export and the change of a template")
    func roundTrips() throws {
        var member = PackageMember(name: "setup.iso", format: .raw, length: 9, size: Mebibytes(1))
        member.isPacked = true
        member.isCD = true
        member.firmware = .uefi
        var machine = PackagedMachine(name: "erp", memory: Mebibytes(512), virtualCPUs: 2)
        machine.size = "small"
        machine.summary = "ä"
        machine.configuration = "name = 'erp'"
        machine.uuid = UniqueIdentifier(high: 1, low: 2)
        machine.firmware = .bios
        machine.system = .windows
        machine.domainType = .pv
        machine.devices = ["xvda", "xvde"]
        machine.interfaces = [.init(network: ""), .init(network: "LAN", address: 0x0050_568A_1007, isUnplugged: true)]
        (machine.disks, machine.drives) = (["a", "a"], ["", "setup.iso"])
        machine.omissions = ImportOmission.Kind.allCases.map { ImportOmission($0, $0.rawValue) }
        let findings = StorageFindings(contents: PackageContents(members: [member], machines: [machine, PackagedMachine(name: "")]))
        let command = PoolCommand.storageReported(TaskID(7), server: ServerID(3), session: SessionNumber(1), attempt: 1, .done(findings))
        var export = ExportRequest(.ova, disks: [], to: .numbered(RepositoryID(1)))
        export.guest = ExportedGuest(uuid: UniqueIdentifier(high: 1, low: 2), system: .windows, networks: ["shop"], domainType: .pv)
        export.guest?.unplugged = [true]
        let needs = MachineRequirements(domainType: .hvm, memory: Mebibytes(64), virtualCPUs: 1, interfaces: [], disks: [])
        let change = TemplateChange(
            name: try #require(TemplateName("erp")), description: "ä",
            configuration: ConfigurationChange(
                basis: 7, configuration: "name = 'erp'", requirements: needs, keepsDomain: false, hostSettings: [.key("bootloader")]))

        for command in [
            command, .machine(.numbered(VirtualMachineID(7)), .export(export)), .template(.numbered(TemplateID(3)), .change(change)),
        ] {
            let entry = PoolEntry(command: command, principal: .server(ServerID(3)), proposedAt: PoolTime(milliseconds: 1))
            let raft = RaftEntry(index: LogIndex(9), term: Term(1), content: .command(entry), size: WirePoolCoding().size(of: entry))
            #expect(try WireEntryCoding().decode(WireEntryCoding().record(raft)) == raft)
        }
    }
}
