package import AgentPorts
import CLinuxFiles
import Glibc
package import PoolModel
import ServerEnvironment

/// The limits of the storage's engines, and the programs that they use.
package struct VolumeStorageSettings: Sendable {
    /// The limit for all copies, uploads and downloads of this server together. Nil if there is none.
    package var copyBytesPerSecond: Int64?
    /// Blocks for the time in which a living server writes several beats, or a mark.
    package var waitForBeats: @Sendable () -> Void = { sleep(5) }
    /// The time that a deleted volume stays in the bin.
    package var binTime: Duration = .seconds(24 * 3_600)
    /// The pool's time, for stamps.
    package var now: @Sendable () -> PoolTime = { PoolTime.ofSystem() }
    /// The pool's time, for each expiry. Nil while a majority of the clocks has not confirmed it. Nothing expires then.
    package var provenNow: @Sendable () -> PoolTime? = { PoolTime.ofSystem() }
    /// The longest time between two parts of an upload.
    package var uploadPause: Duration = .seconds(24 * 3_600)
    /// After so many bytes of an upload, the agent begins to bring them to the disk. A crash of the server costs at most twice as much.
    package var uploadStride: Int64 = 64 << 20
    /// The time for an answer of a file server, if somebody only looks at the storage.
    package var lookTime: Duration = .seconds(3)
    /// The time without any answer to a look, after which a repository is reported as silent.
    package var silenceTime: Duration = .seconds(10)
    package var downloadTime: Duration = .seconds(24 * 3_600)
    /// Whether a download may come from this server itself. Its local services trust everybody who reaches them.
    package var allowsLocalDownloads = false
    /// This server. Its captures on shared storage have this number in their names.
    package var server = ServerID(1)
    /// A private folder that a reboot empties, for keys and lock files.
    package var runFolder = "/run/ovm-storage"
    package var curl = "/usr/bin/curl"
    package var modprobe = "/sbin/modprobe"
    package var nbdClient = "/sbin/nbd-client"
    package var qemuImage = "/usr/bin/qemu-img"
    package var qemuNBD = "/usr/bin/qemu-nbd"
    package var setpriv = "/usr/bin/setpriv"
    package var lvm = "/sbin/lvm"
    /// The folder with the settings of open-iscsi and multipath, and with LVM's copies of its metadata.
    var sanConfiguration = "/etc"
    /// Replaces the device mapper in tests.
    var lunMapper: (any LUNMapper)?
    /// Tests replace the device mapper.
    var thinMapper: any ThinMapper = KernelThinMapper()
    /// Nil if the hypervisor is simulated. Its guests have no devices.
    package var dmsetup: String?
    /// Nil if the hypervisor is simulated.
    package var diskHolds: (any DiskHoldPort)?
    /// The program for `CephProgram`. The link leads to this very program, also after an update has replaced its file.
    var cephClient: String = "/proc/\(getpid())/exe"
    /// A client process of Ceph ends after this time without a call.
    var cephIdleSeconds: Int = 10
    /// Whether FUSE stands in for the kernel's RBD devices.
    package var simulatesCephDevices = false
    package var thinDelta = "/usr/sbin/thin_delta"
    /// The agent's data directory. It has the server's keys, so it must not be in a repository.
    package var dataFolder = "/var/lib/ovm"
    /// A folder of this server, for the stores of temporary snapshots and the stamps of thin volumes.
    package var captureFolder = "/var/lib/ovm/captures"
    /// The folder with the sockets of `qemu-ga`. Nil if the hypervisor is simulated.
    package var guestAgents: String?
    /// The time that a guest gets to freeze its file systems.
    package var freezeTime: Duration = .seconds(10)
    /// A guest would wait too long for the clone of a file with more extents.
    package var mostClonedExtents = 100_000
    /// Returns the file of a saved state. The hypervisor decides where it is.
    package var savedStatePath: @Sendable (SavedStateLocation) -> String = { $0.path(own: "/var/lib/xen/save/ovm") }
    /// The folder of sysfs(5).
    package var system = "/sys"
    /// A connection counts as unreachable if its check takes longer.
    var connectionTime: Duration = .seconds(20)
    /// The folder that is used as `/` for the programs of NFS and SMB.
    var filerPrograms = ""
    /// Whether an open file is on a share, which may have no hard links.
    var isOnSMB: @Sendable (Int32) -> Bool = { ovm_is_on_smb($0) == 1 }
    var mountTable = MountTable()
    var sharedMounts = SharedMounts()
    /// The folder with the devices of volume groups.
    package var devices = "/dev"

    package init() {}
}

extension PoolTime {
    static func ofSystem() -> PoolTime {
        var time: timespec = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return PoolTime(ofFile: Int64(time.tv_sec), milliseconds: Int64(time.tv_nsec) / 1_000_000)
    }
}
