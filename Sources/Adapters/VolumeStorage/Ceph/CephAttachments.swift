import Glibc
import Synchronization

/// The devices of one repository on this server, with their links. Each name has at most one device.
final class CephAttachments: Sendable {
    private let devices: any CephDevices
    private let links: String
    private let isSimulated: Bool
    /// The kernel gives the number of a removed device to the next one. So each change works with a list of its own.
    private let changing = Mutex(())

    init(location: String, _ settings: VolumeStorageSettings) {
        links = "\(settings.devices)/ovm/\(location)"
        isSimulated = settings.simulatesCephDevices
        if settings.simulatesCephDevices {
            devices = SimulatedCephDevices(runFolder: settings.runFolder, location: location)
        } else {
            devices = KernelCephDevices(location: location, system: settings.system)
        }
    }

    func list() throws(StorageStop) -> [CephDevice] { try devices.list() }

    func device(_ name: String) throws(StorageStop) -> CephDevice? { try devices.list().first { $0.name == name } }

    /// The path that the engine opens. Simulated hosts share their links.
    func path(of device: CephDevice) -> String { isSimulated ? device.path : "\(links)/\(device.name)" }

    /// False for a device that Ceph has blocklisted.
    func works(_ device: CephDevice) -> Bool { devices.refresh(device, bytes: nil) }

    /// Keeps a device that works and belongs to this image, and replaces any other.
    func attach(_ name: String, _ image: CephImages.Image, _ client: CephClient) throws(StorageStop) -> CephDevice {
        try changing.withLock { (_) throws(StorageStop) -> CephDevice in
            if let present = try device(name) {
                if present.image == image.id, devices.refresh(present, bytes: image.size) {
                    try link(present)
                    return present
                }
                try requireRemoval(of: present)
            }
            try devices.attach(name, id: image.id, client)
            guard let made = try device(name), made.image == image.id else {
                throw .other("The image \(name) was replaced in Ceph while the server attached it. Try again.")
            }
            try link(made)
            return made
        }
    }

    /// - Parameter isRequired: whether an open device is an error.
    /// - Returns: the device that was removed.
    @discardableResult
    func detach(_ name: String, isRequired: Bool) throws(StorageStop) -> CephDevice? {
        try changing.withLock { (_) throws(StorageStop) -> CephDevice? in
            guard let present = try device(name) else { return nil }
            guard isRequired else { return try remove(present) ? present : nil }
            try requireRemoval(of: present)
            return present
        }
    }

    /// Removes the devices of the images with these ids, unless they are open.
    func detach(images: Set<String>) throws(StorageStop) {
        try changing.withLock { (_) throws(StorageStop) in
            for device in try devices.list() where images.contains(device.image) { _ = try remove(device) }
        }
    }

    /// Must end before the guest goes on. A device can miss Ceph's own notice, and its writes would then change the snapshot too.
    func announceSnapshot(of name: String) throws(StorageStop) {
        guard let present = try device(name), !devices.refresh(present, bytes: nil) else { return }
        try detach(name, isRequired: true)
    }

    /// udev opens a device for a moment after each writer.
    private func requireRemoval(of device: CephDevice) throws(StorageStop) {
        for _ in 0..<100 {
            if try remove(device) { return }
            usleep(100_000)
        }
        throw .other("\(SystemText.thisServer) still uses \(device.path) for \(device.name). Stop its user, then try again.")
    }

    /// The link goes first. Otherwise it could lead to the next disk that gets this number.
    private func remove(_ device: CephDevice) throws(StorageStop) -> Bool {
        try OpenFolder.open(links)?.remove(device.name)
        if try devices.detach(device) { return true }
        try link(device)
        return false
    }

    private func link(_ device: CephDevice) throws(StorageStop) {
        var folder = ""
        for part in links.split(separator: "/") {
            folder += "/\(part)"
            // The agent's umask would hide the folder from QEMU.
            if mkdir(folder, 0o755) == 0 { chmod(folder, 0o755) }
        }
        let draft = "\(links)/.link-\(UInt64.random(in: .min ... .max))"
        guard symlink(device.path, draft) == 0, rename(draft, "\(links)/\(device.name)") == 0 else {
            throw .system("create a link in \(links)", errno)
        }
    }
}
