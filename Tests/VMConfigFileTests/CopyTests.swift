import Testing
import VMConfigFile

@Suite("The settings of a copied domain")
struct CopyTests {
    private func settings(_ text: String) throws -> DomainSettings { try DomainConfigurationText.parse(text, file: "vm.cfg").settings }

    @Test("identifiers, addresses and passwords are left out, and everything else stays")
    func leavesOut() throws {
        let original = try settings(
            """
            name = "a"; memory = 64; type = "hvm"; cpu_weight = 100; OVM_simple_name = "the first"
            uuid = "5ec7e75e-0000-4000-8000-000000000001"; spicepasswd = "secret"
            vif = ["mac=00:16:3e:00:00:01,bridge=xenbr1,vifname=a0,rate=10Mb/s"]; vnc = 1; vncpasswd = "secret"; vncdisplay = 7

            """)

        let copy = original.copied(as: "b")

        let text = copy.canonicalText()

        for word in ["secret", "the first", "5ec7e75e", "00:16:3e", "a0", "vncdisplay"] { #expect(!text.contains(word), "\(word)") }
        #expect(copy.name == "b" && copy.memoryMebibytes == 64 && copy.domainType == .hardwareVirtualized)
        #expect(copy.interfaces.map(\.bridge) == ["xenbr1"] && copy.interfaces.first?.rate != nil)
        #expect(copy.others.map(\.key) == ["cpu_weight", "vnc"] && copy.displayEdits(isOn: true).isEmpty)
        #expect(try settings(text).others == copy.others)
    }

    @Test("a display stays switched on or off", arguments: [("vnc = 0", false), ("vfb = ['type=vnc,vncpasswd=a']", true), ("", false)])
    func display(line: String, isOn: Bool) throws {
        let copy = try settings("name = 'a'\n\(line)\n").copied(as: "b")

        #expect(copy.displayEdits(isOn: true).isEmpty == isOn)
        #expect(copy.others.contains { $0.key == "vnc" } == !line.isEmpty)
        #expect(!copy.canonicalText().contains("passwd"))
    }

    @Test("a free disk has another letter than all emulated and paravirtualised disks")
    func freeDisks() throws {
        let some = try settings("name = 'a'; disk = ['/a,raw,xvda,w', '/b,raw,hdb,w', ',hdc:cdrom,r', '/d,raw,sde1,w']\n")
        let devices = "abcdefghijklmno".map { "'/\($0),raw,xvd\($0),w'" }.joined(separator: ", ")

        #expect(some.freeDisk == "xvdd")
        #expect(try settings("name = 'a'; disk = [\(devices)]\n").freeDisk == nil)
    }

    @Test("a copy does not ask for the named devices of its original")
    func leavesDevices() throws {
        let original = try settings("name = 'a'\npool_devices = ['dongle', 'card']\n")

        #expect(original.poolDevices == ["dongle", "card"])
        #expect(original.copied(as: "b").poolDevices.isEmpty)
    }
}
