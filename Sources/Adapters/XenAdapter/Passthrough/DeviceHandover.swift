import CXenLight
import Glibc
import PoolModel
import SystemBasics

/// Checks the devices of a domain that is about to be built, takes them from Domain-0, and resets them.
struct DeviceHandover {
    /// udev and the device model of a former domain keep a device open for a moment.
    private static let closing = Duration.seconds(5)
    /// USBDEVFS_RESET of linux/usbdevice_fs.h.
    private static let usbReset: UInt = 0x5514

    private let context: XenContext
    private let what: String
    private let sysfs = Sysfs(root: "")

    /// - Parameter what: the action of a failure.
    init(_ context: XenContext, _ what: String) {
        self.context = context
        self.what = what
    }

    /// No device is touched unless all of them pass the checks.
    func prepare(_ devices: [AssignedDevice], userDiskPaths: [String]) throws(XenFailure) {
        for device in devices {
            try check(device)
            if let path = userDiskPaths.first(where: { DeviceUse(sysfs).controllers(ofFile: $0).contains(device.address) }) {
                throw XenFailure(
                    what, reason: "\(device.subject) has the user disk path \(path). Choose another device (`ovm server devices`).")
            }
            if device.address.bus == .pci { try requireUnassigned(device) }
        }
        let hasWaited: Bool
        do throws(FileFailure) {
            hasWaited = try GuestDiskRules().cover(devices)
        } catch { throw XenFailure(what, reason: error.reason) }
        for device in devices where hasWaited { try check(device) }
        for device in devices {
            if device.address.bus == .pci { try bindToBackend(device) }
            try reset(device)
        }
    }

    private func check(_ device: AssignedDevice) throws(XenFailure) {
        let inventory = DeviceInventory(iommu: try IOMMU.read(context))
        let deadline = ContinuousClock.now + Self.closing
        var found = inventory.examine(device.address)
        while found?.obstacle == .usedByDomain0, ContinuousClock.now < deadline {
            usleep(500_000)
            found = inventory.examine(device.address)
        }
        if let fault = Self.fault(of: found, expecting: device.product) { throw XenFailure(what, reason: "\(device.subject) \(fault)") }
    }

    private static func fault(of found: HostDevice?, expecting product: DeviceProduct) -> String? {
        let search = "Look for its address (`ovm server devices`)."
        let other = "Choose another device (`ovm server devices`)."
        guard let found else { return "is missing. \(search)" }
        guard found.product == product else { return "should be \(product), but is \(found.product). \(search)" }
        guard let obstacle = found.obstacle else { return nil }
        switch obstacle {
        case .noIOMMU: return "needs an IOMMU. Switch VT-d or AMD-Vi on in the server's firmware."
        case .noInterruptRemapping: return "needs interrupt remapping. Switch it on in the server's firmware, and reboot the server."
        case .hasData: return "has a disk whose data the server may need. Look at it with `lsblk -f` on the server."
        case .usedByDomain0: return "is in use by Domain-0. Find its user with `lsblk`, `ip link` and `ls -l /proc/*/fd` on the server."
        case .sharedFunction: return "cannot be isolated from another PCI function. \(other)"
        case .noReset: return "cannot be reset between two guests. \(other)"
        }
    }

    /// An unmanaged domain has no claim. libxl would refuse its device too, but only after the reset.
    private func requireUnassigned(_ device: AssignedDevice) throws(XenFailure) {
        let store = try XenStore(context.library)
        let name = device.address.text.split { $0 == ":" || $0 == "." }.joined(separator: "-")
        let path = "/libxl/pci/\(name)/domid"
        guard let owner = store.number(path) else { return }
        guard context.library.libxl.libxl_domain_info(context.handle, nil, UInt32(clamping: owner)) == ERROR_DOMAIN_NOTFOUND.rawValue else {
            throw XenFailure(what, reason: device.takenSentences)
        }
        // An interrupted build leaves this node, and libxl would refuse the device until the next boot.
        store.remove(path)
    }

    private func bindToBackend(_ device: AssignedDevice) throws(XenFailure) {
        if !sysfs.has("bus/pci/drivers/pciback") {
            _ = ChildProgram(path: "/sbin/modprobe", arguments: ["xen-pciback"]).run(check: {}, onOutput: { _ in })
        }
        var function = context.library.function(at: device.address)
        // libxl notes the former driver, for `xl pci-assignable-remove -r`.
        try context.require(context.library.libxl.libxl_device_pci_assignable_add(context.handle, &function, 1), what)
    }

    /// libxl resets a PCI device too, but ignores a failure.
    private func reset(_ device: AssignedDevice) throws(XenFailure) {
        let node = device.address.node
        let isPCI = device.address.bus == .pci
        let descriptor = open(isPCI ? sysfs.path("\(node)/reset") : usbFile(of: node), O_WRONLY | O_CLOEXEC)
        defer { if descriptor >= 0 { close(descriptor) } }
        if descriptor >= 0, isPCI ? write(descriptor, "1", 1) == 1 : ioctl(descriptor, Self.usbReset) == 0 { return }
        let message = String(cString: strerror(errno))
        throw XenFailure(what, reason: "\(device.subject) could not be reset: \(message). Read `dmesg` on the server.")
    }

    private func usbFile(of node: String) -> String {
        let numbers = ["busnum", "devnum"].map { name in "00\(sysfs.text("\(node)/\(name)") ?? "")".suffix(3) }
        return "/dev/bus/usb/\(numbers[0])/\(numbers[1])"
    }
}

extension XenLibrary {
    /// The result owns no memory.
    func function(at address: DeviceAddress) -> libxl_device_pci {
        var function = libxl_device_pci()
        libxl.libxl_device_pci_init(&function)
        let number = address.sbdf
        function.domain = Int32(number >> 16)
        function.bus = UInt8((number >> 8) & 0xff)
        function.dev = UInt8((number >> 3) & 0x1f)
        function.func = UInt8(number & 7)
        return function
    }
}
