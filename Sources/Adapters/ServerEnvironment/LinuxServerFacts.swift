import Glibc
package import PoolModel

/// The Linux kernel's facts about this computer. Domain-0 of Xen sees only its own memory and virtual CPUs, but the real network cards.
package struct LinuxServerFacts: Hashable, Sendable {
    /// The value MemTotal of /proc/meminfo, rounded down.
    package let memory: Mebibytes
    /// The number of online CPUs.
    package let processors: Int
    /// The physical network cards. If the speed is unknown, for example without a link, it is assumed to be 1 Gb/s.
    package let cards: [NetworkInterfaceCard]
    package let bridges: [NetworkBridge]

    /// The assumed speed of a card with unknown speed.
    package static let presumedSpeed = KilobitsPerSecond(1_000_000)
    /// The largest number of interfaces that are read.
    static let mostInterfaces = 1_024

    /// Reads the current values.
    ///
    /// - Parameters:
    ///   - processes: the folder of proc(5).
    ///   - system: the folder of sysfs(5).
    /// - Throws: ``EnvironmentError/refused(operation:path:reason:)`` if the memory cannot be read.
    package init(processes: String = "/proc", system: String = "/sys") throws(EnvironmentError) {
        memory = try Self.memory(in: "\(processes)/meminfo")
        processors = max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN)))
        let folder = "\(system)/class/net"
        let interfaces = SystemFile.names(in: folder, limit: Self.mostInterfaces)
        // Virtual functions (SR-IOV) count as cards, and there can be hundreds of them.
        let physical = interfaces.filter { Self.isCard("\(folder)/\($0)") }.prefix(PoolLimits.cards)
        cards = physical.map { NetworkInterfaceCard(name: $0, speed: Self.speed(of: "\(folder)/\($0)")) }
        bridges = interfaces.filter { SystemFile.exists("\(folder)/\($0)/bridge") }.map { bridge in
            let ports = SystemFile.names(in: "\(folder)/\(bridge)/brif", limit: Self.mostInterfaces)
            // The interfaces of virtual machines are ports of the bridge too, but they are no cards.
            return NetworkBridge(name: bridge, cards: ports.filter(physical.contains))
        }
    }

    /// Whether an interface is a physical card. The server's end of a virtual machine's interface (`vif1.0`) has a device too, but on the
    /// bus of Xen's back ends.
    private static func isCard(_ interface: String) -> Bool {
        SystemFile.exists("\(interface)/device")
            && SystemFile.linkTarget("\(interface)/device/subsystem")?.split(separator: "/").last != "xen-backend"
    }

    private static func memory(in path: String) throws(EnvironmentError) -> Mebibytes {
        let line = SystemFile.text(path)?.split(separator: "\n").first { $0.hasPrefix("MemTotal:") }
        let words = line?.split(separator: " ") ?? []
        guard words.count == 3, words[2] == "kB", let kibibytes = Int(words[1]), kibibytes >= 0 else {
            throw .refused(operation: "read the memory size from", path: path, reason: "it has no line MemTotal in kB")
        }
        return Mebibytes(kibibytes / 1_024)
    }

    private static func speed(of interface: String) -> KilobitsPerSecond {
        // The value is in Mb/s. If the speed is unknown, the value is -1 or the read fails.
        let text = SystemFile.text("\(interface)/speed")?.split(whereSeparator: \.isWhitespace).first
        guard let megabits = text.flatMap({ Int($0) }), (1...1_000_000_000).contains(megabits) else { return presumedSpeed }
        return KilobitsPerSecond(megabits * 1_000)
    }
}

/// Identifies one boot of the computer.
package enum BootIdentifier {
    /// Reads the kernel's random identifier. It changes at each boot (random(4)).
    package static func read(path: String = "/proc/sys/kernel/random/boot_id") throws(EnvironmentError) -> UniqueIdentifier {
        guard let text = SystemFile.text(path), let boot = UniqueIdentifier(text.prefix { !$0.isWhitespace }) else {
            throw .refused(operation: "read the boot identifier from", path: path, reason: "the file is unreadable or contains no UUID")
        }
        return boot
    }
}

/// Identifies the computer itself.
package enum HardwareIdentifier {
    /// Reads the SMBIOS UUID (System Information, type 1). The kernel shows it only to root.
    ///
    /// - Returns: nil if it cannot be read, or if the firmware has none. Then all bits are clear or all bits are set (SMBIOS reference
    ///   specification 7.2.1).
    package static func read(path: String = "/sys/class/dmi/id/product_uuid") -> UniqueIdentifier? {
        guard let text = SystemFile.text(path), let found = UniqueIdentifier(text.prefix { !$0.isWhitespace }) else { return nil }
        let isAbsent = (found.high == 0 && found.low == 0) || (found.high == .max && found.low == .max)
        return isAbsent ? nil : found
    }
}
