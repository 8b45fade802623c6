import PoolModel

extension XenDomainPlan {
    /// The ports of QEMU's xHCI controller.
    private static let usbPorts = 15

    /// Adds the PCI and USB devices of a specification.
    mutating func passDevices(of specification: DomainSpecification) throws(XenRefusal) {
        let devices = specification.devices
        let removal = "Remove the device from `pool_devices` in the vm.cfg (`ovm vm edit \(name)`)."
        for wanted in specification.requirements.devices where !devices.contains(where: { $0.name == wanted }) {
            throw XenRefusal(cause: "The machine cannot get the device \(wanted) on this server.", remedy: removal)
        }
        for device in devices {
            if let fault = fault(of: device) { throw XenRefusal(cause: "\(device.subject) \(fault).", remedy: removal) }
            deviceModel.isRestricted = false
        }
        pciDevices = devices.map(\.address).filter { $0.bus == .pci }
        // As in xl: the memory of a PV guest must leave the addresses of the server's devices free.
        if domainType == .pv, !pciDevices.isEmpty { platform.hostMemoryMap = platform.hostMemoryMap ?? true }
        let usb = devices.filter { $0.address.bus == .usb }
        guard usb.count <= Self.usbPorts else {
            throw XenRefusal(cause: "\(usb[Self.usbPorts].subject) exceeds the limit of \(Self.usbPorts) USB devices.", remedy: removal)
        }
        if !usb.isEmpty { platform.deviceModelArgumentsHVM += Self.arguments(for: usb) }
    }

    private func fault(of device: AssignedDevice) -> String? {
        guard device.address.bus.serves(domainType) else { return "does not work in a \(domainType.rawValue) machine" }
        guard domainType == .hvm else { return nil }
        guard device.allowsRoot else { return "needs a device model that runs as root, and no administrator has allowed that" }
        guard !deviceModel.isRestrictionDemanded else { return "does not work with `dm_restrict = 1` or `device_model_user`" }
        return device.address.bus == .pci && memory.target < memory.maximum ? "does not work with `maxmem` above `memory`" : nil
    }

    /// libxl's own `usbdev` names a device by a number that changes when the device is plugged in again.
    private static func arguments(for devices: [AssignedDevice]) -> [String] {
        var arguments = ["-device", "qemu-xhci,id=ovm-usb,p2=\(usbPorts),p3=\(usbPorts)"]
        for (index, device) in devices.enumerated() {
            let place = device.address.text.split(separator: "-")
            let product = "vendorid=\(device.product.vendor),productid=\(device.product.product)"
            arguments += ["-device", "usb-host,bus=ovm-usb.0,port=\(index + 1),hostbus=\(place[0]),hostport=\(place[1]),\(product)"]
        }
        return arguments
    }
}
