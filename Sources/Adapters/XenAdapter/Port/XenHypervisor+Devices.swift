import AgentCore
import CXenLight
import Glibc
import PoolModel

// Disks, interfaces and media of running domains.
extension XenHypervisor {
    /// Changes a device. If the change was already made, for example before a restart of the agent, nothing happens.
    func changeDevice(
        _ domain: UInt32, _ operation: DeviceOperation, _ released: ReleasedStorage, _ what: String, _ context: XenContext
    ) throws(XenFailure) {
        switch operation.kind {
        case .attachDisk:
            let isHVM = try XenStore(library).bytes("/libxl/\(domain)/type", longest: 8) == Array("hvm".utf8)
            let plan = try disk(operation, of: isHVM ? .hvm : .pv, released, what)
            if !plan.isLeftOut { try attach(plan, domain, what, context) }
        case .insertMedium, .ejectMedium:
            let plan = try self.disk(operation, of: .hvm, released, what)
            if operation.kind == .insertMedium { try requireFile(plan, what) }
            let disk = LibxlDisk(plan, library: library)
            if operation.kind == .insertMedium { try requireServed(disk, domain, what, context) }
            try context.require(library.libxl.libxl_cdrom_insert(context.handle, domain, disk.pointer, nil), what)
        case .detachDisk: try detachDisk(operation, domain, what, context)
        case .attachInterface: try attach(try interface(operation, what), domain, what, context)
        case .detachInterface: try detachInterface(try interface(operation, what), operation.isForced, domain, what, context)
        }
    }

    private func disk(_ operation: DeviceOperation, of type: PoolModel.DomainType, _ released: ReleasedStorage, _ what: String)
        throws(XenFailure) -> DiskPlan
    {
        do throws(XenRefusal) {
            let plan = try DiskPlan(element: operation.element, type: type)
            try released.check([plan])
            return plan
        } catch {
            throw XenFailure(what, reason: error.message)
        }
    }

    private func interface(_ operation: DeviceOperation, _ what: String) throws(XenFailure) -> InterfacePlan {
        do throws(XenRefusal) { return try InterfacePlan(element: operation.element) } catch {
            throw XenFailure(what, reason: error.message)
        }
    }

    // MARK: Disks

    private func attach(_ plan: DiskPlan, _ domain: UInt32, _ what: String, _ context: XenContext) throws(XenFailure) {
        let disks = try DiskList(of: domain, what, context, library)
        if let present = disks.position(of: plan.device), let list = disks.list {
            guard disks.isOf(plan.path, present), disks.isWritable(present) == plan.isWritable else {
                throw XenFailure(what, reason: "Another disk is already attached as \(plan.device). Choose another device name.")
            }
            // A disk served by qemu has no script.
            guard list[present].backend == LIBXL_DISK_BACKEND_PHY else { return }
            let backend = try backend(of: list + present, domain, what, context)
            if let backend, try isConnected(backend) { return }
            try context.require(library.libxl.libxl_device_disk_safe_remove(context.handle, domain, list + present, nil), what)
        }
        if plan.isServedByDeviceModel, try isRestricted(domain) {
            throw XenFailure(
                what,
                reason: """
                    The device model (QEMU) runs with restricted privileges and cannot open this disk while the guest runs. \
                    Stop the virtual machine, then attach the disk.
                    """)
        }
        // Record the disk before the guest can write to it.
        try DiskRecord(try XenStore(library)).add(plan, to: domain)
        var served = [plan]
        try HotplugScript.serve(&served, what)
        let disk = LibxlDisk(served[0], library: library)
        let code = library.libxl.libxl_device_disk_add(context.handle, domain, disk.pointer, nil)
        guard code != 0 else { return try DiskRecord(try XenStore(library)).addForeignDevices(of: domain) }
        let failure = context.failure(code, what)
        // This number belongs to another device, for example under another spelling of its name.
        guard code != ERROR_DEVICE_EXISTS.rawValue else { throw failure }
        // libxl leaves the device behind if a script fails.
        _ = library.libxl.libxl_device_disk_remove(context.handle, domain, disk.pointer, nil)
        throw failure
    }

    private func detachDisk(
        _ operation: DeviceOperation, _ domain: UInt32, _ what: String, _ context: XenContext
    ) throws(XenFailure) {
        let disks = try DiskList(of: domain, what, context, library)
        if let position = disks.position(of: operation.device), let list = disks.list {
            try DiskRecord(try XenStore(library)).addForeignDevices(of: domain)
            // Both calls ask the guest and give up after 10 s. `remove` then takes the disk anyway. Never use `destroy`, which does not
            // ask. A Linux guest that still reads the partitions of a new disk would then hang for ever.
            let code =
                operation.isForced
                ? library.libxl.libxl_device_disk_remove(context.handle, domain, list + position, nil)
                : library.libxl.libxl_device_disk_safe_remove(context.handle, domain, list + position, nil)
            try context.require(code, what)
        }
        try settleDisk(operation.device, of: domain, what)
    }

    /// Returns the path of a disk's backend in xenstore.
    private func backend(
        of disk: UnsafeMutablePointer<libxl_device_disk>, _ domain: UInt32, _ what: String, _ context: XenContext
    ) throws(XenFailure) -> String? {
        var info = libxl_diskinfo()
        library.libxl.libxl_diskinfo_init(&info)
        defer { library.libxl.libxl_diskinfo_dispose(&info) }
        try context.require(library.libxl.libxl_device_disk_getinfo(context.handle, domain, disk, &info), what)
        return info.backend.map { String(cString: $0) }
    }

    /// The time limit for a script that the agent started before its own restart.
    private static let scriptTimeout = Duration.seconds(5)

    /// Whether Xen's script has connected a device. If the script failed, or the agent was killed before it finished, the device never
    /// connects. The caller then removes the device and attaches it again.
    private func isConnected(_ backend: String) throws(XenFailure) -> Bool {
        let store = try XenStore(library)
        let deadline = ContinuousClock.now + Self.scriptTimeout
        while true {
            let status = store.bytes("\(backend)/hotplug-status", longest: 64) ?? []
            if !status.isEmpty { return status == Array("connected".utf8) }
            guard ContinuousClock.now < deadline else { return false }
            usleep(200_000)
        }
    }

    /// Rejects a drive without a backend in the device model. Its state in xenstore is still the first one.
    ///
    /// QEMU 7.2 in Debian 12 creates no backend for a drive that is empty when the domain starts. Inserting a medium then crashes QEMU with
    /// a null pointer, and the guest would hang for ever. A drive that was emptied later has a backend.
    ///
    /// A restricted device model has no backends, and does not see the change in xenstore that would crash it.
    private func requireServed(_ disk: LibxlDisk, _ domain: UInt32, _ what: String, _ context: XenContext) throws(XenFailure) {
        guard try !isRestricted(domain) else { return }
        guard let backend = try backend(of: disk.pointer, domain, what, context) else { return }
        guard try XenStore(library).number("\(backend)/state") == Self.initialising else { return }
        throw XenFailure(
            what,
            reason: """
                The drive was empty when the virtual machine started. Because of a bug in QEMU, inserting a CD now would crash the \
                machine. Stop the machine, then insert the CD.
                """)
    }

    /// libxl hands QEMU a new medium as a descriptor, and QEMU takes only a regular file in that way. libxl would eject the old one first.
    private func requireFile(_ plan: DiskPlan, _ what: String) throws(XenFailure) {
        guard let path = plan.path, DiskCache.isBlockDevice(path) else { return }
        throw XenFailure(
            what,
            reason: """
                QEMU cannot take a CD from block storage while it runs. Stop the machine (`ovm vm stop`), then insert the CD. Or move \
                the ISO file to a repository in a folder (`ovm disk move`).
                """)
    }

    /// Whether the device model of a domain runs restricted. libxl then stores its user.
    private func isRestricted(_ domain: UInt32) throws(XenFailure) -> Bool {
        try XenStore(library).number("/local/domain/\(domain)/image/device-model-kill-uid") != nil
    }

    /// XenbusStateInitialising (xen/io/xenbus.h).
    private static let initialising = 1

    // MARK: Interfaces

    private func attach(_ plan: InterfacePlan, _ domain: UInt32, _ what: String, _ context: XenContext) throws(XenFailure) {
        let interfaces = try InterfaceList(of: domain, what, context, library)
        let interface = LibxlInterface(plan, library: library)
        if let present = interfaces.position(of: plan.mac), let list = interfaces.list {
            let backend = "/local/domain/\(list[present].backend_domid)/backend/vif/\(domain)/\(list[present].devid)"
            if try isConnected(backend) { return }
            // Use a new number. A guest does not notice the removal of a device if another one gets the same number at once. It would leave
            // the new device closed.
            interface.pointer.pointee.devid = interfaces.nextNumber
            try context.require(library.libxl.libxl_device_nic_remove(context.handle, domain, list + present, nil), what)
        }
        let code = library.libxl.libxl_device_nic_add(context.handle, domain, interface.pointer, nil)
        guard code != 0 else { return }
        let failure = context.failure(code, what)
        guard code != ERROR_DEVICE_EXISTS.rawValue else { throw failure }
        _ = library.libxl.libxl_device_nic_remove(context.handle, domain, interface.pointer, nil)
        throw failure
    }

    private func detachInterface(
        _ plan: InterfacePlan, _ isForced: Bool, _ domain: UInt32, _ what: String, _ context: XenContext
    ) throws(XenFailure) {
        let interfaces = try InterfaceList(of: domain, what, context, library)
        guard let position = interfaces.position(of: plan.mac), let list = interfaces.list else { return }
        let code =
            isForced
            ? library.libxl.libxl_device_nic_destroy(context.handle, domain, list + position, nil)
            : library.libxl.libxl_device_nic_remove(context.handle, domain, list + position, nil)
        try context.require(code, what)
    }
}

private enum DeviceListing {
    /// libxl returns no list for a domain without such devices, and also after an error. An error must not look like a detached device.
    static func requireNone(_ kind: String, of domain: UInt32, _ what: String, _ library: XenLibrary) throws(XenFailure) {
        guard try XenStore(library).names(below: "/libxl/\(domain)/device/\(kind)").isEmpty else {
            throw XenFailure(what, reason: "The list of the machine's devices could not be read. Try again.")
        }
    }
}

/// The disks of a domain in xenstore. libxl owns the memory.
private final class DiskList {
    private let library: XenLibrary
    let list: UnsafeMutablePointer<libxl_device_disk>?
    private let count: Int32

    init(of domain: UInt32, _ what: String, _ context: XenContext, _ library: XenLibrary) throws(XenFailure) {
        self.library = library
        var count: Int32 = 0
        list = library.libxl.libxl_device_disk_list(context.handle, domain, &count)
        self.count = max(0, count)
        if list == nil { try DeviceListing.requireNone("vbd", of: domain, what, library) }
    }

    deinit { library.libxl.libxl_device_disk_list_free(list, count) }

    func position(of device: String) -> Int? {
        guard let list else { return nil }
        return (0..<Int(count)).first { index in list[index].vdev.map { String(cString: $0) } == device }
    }

    /// Whether the disk has this path. libxl treats the text before a colon as a driver name and removes it.
    func isOf(_ path: String?, _ position: Int) -> Bool {
        let seen = list?[position].pdev_path.map { String(cString: $0) } ?? ""
        guard let path else { return seen.isEmpty }
        return seen == path || !seen.isEmpty && path.hasSuffix(":\(seen)")
    }

    func isWritable(_ position: Int) -> Bool { list?[position].readwrite != 0 }
}

/// The interfaces of a domain in xenstore. libxl owns the memory.
private final class InterfaceList {
    private let library: XenLibrary
    let list: UnsafeMutablePointer<libxl_device_nic>?
    private let count: Int32

    init(of domain: UInt32, _ what: String, _ context: XenContext, _ library: XenLibrary) throws(XenFailure) {
        self.library = library
        var count: Int32 = 0
        list = library.libxl.libxl_device_nic_list(context.handle, domain, &count)
        self.count = max(0, count)
        if list == nil { try DeviceListing.requireNone("vif", of: domain, what, library) }
    }

    deinit { library.libxl.libxl_device_nic_list_free(list, count) }

    /// A number that no interface uses.
    var nextNumber: Int32 {
        guard let list else { return 0 }
        return ((0..<Int(count)).map { list[$0].devid }.max() ?? -1) + 1
    }

    func position(of mac: [UInt8]) -> Int? {
        guard let list else { return nil }
        return (0..<Int(count)).first { index in withUnsafeBytes(of: list[index].mac) { Array($0) == mac } }
    }
}

extension DeviceOperation {
    /// The change as the words after "could not".
    var xenWords: String {
        switch kind {
        case .attachDisk: "attach the disk \(device)"
        case .detachDisk: "detach the disk \(device)"
        case .insertMedium: "insert a CD into the drive \(device)"
        case .ejectMedium: "eject the medium from the drive \(device)"
        case .attachInterface: "attach the interface \(device)"
        case .detachInterface: "detach the interface \(device)"
        }
    }
}
