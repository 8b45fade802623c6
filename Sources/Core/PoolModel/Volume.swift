/// The number of a volume. The state machine assigns it. Numbers are never reused.
@usableFromInline
package struct VolumeID: Numbered {
    @usableFromInline package let number: UInt64

    package init(_ number: UInt64) { self.number = number }
}

/// The name of a volume, unique in its pool: 1 to 100 of `[A-Za-z0-9._-]`, beginning with a letter or a digit.
package struct VolumeName: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let text: String

    /// Nil when `text` is outside the bounds above.
    package init?(_ text: String) {
        guard NameRule.accepts(text, longest: 100) else { return nil }
        self.text = text
    }

    package static func < (left: VolumeName, right: VolumeName) -> Bool { left.text < right.text }
    package var description: String { text }
}

/// The content of a volume.
package enum VolumeKind: String, Hashable, Sendable, CaseIterable {
    /// A disk of a virtual machine, as raw data.
    case disk
    /// A disk of a template. No machine writes to it.
    case templateDisk = "template-disk"
    /// An ISO file.
    case iso
    /// An uploaded disk image or OVA file of another format. Volumes are imported from it.
    case package
    /// A disk or the memory in a snapshot of a machine. No machine opens it.
    case snapshot
    /// A file that clients download to take a machine out of the pool, or a temporary copy of a disk for such a file.
    case export

    /// The path of a new volume within its repository.
    package func file(named name: VolumeName, in kind: RepositoryKind) -> String {
        guard kind.hasFiles else { return name.text }
        return switch self {
        case .disk: "disks/\(name).img"
        case .templateDisk: "templates/\(name).img"
        case .iso: "iso/\(name).iso"
        case .package: "packages/\(name)"
        case .snapshot: "snapshots/\(name).img"
        case .export: "exports/\(name)"
        }
    }
}

/// The state of a volume. Only a ready volume has its final name in the repository.
package enum VolumeState: Hashable, Sendable {
    /// A job makes the content.
    case making(TaskID)
    case ready
    /// A job changes the size. The volume can be used meanwhile.
    case resizing(TaskID)
    /// A task copies it to another repository. The volume can be used meanwhile.
    case moving(TaskID)
    case deleting(TaskID)
    /// The content could not be made. `cause` is a sentence. The volume can only be deleted.
    case failed(cause: Message)

    package var job: TaskID? {
        switch self {
        case .making(let job), .resizing(let job), .moving(let job), .deleting(let job): job
        case .ready, .failed: nil
        }
    }

    /// Whether a virtual machine can open the volume.
    package var isComplete: Bool {
        switch self {
        case .ready, .resizing, .moving: true
        case .making, .deleting, .failed: false
        }
    }
}

/// The place from which the content of a volume has come.
package enum VolumeProvenance: String, Hashable, Sendable {
    /// The file existed before the volume, and may be somebody's only copy.
    case adoption
    /// A restore has made the file.
    case backup
}

/// A disk, an ISO file or another file of the pool's storage.
package struct Volume: Hashable, Sendable {
    package let id: VolumeID
    package var name: VolumeName
    /// Only a rollback changes it.
    package var kind: VolumeKind
    package let repository: RepositoryID
    /// The path within the repository, or the name of the logical volume.
    package let file: String
    /// The size of the disk or of the file, rounded up. 0 until it is known.
    package var size: Mebibytes
    package var state: VolumeState
    /// The SHA-256 of an uploaded or downloaded file.
    package var digest: SHA256Digest?
    /// The content of an uploaded package. Nil until a server has looked.
    package var contents: PackageContents?
    package var owner: AccountID?
    package var group: GroupID?
    /// Whether all accounts may use it. A manager approves ISO files and templates. Disks are never approved.
    package var isApproved: Bool
    /// The space of the repository that its job may still take. No other job may use it.
    package var reserved: Mebibytes
    package var changedAt: LogIndex
    /// The proposer's clock at its creation. See `label`.
    package var createdAt = PoolTime.zero
    /// The machine that it was made or adopted with. Only such a volume is deleted with its machine.
    package var madeWith: VirtualMachineID?
    /// The last machine that could write to this disk, and has given it up.
    package var formerUse: FormerUse?
    /// The last repositories that the disk has left, the newest first. They may have been removed since.
    package var formerRepositories: [RepositoryID] = []
    /// Whether the volume began without content, and not as a copy.
    package var wasMadeEmpty = false
    /// Nil for all other origins, and for a volume that is older than data format 2.
    package var provenance: VolumeProvenance?
    /// The `lineage` of the volume whose place this one has taken, by a move or by a restore.
    package var predecessor: UniqueIdentifier?
    /// At most one for each backup target. Their changes give the volume no new version.
    package var writeRecords: [WriteRecord] = []
    /// Set for the kind `export`.
    package var export: ExportMark?
    /// Whether its content was ever complete. After a recovery of the pool, the copy of a move may have been so.
    package var wasReady = false
    /// Whether any data is accepted as its content.
    package var isRaw = false
    /// The length of its upload, or of the file of an export. 0 for other origins.
    package var fileBytes: Int64 = 0

    /// Names a disk in backups. Unlike its name and its number, it stays the same for the life of the disk.
    package var lineage: UniqueIdentifier { predecessor ?? label.identity }

    /// Whether its adoption has not succeeded. The file at its path is then not the pool's to delete.
    package var isUnadopted: Bool { provenance == .adoption && !wasReady }

    /// The volume as a part of another message.
    package var mention: Message { .namedVolume(kind: kind, volume: name) }

    /// A recovered or restored pool gives out the numbers of volumes a second time. So the identity also has the time of the creation.
    package var label: VolumeLabel {
        let identity = UniqueIdentifier(high: UInt64(bitPattern: createdAt.milliseconds), low: id.number)
        return VolumeLabel(identity: identity, name: name, kind: kind, isRaw: isRaw)
    }

    package init(
        id: VolumeID, name: VolumeName, kind: VolumeKind, repository: RepositoryID, file: String, size: Mebibytes, state: VolumeState,
        digest: SHA256Digest? = nil, contents: PackageContents? = nil, owner: AccountID? = nil, group: GroupID? = nil,
        isApproved: Bool = false, reserved: Mebibytes = .zero, changedAt: LogIndex
    ) {
        self.id = id
        self.name = name
        self.kind = kind
        self.repository = repository
        self.file = file
        self.size = size
        self.state = state
        self.digest = digest
        self.contents = contents
        self.owner = owner
        self.group = group
        self.isApproved = isApproved
        self.reserved = reserved
        self.changedAt = changedAt
    }
}

/// A machine at the moment when it gave up a disk. The machine may be gone, but its data is still on the disk.
package struct FormerUse: Hashable, Sendable {
    package let machine: VirtualMachineID
    package let name: VirtualMachineName
    package let owners: ObjectOwners

    package init(machine: VirtualMachineID, name: VirtualMachineName, owners: ObjectOwners) {
        self.machine = machine
        self.name = name
        self.owners = owners
    }
}

/// The facts about a volume that a server needs for its work. The note of the volume's file has the first three.
package struct VolumeLabel: Hashable, Sendable {
    /// A server changes or deletes a file only if its note has this value.
    package let identity: UniqueIdentifier
    package let name: VolumeName
    package let kind: VolumeKind
    /// Whether an upload or a download is accepted without a look at its content.
    package let isRaw: Bool

    package init(identity: UniqueIdentifier, name: VolumeName, kind: VolumeKind, isRaw: Bool = false) {
        self.identity = identity
        self.name = name
        self.kind = kind
        self.isRaw = isRaw
    }
}

package typealias RepositoryReference = Reference<RepositoryName, RepositoryID>
package typealias VolumeReference = Reference<VolumeName, VolumeID>

/// The origin of a new volume's content.
package enum VolumeOrigin: Hashable, Sendable {
    case empty(Mebibytes)
    /// A copy of a disk, also while a virtual machine writes to it. It can be larger than its original. Nil keeps the size.
    case copy(of: VolumeReference, size: Mebibytes?)
    /// The memory of the suspended machine whose snapshot has the volume, with its expected size.
    case savedState(Mebibytes)
    /// A client sends the bytes. The digest is checked if it is given.
    case upload(bytes: Int64, SHA256Digest?)
    /// A server fetches the file with HTTP or HTTPS.
    case download(url: String, SHA256Digest?)
    /// A disk image within an uploaded package. `member` is its name in `PackageContents`.
    case imported(from: VolumeReference, member: String)
    /// A file of an export. Only the job of an export has this origin, and no request.
    case exported(ExportRecipe)
    /// A file that is in the repository already.
    case adopted(file: String)
    /// A disk or file of a backup.
    case backup(BackupSource)
    /// A deleted volume. `entry` is its name in the repository's bin.
    case restored(entry: String, size: Mebibytes)
}

/// A new volume.
package struct VolumeDefinition: Hashable, Sendable {
    package let name: VolumeName
    package let kind: VolumeKind
    package let repository: RepositoryReference
    package let origin: VolumeOrigin
    /// Nil chooses the creator's only group.
    package let group: GroupReference?
    /// Whether any data is accepted as the content of an upload or a download.
    package var isRaw = false
    /// Whether the volume needs an approval, although a manager creates it.
    package var isPrivate = false

    package init(
        name: VolumeName, kind: VolumeKind, repository: RepositoryReference, origin: VolumeOrigin, group: GroupReference? = nil
    ) {
        self.name = name
        self.kind = kind
        self.repository = repository
        self.origin = origin
        self.group = group
    }
}

/// A client's request about one volume.
package enum VolumeRequest: Hashable, Sendable {
    /// Makes the volume larger. Volumes never shrink.
    case resize(Mebibytes)
    /// Moves a disk to another repository, also while its machine runs. It keeps its name, and gets a new number and a new path.
    case move(to: RepositoryReference)
    /// Lets all accounts use the volume, or ends that.
    case approve(Bool)
    /// The file keeps its name, because virtual machines have its path.
    case rename(VolumeName)
    case assign(GroupReference)
    /// Takes the file at the volume's path as its content, whatever its note and its size are.
    case adoptFile
    /// Refused while a virtual machine or a template has the volume.
    case delete
}

/// A client's request about one repository.
package enum RepositoryRequest: Hashable, Sendable {
    case rename(RepositoryName)
    /// Sets `Repository.overcommitPercent`.
    case overcommit(percent: Int)
    /// Sets `Repository.copyLimit`. Zero removes it.
    case limitCopies(mebibytesPerSecond: Int)
    /// Deletes the content of the bin for good.
    case emptyBin
    /// Sets other hosts or credentials. The kind and the path stay.
    case source(StorageSource)
    /// A server takes the lock, in its open session. Its own lock gets a new index, so that no earlier release ends it.
    case lock(ServerID, SessionNumber)
    /// A server gives its lock back. Void for any other lock.
    case unlock(ServerID, takenAt: LogIndex)
    /// A server has compared the descriptions with a recovered pool. These machines have a newer vm.cfg there.
    case compared(newer: [VirtualMachineID])
    /// A server has looked for the mark, or has renewed it.
    case marked(MarkReport)
    /// Continues with the storage that a server sees, also if that is an old copy. Nil if all working servers see the same.
    case accept(MemberReference?)
    /// Takes the repository out of the pool. Its files stay. Refused while a virtual machine or a job uses a volume of it.
    case remove
}
