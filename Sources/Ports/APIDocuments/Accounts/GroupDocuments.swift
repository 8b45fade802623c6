package struct GroupDocument: PageElement {
    package var name: String
    package var members: [String]
    package var machineCount: Int
    package var memoryLimitMiB: Int?
    package var virtualCPULimit: Int?
    package var usedMemoryMiB: Int
    package var usedVirtualCPUs: Int
    package var diskLimitMiB: Int?
    package var usedDiskMiB: Int?

    package static let listKey = "groups"
    package static let schema = SchemaNotes(
        "Group",
        "A group of accounts that share virtual machines and disks. The limits are for all its running machines and for all its disks.",
        [
            Field("name", .groupName, "The group's name."),
            Field("members", .accountName, "The names of its accounts, sorted."),
            Field("machineCount", "The number of its virtual machines."),
            Field("memoryLimitMiB", "The memory that its running virtual machines can use together. Absent if there is no limit."),
            Field("virtualCPULimit", "The virtual CPUs that its running virtual machines can use together. Absent if there is no limit."),
            Field("usedMemoryMiB", "The memory that counts in the limit now."),
            Field("usedVirtualCPUs", "The virtual CPUs that count in the limit now."),
            Field("diskLimitMiB", "The size that its volumes can have together. Absent if there is no limit."),
            Field("usedDiskMiB", "The size of its volumes together."),
        ])

    package init(
        name: String, members: [String], machineCount: Int, memoryLimitMiB: Int?, virtualCPULimit: Int?, usedMemoryMiB: Int,
        usedVirtualCPUs: Int, diskLimitMiB: Int? = nil, usedDiskMiB: Int? = nil
    ) {
        self.name = name
        self.members = members
        self.machineCount = machineCount
        self.memoryLimitMiB = memoryLimitMiB
        self.virtualCPULimit = virtualCPULimit
        self.usedMemoryMiB = usedMemoryMiB
        self.usedVirtualCPUs = usedVirtualCPUs
        self.diskLimitMiB = diskLimitMiB
        self.usedDiskMiB = usedDiskMiB
    }
}

package struct CreateGroupRequest: APIObject {
    package var name: String
    package var memoryLimitMiB: Int?
    package var virtualCPULimit: Int?
    package var diskLimitMiB: Int?

    package static let schema = SchemaNotes(
        "CreateGroup", "A new group. An absent limit or 0 means no limit.",
        [
            Field("name", .newGroupName, "The group's name."),
            Field("memoryLimitMiB", .whole(0...APILimits.groupMemoryMiB), "The memory that its running virtual machines can use together."),
            Field(
                "virtualCPULimit", .whole(0...APILimits.groupVirtualCPUs),
                "The virtual CPUs that its running virtual machines can use together."),
            Field("diskLimitMiB", .whole(0...APILimits.groupDiskMiB), "The size that its volumes can have together."),
        ])

    package init(name: String, memoryLimitMiB: Int? = nil, virtualCPULimit: Int? = nil, diskLimitMiB: Int? = nil) {
        self.name = name
        self.memoryLimitMiB = memoryLimitMiB
        self.virtualCPULimit = virtualCPULimit
        self.diskLimitMiB = diskLimitMiB
    }
}

package struct ChangeGroupRequest: APIObject {
    package var name: String?
    package var memoryLimitMiB: Int?
    package var virtualCPULimit: Int?
    package var diskLimitMiB: Int?

    package static let schema = SchemaNotes(
        "ChangeGroup", "Changes of a group. Absent values stay unchanged. 0 removes a limit.",
        [
            Field("name", .newGroupName, "The new name."),
            Field("memoryLimitMiB", .whole(0...APILimits.groupMemoryMiB), "The memory that its running virtual machines can use together."),
            Field(
                "virtualCPULimit", .whole(0...APILimits.groupVirtualCPUs),
                "The virtual CPUs that its running virtual machines can use together."),
            Field("diskLimitMiB", .whole(0...APILimits.groupDiskMiB), "The size that its volumes can have together."),
        ])

    package init(name: String? = nil, memoryLimitMiB: Int? = nil, virtualCPULimit: Int? = nil, diskLimitMiB: Int? = nil) {
        self.name = name
        self.memoryLimitMiB = memoryLimitMiB
        self.virtualCPULimit = virtualCPULimit
        self.diskLimitMiB = diskLimitMiB
    }
}

package struct AssignMachineRequest: APIObject {
    package var owner: String?
    package var group: String?

    package static let schema = SchemaNotes(
        "AssignMachine", "The new owner and the new group of a virtual machine. Absent values stay unchanged.",
        [
            Field("owner", .accountName, "The name of an account."),
            Field("group", .groupName, "The name of a group."),
        ])

    package init(owner: String? = nil, group: String? = nil) {
        self.owner = owner
        self.group = group
    }
}
