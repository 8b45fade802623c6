package enum DeviceBus: String, Hashable, Sendable, CaseIterable {
    case pci
    case usb

    /// Whether Xen can pass such a device to a domain of this type.
    package func serves(_ type: DomainType) -> Bool { type == .hvm || self == .pci && type == .pv }
}

/// The place of a device in its server, as sysfs names it: `0000:03:00.0` for PCI, and the port `1-2.4` for USB.
package struct DeviceAddress: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let bus: DeviceBus
    /// Each place has one spelling. It is safe as a part of a path.
    package let text: String

    /// Also reads a PCI address without its domain, or in upper case.
    package init?(_ given: some StringProtocol) {
        guard given.utf8.count <= 32 else { return nil }
        let lower = given.lowercased()
        bus = lower.contains(":" as Character) ? .pci : .usb
        text = bus == .pci && lower.utf8.count == 7 ? "0000:" + lower : lower
        guard bus == .pci ? Self.isFunction(text) : Self.isPort(text) else { return nil }
    }

    package var description: String { text }

    package static func < (left: Self, right: Self) -> Bool { (left.bus.rawValue, left.text) < (right.bus.rawValue, right.text) }

    private static func isFunction(_ text: String) -> Bool {
        let hex = "0123456789abcdef"
        let allowed = [hex, hex, hex, hex, ":", hex, hex, ":", "01", hex, ".", "01234567"]
        return text.utf8.count == allowed.count && zip(allowed, text.utf8).allSatisfy { $0.utf8.contains($1) }
    }

    private static func isPort(_ text: String) -> Bool {
        let halves = text.split(separator: "-" as Character, omittingEmptySubsequences: false)
        guard halves.count == 2 else { return false }
        let numbers = [halves[0]] + halves[1].split(separator: "." as Character, omittingEmptySubsequences: false)
        return numbers.allSatisfy { number in UInt8(number).map { $0 > 0 && String($0) == number } ?? false }
    }
}

/// The vendor and the product of a device, as `lspci -n` and `lsusb` print them: `8086:10d3`. A serial number follows after a slash.
package struct DeviceProduct: Hashable, Sendable, CustomStringConvertible {
    package let vendor: UInt16
    package let product: UInt16
    /// Empty if the server knows none. A device chooses this text, so only 128 visible characters of ASCII are kept.
    package let serial: String

    package init(vendor: UInt16, product: UInt16, serial: String = "") {
        self.vendor = vendor
        self.product = product
        self.serial = String(decoding: serial.utf8.filter { $0 > 0x20 && $0 < 0x7f }.prefix(128), as: UTF8.self)
    }

    package init?(_ text: some StringProtocol) {
        let halves = String(text).split(separator: "/" as Character, maxSplits: 1, omittingEmptySubsequences: false)
        let parts = halves[0].split(separator: ":" as Character, omittingEmptySubsequences: false)
        guard parts.count == 2, let vendor = UInt16(parts[0], radix: 16), let product = UInt16(parts[1], radix: 16) else { return nil }
        self.init(vendor: vendor, product: product, serial: halves.count == 2 ? String(halves[1]) : "")
    }

    package var description: String { "\(Self.digits(vendor)):\(Self.digits(product))\(serial.isEmpty ? "" : "/")\(serial)" }

    private static func digits(_ number: UInt16) -> Substring { String(0x10000 + Int(number), radix: 16).dropFirst() }
}

/// The reason why a server gives a device to no guest. The use by a guest of the pool is no such reason.
package enum DeviceObstacle: String, Hashable, Sendable, CaseIterable {
    case noIOMMU = "no-iommu"
    case noInterruptRemapping = "no-interrupt-remapping"
    case usedByDomain0 = "used-by-domain-0"
    /// One of its disks is idle, but has data that the server may need.
    case hasData = "has-data"
    /// Another function of the same card, or behind the same bridge, cannot be isolated from it.
    case sharedFunction = "shared-function"
    /// Linux has no way to reset it between two guests.
    case noReset = "no-reset"
}

/// A PCI function or a USB device, as its server reports it. Bridges, hubs and the parts of the processor are not reported.
package struct HostDevice: Hashable, Sendable {
    /// The limit of the devices that a server reports.
    package static let limit = 256
    package static let labelBytes = 80

    package let address: DeviceAddress
    package let product: DeviceProduct
    /// For people: its class or its own name. A device chooses that name, so only printable ASCII is kept.
    package let label: String
    package var obstacle: DeviceObstacle?
    /// The PCI function to which a USB device is connected. A guest with that function gets the device too.
    package var controller: DeviceAddress?
    /// Whether its class is that of disks and their controllers.
    package var isStorage = false

    package init(address: DeviceAddress, product: DeviceProduct, label: String, obstacle: DeviceObstacle? = nil) {
        self.address = address
        self.product = product
        self.label = String(decoding: label.utf8.filter { $0 >= 0x20 && $0 < 0x7f }.prefix(Self.labelBytes), as: UTF8.self)
        self.obstacle = obstacle
    }
}

/// A device that a domain gets when it is built. The hypervisor refuses another product at the address, and a device with an obstacle.
package struct AssignedDevice: Hashable, Sendable {
    /// Its name in the pool.
    package let name: String
    package let address: DeviceAddress
    package let product: DeviceProduct
    /// Whether an administrator has allowed a device model that runs as root. An HVM domain needs that.
    package let allowsRoot: Bool

    package init(name: String, address: DeviceAddress, product: DeviceProduct, allowsRoot: Bool) {
        self.name = name
        self.address = address
        self.product = product
        self.allowsRoot = allowsRoot
    }
}
