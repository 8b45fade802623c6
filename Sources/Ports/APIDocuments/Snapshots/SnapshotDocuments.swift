package struct SnapshotDocument: PageElement {
    package var name: String
    package var id: UInt64
    package var vm: String
    package var description = ""
    package var status: String
    package var task: UInt64?
    package var consistency: String
    package var createdAt: APITime
    package var expiresAt: APITime?
    package var disks: [SnapshotDiskDocument] = []
    package var memoryMiB: Int?
    package var missingPaths: [String] = []
    package var configuration: String?

    package static let listKey = "snapshots"
    package static let schema = SchemaNotes(
        "Snapshot", "A virtual machine at one moment.",
        [
            Field("name", .machineName, "The snapshot's name, unique among the snapshots of its machine."),
            Field("id", "The snapshot's number."),
            Field("vm", .machineName, "The name of the virtual machine."),
            Field("description", "A text for people."),
            Field("status", .words(["ready", "creating"]), "`creating` until its task has ended."),
            Field("task", "The task that makes the snapshot; absent if it is ready."),
            Field(
                "consistency", .words(["crash-consistent", "frozen", "powered-off"]),
                "The disks are as after a power cut, or the guest had frozen its file systems, or the machine did not run."),
            Field("createdAt", "The time of the request."),
            Field("expiresAt", "The time after which the pool deletes the snapshot; absent if it stays."),
            Field("disks", "The disks that the machine could write to."),
            Field("memoryMiB", "The size of the saved memory; absent if the snapshot has none."),
            Field("missingPaths", "The ISO files and uncopied disks that are gone or have another owner. Rollbacks and clones omit them."),
            Field("configuration", "The vm.cfg text of that moment. Only in the answer about a single snapshot."),
        ])

    package init(name: String, id: UInt64, vm: String, status: String, consistency: String, createdAt: APITime) {
        self.name = name
        self.id = id
        self.vm = vm
        self.status = status
        self.consistency = consistency
        self.createdAt = createdAt
    }

    /// The size that counts in the quota.
    package var sizeMiB: Int { disks.reduce(memoryMiB ?? 0) { $0 + $1.sizeMiB } }
}

package struct SnapshotDiskDocument: APIObject {
    package var name: String
    package var volume: String
    package var repository: String
    package var sizeMiB: Int

    package static let schema = SchemaNotes(
        "SnapshotDisk", "A disk in a snapshot.",
        [
            Field("name", .volumeName, "The name that the original had."),
            Field("volume", .volumeName, "The name of the volume with the copy."),
            Field("repository", .repositoryName, "The name of the repository."),
            Field("sizeMiB", "The size that the guest sees."),
        ])

    package init(name: String, volume: String, repository: String, sizeMiB: Int) {
        self.name = name
        self.volume = volume
        self.repository = repository
        self.sizeMiB = sizeMiB
    }
}

package struct CreateSnapshotRequest: APIObject {
    package var name: String?
    package var description: String?
    package var lifetimeSeconds: Int64?
    package var freeze: Bool?
    package var memory: Bool?

    package static let schema = SchemaNotes(
        "CreateSnapshot", "A new snapshot.",
        [
            Field("name", .newMachineName, "The snapshot's name (default: the time in UTC, such as `2027-01-31-142500`)."),
            Field("description", .description, "A text for people, at most 1,024 bytes."),
            Field("lifetimeSeconds", .snapshotLifetime, "The time until the pool deletes the snapshot; absent if it stays."),
            Field("freeze", "Whether the guest's `qemu-ga` is asked to freeze the file systems. After 10 s the pool continues without it."),
            Field("memory", "Whether the snapshot has the guest's memory. The machine is suspended until all copies are complete."),
        ])

    package init(name: String? = nil, description: String? = nil, lifetimeSeconds: Int64? = nil, freeze: Bool? = nil, memory: Bool? = nil) {
        self.name = name
        self.description = description
        self.lifetimeSeconds = lifetimeSeconds
        self.freeze = freeze
        self.memory = memory
    }
}

package struct ChangeSnapshotRequest: APIObject {
    package var lifetimeSeconds: Int64?

    package static let schema = SchemaNotes(
        "ChangeSnapshot", "A new expiry of a snapshot.",
        [
            Field("lifetimeSeconds", .snapshotLifetime, "The time from now until the pool deletes the snapshot; absent if it stays.")
        ])

    package init(lifetimeSeconds: Int64?) { self.lifetimeSeconds = lifetimeSeconds }
}

package struct RollbackRequest: APIObject {
    package var keepAs: String?
    package var lifetimeSeconds: Int64?
    package var memory: Bool?

    package static let schema = SchemaNotes(
        "Rollback", "The options of a rollback.",
        [
            Field("keepAs", .newMachineName, "The name of the snapshot of the present state (default: `before-rollback-` and the time)."),
            Field("lifetimeSeconds", .snapshotLifetime, "The time until the pool deletes that snapshot; absent if it stays."),
            Field("memory", "Whether the machine gets the snapshot's memory, and is then suspended (default: true if it has memory)."),
        ])

    package init(keepAs: String? = nil, lifetimeSeconds: Int64? = nil, memory: Bool? = nil) {
        self.keepAs = keepAs
        self.lifetimeSeconds = lifetimeSeconds
        self.memory = memory
    }
}

extension ValueForm {
    fileprivate static let snapshotLifetime = ValueForm.whole(60...(3_650 * 86_400))
}
