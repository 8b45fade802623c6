package import AgentPorts

/// The Linux kernel's counters for the devices that it provides to domains (Xen's back ends in sysfs(5)). Disks that a device model
/// provides are not included.
package struct BackendStatistics: Hashable, Sendable {
    /// The disks of each domain, in the order of their numbers.
    package private(set) var disks: [UInt32: [DiskUsage]] = [:]
    /// The network interfaces of each domain, in the order of their numbers.
    package private(set) var interfaces: [UInt32: [InterfaceUsage]] = [:]

    /// The largest number of devices that are read.
    static let mostDevices = 8_192
    /// The size of a sector in these counters, in bytes. It does not depend on the disk (`blkif.h`).
    private static let sectorBytes: UInt64 = 512

    /// Reads the current counters.
    ///
    /// - Parameters:
    ///   - domains: the domains whose devices are read.
    ///   - system: the folder of sysfs(5).
    package init(of domains: Set<UInt32>, system: String = "/sys") {
        let folder = "\(system)/bus/xen-backend/devices"
        let devices = SystemFile.names(in: folder, limit: Self.mostDevices).compactMap { Device($0) }
        for device in devices.sorted(by: { $0.number < $1.number }) where domains.contains(device.domain) {
            switch device.kind {
            case .disk:
                var disk: DiskUsage = Self.disk(device, in: "\(folder)/\(device.name)/statistics")
                disk.timing = Self.timing(of: "\(folder)/\(device.name)", system: system)
                disks[device.domain, default: []].append(disk)
            case .interface:
                // The interface may have another name than vif1.0.
                guard let name = SystemFile.names(in: "\(folder)/\(device.name)/net", limit: 2).first else { continue }
                let counted = Self.interface("\(device.number)", in: "\(folder)/\(device.name)/net/\(name)/statistics")
                interfaces[device.domain, default: []].append(counted)
                // The emulated card. Guests without a Xen driver use it instead.
                let emulated = "\(system)/class/net/\(name)-emu/statistics"
                guard SystemFile.exists(emulated) else { continue }
                interfaces[device.domain, default: []].append(Self.interface("\(device.number)-emulated", in: emulated))
            }
        }
    }

    private static func disk(_ device: Device, in folder: String) -> DiskUsage {
        func bytes(_ name: String) -> UInt64? {
            number("\(folder)/\(name)").flatMap { sectors in
                let (bytes, isTooLarge) = sectors.multipliedReportingOverflow(by: sectorBytes)
                return isTooLarge ? nil : bytes
            }
        }
        return DiskUsage(
            name: diskName(device.number), readBytes: bytes("rd_sect"), writtenBytes: bytes("wr_sect"),
            reads: number("\(folder)/rd_req"), writes: number("\(folder)/wr_req"))
    }

    /// blkback measures no time. The block device below it does, and `physical_device` has its numbers in hexadecimal.
    private static func timing(of backend: String, system: String) -> DiskTiming? {
        let text: Substring = (SystemFile.text("\(backend)/physical_device") ?? "").prefix { $0 != "\n" }
        let numbers: [UInt32] = text.split(separator: ":").compactMap { UInt32($0, radix: 16) }
        guard numbers.count == 2, let counters = BlockDeviceCounters(number: "\(numbers[0]):\(numbers[1])", system: system) else {
            return nil
        }
        return DiskTiming(
            requests: counters.reads.operations &+ counters.writes.operations &+ counters.discards.operations,
            milliseconds: counters.reads.milliseconds &+ counters.writes.milliseconds &+ counters.discards.milliseconds,
            inFlight: counters.inFlight)
    }

    /// Reads the counters of an interface. The back end sends the data that the guest receives, so both directions are exchanged.
    private static func interface(_ name: String, in folder: String) -> InterfaceUsage {
        var usage: InterfaceUsage = InterfaceUsage(
            name: name, receivedBytes: number("\(folder)/tx_bytes"), sentBytes: number("\(folder)/rx_bytes"),
            receivedPackets: number("\(folder)/tx_packets"), sentPackets: number("\(folder)/rx_packets"))
        if let received: UInt64 = number("\(folder)/tx_dropped"), let sent: UInt64 = number("\(folder)/rx_dropped") {
            usage.droppedPackets = received &+ sent
        }
        return usage
    }

    /// Reads a file that contains one number and nothing else.
    private static func number(_ path: String) -> UInt64? {
        guard var text = SystemFile.text(path) else { return nil }
        if text.utf8.last == UInt8(ascii: "\n") { text.removeLast() }
        return Device.digits(text).flatMap { UInt64($0) }
    }

    /// Returns the guest's name for a disk with this number (Xen's `vbd-interface(7)`): `xvda1`, `hdc` or `sdb`. For other numbers it is
    /// the number itself.
    package static func diskName(_ number: UInt32) -> String {
        func name(_ kind: String, _ disk: UInt32, _ partition: UInt32) -> String {
            "\(kind)\(letters(disk))" + (partition == 0 ? "" : "\(partition)")
        }
        // Disks after the sixteenth use 20 bits for the disk and 8 for the partition.
        if number >> 28 == 1 { return name("xvd", number >> 8 & 0xFFFFF, number & 0xFF) }
        switch number >> 8 {
        case 202: return name("xvd", number >> 4 & 0xF, number & 0xF)
        case 8: return name("sd", number >> 4 & 0xF, number & 0xF)
        case 3: return name("hd", number >> 6 & 3, number & 0x3F)
        case 22: return name("hd", (number >> 6 & 3) + 2, number & 0x3F)
        default: return "\(number)"
        }
    }

    /// Converts a number to letters: a to z, then aa to az, ba and so on.
    private static func letters(_ number: UInt32) -> String {
        let last = String(UnicodeScalar(UInt8(ascii: "a") + UInt8(number % 26)))
        return number < 26 ? last : letters(number / 26 - 1) + last
    }
}

/// A device in the folder of back ends. Its name is for example `vbd-1-51712` or `vif-1-0`.
private struct Device {
    enum Kind { case disk, interface }

    let name: String
    let kind: Kind
    let domain: UInt32
    let number: UInt32

    init?(_ name: String) {
        let parts = name.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 3, let domain = Self.digits(parts[1]).flatMap({ UInt32($0) }),
            let number = Self.digits(parts[2]).flatMap({ UInt32($0) })
        else { return nil }
        switch parts[0] {
        case "vbd": kind = .disk
        case "vif": kind = .interface
        default: return nil
        }
        self.name = name
        self.domain = domain
        self.number = number
    }

    /// Returns the text if it has only digits, otherwise nil. Swift's conversion would also accept a sign.
    static func digits<Text: StringProtocol>(_ text: Text) -> Text? {
        (1...20).contains(text.utf8.count) && text.utf8.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) } ? text : nil
    }
}
