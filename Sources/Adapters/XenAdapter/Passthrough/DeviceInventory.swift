package import PoolModel

/// The PCI and USB devices of this server, each with the reason why no guest can get it.
package struct DeviceInventory {
    /// By the first digits of the class code: memory controllers, bridges, system peripherals, SMBus, IPMI, SPI, counters and dummies.
    private static let platformClasses = ["05", "06", "08", "0c05", "0c07", "0c80", "1101", "13"]
    private static let classNames = [
        "01": "Storage controller", "0104": "RAID controller", "0106": "SATA controller", "0107": "SAS controller",
        "0108": "NVMe controller", "02": "Network controller", "03": "Display controller", "04": "Multimedia controller",
        "07": "Communication controller", "0c03": "USB controller", "0c04": "Fibre Channel controller", "10": "Encryption controller",
        "11": "Signal processing controller", "12": "Accelerator",
    ]

    private let sysfs: Sysfs
    private let iommu: IOMMU

    /// - Parameter root: the folder that is used as `/`.
    package init(iommu: IOMMU, root: String = "") {
        sysfs = Sysfs(root: root)
        self.iommu = iommu
    }

    /// Returns the devices, sorted by address. The call blocks while a device is being reset.
    package func read() -> [HostDevice] {
        let used = DeviceUse(sysfs).listed
        let idle = IdleDisks(sysfs).controllers
        func all(in folder: String) -> [HostDevice] {
            sysfs.names(in: folder).compactMap { DeviceAddress($0) }.compactMap { device(at: $0, isUsed: used.contains($0), idle: idle) }
        }
        // Neither bus may push the other one out of the list.
        let devices = Array(all(in: "bus/usb/devices").prefix(HostDevice.limit / 2)) + all(in: "bus/pci/devices")
        return devices.prefix(HostDevice.limit).sorted { $0.address < $1.address }
    }

    /// Returns one device. Unlike `read`, it also looks for programs that have the device open.
    package func examine(_ address: DeviceAddress) -> HostDevice? {
        let use = DeviceUse(sysfs)
        return device(at: address, isUsed: use.listed.contains(address) || use.isOpen(address), idle: IdleDisks(sysfs).controllers)
    }

    private func device(at address: DeviceAddress, isUsed: Bool, idle: Set<DeviceAddress>) -> HostDevice? {
        guard var found = device(at: address, isUsed: isUsed) else { return nil }
        if found.obstacle == nil, idle.contains(address) { found.obstacle = .hasData }
        return found
    }

    private func device(at address: DeviceAddress, isUsed: Bool) -> HostDevice? {
        let node = address.node
        switch address.bus {
        case .usb:
            let isHub = sysfs.hexadecimal("\(node)/bDeviceClass") == 9
            guard !isHub, let product = readProduct(of: address, "\(node)/idVendor", "\(node)/idProduct") else { return nil }
            let label = sysfs.text("\(node)/product") ?? "USB device"
            var found = HostDevice(address: address, product: product, label: label, obstacle: isUsed ? .usedByDomain0 : nil)
            found.controller = sysfs.chain(to: node).last { $0.bus == .pci }
            found.isStorage = sysfs.names(in: node).contains { sysfs.hexadecimal("\(node)/\($0)/bInterfaceClass") == 8 }
            return found
        case .pci:
            guard let code = sysfs.text("\(node)/class")?.dropFirst(2), !Self.platformClasses.contains(where: { code.hasPrefix($0) }),
                let product = readProduct(of: address, "\(node)/vendor", "\(node)/device")
            else { return nil }
            let label = Self.classNames[String(code.prefix(4))] ?? Self.classNames[String(code.prefix(2))] ?? "PCI device"
            var found = HostDevice(address: address, product: product, label: label, obstacle: obstacle(of: address, isUsed: isUsed))
            found.isStorage = code.hasPrefix("01")
            return found
        }
    }

    private func obstacle(of function: DeviceAddress, isUsed: Bool) -> DeviceObstacle? {
        if isUsed || sysfs.text("\(function.node)/boot_vga") == "1" { return .usedByDomain0 }
        if iommu == .missing { return .noIOMMU }
        if iommu == .memoryOnly { return .noInterruptRemapping }
        if PCIIsolation(sysfs).isShared(function) { return .sharedFunction }
        return sysfs.has("\(function.node)/reset") ? nil : .noReset
    }

    private func readProduct(of address: DeviceAddress, _ vendorNode: String, _ productNode: String) -> DeviceProduct? {
        guard let vendor = sysfs.hexadecimal(vendorNode), let product = sysfs.hexadecimal(productNode) else { return nil }
        let serial = SerialNumbers(sysfs).serial(of: address)
        return DeviceProduct(vendor: UInt16(truncatingIfNeeded: vendor), product: UInt16(truncatingIfNeeded: product), serial: serial)
    }
}
