import CLinuxFiles
import Glibc
import ServerEnvironment

/// The loop devices through which virtual machines use the files of a repository.
///
/// Xen makes such a device when a disk is attached. The device keeps its size when the file becomes larger, so the guest would see the old
/// size until its next start.
enum LoopDevices {
    private static let blockDevices = "/sys/block"

    /// Gives the devices of this server the present size of their files, if these are in the folder `path`.
    ///
    /// Another server may have made the disk larger. So each server calls this whenever it looks at the repository.
    static func grow(below path: String) {
        guard let real = realpath(path, nil) else { return }
        defer { free(real) }
        let folder = String(cString: real) + "/"
        for device in names() {
            // A device can disappear at any moment. The others still count, and the next look repeats this.
            do throws(StorageStop) { try grow(device, ifBelow: folder) } catch { continue }
        }
    }

    /// Puts a loop device with direct I/O on a file. The kernel removes the device with its last user.
    static func attach(_ file: OpenFile) throws(StorageStop) -> OpenFile {
        var code = EBUSY
        // Another program may take a free device first.
        for _ in 0..<20 where code == EBUSY {
            let number = ovm_free_loop_device()
            let descriptor = number < 0 ? -1 : open("/dev/loop\(number)", O_RDWR | O_CLOEXEC)
            guard descriptor >= 0 else { throw .system("open a loop device", errno) }
            let device = OpenFile(descriptor: descriptor, path: "/dev/loop\(number)")
            if ovm_attach_loop_device(descriptor, file.descriptor, GuestBlockDevices.loopMark) == 0 { return device }
            code = errno
            withExtendedLifetime(device) {}
        }
        throw .system("put a loop device on \(file.path)", code)
    }

    private static func names() -> [String] {
        do throws(StorageStop) {
            return try OpenFolder.open(blockDevices)?.names().filter { $0.hasPrefix("loop") } ?? []
        } catch { return [] }
    }

    private static func grow(_ device: String, ifBelow folder: String) throws(StorageStop) {
        // Only a device that is in use has this folder.
        guard let text = try OpenFolder.open("\(blockDevices)/\(device)/loop")?.read("backing_file", limit: 4_096) else { return }
        let file = String(decoding: text.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
        guard file.hasPrefix(folder) else { return }
        var status = stat()
        guard stat(file, &status) == 0 else { return }
        let descriptor = open("/dev/\(device)", O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { throw .system("open /dev/\(device)", errno) }
        let opened = OpenFile(descriptor: descriptor, path: "/dev/\(device)")
        // The kernel announces each call to udev, so it must not be made without need. Devices have whole sectors.
        guard try opened.length() < Int64(status.st_size) / 512 * 512 else { return }
        guard ovm_grow_loop_device(descriptor) == 0 else { throw .system("resize /dev/\(device)", errno) }
    }
}
