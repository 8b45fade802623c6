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
            "vfb = ['type=vnc']", "bootloader = 'pygrub'\nfirmware = 'bios'",
        ])
    func findsReaders(lines: String) throws { #expect(try readers(lines) == 1) }

    @Test("an ordinary machine has none", arguments: ["type = 'hvm'\nvnc = 1", "type = 'pvh'", "type = 'pv'"])
    func acceptsOrdinary(lines: String) throws { #expect(try readers("\(lines)\ndisk = ['file:/OVS/a,xvda,w']") == 0) }

    @Test("a display has a port only if it has an address on the network", arguments: ["127.0.0.1", "0.0.0.0"])
    func servesDisplay(address: String) throws {
        var plan = try Scene.plan("vnc = 1\nvnclisten = '\(address)'")
        plan.serveDisplay(at: "/run/a")

        #expect((plan.hardware?.display ?? plan.displays.first)?.listen == (address == "0.0.0.0" ? address : "unix:/run/a"))
    }
}
