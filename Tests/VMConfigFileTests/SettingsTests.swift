import Testing
import VMConfigFile

@Suite("The meaning of the keys")
struct SettingsTests {
    @Test(
        "an invalid value is refused with its position",
        arguments: [
            ("memory = 0", "2:10: The key `memory` cannot be 0."), ("memory = -1", "2:10: The key `memory` cannot be -1."),
            ("memory = '12x'", "2:10: The key `memory` cannot be \"12x\"."),
            ("memory = 1000000000000000000000000000000", "2:10: The key `memory` cannot be 1000000000000000000000000000000."),
            ("memory = 1.5", "2:10:"),
            ("memory = [1]", "2:10: The key `memory` cannot be a list."), ("memory = True", "2:10:"),
            ("maxmem = 32", "2:10: The value of `maxmem` (32) is less than `memory` (64)."),
            ("vcpus = 0", "2:9: The key `vcpus` cannot be 0."), ("vcpus = 8193", "2:9:"),
            ("vcpus = 4; maxvcpus = 2", "2:23: The value of `maxvcpus` (2) is less than `vcpus` (4)."),
            ("name = 'a/b'", "2:8: The name \"a/b\" is not valid."), ("name = 'a\\nb'", "2:8:"), ("name = ''", "2:8: The name is empty."),
            ("name = ' a'", "2:8:"),
            ("name = '..'", "2:8:"), ("name = u'a\\u202eb'", "2:8:"), ("name = ['a']", "2:8: The key `name` cannot be a list."),
            ("uuid = 'xyz'", "2:8: The UUID"),
            ("uuid = '0004fb00-0006-0000-a1c3-e7d29b5f4c0'", "2:8:"), ("type = 'xen'", "2:8: The domain type \"xen\" is unknown."),
            ("builder = 'x'", "2:11:"),
            ("on_crash = 'explode'", "2:12: The key `on_crash` cannot be \"explode\". Write one of these: destroy"),
            ("OVM_high_availability = 'maybe'", "2:25:"),
            ("disk = 5", "2:8: The value of `disk` must be a list, not a number."),
            ("disk = [ ['a'] ]", "2:10: Each entry of `disk` must be a string, not a list."),
            ("kernel = [1]", "2:10:"), ("vif = [ 1 ]", "2:9:"),
        ])
    func refused(_ line: String, _ expected: String) {
        let message = refusal("name = 't'; memory = 64\n\(line)")

        #expect(message?.hasPrefix("t.cfg:\(expected)") == true, "\(message ?? "accepted")")
    }

    @Test("only the name is required")
    func needsName() throws {
        let message = refusal("memory = 64\n")
        let alone = try DomainConfigurationText.parse("name = 'a'", file: "t.cfg")

        #expect(message?.hasPrefix("t.cfg:2:1: The key `name` is missing.") == true)
        #expect(alone.settings.memoryMebibytes == 32 && alone.settings.virtualCPUs == 1 && alone.settings.domainType == .paravirtualized)
        #expect(alone.warnings.count == 1)
    }

    @Test("maxmem sets a missing memory, and maxvcpus sets missing vcpus")
    func maximaAlone() throws {
        let settings = try DomainConfigurationText.parse("name = 'a'; maxmem = 512; maxvcpus = 3", file: "t.cfg").settings

        #expect(settings.memoryMebibytes == 512 && settings.maximumMemoryMebibytes == 512 && settings.virtualCPUs == 3)
    }

    @Test("a UUID is converted to lower case with dashes")
    func uuid() throws {
        let settings = try configuration("uuid = '0004FB0000060000A1C3E7D29B5F4C08'").settings

        #expect(settings.uuid == "0004fb00-0006-0000-a1c3-e7d29b5f4c08")
    }

    @Test(
        "type replaces builder",
        arguments: [
            ("builder = 'hvm'", DomainType.hardwareVirtualized), ("builder = 'linux'", .paravirtualized),
            ("type='pvh'; builder='hvm'", .pvh),
        ])
    func domainType(_ line: String, _ expected: DomainType) throws {
        let settings = try configuration(line).settings

        #expect(settings.domainType == expected)
    }

    @Test(
        "cmdline replaces root and extra",
        arguments: [
            ("root = '/dev/a ro'", "root=/dev/a ro"), ("root = '/dev/a'; extra = 'x'", "root=/dev/a x"), ("extra = 'x'", "x"),
            ("cmdline = 'c'; root = 'r'; extra = 'x'", "c"),
        ])
    func commandLine(_ line: String, _ expected: String) throws {
        let settings = try configuration(line).settings

        #expect(settings.commandLine == expected)
    }

    @Test("every event accepts every action, with dashes or underscores")
    func actions() throws {
        for event in DomainEvent.allCases {
            for action in DomainAction.allCases {
                let spelling = String(action.rawValue.map { $0 == "-" ? "_" : $0 })

                let plain = try configuration("\(event.key) = '\(action.rawValue)'").settings.actions
                let old = try configuration("\(event.key) = '\(spelling)'").settings.actions

                #expect(plain[event: event] == action && old == plain)
            }
        }
    }

    @Test(
        "an unusual value that is accepted gets a warning with its position",
        arguments: [
            ("wibble = 1", 2, 1, "The key `wibble` is unknown. Check the spelling."),
            ("dhcp = 'on'", 2, 1, "The key `dhcp` has no effect. Only the old tool xm used it."),
            ("pae = 7", 2, 7, "The key `pae` should be 0 or 1, not 7. Correct the value."),
            ("cpu_weight = 'x'", 2, 14, "The key `cpu_weight` should be a number from 1 to 65535, not \"x\". Correct the value."),
            ("vcpus = 010", 2, 9, "The number \"010\" has a leading zero, so it is octal and means 8."),
            ("vcpus = '010'", 2, 9, "The value of `vcpus` has a leading zero, so it is octal and means 8."),
            ("vnuma = None", 2, 1, "The key `vnuma` is ignored, because its value is None."),
            (
                "pci = [ 'a' 'b' ]", 2, 13,
                "Two strings have no comma between them, so ovm reads them as one string. Add a comma if you meant two."
            ),
            (
                "boot = 'xyz'", 2, 8,
                "The boot order \"xyz\" is not valid. Use only these letters: c (disk), d (CD), n (network), a (floppy)."
            ),
            ("vif = 'bridge=b'", 2, 7, "The value of `vif` has no square brackets. ovm reads it as a list with one element."),
            ("root = 'r'; cmdline = 'c'", 2, 8, "The key `root` is ignored, because `cmdline` replaces it."),
            ("type = 'hvm'; vcpus = 129", 2, 23, "A domain of type hvm can have up to 128 virtual CPUs, not 129. Reduce the number."),
            (
                "on_reboot = 'rename-restart'", 2, 13,
                """
                The pool does not support on_reboot = \"rename-restart\". The pool does a normal restart instead, and does not keep \
                the stopped domain.
                """
            ),
            (
                "on_crash = 'soft-reset'", 2, 12,
                "The pool does not support on_crash = \"soft-reset\". The pool does a normal restart instead."
            ),
            (
                "on_watchdog = 'soft-reset'", 2, 15,
                "The pool does not support on_watchdog = \"soft-reset\". The pool does a normal restart instead."
            ),
            (
                "on_soft_reset = 'soft-reset'", 2, 17,
                """
                The pool does not support on_soft_reset = "soft-reset". \
                The pool follows `on_reboot` after a kexec, and `on_crash` after a panic with kdump.
                """
            ),
            ("name = '12'", 2, 8, "The name 12 is a number. xl will mistake it for a domain ID."),
            (
                "vif = [ 'mac=00:16:3e:00:00:01',\n 'mac=00163e000001' ]", 3, 2,
                "Two network interfaces have the same MAC address, 00:16:3e:00:00:01."
            ),
            (
                "OVM_domain_type = 'xen_hvm'", 2, 19,
                "`OVM_domain_type` is \"xen_hvm\", but this vm.cfg describes a PV guest. For an HVM guest, write type = \"hvm\"."
            ),
        ])
    func warned(_ line: String, _ number: Int, _ column: Int, _ message: String) throws {
        let warnings = try configuration(line).warnings

        #expect(warnings.contains { $0.line == number && $0.column == column && $0.message == message }, "\(warnings)")
    }

    @Test("a known key with a normal value gets no warning")
    func silent() throws {
        let warnings = try configuration(
            """
            cpus = ["2", "3-8,^5"]; cpu_weight = "512"; vnuma = [ ["pnode=0", "size=64"] ]
            serial = ['pty', 'null']; pci = ['01:00.0']; spice = 1; hap = True; rtc_timeoffset = -3600; OVM_description = 'x'
            """
        ).warnings

        #expect(warnings == [])
    }

    @Test("the requirements of a domain come from its settings")
    func requirements() throws {
        let settings = try configuration(
            "vcpus = 2; disk = ['/a,,xvda', '/b,,xvdb,w!', ',hdc:cdrom,r', 'vg/x,,xvdd,r']; vif = ['bridge=b,rate=1MB/s', '']"
        ).settings

        let requirements = settings.requirements

        #expect(requirements.memoryMebibytes == 64 && requirements.virtualCPUs == 2 && requirements.domainType == .paravirtualized)
        #expect(
            requirements.disks == [
                .init(path: "/a", isWritten: true, isShared: false), .init(path: "/b", isWritten: true, isShared: true),
                .init(path: "/dev/vg/x", isWritten: false, isShared: false),
            ])
        #expect(requirements.interfaces == [.init(bridge: "b", kilobitsPerSecond: 8_000), .init(bridge: nil, kilobitsPerSecond: nil)])
    }
}
