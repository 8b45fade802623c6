/// The number of a repository: the log index of the command that added it.
@usableFromInline
package struct RepositoryID: Numbered {
    @usableFromInline package let number: UInt64

    package init(_ number: UInt64) { self.number = number }
}

/// The name of a repository, unique in its pool: 1 to 63 of `[A-Za-z0-9._-]`, beginning with a letter or a digit.
package struct RepositoryName: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let text: String

    /// Nil when `text` is outside the bounds above.
    package init?(_ text: String) {
        guard NameRule.accepts(text, longest: 63) else { return nil }
        self.text = text
    }

    package static func < (left: RepositoryName, right: RepositoryName) -> Bool {
        left.text < right.text
    }
    package var description: String { text }
}

/// The kinds of storage that the pool manages. Each one has an engine.
package enum RepositoryKind: String, Hashable, Sendable, CaseIterable {
    /// A folder on XFS, ext4, NFS or another file system.
    case folder
    /// A thin pool of LVM.
    case thinPool = "thin-pool"
    /// A LUN of a SAN, with a thick logical volume for each disk.
    case san
    /// A pool of a Ceph cluster, with an RBD image for each disk.
    case ceph

    /// Whether its volumes are files of any length, below its location. Otherwise they are block devices.
    package var hasFiles: Bool { self == .folder }
    /// Whether several servers can use it at once. Only such storage serves high availability.
    package var isShareable: Bool { self != .thinPool }
    /// Whether a volume has a device only on a server that has activated it.
    package var needsActivation: Bool { self == .san || self == .ceph }
    /// Whether a server needs the `RepositoryLock` to change the list of its volumes.
    package var needsLock: Bool { self == .san }
    /// Whether each volume takes its full size at once.
    package var isThick: Bool { self == .san }

    /// The size that a new volume really gets. LVM rounds up to its extents.
    package func allocation(for size: Mebibytes) -> Mebibytes {
        switch self {
        case .folder, .ceph: size
        case .thinPool, .san: Mebibytes((size.count + 3) / 4 * 4)
        }
    }
}

/// The place of a repository, as a server finds it.
package struct RepositoryPlace: Hashable, Sendable {
    package let kind: RepositoryKind
    /// The absolute path of a folder, `GROUP/POOL` of a thin pool, the WWID of a LUN, or `FSID/POOL` of Ceph.
    /// It is the same on all servers.
    package let location: String
    /// The repository carries this identifier itself: in a marker file, or as a tag of the volume group. So two folders with the same path
    /// are not taken for one.
    package let identity: UniqueIdentifier

    package init(kind: RepositoryKind, location: String, identity: UniqueIdentifier) {
        self.kind = kind
        self.location = location
        self.identity = identity
    }

    /// The path under which a server opens a volume. Virtual machines name it in their configuration.
    ///
    /// - Parameter file: the path within the repository, for example `disks/web01.img`, or the name of a logical volume.
    package func path(of file: String) -> String {
        switch kind {
        case .folder: location == "/" ? "/\(file)" : "\(location)/\(file)"
        case .thinPool: "/dev/\(location.prefix { $0 != "/" })/\(file)"
        case .san, .ceph: "/dev/ovm/\(location)/\(file)"
        }
    }

    /// The folder that has the paths of its volumes and of no others. Nil for a thin pool, which shares that of its group.
    package var volumeFolder: String? { kind.hasFiles ? location : kind.needsActivation ? String(path(of: "").dropLast()) : nil }

    /// Whether a path is below `volumeFolder`.
    package func encloses(_ path: String) -> Bool { volumeFolder.map { StoragePath.isBelow(path, $0) } ?? false }
}

/// A part of the pool's storage that has volumes.
package struct Repository: Hashable, Sendable {
    package let id: RepositoryID
    package var name: RepositoryName
    package var place: RepositoryPlace
    /// The job that prepares the repository. Nil if the repository is ready.
    package var job: TaskID?
    package var changedAt: LogIndex
    /// The limit for the sizes of all its volumes together, in percent of its capacity.
    package var overcommitPercent = PoolLimits.usualOvercommitPercent
    /// The limit for the copies of each server that read or write there, in MiB per second. Nil if there is none.
    package var copyLimit: Int?
    /// Nil if the operator attaches the storage.
    package var source: StorageSource?
    package var lock: RepositoryLock?
    /// The first index that a recovery may have lost, until a server has compared the descriptions with the pool (hazard B21).
    package var recoveredAt: LogIndex?
    /// The machines whose description here is newer than the pool's state, by number. They wait for an operator.
    package var outdatedMachines: [VirtualMachineID] = []
    /// The newest mark that the log has. Nil for local storage, and before the first use.
    package var mark: RepositoryMark?
    /// The machines that have run on an old copy, by number. They go nowhere until an operator has chosen the storage.
    package var strayMachines: [VirtualMachineID] = []

    package var connection: StorageConnection? { source.map { StorageConnection(location: place.location, source: $0) } }
    package var takesDisks: Bool { source?.kind.takesDisks ?? true }

    package var withoutSecrets: Repository {
        var shown = self
        shown.source = source?.withoutSecret
        return shown
    }

    package init(id: RepositoryID, name: RepositoryName, place: RepositoryPlace, job: TaskID? = nil, changedAt: LogIndex? = nil) {
        self.id = id
        self.name = name
        self.place = place
        self.job = job
        self.changedAt = changedAt ?? LogIndex(id.number)
    }
}

/// A new repository.
package struct RepositoryDefinition: Hashable, Sendable {
    package let name: RepositoryName
    /// The identity is new and random. If the storage has one already, the pool takes that.
    package let place: RepositoryPlace
    /// A server that sees the storage. Nil if any server may prepare it.
    package let server: MemberReference?
    /// Whether the storage is taken away from the pool that owns it.
    package let takesOver: Bool
    /// Nil if the operator attaches the storage.
    package var source: StorageSource?

    package init(name: RepositoryName, place: RepositoryPlace, server: MemberReference? = nil, takesOver: Bool = false) {
        self.takesOver = takesOver
        self.name = name
        self.place = place
        self.server = server
    }
}

/// A repository as one server sees it. It is a part of the server's facts.
package struct RepositorySighting: Hashable, Sendable {
    /// The capacity and the free space of storage that reports neither. It refuses no disk, and is never shown.
    package static let assumedSpace = Mebibytes(1 << 30)

    package let identity: UniqueIdentifier
    package let capacity: Mebibytes
    /// The free space, rounded down to a 128th of the capacity. So the facts of a server rarely change.
    package let free: Mebibytes
    /// Whether a volume can be cloned without copying it. The server has tried it.
    package let canClone: Bool
    /// The space that the pool's deleted volumes take, rounded up.
    package let binned: Mebibytes

    package init(identity: UniqueIdentifier, capacity: Mebibytes, free: Mebibytes, canClone: Bool, binned: Mebibytes = .zero) {
        self.binned = binned
        self.identity = identity
        self.capacity = capacity
        self.free = free
        self.canClone = canClone
    }
}

/// The right of one server to change the metadata of a repository. No time limit ends it.
package struct RepositoryLock: Hashable, Sendable {
    package var server: ServerID
    /// A release names this index, so a late one does not end a newer lock.
    package var takenAt: LogIndex
    /// Whether the owner writes only under its lease. Only then can FENCED end the lock.
    package var isGuarded = false

    package init(server: ServerID, takenAt: LogIndex) {
        self.server = server
        self.takenAt = takenAt
    }
}
