import Testing
import VMConfigFile

@Suite("Writing a configuration")
struct RenderingTests {
    private let text = """
        name = "a\\"b"; memory = '64'; vcpus = 2; on_crash = 'preserve'
        disk = [ 'phy:/x,xvda,w!' ]
        vif = [ 'mac=00-16-3E-00-00-01,rate=1MB/s,vlan=7' ]
        wibble = [ 1, 'two', [ ] ]
        OVM_high_availability = True
        """

    @Test("additional warnings are listed in the order of the text, and those above the limit are counted")
    func addsWarnings() throws {
        let configuration = try DomainConfigurationText.parse("name = 'a'; memory = 64\nwibble = 1\nwobble = 2", file: "t.cfg")
        let more = (0..<300).map { ConfigurationWarning(line: 2, column: 1, message: "more \($0)") }

        let few = configuration.adding(Array(more.prefix(1))).warnings
        let many = configuration.adding(more).warnings

        #expect(few.map(\.line) == [2, 2, 3] && few[1].message == "more 0")
        #expect(many.count == 2 + 256 + 1 && many[257].message == "44 more warnings are not listed.")
    }

    @Test("an unused key is reported once: by the parser if it belongs to another program, otherwise by the hypervisor")
    func reportsUnusedKeysOnce() throws {
        let configuration = try DomainConfigurationText.parse(
            "name = 'a'; memory = 64\nvncconsole = 1\nhap = 'maybe'\npci = ['07:00.0']", file: "t.cfg")
        let found = ["vncconsole", "hap", "pci"].enumerated().map { (line: Int, key: String) in
            ConfigurationWarning(line: line + 2, column: 1, message: "Xen ignores \(key).", unusedKey: key)
        }

        let warnings = configuration.adding(found).warnings

        #expect(
            warnings.map(\.message) == [
                "The key `vncconsole` has no effect. Only the old tool xm used it.", "Xen ignores hap.", "Xen ignores pci.",
            ])
    }

    @Test("the canonical text has the keys in the order given and the defaults last; a text for xl has unreadable keys as comments")
    func canonical() throws {
        let configuration = try DomainConfigurationText.parse(text, file: "t.cfg")

        #expect(
            configuration.canonicalText(for: .xl) == """
                name = "a\\"b"
                memory = 64
                vcpus = 2
                on_crash = "preserve"
                disk = [ "format=raw, vdev=xvda, access=rw, target=/x" ]
                vif = [ "mac=00:16:3e:00:00:01,rate=8Mb/s,vlan=7" ]
                wibble = [ 1,
                           "two",
                           [ ] ]
                # OVM_high_availability = 1
                type = "pv"

                """)
        #expect(
            configuration.canonicalText().contains("access=w!") && configuration.canonicalText().contains("\nOVM_high_availability = 1\n"))
    }

    @Test("the summary has one column of labels, and shows no control character")
    func summary() throws {
        let summary = try DomainConfigurationText.parse(text + "\nextra = 'a\\x1b[2Jb'", file: "t.cfg").summaryText()

        #expect(
            summary == """
                name               a"b
                type               pv
                memory             64 MiB
                virtual CPUs       2
                high availability  yes
                command line       a\\u{1b}[2Jb
                on crash           preserve
                disk xvda          /x, raw, shared, read and write
                vif 0              00:16:3e:00:00:01, default bridge, rate 8Mb/s, vlan 7
                wibble             1,two,
                warning: t.cfg:4:1: The key `wibble` is unknown. Check the spelling.

                """)
    }

    @Test(
        "unusual values stay the same after writing and reading",
        arguments: [
            "a = -5; b = 1.5; c = 99999999999999999999; d = None; e = {'x': [1, {'y': 2}]}",
            "a = 'tab\\t nl\\n cr\\r quote\\\" \\\\ \\x7f é'",
            "disk = [ 'vdev=xvda,target=/a,,' ]; vif = [ '', 'flag', 'x=y=z' ]",
            "pae = 'x'; cpus = 3; vfb = 'type=vnc'; hap = True; cap = -1",
            "disk = [ '/a,,xvda,wibble=,active-disk=x' ]; boot = 5; bootloader_args = 7",
        ])
    func oddRoundTrip(_ lines: String) throws {
        let first = try configuration(lines)

        let again = try DomainConfigurationText.parse(first.canonicalText(), file: "t.cfg")

        #expect(again.settings == first.settings)
    }
}
