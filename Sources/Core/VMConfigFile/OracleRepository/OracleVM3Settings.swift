/// Translates the keys that mean something else on Oracle VM 3 than on the pool's servers. It keeps all other keys.
struct OracleVM3Settings {
    /// Oracle VM Manager writes this weight for its default priority. The pool's other machines and Domain-0 have Xen's default.
    private static let usualWeight = (oracle: 27_500, xen: 256)
    /// Oracle VM Manager writes these keys also when they mean nothing.
    private static let oftenEmpty: Set<String> = [
        "bootargs", "cpu_cap", "expose_host_uuid", "disk_other_config", "vif_other_config", "OVM_description", "OVM_cpu_compat_group",
        "OVM_os_type", "OVM_simple_name", "guest_os_type",
    ]
    private static let displayAccess: Set<String> = ["vnclisten", "vncpasswd", "vncdisplay", "vncunused"]

    private(set) var settings: DomainSettings
    /// The differences that an operator should know.
    private(set) var notes: [String] = []

    init(_ original: DomainSettings) {
        settings = original
        settings.others = original.others.compactMap { translated($0) }
        // The pool shows a description on one line.
        settings.oracle.summary = original.oracle.summary?.split(whereSeparator: \.isNewline).joined(separator: " ")
        let name = settings.name
        if original.others.contains(where: Self.opensDisplay) {
            notes.append("The display of \(name) has no port and no password any more. Open the display with `ovm vm vnc \(name)`.")
        }
        if settings.bootloader?.hasSuffix("xenpvboot") == true {
            settings.bootloader = "pygrub"
            notes.append("\(name) was set up to boot an installer from the network. Now it boots from its disks.")
        }
    }

    private mutating func translated(_ setting: ConfigurationSetting) -> ConfigurationSetting? {
        let (key, name) = (setting.key, settings.name)
        if Self.oftenEmpty.contains(key), ["", "0"].contains(setting.value.flatText) { return nil }
        switch (key, setting.value) {
        case ("cpu_weight", .number(let weight)) where (1...65_535).contains(weight):
            // With Oracle's number, the machine would get a hundred times the share of Domain-0, which serves its disks.
            let scaled = max(1, weight * Self.usualWeight.xen / Self.usualWeight.oracle)
            guard scaled != Self.usualWeight.xen else { return nil }
            notes.append("The `cpu_weight` of \(name) is \(scaled) in place of \(weight), because the usual weight here is 256.")
            return ConfigurationSetting(key: key, value: .number(scaled))
        case ("cpu_cap", _) where !settings.others.contains { $0.key == "cap" }:
            return ConfigurationSetting(key: "cap", value: setting.value)
        case ("cpus", let value) where !value.flatText.isEmpty:
            notes.append("\(name) runs only on the CPUs \(DisplayText.shortened(value.flatText)). Check that your servers have them.")
            return setting
        case ("timer_mode", _) where settings.domainType == .paravirtualized: return nil
        case ("vfb", .list(let screens)):
            let kept = screens.map { Self.parameters(of: $0).filter { !Self.displayAccess.contains($0.key) } }
            return ConfigurationSetting(key: key, value: .list(kept.map { .text($0.map(\.text).joined(separator: ",")) }))
        default:
            // The agent serves each display itself, and Debian's device model does not start with a password.
            return Self.displayAccess.contains(key) ? nil : setting
        }
    }

    /// Whether a key gives the display a password, or an address that other computers can reach.
    private static func opensDisplay(_ setting: ConfigurationSetting) -> Bool {
        let all = setting.key == "vfb" ? parameters(of: setting.value) : [DeviceParameter(key: setting.key, value: setting.value.flatText)]
        return all.contains { parameter in
            guard let value = parameter.value, !value.isEmpty else { return false }
            return parameter.key == "vncpasswd" || parameter.key == "vnclisten" && !value.hasPrefix("127.")
        }
    }

    private static func parameters(of screen: SettingValue) -> [DeviceParameter] {
        screen.flatText.split(separator: ",").map { part in
            let words = part.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map { String($0.trimmed) }
            return DeviceParameter(key: words[0], value: words.dropFirst().first)
        }
    }
}
