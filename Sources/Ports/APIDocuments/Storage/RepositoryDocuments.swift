import PoolModel

package struct RepositoryDocument: PageElement {
    package var name: String
    package var id: UInt64
    package var kind: String
    package var location: String
    package var identity: String
    package var status: String
    package var task: UInt64?
    package var capacityMiB: Int?
    package var freeMiB: Int?
    package var canClone: Bool?
    package var servers: [String]
    package var volumeCount: Int
    package var allocatedMiB: Int?
    package var overcommitPercent: Int?
    package var copyLimitMiBPerSecond: Int?
    package var binMiB: Int?
    package var source: String?
    package var nfsVersion: String?
    package var portals: [String]?
    package var connections: [StorageConnectionDocument]?
    package var lockedBy: String?
    package var warnings: [FindingDocument]?
    package var oldCopies: [OldCopyDocument]?
    package var strayMachines: [String]?

    /// Whether an ISO file gets there by a move, instead of an upload.
    package var takesMovedImages: Bool { RepositoryKind(rawValue: kind)?.needsActivation ?? false }

    package static let listKey = "repositories"
    package static let schema = SchemaNotes(
        "Repository", "A part of the pool's storage.",
        [
            Field("name", .repositoryName, "The repository's name."),
            Field("id", "The repository's number."),
            Field("kind", .repositoryKind, "The kind of the storage."),
            Field("location", "The path of a folder, `GROUP/POOL` of a thin pool, the WWID of a LUN, or `FSID/POOL` of Ceph."),
            Field("identity", .uuid, "The identifier that the storage carries itself."),
            Field(
                "status", .repositoryStatus,
                "Whether the repository can be used. It is `unreachable` if it answers no server, and `old-copy` if only copies do."),
            Field("task", "The task that prepares the repository; absent if it is prepared."),
            Field("capacityMiB", "The size of the storage; absent if no server sees the repository, or if Ceph reports none."),
            Field("freeMiB", "The free space; absent if no server sees the repository."),
            Field("canClone", "Whether a disk can be cloned without copying it. Absent if no server sees the repository."),
            Field("servers", .serverName, "The names of the servers that see it."),
            Field("volumeCount", "The number of its volumes that the reader sees."),
            Field("allocatedMiB", "The sizes of all its volumes together. Absent if no server sees the repository, as for `binMiB`."),
            Field("overcommitPercent", .whole(PoolLimits.overcommitPercents), "The limit for `allocatedMiB`, in percent of the capacity."),
            Field("copyLimitMiBPerSecond", "The limit for the copies of each server there. Absent if there is none."),
            Field("binMiB", "The space that deleted volumes still take."),
            Field("source", "The address of storage that the agents connect. Only for readers who see the whole pool."),
            Field("nfsVersion", "The version of NFS for new mounts of `source`."),
            Field("portals", "The iSCSI portals of a LUN."),
            Field("connections", "The connections to `source`, of the servers that are up and have tried it."),
            Field("lockedBy", .serverName, "The server that changes the volumes of a LUN at the moment."),
            Field("warnings", "The work that is slow or risky there. Only the answer that adds the repository has it."),
            Field("oldCopies", "The servers that see an old copy. They are not in `servers`. Absent if there is none."),
            Field("strayMachines", .machineName, "The machines that have run on an old copy, and go nowhere. Absent if there is none."),
        ])

    package init(
        name: String, id: UInt64, kind: String, location: String, identity: String, status: String, task: UInt64? = nil,
        capacityMiB: Int? = nil, freeMiB: Int? = nil, canClone: Bool? = nil, servers: [String], volumeCount: Int
    ) {
        self.name = name
        self.id = id
        self.kind = kind
        self.location = location
        self.identity = identity
        self.status = status
        self.task = task
        self.capacityMiB = capacityMiB
        self.freeMiB = freeMiB
        self.canClone = canClone
        self.servers = servers
        self.volumeCount = volumeCount
    }
}

package struct CreateRepositoryRequest: APIObject {
    package var name: String
    package var path: String?
    package var thinPool: String?
    package var server: String?
    package var takeOver: Bool?
    package var source: StorageSourceRequest?

    package static let schema = SchemaNotes(
        "CreateRepository", "A new repository. It needs `path`, `thinPool` or `source`.",
        [
            Field("name", .repositoryName, "The repository's name."),
            Field("path", .folder, "The absolute path of a folder that exists. With `source`: the mount point, by default /srv/ovm/NAME."),
            Field("thinPool", .thinPool, "`GROUP/POOL` of an LVM thin pool."),
            Field("server", .serverName, "The name of a server that sees the storage; any server if absent."),
            Field("takeOver", "Whether to take the repository away from the pool that owns it."),
            Field("source", "Storage that all servers connect. Only for administrators."),
        ])

    package init(name: String, path: String? = nil, thinPool: String? = nil, server: String? = nil, takeOver: Bool? = nil) {
        self.takeOver = takeOver
        self.name = name
        self.path = path
        self.thinPool = thinPool
        self.server = server
    }
}

package struct ChangeRepositoryRequest: APIObject {
    package var name: String?
    package var overcommitPercent: Int?
    package var copyLimitMiBPerSecond: Int?
    package var source: StorageSourceRequest?

    package static let schema = SchemaNotes(
        "ChangeRepository", "Changes of a repository. Absent values stay unchanged.",
        [
            Field("name", .repositoryName, "The new name."),
            Field("source", "New hosts or credentials of the same storage, for administrators. Absent `portals` and `user` stay."),
            Field(
                "overcommitPercent", .whole(PoolLimits.overcommitPercents),
                "The limit for the sizes of all volumes together, in percent of the capacity."),
            Field(
                "copyLimitMiBPerSecond", .whole(PoolLimits.copyLimits),
                "The limit for the copies, imports, exports, uploads, backups and restores of each server there. 0 removes it."),
        ])

    package init(name: String? = nil, overcommitPercent: Int? = nil) {
        self.name = name
        self.overcommitPercent = overcommitPercent
    }
}

package struct StoredFileDocument: PageElement {
    package var file: String
    package var bytes: Int64
    package var allocatedBytes: Int64
    package var changedAt: APITime?
    package var volume: String?
    package var machines: [String]?
    package var expectedMiB: Int?
    package var note: String?
    package var format: String?

    package static let listKey = "files"
    package static let schema = SchemaNotes(
        "File", "A file in a repository.",
        [
            Field("file", "The path within the repository, or the name of a logical volume."),
            Field("bytes", "The length of the file."),
            Field("allocatedBytes", "The space that the file takes. It is less than `bytes` if the file has holes."),
            Field("changedAt", "The time of the file's last change. Absent in Ceph."),
            Field("volume", .volumeName, "The name of the volume that the file belongs to. Absent if the pool does not know the file."),
            Field("machines", .machineName, "The virtual machines that have the file, under any path. Absent if there is none."),
            Field("expectedMiB", "The size that the pool has recorded for the volume. Absent unless the file has another size."),
            Field(
                "note",
                """
                `own` if the file's note names its volume, `other` if it names another volume, and `none` if no pool has made or adopted \
                the file. The pool changes and deletes only files with their `own` note.
                """),
            Field("format", .imageFormat, "The format of a foreign disk image. Absent for raw data and for all other files."),
        ])

    package init(file: String, bytes: Int64, allocatedBytes: Int64, changedAt: APITime?, volume: String?) {
        self.file = file
        self.bytes = bytes
        self.allocatedBytes = allocatedBytes
        self.changedAt = changedAt
        self.volume = volume
    }
}

package struct DeletedVolumeDocument: APIObject {
    package var entry: String
    package var name: String
    package var kind: String
    package var repository: String
    package var bytes: Int64
    package var allocatedBytes: Int64
    package var deletedAt: APITime

    package static let schema = SchemaNotes(
        "DeletedVolume", "A volume in the bin.",
        [
            Field("entry", "The value of `restoreFrom` that brings it back."),
            Field("name", .volumeName, "The former name of the volume."),
            Field("kind", .volumeKind, "The kind of the volume."),
            Field("repository", .repositoryName, "The name of its repository."),
            Field("bytes", "The length of its file."),
            Field("allocatedBytes", "The space that its file takes."),
            Field("deletedAt", "The time of the deletion."),
        ])

    package init(entry: String, name: String, kind: String, repository: String, bytes: Int64, allocatedBytes: Int64, deletedAt: APITime) {
        self.entry = entry
        self.name = name
        self.kind = kind
        self.repository = repository
        self.bytes = bytes
        self.allocatedBytes = allocatedBytes
        self.deletedAt = deletedAt
    }
}

package struct BinDocument: APIObject {
    package var volumes: [DeletedVolumeDocument]

    package static let schema = SchemaNotes(
        "Bin", "The deleted volumes of a repository.",
        [
            Field("volumes", "The deleted volumes, the newest first.")
        ])

    package init(volumes: [DeletedVolumeDocument]) { self.volumes = volumes }
}
