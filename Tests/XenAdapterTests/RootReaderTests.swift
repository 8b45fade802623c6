import PoolModel
import Testing
import VMConfigFile
import XenAdapter

@Suite("Root processes that read the data of a guest")
struct RootReaderTests {
    private func readers(_ lines: String) throws -> Int {
        XenDomainPlan.rootReaders(of: try DomainConfigurationText.parse("name = 'a'\nmemory = 64\n\(lines)\n", file: "vm.cfg")).count
    }

    @Test(
        "are found in the plan, whichever key causes them",
        arguments: [
            "type = 'hvm'\ndm_restrict = 0", "type = 'hvm'\ndisk = ['file:/OVS/a,xvda,w!']",
            "type = 'hvm'\ndisk = ['vdev=xvda,backendtype=qdisk,target=/OVS/a']", "disk = ['file:/OVS/a,xvda,w!']",
            "disk = ['file:/OVS/a,xvda,w']\nvfb = ['type=vnc']", "disk = ['file:/OVS/a,xvda,w']\nbootloader = 'pygrub'",
            "vfb = ['type=vnc']", "bootloader = 'pygrub'\nfirmware = 'bios'", "type = 'pvh'\nguest_agent = 1",
        ])
    func findsReaders(lines: String) throws { #expect(try readers(lines) == 1) }

    @Test("an ordinary machine has none", arguments: ["type = 'hvm'\nvnc = 1", "type = 'pvh'", "type = 'pv'"])
    func acceptsOrdinary(lines: String) throws { #expect(try readers("\(lines)\ndisk = ['file:/OVS/a,xvda,w']") == 0) }

    @Test("libxl gets each backend, and no empty drive that would need a QEMU of root", arguments: ["pv", "pvh"])
    func namesBackends(type: String) throws {
        let lines =
            "name = 'a'\nmemory = 64\ntype = '\(type)'\ndisk = ['/OVS/a,raw,xvda,w', '/OVS/b,raw,xvdb,r,cdrom', ',raw,xvdc,r,cdrom']\n"
        let plan = try XenDomainPlan(
            try DomainConfigurationText.parse(lines, file: "vm.cfg"), name: "a", uuid: Scene.uuid,
            requirements: MachineRequirements(domainType: type == "pv" ? .pv : .pvh, memory: Mebibytes(64), virtualCPUs: 1), mustBoot: false
        )

        #expect(plan.disks.map(\.device) == ["xvda", "xvdb"] && plan.disks.map(\.backend) == [.phy, .phy])
        #expect(plan.warnings.count { $0.key == "disk" } == 1)
    }

    @Test("an hvm guest has its agent at the second serial port, which the restricted device model serves")
    func servesGuestAgent() throws {
        let lines = "name = 'a'\nmemory = 64\ntype = 'hvm'\nguest_agent = 1\n"
        let uuid = UniqueIdentifier(high: 1, low: 2)
        let plan = try XenDomainPlan(
            try DomainConfigurationText.parse(lines, file: "vm.cfg"), name: "a", uuid: uuid,
            requirements: MachineRequirements(domainType: .hvm, memory: Mebibytes(64), virtualCPUs: 1), mustBoot: false)

        #expect(plan.hardware?.serial == ["null", "unix:/run/xen/ovm-guest-agents/\(uuid),server=on,wait=off"])
        #expect(plan.agentChannel == nil && plan.warnings.isEmpty)
        #expect(try readers("type = 'hvm'\nguest_agent = 1") == 0)
    }

    @Test("a display has a port only if it has an address on the network", arguments: ["127.0.0.1", "0.0.0.0"])
    func servesDisplay(address: String) throws {
        var plan = try Scene.plan("vnc = 1\nvnclisten = '\(address)'")
        plan.serveDisplay(at: "/run/a")

        #expect((plan.hardware?.display ?? plan.displays.first)?.listen == (address == "0.0.0.0" ? address : "unix:/run/a"))
    }
}
