extension DomainSettings {
    /// The settings for a copy of the domain that can run beside it: without its identifier, MAC addresses, passwords and named devices.
    ///
    /// The display keeps only that it exists. Its number would be taken, and without its password nobody else may reach its address.
    package func copied(as name: String) -> DomainSettings {
        var copy = self
        copy.name = name
        copy.uuid = nil
        copy.oracle.simpleName = nil
        copy.poolDevices = []
        for index in copy.interfaces.indices {
            copy.interfaces[index].mac = nil
            copy.interfaces[index].interfaceName = nil
        }
        copy.others.removeAll { setting in
            Self.displayKeys.contains(setting.key) || setting.key.lowercased().contains("passw")
        }
        // An hvm machine without this key would get a display.
        let isOff = others.contains { $0.key == "vnc" && $0.value == .number(0) }
        let isOn = displayEdits(isOn: true).isEmpty
        if isOn || isOff { copy.others.append(ConfigurationSetting(key: "vnc", value: .number(isOn ? 1 : 0))) }
        return copy
    }

    /// Removes all further keys that can reach the server, such as `pci` and `channel`. A copy must not take the devices of its original.
    package mutating func removeDevicesOfServer() { others.removeAll { !HarmlessSetting.includes($0) } }

    private static let displayKeys: Set<String> = ["vfb", "vnc", "vnclisten", "vncdisplay", "vncunused", "vncpasswd", "sdl", "opengl"]

    /// A virtual device for another disk, such as `xvdb`. An emulated disk and a paravirtualised one with the same letter would be the same
    /// for the guest.
    package var freeDisk: String? {
        let taken = Set(disks.compactMap { Self.letter(of: $0.virtualDevice) })
        return "abcdefghijklmno".first { !taken.contains($0) }.map { "xvd\($0)" }
    }

    private static func letter(of device: String) -> Character? {
        ["xvd", "hd", "sd"].first(where: device.hasPrefix).flatMap { device.dropFirst($0.count).first }
    }
}
