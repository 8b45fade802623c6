import Glibc
import Synchronization

@testable import VolumeStorage

/// Loop devices stand in for the device mapper, on the files of `StandInLVM`. They go with this object.
final class LoopMapper: ThinMapper {
    private let devices = Mutex<[ino_t: OpenFile]>([:])

    var count: Int { devices.withLock { $0.count } }

    func reboot() { devices.withLock { $0 = [:] } }

    func canMap(_ whole: String) -> Bool { exists(whole) }
    func device(over whole: String) -> String? { devices.withLock { $0[status(whole).st_ino]?.path } }
    func unmap(_ whole: String) throws(StorageStop) { devices.withLock { $0[status(whole).st_ino] = nil } }

    func map(_ bytes: Int64, of whole: String, isWritable: Bool) throws(StorageStop) {
        var device: OpenFile? = devices.withLock { $0[status(whole).st_ino] }
        if device == nil { device = try LoopDevices.attach(OpenFile(descriptor: open(whole, O_RDWR | O_CLOEXEC), path: whole)) }
        guard let device else { return }
        // `struct loop_info64`, with LOOP_GET_STATUS64 and LOOP_SET_STATUS64. Its fifth word is `lo_sizelimit`.
        let info = UnsafeMutablePointer<UInt64>.allocate(capacity: 29)
        defer { info.deallocate() }
        guard ioctl(device.descriptor, 0x4C05, UnsafeMutableRawPointer(info)) == 0 else { throw .system("read \(device.path)", errno) }
        info[4] = UInt64(bytes)
        guard ioctl(device.descriptor, 0x4C04, UnsafeMutableRawPointer(info)) == 0 else { throw .system("limit \(device.path)", errno) }
        devices.withLock { $0[status(whole).st_ino] = device }
    }
}
