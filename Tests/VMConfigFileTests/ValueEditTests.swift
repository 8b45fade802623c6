import Testing
import VMConfigFile

@Suite("New values in a configuration text")
struct ValueEditTests {
    private let text = """
        # The shop
        name = "shop"
        memory = 512  # MiB
        vif = [ "bridge=xenbr0",
                "" ]
        boot = "c"; vcpus = 1
        """

    @Test("a value changes in its own line, and everything else stays")
    func replaces() throws {
        let edited = try DomainConfigurationText.parse(text, file: "vm.cfg").setting([ValueEdit("memory", .number(1_024))])

        #expect(edited == text.replacing("memory = 512  # MiB", with: "memory = 1024  # MiB"))
    }

    @Test("a key that shares its line changes there, and a missing key gets a new line at the end")
    func appends() throws {
        let edits = [ValueEdit("boot", .text("dc")), ValueEdit("on_crash", .text("restart"))]
        let edited = try DomainConfigurationText.parse(text, file: "vm.cfg").setting(edits)
        let again = try DomainConfigurationText.parse(edited, file: "vm.cfg").setting([ValueEdit("boot", .text("n"))])

        #expect(edited == text.replacing("boot = \"c\"", with: "boot = \"dc\"") + "\non_crash = \"restart\"\n")
        #expect(try DomainConfigurationText.parse(edited, file: "").settings.boot == "dc")
        #expect(again == edited.replacing("boot = \"dc\"", with: "boot = \"n\""))
    }

    @Test("the text with the present values keeps the UUID, so generated MAC addresses stay")
    func keepsIdentity() throws {
        let uuid = "0c36bd52-9f2e-4cf2-b9a8-2a4c8d2f7a01"
        let addresses: [UInt64?] = [0x0200_0700_0001, 0x0200_0700_0002]
        var kept = KeptValues(uuid: uuid, memoryMebibytes: 1_024, maximumMemoryMebibytes: 2_048, virtualCPUs: 1, maximumVirtualCPUs: 1)
        kept.addresses = addresses
        let before = try DomainConfigurationText.parse(text, file: "").settings

        let present = try DomainConfigurationText.present(text, with: kept)
        let settings = try DomainConfigurationText.parse(present, file: "").settings

        #expect(settings.uuid == uuid && settings.memoryMebibytes == 1_024 && settings.maximumMemoryMebibytes == 2_048)
        #expect(settings.devices([]).map(\.device) == before.devices(addresses).map(\.device))
        #expect(try DomainConfigurationText.present(present, with: kept) == present)
        #expect(!present.contains("maxvcpus"))
    }

    @Test("the display is switched on and off, also if the text has framebuffers")
    func switchesDisplay() throws {
        func settings(_ line: String) throws -> DomainSettings {
            try DomainConfigurationText.parse("name = 'a'\n\(line)\n", file: "").settings
        }

        #expect(try settings("").displayEdits(isOn: true) == [ValueEdit("vnc", .number(1))])
        #expect(try settings("vnc = 1").displayEdits(isOn: true).isEmpty)
        #expect(try settings("vfb = ['type=vnc']").displayEdits(isOn: true).isEmpty)
        #expect(
            try settings("vfb = ['type=vnc']").displayEdits(isOn: false) == [ValueEdit("vfb", .list([])), ValueEdit("vnc", .number(0))])
    }
}
