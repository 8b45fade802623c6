package import PoolModel

extension DomainSettings {
    /// The firmware that `firmware` or `bios` chooses. Nil for a pv or pvh machine, which has none.
    package var firmware: Firmware? {
        guard domainType == .hardwareVirtualized else { return nil }
        // `firmware = "bios"` and a path leave the choice to `bios`, as in xl.
        let word = self[other: "firmware"].flatMap { Self.firmwareNames.contains($0.flatText) ? $0 : nil } ?? self[other: "bios"]
        return word == .text("uefi") || word == .text("ovmf") ? .uefi : .bios
    }

    /// The operating system that Oracle's key `guest_os_type` names. Nil if the configuration does not say.
    package var system: GuestSystem? {
        guard let word = oracle.guestOperatingSystem?.lowercased(), word != "default" else { return nil }
        return GuestSystem(rawValue: word) ?? .other
    }

    /// The vm.cfg of a Windows machine from xm or xl names no system, but it has `viridian`.
    package var mayRunWindows: Bool {
        guard domainType == .hardwareVirtualized, system != .linux else { return false }
        return system == .windows || (self[other: "viridian"]?.flatText ?? "0") != "0"
    }

    /// Whether the guest finds a VM generation ID in its ACPI tables.
    package var hasGenerationID: Bool {
        domainType == .hardwareVirtualized && self[other: "ms_vm_genid"] != .text("none") && self[other: "acpi"]?.flatText != "0"
    }

    /// The names of the pool's PCI and USB devices that the machine asks for.
    package var poolDevices: [String] {
        get {
            guard let value = self[other: "pool_devices"] else { return [] }
            if case .list(let names) = value { return names.map(\.flatText) }
            return value.flatText.isEmpty ? [] : [value.flatText]
        }
        set { self[other: "pool_devices"] = newValue.isEmpty ? nil : SettingValue.list(newValue.map { .text($0) }) }
    }

    /// The choice of `cpu_features`. Nil if its value is invalid.
    package var processorMode: ProcessorMode? {
        guard let value = self[other: ProcessorMode.key] else { return .baseline }
        return ProcessorMode(rawValue: value.flatText)
    }

    package mutating func use(features mode: ProcessorMode) {
        guard mode != processorMode else { return }
        self[other: ProcessorMode.key] = mode == .baseline ? nil : SettingValue.text(mode.rawValue)
    }

    /// Chooses the firmware. A pv or pvh machine stays as it is.
    package mutating func use(_ firmware: Firmware) {
        guard let former = self.firmware, former != firmware else { return }
        self[other: "bios"] = nil
        // That file is the former firmware.
        self[other: "bios_path_override"] = nil
        if self[other: "firmware"]?.flatText.contains("/") == true {
            // The path of an administrator's own hvmloader stays.
            if firmware == .uefi { self[other: "bios"] = .text("ovmf") }
        } else {
            self[other: "firmware"] = firmware == .uefi ? .text("uefi") : nil
        }
    }

    /// Names the operating system, and chooses the emulated hardware for it. A change from Windows removes the hardware for Windows.
    package mutating func use(_ system: GuestSystem) {
        let wasWindows = self.system == .windows
        self[other: "guest_os_type"] = nil
        oracle.guestOperatingSystem = system.rawValue
        guard domainType == .hardwareVirtualized else { return }
        if system == .windows {
            addWindowsHardware()
        } else if wasWindows {
            for key in ["viridian", "localtime", "vga", "videoram"] { self[other: key] = nil }
            for index in interfaces.indices where interfaces[index].model == Self.windowsCard { interfaces[index].model = nil }
        }
    }

    /// Gives each interface without a model the card that the operating system needs. Call it after you have added interfaces.
    package mutating func chooseCards() { interfaces = interfaces.map(withCard) }

    /// Returns the interface with the card that the operating system needs, unless it names a model or has no emulated card.
    func withCard(_ interface: InterfaceConfiguration) -> InterfaceConfiguration {
        guard system == .windows, domainType == .hardwareVirtualized, interface.kind != .paravirtualized else { return interface }
        var interface = interface
        interface.model = interface.model ?? Self.windowsCard
        return interface
    }

    private static let firmwareNames = ["uefi", "ovmf", "seabios", "rombios"]
    /// Windows has its own driver for this card. Xen's default is a card with 100 Mbit/s.
    private static let windowsCard = "e1000"
    /// The features of XCP-ng's templates for Windows. `defaults` is the same in libxl 4.17 and 4.20, and lacks the other three.
    private static let windowsEnlightenments = ["defaults", "reference_tsc", "synic", "stimer"]
    /// Enough for 2560 by 1600 pixels.
    private static let windowsVideoMebibytes = 16

    private mutating func addWindowsHardware() {
        // Without the Hyper-V interface, Windows stops with error 0x101 when a virtual CPU has to wait.
        var features: [SettingValue] = []
        if case .list(let chosen)? = self[other: "viridian"] { features = chosen }
        for name in Self.windowsEnlightenments where !features.contains(where: { ["all", name, "!\(name)"].contains($0.flatText) }) {
            features.append(.text(name))
        }
        self[other: "viridian"] = .list(features)
        self[other: "localtime"] = .number(1)
        self[other: "stdvga"] = nil
        self[other: "vga"] = .text("stdvga")
        let video = self[other: "videoram"].flatMap { Int($0.flatText) } ?? 0
        self[other: "videoram"] = .number(max(video, Self.windowsVideoMebibytes))
        // libxl refuses `usbdevice` together with `usbversion`.
        if self[other: "usbdevice"] == nil, self[other: "usbversion"] == nil { self[other: "usbdevice"] = .text("tablet") }
        chooseCards()
    }

    /// The value of a key without a field. A key keeps its place when it gets a new value.
    private subscript(other key: String) -> SettingValue? {
        get { others.last { $0.key == key }?.value }
        set {
            let place = others.firstIndex { $0.key == key } ?? others.count
            others.removeAll { $0.key == key }
            if let newValue { others.insert(ConfigurationSetting(key: key, value: newValue), at: place) }
        }
    }
}
