import PoolModel
import ServerEnvironment

/// Reads the tree of devices in /sys. All paths are relative to that folder.
struct Sysfs {
    /// The folder with `sys`, `proc` and `dev`.
    let root: String

    func path(_ node: String) -> String { "\(root)/sys/\(node)" }
    func has(_ node: String) -> Bool { SystemFile.exists(path(node)) }
    func names(in node: String) -> [String] { SystemFile.names(in: path(node), limit: 65_536) }

    /// The first line of an attribute.
    func text(_ node: String) -> String? { SystemFile.text(path(node)).map { text in String(text.prefix { $0 != "\n" }) } }

    func hexadecimal(_ node: String) -> Int? { text(node).flatMap { Int($0.dropFirst($0.hasPrefix("0x") ? 2 : 0), radix: 16) } }

    /// The parts of the path that a link leads to.
    func target(of link: String) -> [String] { (SystemFile.linkTarget(path(link)) ?? "").split(separator: "/").map { String($0) } }

    /// The PCI and USB devices on the way from the processor to the target of a link, including that target.
    func chain(to link: String) -> [DeviceAddress] { target(of: link).compactMap { DeviceAddress($0) } }
}

extension DeviceAddress {
    /// The link to the device, below /sys.
    var node: String { "bus/\(bus.rawValue)/devices/\(text)" }

    /// The segment, bus, slot and function of a PCI address in 16, 8, 5 and 3 bits, as Xen wants them.
    var sbdf: UInt32 {
        precondition(bus == .pci, "\(text) is no PCI address")
        let numbers: [UInt32] = text.split { $0 == ":" || $0 == "." }.compactMap { UInt32($0, radix: 16) }
        let shifts: [UInt32] = [16, 8, 3, 0]
        var result: UInt32 = 0
        for (number, shift) in zip(numbers, shifts) { result |= number << shift }
        return result
    }
}
