/// An export, a share, a LUN or a pool of Ceph, as one server finds it.
package struct StorageOffer: Hashable, Sendable {
    /// See `StorageSource.description`.
    package var address: String
    /// The location that its repository would have. Only a trial finds it.
    package var location: String
    package var content: StorageContent
    /// The foreign signature, the other pool, or the model of a LUN.
    package var detail: String
    package var capacity: Mebibytes?
    /// The working paths to a LUN.
    package var paths: Int
    /// The newest version of NFS that works.
    package var version: String
    package var caveats: [StorageCaveat]

    package init(
        address: String, location: String = "", content: StorageContent = .unknown, detail: String = "", capacity: Mebibytes? = nil,
        paths: Int = 0, version: String = "", caveats: [StorageCaveat] = []
    ) {
        self.address = address
        self.location = location
        self.content = content
        self.detail = detail
        self.capacity = capacity
        self.paths = paths
        self.version = version
        self.caveats = caveats
    }
}

/// The content of storage before it is added.
package enum StorageContent: String, Hashable, Sendable, CaseIterable {
    case unknown
    /// It can become a new repository. A folder or a pool of Ceph may have other files, which stay.
    case free
    case thisPool = "this-pool"
    case otherPool = "other-pool"
    /// A LUN with a signature that no pool has written, or one that the server uses.
    case foreign
}

/// Something that will be slow or risky on storage.
package enum StorageCaveat: String, Hashable, Sendable, CaseIterable {
    /// Snapshots and clones are full copies.
    case fullCopies = "full-copies"
    /// Each backup reads the whole disk.
    case fullReads = "full-reads"
    case noDisks = "no-disks"
    case onePath = "one-path"
    /// Ceph acknowledges a write that has only one copy (`min_size` 1).
    case oneCopy = "one-copy"
    /// Ceph has no manager, and so reports no space.
    case unknownSpace = "unknown-space"
    /// Root has its rights on a filer, but its files show another owner.
    case otherOwner = "other-owner"
}

extension StorageCaveat {
    package var message: Message {
        switch self {
        case .fullCopies: .caveatFullCopies
        case .fullReads: .caveatFullReads
        case .noDisks: .caveatNoDisks
        case .onePath: .caveatOnePath
        case .oneCopy: .caveatOneCopy
        case .unknownSpace: .caveatUnknownSpace
        case .otherOwner: .caveatOtherOwner
        }
    }
}
