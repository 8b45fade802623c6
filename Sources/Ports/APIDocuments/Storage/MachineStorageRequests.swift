import PoolModel

package struct NewDiskRequest: APIObject {
    package var sizeMiB: Int?
    package var volume: String?

    package static let schema = SchemaNotes(
        "NewDisk", "A disk of a new virtual machine: a new one with `sizeMiB`, or the existing `volume`.",
        [
            Field(
                "sizeMiB", .whole(1...PoolLimits.volumeMebibytes),
                """
                The size of a new disk. If the machine has a template, the first sizes are for the template's disks, which can only grow.
                """),
            Field("volume", .volumeName, "The name of an existing disk."),
        ])

    package init(sizeMiB: Int? = nil, volume: String? = nil) {
        self.sizeMiB = sizeMiB
        self.volume = volume
    }
}

package struct CloneMachineRequest: APIObject {
    package var name: String
    package var repository: String?
    package var networks: [String]?
    package var interfaces: [InterfaceSettingsRequest]?
    package var cloudInit: CloudInitRequest?
    package var noCloudInit: Bool?
    package var start: Bool?
    package var group: String?
    package var snapshot: String?

    package static let schema = SchemaNotes(
        "CloneMachine", "A clone of a virtual machine with its disks.",
        [
            Field("name", .newMachineName, "The name of the clone."),
            Field(
                "repository", .repositoryName,
                "The name of the repository for the disks. If absent, they stay in the repository of their originals."),
            Field(
                "networks", .networkName, count: 0...APILimits.draftInterfaces,
                "The network of each interface; as in the original if absent."),
            Field("interfaces", count: 0...PoolLimits.interfaces, "The addresses of the first interfaces, in their order."),
            Field("cloudInit", "Settings that replace those of the original. The host name is that of the clone by default."),
            Field("noCloudInit", "Whether the clone gets no cloud-init settings, although the original has some."),
            Field("start", "Whether the clone starts as soon as its disks are ready (default: false)."),
            Field("group", .groupName, "The name of the group that shares the clone (default: the only group of the caller)."),
            Field("snapshot", .machineName, "The name of the snapshot to clone; absent for the present state."),
        ])

    package init(
        name: String, repository: String? = nil, start: Bool? = nil, group: String? = nil
    ) {
        self.name = name
        self.repository = repository
        self.start = start
        self.group = group
    }
}
