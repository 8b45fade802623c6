package import PoolModel

/// Gives read-only images of a machine's disks that show one moment. Backups and exports read them while the guest continues.
package protocol CapturePort: Sendable {
    /// Takes the images. Call it on the machine's server, or on any server that sees the disks if the machine is off.
    ///
    /// The caller must call `end` on the result. The images of an agent that is killed go away by themselves.
    ///
    /// - Throws: an error of the kind `full` if the repository or the server has no room for the guest's changes.
    func capture(_ request: CaptureRequest) async throws(VolumeError) -> any Capture

    /// Whether `qemu-ga` answers in the guest with this UUID on this server. The call ends within 3 s.
    ///
    /// The machine's configuration needs `guest_agent = 1`.
    func pingGuestAgent(of machine: UniqueIdentifier) async -> Bool
}

/// The disks of one machine, and the way to capture them.
package struct CaptureRequest: Hashable, Sendable {
    package enum Disk: Hashable, Sendable {
        case volume(VolumePlace)
        /// The absolute path of a raw file or a block device that is no volume. It is always read completely.
        case path(String)
    }

    package var disks: [Disk]
    /// Whether a domain on this server uses the disks. It may be paused.
    package var isRunning: Bool
    /// The UUID of the machine if `qemu-ga` should freeze its file systems. Without an answer in 10 s, the images are crash-consistent.
    package var freezing: UniqueIdentifier?
    /// Whether the pieces are compared with the base. Otherwise all get a new stamp, and the base stays as it is.
    package var tracksChanges: Bool
    /// The disks whose changes a `WriteRecord` has. They are not compared, and `keepAsBase` deletes their bases.
    package var recorded: [Disk] = []
    /// The released folders and the repositories. A `path` in one of them must lead to a regular file in the same one.
    package var allowedDiskPaths: [String] = []
    /// The job for which the bytes that are read count.
    package var job: TaskID?

    package init(disks: [Disk], isRunning: Bool, freezing: UniqueIdentifier? = nil, tracksChanges: Bool = false) {
        self.disks = disks
        self.isRunning = isRunning
        self.freezing = freezing
        self.tracksChanges = tracksChanges
    }
}

/// The images of one moment.
package protocol Capture: Sendable {
    /// In the order of the request's disks.
    var images: [any CapturedImage] { get }
    /// Whether the guest had frozen its file systems. Otherwise the images of a running machine are crash-consistent.
    var isFrozen: Bool { get }

    /// Ends the capture, also in a cancelled task. Later reads fail, and a second call does nothing.
    func end(_ ending: CaptureEnding) async
}

/// The fate of the images and of the bases at the end of a capture.
package enum CaptureEnding: Hashable, Sendable {
    case release
    /// The images become the bases of the next capture, where the storage can compare. That is right after any backup, to any target.
    case keepAsBase
    /// Deletes the images and the bases, because an audit has failed. The next capture gives all pieces new stamps.
    case discardBase
}

/// One disk at the moment of a capture.
package protocol CapturedImage: Sendable {
    var bytes: Int64 { get }
    /// The size of the sectors that a guest gets from this disk.
    var sectorBytes: Int { get }
    /// One value for each piece of 4 MiB. The last piece may be shorter. 0 means that the piece has only zeros.
    ///
    /// A piece keeps its stamp only while its content stays the same, and no other disk has that stamp. A stamp is a random number below
    /// 2^41, so that no clock can repeat it. It can serve as a file's time in milliseconds.
    var stamps: [Int64] { get }
    var tracking: ChangeTracking { get }
    /// Whether the image is valid only while the machine stays as it was: off, or in the same domain on this server.
    ///
    /// `confirm` fails after a change that this server can see. The server cannot see that another server starts a machine on a
    /// block device. So the caller also discards its result if the pool has started, restarted or migrated the machine meanwhile.
    var dependsOnPlacement: Bool { get }
    /// A path under which the agent's children can open the raw image until the capture ends. It may lead through /proc.
    var path: String { get }

    /// Fills the buffer from `offset`. It blocks, also for the pauses of the server's copies. Many threads may call it at once.
    ///
    /// - Returns: the number of bytes, which is less than the buffer's only at the end of the image.
    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(VolumeError) -> Int

    /// Checks that all bytes that were read so far are those of the moment. Call it after the last read. It blocks.
    ///
    /// The error also explains why a program could not read `path`, for example because the temporary store is full.
    func confirm() throws(VolumeError)
}

/// Whether the stamps of an image come from a comparison with the base. In all other cases a backup reads all data.
package enum ChangeTracking: Hashable, Sendable {
    case compared
    /// There is no base that can be trusted, or the request did not ask for a comparison.
    case noBase
    /// The storage cannot compare images.
    case unsupported
}

/// The Unix sockets at which QEMU serves the channels to `qemu-ga`. Each has the UUID of its domain as its name.
package enum GuestAgentSockets {
    package static let folder = "/run/xen/ovm-guest-agents"
}
