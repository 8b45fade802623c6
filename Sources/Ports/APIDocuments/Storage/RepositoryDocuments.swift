/// A part of the pool's storage (`GET /v1/repositories/{name}`).
package struct RepositoryDocument: Codable, Hashable, Sendable {
    package var name: String
    package var id: UInt64
    /// `folder` or `thin-pool`.
    package var kind: String
    /// The absolute path of a folder, or `GROUP/POOL` of a thin pool. It is the same on all servers.
    package var location: String
    /// The identifier that the storage carries itself.
    package var identity: String
    /// `preparing`, `ready`, or `unreachable` if no server sees it.
    package var status: String
    /// The task that prepares the repository; absent if it is prepared.
    package var task: UInt64?
    /// Absent if no server sees the repository, as for `freeMiB`.
    package var capacityMiB: Int?
    package var freeMiB: Int?
    /// Whether a disk can be cloned without copying it. Absent if no server sees the repository.
    package var canClone: Bool?
    /// The names of the servers that see it.
    package var servers: [String]
    /// The number of its volumes that the reader sees.
    package var volumeCount: Int
    /// The sizes of all its volumes together. Absent if no server sees the repository, as for `binMiB`.
    package var allocatedMiB: Int?
    /// The limit for `allocatedMiB`, in percent of the capacity.
    package var overcommitPercent: Int?
    /// The space that deleted volumes still take.
    package var binMiB: Int?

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

/// All repositories, ordered by name (`GET /v1/repositories`).
package struct RepositoryListDocument: PagedDocument, Hashable {
    package var repositories: [RepositoryDocument]
    /// The value of `after` for the following page.
    package var next: String?

    package init(repositories: [RepositoryDocument], next: String? = nil) {
        self.repositories = repositories
        self.next = next
    }

    package mutating func append(_ page: RepositoryListDocument) {
        repositories += page.repositories
        next = page.next
    }
}

/// The request to add a repository (`POST /v1/repositories`). It needs either `path` or `thinPool`.
package struct CreateRepositoryRequest: Codable, Hashable, Sendable {
    package var name: String
    /// The absolute path of a folder. It must exist.
    package var path: String?
    /// `GROUP/POOL` of an LVM thin pool.
    package var thinPool: String?
    /// The name of a server that sees the storage; any server if absent.
    package var server: String?
    /// Whether to take the repository away from the pool that owns it.
    package var takeOver: Bool?

    package init(name: String, path: String? = nil, thinPool: String? = nil, server: String? = nil, takeOver: Bool? = nil) {
        self.takeOver = takeOver
        self.name = name
        self.path = path
        self.thinPool = thinPool
        self.server = server
    }
}

/// The request to change a repository (`PATCH /v1/repositories/{name}`). Absent values stay unchanged.
package struct ChangeRepositoryRequest: Codable, Hashable, Sendable {
    package var name: String?
    package var overcommitPercent: Int?

    package init(name: String? = nil, overcommitPercent: Int? = nil) {
        self.name = name
        self.overcommitPercent = overcommitPercent
    }
}

/// A file in a repository.
package struct StoredFileDocument: Codable, Hashable, Sendable {
    /// The path within the repository, or the name of a logical volume.
    package var file: String
    package var bytes: Int64
    /// The space that the file takes. It is less than `bytes` if the file has holes.
    package var allocatedBytes: Int64
    package var changedAt: APITime
    /// The name of the volume that the file belongs to. Absent if the pool does not know the file.
    package var volume: String?
    /// The virtual machines that have the file, under any path. Absent if there is none.
    package var machines: [String]?
    /// The size that the pool has recorded for the volume. Absent unless the file has another size.
    package var expectedMiB: Int?
    /// `own` if the file's note names its volume, `other` if it names another volume, and `none` if no pool has made or adopted the file.
    package var note: String?
    /// The format of a foreign disk image. Absent for raw data and for all other files.
    package var format: String?

    package init(file: String, bytes: Int64, allocatedBytes: Int64, changedAt: APITime, volume: String?) {
        self.file = file
        self.bytes = bytes
        self.allocatedBytes = allocatedBytes
        self.changedAt = changedAt
        self.volume = volume
    }
}

/// The files of a repository, ordered by path (`GET /v1/repositories/{name}/files`).
package struct StoredFileListDocument: PagedDocument, Hashable {
    package var files: [StoredFileDocument]
    /// The value of `after` for the following page.
    package var next: String?

    package init(files: [StoredFileDocument], next: String? = nil) {
        self.files = files
        self.next = next
    }

    package mutating func append(_ page: StoredFileListDocument) {
        files += page.files
        next = page.next
    }
}

/// A deleted volume in the bin of a repository.
package struct DeletedVolumeDocument: Codable, Hashable, Sendable {
    /// The value of `restoreFrom` that brings it back.
    package var entry: String
    package var name: String
    package var kind: String
    package var repository: String
    package var bytes: Int64
    package var allocatedBytes: Int64
    package var deletedAt: APITime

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

/// The deleted volumes of a repository, the newest first (`GET /v1/repositories/{name}/bin`).
package struct BinDocument: Codable, Hashable, Sendable {
    package var volumes: [DeletedVolumeDocument]

    package init(volumes: [DeletedVolumeDocument]) { self.volumes = volumes }
}
