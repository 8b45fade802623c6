package import PoolModel

extension DomainSettings {
    /// The settings that can reach the server itself: its files, programs, devices or networks. Only an administrator may choose them.
    ///
    /// Everything that is not known to be harmless is in this list. The paths of disks are not in it, because the pool compares them with
    /// its released storage.
    package var hostSettings: [HostSetting] { hostSettings(addedTo: nil) }

    /// The same for a new text of a machine: only what differs from its former settings. An administrator has chosen the others before.
    package func hostSettings(addedTo former: DomainSettings?) -> [HostSetting] { Self.limited(allHostSettings(addedTo: former)) }

    /// The same without a limit for the length of the list.
    package func allHostSettings(addedTo former: DomainSettings? = nil) -> [HostSetting] {
        let newDisks = Self.added(disks, to: former?.disks).compactMap { $0.element.hostAccess }
        let newInterfaces = Self.added(interfaces, to: former?.interfaces).compactMap { $0.element.hostAccess("\($0.offset)") }
        let further = Self.added(others, to: former?.others).map { $0.element }.filter { !HarmlessSetting.includes($0) }
        let keys = bootAccess(addedTo: former).map(HostSetting.key)
        return keys + newDisks + newInterfaces + further.map { .key(DisplayText.shortened($0.key)) }
    }

    /// Returns the elements that are not in `former`. Of several equal elements, each one needs its own in `former`.
    private static func added<Element: Hashable>(_ elements: [Element], to former: [Element]?) -> [(offset: Int, element: Element)] {
        var counts = Dictionary((former ?? []).map { ($0, 1) }, uniquingKeysWith: +)
        return elements.enumerated().filter { _, element in
            guard let count = counts[element], count > 0 else { return true }
            counts[element] = count - 1
            return false
        }.map { (offset: $0.offset, element: $0.element) }
    }

    /// The same for one device: the disk with this virtual device, or the interface with this MAC address. `new` is one without.
    package func hostSettings(ofDevice device: String) -> [HostSetting] {
        let disks = disks.filter { $0.virtualDevice == device }.compactMap(\.hostAccess)
        return disks + interfaces.filter { ($0.mac?.description ?? "new") == device }.compactMap { $0.hostAccess(device) }
    }

    /// The values of a setting in the spelling of a vm.cfg, on one line. Nil if the setting has no text of its own.
    package func text(of setting: HostSetting) -> String? {
        let texts: [String] =
            switch setting {
            case .key(let key):
                keyedValues(for: .pool).filter { DisplayText.shortened($0.key) == key }.map {
                    "\($0.key) = \($0.value.canonicalText(for: .pool, indent: nil))"
                }
            case .disk(let device, _): disks.filter { $0.virtualDevice == device }.map { "disk \($0.canonicalText(for: .pool))" }
            case .interface(let number, _):
                interfaces.enumerated().filter { "\($0.offset)" == number }.map { "vif \($0.element.canonicalText)" }
            case .display, .invalidConfiguration, .more: []
            }
        return texts.isEmpty ? nil : texts.joined(separator: "; ")
    }

    private func bootAccess(addedTo former: DomainSettings?) -> [String] {
        var keys: [String] = []
        // With a boot loader, both paths lead into the guest's disk. Without it, the same paths lead into the server.
        // An hvm machine ignores its boot loader.
        let chosen = former?.bootloader != nil && (bootloader != former?.bootloader || domainType != former?.domainType) ? nil : former
        if let kernel, kernel != chosen?.kernel, !XenFile.isKernel(kernel) { keys.append("kernel") }
        if ramdisk != nil, ramdisk != chosen?.ramdisk { keys.append("ramdisk") }
        if let bootloader, bootloader != former?.bootloader, !XenFile.isPygrub(bootloader) { keys.append("bootloader") }
        // QEMU reads further options after a comma, such as a picture from the server's disk.
        if let boot, boot != former?.boot, !boot.utf8.allSatisfy({ "acdn".utf8.contains($0) }) { keys.append("boot") }
        // A core dump fills the server's own disk.
        for event in DomainEvent.allCases where [.coredumpDestroy, .coredumpRestart].contains(actions[event: event]) {
            if actions[event: event] != former?.actions[event: event] { keys.append(event.key) }
        }
        return keys
    }

    /// The number of settings that a refusal lists.
    private static let mostListed = 24

    private static func limited(_ settings: [HostSetting]) -> [HostSetting] {
        guard settings.count > mostListed else { return settings }
        return settings.prefix(mostListed) + [.more(settings.count - mostListed)]
    }
}

extension DiskConfiguration {
    /// The disk with those of its parameters that can reach the server. Nil if there are none.
    fileprivate var hostAccess: HostSetting? {
        var parameters: [String] = []
        if script != nil { parameters.append("script") }
        // An image of another format can name a second file, which QEMU then opens. A guest could write such a name into its own raw disk.
        if format != .raw { parameters.append("format") }
        if let backendDomain, backendDomain != "0", backendDomain != "Domain-0" { parameters.append("backend") }
        if backendType == .standalone { parameters.append("backendtype") }
        if let specification, specification != "xen" { parameters.append("specification") }
        if !DiskSpecificationReader.looksLikeDevice(virtualDevice[...]) { parameters.append("vdev") }
        // QEMU reads further options after a comma, and Xen's scripts split a path at its blanks.
        if !target.utf8.allSatisfy(Self.isPlain) { parameters.append("target") }
        parameters += others.prefix(4).map { DisplayText.shortened($0.key) }
        return parameters.isEmpty ? nil : .disk(virtualDevice, parameters: parameters)
    }

    private static func isPlain(_ byte: UInt8) -> Bool { TextScanner.isWordPart(byte) || "/.-+:@=~".utf8.contains(byte) }
}

extension InterfaceConfiguration {
    /// The emulated cards that QEMU may add. Any other word could be a different device.
    private static let models: Set<String> = ["e1000", "e1000e", "rtl8139", "ne2k_pci", "pcnet", "virtio-net", "virtio-net-pci", "vmxnet3"]

    /// The interface with those of its parameters that can reach the server. Nil if there are none.
    fileprivate func hostAccess(_ name: String) -> HostSetting? {
        var parameters: [String] = []
        if let bridge, !Self.isName(bridge) { parameters.append("bridge") }
        if let model, !Self.models.contains(model) { parameters.append("model") }
        // A Linux bridge takes over the smallest MTU of its ports, also for the server's own traffic.
        for (parameter, isGiven) in [
            ("script", script != nil), ("backend", backendDomain != nil), ("gatewaydev", gatewayDevice != nil),
            ("vifname", interfaceName != nil), ("ip", ip != nil), ("mtu", mtu != nil),
        ] where isGiven { parameters.append(parameter) }
        parameters += others.prefix(4).map { DisplayText.shortened($0.key) }
        return parameters.isEmpty ? nil : .interface(name, parameters: parameters)
    }

    /// Whether `name` can be a network interface of Linux, without characters that a script could misread.
    private static func isName(_ name: String) -> Bool {
        (1...15).contains(name.utf8.count) && name.utf8.first != UInt8(ascii: "-")
            && name.utf8.allSatisfy { TextScanner.isWordPart($0) || "-.".utf8.contains($0) }
    }
}

extension DomainSettings {
    /// The kernel and the ramdisk that somebody has put on the server for this machine. A boot loader finds them in the guest instead.
    package var ownBootFiles: [String] {
        guard bootloader?.isEmpty != false else { return [] }
        return [kernel, ramdisk].compactMap { $0 }.filter { !$0.isEmpty && !XenFile.isKernel($0) }
    }
}

/// The files that Xen installs on a server.
package enum XenFile {
    /// This value of `kernel` boots the guest of the self-test, which each server builds from its own files.
    package static let selfTestKernel: String = "ovm-self-test"

    private static let kernels = [
        "hvmloader", "xen-shim", "pvgrub32.bin", "pvgrub64.bin", "pv-grub-x86_32.gz", "pv-grub-x86_64.gz",
    ]

    /// Debian's package grub-xen-host.
    private static let grubImages = ["i386-xen", "x86_64-xen", "i386-xen_pvh"].map { "/usr/lib/grub-xen/grub-\($0).bin" }

    /// Whether this is one of Xen's own kernels: the firmware of hvm machines, a PV shim, or a boot loader that runs inside the machine.
    static func isKernel(_ path: String) -> Bool {
        path == "hvmloader" || path == selfTestKernel || grubImages.contains(path) || kernels.contains { isInstalled(path, "boot", $0) }
    }

    /// Whether this is Xen's `pygrub`, at its place in any release.
    package static func isPygrub(_ path: String) -> Bool {
        path == "pygrub" || path == "/usr/bin/pygrub" || isInstalled(path, "bin", "pygrub")
    }

    /// Whether `path` is this file in a folder of Xen, such as `/usr/lib/xen-4.20/boot`.
    static func isInstalled(_ path: String, _ folder: String, _ name: String) -> Bool {
        let ending = "/\(folder)/\(name)"
        guard path.utf8.count > ending.utf8.count, path.hasSuffix(ending) else { return false }
        let root = path.dropLast(ending.count)
        if ["/usr/lib/xen", "/usr/lib64/xen", "/usr/libexec/xen"].contains(root) { return true }
        guard let version = root.dropping(prefix: "/usr/lib/xen-") else { return false }
        return !version.isEmpty && version.utf8.allSatisfy { TextScanner.isDigit($0) || $0 == UInt8(ascii: ".") }
    }
}
