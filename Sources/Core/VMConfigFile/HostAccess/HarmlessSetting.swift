/// The keys without a field in `DomainSettings` that cannot reach the server, and the values for which that is true.
///
/// This is a list of what is allowed. A key of a future version of Xen is refused until somebody has read what it does.
enum HarmlessSetting {
    static func includes(_ setting: ConfigurationSetting) -> Bool {
        let value = setting.value
        return value.isEmpty || isPlatform(setting.key, value) || isScreen(setting.key, value) || isDevice(setting.key, value)
    }

    /// The virtual hardware, without devices.
    private static func isPlatform(_ key: String, _ value: SettingValue) -> Bool {
        switch key {
        case "acpi", "acpi_s3", "acpi_s4", "acpi_laptop_slate", "apic", "pae", "hap", "nx", "hpet", "vpt_align", "localtime",
            "xen_platform_pci", "pvshim":
            value.isNumber(in: 0...1)
        case "nestedhvm", "e820_host", "gfx_passthru", "spice", "nographic": value.isNumber(in: 0...0)
        case "rtc_timeoffset": value.number != nil
        case "mmio_hole": value.isNumber(in: 256...3_840)
        // Placement does not count this memory.
        case "shadow_memory": value.isNumber(in: 0...64)
        // Domain-0 has the weight 256. A machine with more could take its time.
        case "cpu_weight": value.isNumber(in: 1...256)
        case "cap": value.isNumber(in: 0...65_535)
        case "disk_iops", "disk_mib_per_second", "vif_mbit_per_second": true
        case "timer_mode", "tsc_mode":
            value.isNumber(in: 0...3) || value.text?.utf8.allSatisfy { TextScanner.isWordPart($0) } == true
        case "viridian": true
        case "cpuid": value.texts.allSatisfy(onlyHidesFeatures)
        case "cpu_features": true
        case "bios": value.isOne(of: ["rombios", "seabios", "ovmf"])
        case "firmware": value.isOne(of: ["bios", "uefi", "rombios", "seabios", "ovmf", "pvgrub32", "pvgrub64"])
        case "pvshim_path": value.text.map { XenFile.isInstalled($0, "boot", "xen-shim") } ?? false
        // The shim runs inside the machine.
        case "pvshim_cmdline", "pvshim_extra": value.text != nil
        case "ms_vm_genid": value.isOne(of: ["generate", "none"])
        case "device_model_version": value.isOne(of: ["qemu-xen"])
        // Neither xl nor the pool uses these keys of xm. Oracle's files have them.
        case "device_model": value.text.map { XenFile.isInstalled($0, "bin", "qemu-dm") } ?? false
        case "on_xend_start", "on_xend_stop", "cpu_cap", "vncconsole", "vncviewer": true
        default: false
        }
    }

    private static func isDevice(_ key: String, _ value: SettingValue) -> Bool {
        switch key {
        // The hypervisor's adapter asks for an administrator where a root process serves the channel.
        case "guest_agent": value.isNumber(in: 0...1)
        // The pool checks the grant of each name.
        case "pool_devices": true
        case "usb": value.isNumber(in: 0...1)
        case "usbversion": value.isNumber(in: 1...3)
        case "usbdevice": value.texts.allSatisfy { ["tablet", "mouse", "keyboard"].contains($0) }
        // QEMU also accepts a file, a device and a network address here.
        case "serial": value.texts == ["pty"]
        case "hdtype": value.isOne(of: ["ide", "ahci"])
        case "vga": value.isOne(of: ["cirrus", "stdvga", "none"])
        case "stdvga": value.isNumber(in: 0...1)
        case "videoram": value.isNumber(in: 0...128)
        default: false
        }
    }

    private static func isScreen(_ key: String, _ value: SettingValue) -> Bool {
        if key == "vfb" { return value.texts.allSatisfy(isFramebuffer) }
        return value.text.map { isScreenParameter(key, $0) } ?? false
    }

    private static func isFramebuffer(_ text: String) -> Bool {
        // The hypervisor splits the text at characters. Only in ASCII are these the same as bytes.
        guard text.utf8.allSatisfy({ $0 < 0x80 }) else { return false }
        return text.utf8.split(separator: UInt8(ascii: ",")).allSatisfy { part in
            let pair = part.split(separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
            guard let word = pair.first, pair.count == 2, let value = pair.last, !value.isEmpty else { return true }
            let key = String(Substring(word)).filter { $0 != " " }
            return key == "type" ? value.elementsEqual("vnc".utf8) : isScreenParameter(key, String(Substring(value)))
        }
    }

    private static func isScreenParameter(_ key: String, _ value: String) -> Bool {
        switch key {
        case "vnc", "vncunused": value == "0" || value == "1"
        // A window would open on the server's own screen.
        case "sdl", "opengl": value == "0"
        case "vncpasswd": true
        case "vncdisplay": isDisplay(value[...])
        case "vnclisten": isListener(value)
        // QEMU opens any other text as a file.
        case "keymap": (2...5).contains(value.utf8.count) && value.utf8.allSatisfy { isLowercase($0) || $0 == UInt8(ascii: "-") }
        default: false
        }
    }

    /// Whether a VNC display is in the range for users. Higher ones could take a port of the server, such as the agent's.
    private static func isDisplay(_ text: Substring) -> Bool {
        (1...3).contains(text.utf8.count) && text.utf8.allSatisfy(TextScanner.isDigit)
    }

    /// Whether this is the loopback address, alone or with a display. The display is then reached only through the pool.
    private static func isListener(_ text: String) -> Bool {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard let address = parts.first, parts.count <= 2, parts.count == 1 || isDisplay(parts[1]) else { return false }
        return address == "127.0.0.1"
    }

    /// Whether each value of a `cpuid` text removes features or keeps them, in the form of xm (`1:edx=xx0x`) or of libxl (`host,tm=0`).
    private static func onlyHidesFeatures(_ text: String) -> Bool {
        text.utf8.split(whereSeparator: { ",:".utf8.contains($0) }).allSatisfy { part in
            guard let equals = part.firstIndex(of: UInt8(ascii: "=")) else { return true }
            return part[equals...].dropFirst().allSatisfy { "x0ks ".utf8.contains($0) }
        }
    }

    private static func isLowercase(_ byte: UInt8) -> Bool { (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte) }
}

extension SettingValue {
    /// Whether the value is the same as none.
    fileprivate var isEmpty: Bool {
        switch self {
        case .text(let text): text.isEmpty
        case .number: false
        case .list(let elements): elements.allSatisfy(\.isEmpty)
        }
    }

    /// The text of a single value. Nil for a list.
    fileprivate var text: String? { if case .list = self { nil } else { flatText } }

    /// The elements of a list, or a single value as a list.
    fileprivate var texts: [String] { if case .list(let elements) = self { elements.map(\.flatText) } else { [flatText] } }

    fileprivate var number: Int? { text.flatMap { Int($0) } }

    fileprivate func isNumber(in range: ClosedRange<Int>) -> Bool { number.map(range.contains) ?? false }

    fileprivate func isOne(of words: [String]) -> Bool { text.map(words.contains) ?? false }
}
