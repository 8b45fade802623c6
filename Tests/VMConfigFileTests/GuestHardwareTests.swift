import PoolModel
import Testing
import VMConfigFile

@Suite("The firmware and the operating system of a guest")
struct GuestHardwareTests {
    private static let head = "name = 'a'\ntype = 'hvm'\nmemory = 512\n"

    private func read(_ text: String) throws -> DomainConfiguration { try DomainConfigurationText.parse(text, file: "vm.cfg") }

    private func edited(_ text: String, _ edit: (inout DomainSettings) -> Void) throws -> DomainConfiguration {
        let configuration = try read(text)
        var settings = configuration.settings
        edit(&settings)
        return try read(try configuration.text(with: settings))
    }

    @Test(
        "`firmware` and `bios` are read as xl reads them, and both firmwares can replace each form",
        arguments: [
            ("", Firmware.bios), ("bios = 'ovmf'", .uefi), ("firmware = 'uefi'", .uefi), ("firmware = 'ovmf'", .uefi),
            ("bios = 'seabios'", .bios), ("bios = 'ovmf'; firmware = 'seabios'", .bios), ("bios = 'ovmf'; firmware = 'bios'", .uefi),
            ("firmware = '/opt/hvmloader'; bios = 'ovmf'", .uefi), ("firmware = '/opt/hvmloader'", .bios),
        ])
    func firmware(lines: String, expected: Firmware) throws {
        #expect(try read(Self.head + lines).settings.firmware == expected)
        for wanted in Firmware.allCases {
            let new = try edited(Self.head + lines) { $0.use(wanted) }
            #expect(new.settings.firmware == wanted && new.text.contains("/opt") == lines.contains("/opt"))
        }
    }

    @Test("a pv machine has no firmware, and keeps its boot loader")
    func paravirtualized() throws {
        let text = "name = 'a'\nfirmware = 'pvgrub64'\n"

        #expect(try read(text).settings.firmware == nil)
        #expect(try edited(text) { $0.use(Firmware.uefi) }.text == text)
    }

    @Test(
        "Oracle's words for the system are read",
        arguments: [("Windows", GuestSystem.windows), ("solaris", .other), ("default", nil), ("", nil)])
    func system(word: String, expected: GuestSystem?) throws {
        let text = Self.head + "guest_os_type = '\(word)'"

        #expect(try read(text).settings.system == expected)
        #expect(try edited(text) { $0.use(GuestSystem.linux) }.settings.system == .linux)
    }

    @Test("Windows gets hardware that users may choose, and Linux loses it again")
    func windows() throws {
        let text = Self.head + "# the shop\nusbdevice = 'tablet'\nvif = ['bridge=a', 'bridge=b,model=e1000e', 'bridge=c,type=vif']\n"

        let windows = try edited(text) { $0.use(GuestSystem.windows) }
        let linux = try edited(windows.text) { $0.use(GuestSystem.linux) }

        #expect(
            windows.settings.others.map { "\($0.key)=\($0.value.flatText)" }
                == ["usbdevice=tablet", "viridian=defaults,reference_tsc,synic,stimer", "localtime=1", "vga=stdvga", "videoram=16"])
        #expect(windows.settings.interfaces.map(\.model) == ["e1000", "e1000e", nil])
        #expect(windows.settings.hostSettings.isEmpty && windows.warnings.isEmpty && linux.text.contains("# the shop\n"))
        #expect(linux.settings.buildsSameDomain(as: try read(text).settings) && linux.settings.system == .linux)
    }

    @Test(
        "Windows gets the timers of Hyper-V, unless its list of features excludes them",
        arguments: [
            ("1", "defaults,reference_tsc,synic,stimer"), ("['all']", "all"),
            ("['hcall_ipi', '!stimer']", "hcall_ipi,!stimer,defaults,reference_tsc,synic"),
        ])
    func enlightenments(given: String, expected: String) throws {
        let windows = try edited(Self.head + "viridian = \(given)\n") { $0.use(GuestSystem.windows) }

        #expect(windows.settings.others.first { $0.key == "viridian" }?.value.flatText == expected)
        #expect(try edited(windows.text) { $0.use(GuestSystem.windows) }.text == windows.text)
    }

    @Test("an interface that is added to a Windows machine gets its card")
    func laterInterface() throws {
        let windows = try edited(Self.head) { $0.use(GuestSystem.windows) }

        let added = try windows.edited(by: .attachInterface("bridge=a"), addresses: [])

        #expect(added.settings.interfaces.map(\.model) == ["e1000"] && added.element.contains("model=e1000"))
    }

    @Test(
        "a removed key loses all its assignments, and the text around them stays",
        arguments: [
            ("bios = 'ovmf'\nvnc = 1\n", "vnc = 1\n"), ("bios = 'ovmf'\r\nvnc = 1\n", "vnc = 1\n"), ("bios = 'ovmf' # why\n", "# why\n"),
            ("bios = 'ovmf'; vnc = 1\n", "vnc = 1\n"), ("vnc = 1; bios = 'ovmf'\nacpi = 1", "vnc = 1; \nacpi = 1"),
            ("bios = 'seabios'\nbios = 'ov'\nbios += 'mf'", ""),
        ])
    func removes(lines: String, rest: String) throws {
        #expect(try edited(Self.head + lines) { $0.use(Firmware.bios) }.text == Self.head + rest)
    }
}
