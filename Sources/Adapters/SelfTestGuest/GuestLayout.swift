package import PoolModel
import VMConfigFile

/// The needs of the self-test's guest, and the parts of its disk.
package enum GuestLayout {
    /// The value of `kernel` in the vm.cfg of a pv or pvh machine. The machine needs no `ramdisk` and no `extra`.
    package static let kernel: String = XenFile.selfTestKernel
    package static let memory: Mebibytes = Mebibytes(192)
    /// The only disk that the guest uses. It must begin with zeros, or with the blocks of such a guest.
    package static let device: String = "xvda"
    /// The numbered blocks have this much room at the start of the disk. That is enough for an hour.
    package static let blockMebibytes: Int = 32
    package static let blockBytes: Int = 4_096
    package static let blockLimit: Int = (blockMebibytes << 20) / blockBytes
    /// The time between two blocks.
    package static let interval: Duration = .milliseconds(500)

    /// The size of a disk that has room for `GuestLink.fill` with this size.
    package static func diskSize(filling mebibytes: Int) -> Mebibytes { Mebibytes(blockMebibytes + mebibytes) }
}
