import Glibc
import SelfTestGuest
import SystemBasics

/// The ramdisk of the self-test's guest during the build of one domain. Its file has no name, so no end of the agent leaves it behind.
struct TestGuestBoot {
    private static let folder: String = "/run/xen"

    private let file: FileStream

    /// Puts this server's files into the plan. Nil if the domain boots another kernel.
    init?(serving boot: inout BootPlan) throws(XenRefusal) {
        guard boot.kernel == GuestLayout.kernel, boot.bootloader == nil else { return nil }
        guard boot.ramdisk == nil else {
            throw XenRefusal(cause: "The guest of the self-test has its own ramdisk.", remedy: "Remove `ramdisk` from the vm.cfg.")
        }
        let image: GuestImage
        do throws(GuestImageError) { image = try GuestImage() } catch { throw XenRefusal(cause: error.cause, remedy: error.remedy) }
        let path: String = "\(Self.folder)/ovm-ramdisk-\(UInt64.random(in: 0 ... .max))"
        let ramdisk: FileStream = FileStream(open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600))
        guard ramdisk.descriptor >= 0 else { throw Self.refusal(String(cString: strerror(errno))) }
        unlink(path)
        do throws(FileStream.Failure) { try ramdisk.write(image.ramdisk) } catch {
            ramdisk.close()
            throw Self.refusal(error.reason)
        }
        file = ramdisk
        boot.kernel = image.kernel
        boot.ramdisk = "/proc/\(getpid())/fd/\(ramdisk.descriptor)"
        boot.commandLine = image.commandLine + (boot.commandLine.map { " \($0)" } ?? "")
    }

    func close() { file.close() }

    private static func refusal(_ reason: String) -> XenRefusal {
        XenRefusal(cause: "The server cannot write the guest of the self-test to \(folder) (\(reason)).", remedy: "Free some space there.")
    }
}
