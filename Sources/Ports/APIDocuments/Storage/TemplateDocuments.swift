package struct TemplateDocument: PageElement {
    package var name: String
    package var id: UInt64
    package var description: String
    package var status: String
    package var cause: String?
    package var remedy: RemedyDocument?
    package var task: UInt64?
    package var domainType: String
    package var memoryMiB: Int
    package var virtualCPUs: Int
    package var firmware: String?
    package var os: String?
    package var bootOrder: String?
    package var networks: [String]?
    package var disks: [TemplateDiskDocument]
    package var approved: Bool
    package var owner: String?
    package var group: String?
    package var configuration: String?
    package var notes: [String]?

    package static let listKey = "templates"
    package static let schema = SchemaNotes(
        "Template", "A prepared virtual machine.",
        [
            Field("name", .templateName, "The template's name."),
            Field("id", "The template's number."),
            Field("description", "A text for people."),
            Field(
                "status", .volumeStatus,
                "`creating` until all its disks are complete, then `ready`. `failed` if a disk could not be made."),
            Field("cause", "A sentence about the cause of a failure; absent if there is none."),
            Field("remedy", "The advice that follows `cause`; absent if there is none."),
            Field("task", "The task that makes its disks; absent if they are complete."),
            Field("domainType", .domainType, "The type of the domain."),
            Field("memoryMiB", "The memory of new virtual machines."),
            Field("virtualCPUs", "The number of virtual CPUs of new virtual machines."),
            Field("firmware", .firmware, "The firmware of an hvm template. Only in the answer about a single template."),
            Field("os", .guestSystem, "The operating system, if the vm.cfg names one. Only in the answer about a single template."),
            Field("bootOrder", "The letters of the boot devices, if the vm.cfg has them. Only in the answer about a single template."),
            Field("networks", "The network of each interface."),
            Field("disks", "The disks, of which new virtual machines get copies."),
            Field("approved", "Whether all accounts may use it."),
            Field("owner", .accountName, "The name of the account that it belongs to; absent if it belongs to none."),
            Field("group", .groupName, "The name of the group that shares it; absent if there is none."),
            Field("configuration", "The vm.cfg text. Only in the answer about a single template."),
            Field("notes", "Sentences about everything that an import leaves out. Only in the answer to the import, if there are any."),
        ])

    package init(
        name: String, id: UInt64, description: String, status: String, cause: String? = nil, task: UInt64? = nil, domainType: String,
        memoryMiB: Int, virtualCPUs: Int, disks: [TemplateDiskDocument], approved: Bool, owner: String? = nil, group: String? = nil,
        configuration: String? = nil
    ) {
        self.name = name
        self.id = id
        self.description = description
        self.status = status
        self.cause = cause
        self.task = task
        self.domainType = domainType
        self.memoryMiB = memoryMiB
        self.virtualCPUs = virtualCPUs
        self.disks = disks
        self.approved = approved
        self.owner = owner
        self.group = group
        self.configuration = configuration
    }
}

package struct TemplateDiskDocument: APIObject {
    package var volume: String
    package var sizeMiB: Int

    package static let schema = SchemaNotes(
        "TemplateDisk", "A disk of a template.",
        [
            Field("volume", .volumeName, "The name of the volume."),
            Field("sizeMiB", "The size; 0 until it is known."),
        ])

    package init(volume: String, sizeMiB: Int) {
        self.volume = volume
        self.sizeMiB = sizeMiB
    }
}

package struct CreateTemplateRequest: APIObject {
    package var name: String
    package var description: String?
    package var fromMachine: String?
    package var fromPackage: String?
    package var domainType: String?
    package var format: String?
    package var machine: String?
    package var size: String?
    package var networks: [NetworkMappingRequest]?
    package var leaveOut: [String]?
    package var firmware: String?
    package var os: String?
    package var repository: String?
    package var group: String?

    package static let schema = SchemaNotes(
        "CreateTemplate", "A new template. It needs either `fromMachine` or `fromPackage`.",
        [
            Field("name", .templateName, "The template's name."),
            Field("description", .description, "A text for people, at most 1,024 bytes."),
            Field("fromMachine", .machineName, "The name of a virtual machine whose disks are cloned."),
            Field("fromPackage", .volumeName, "The name of an uploaded package whose disk images are imported."),
            Field(
                "domainType", .packageType,
                "The type of the virtual machines, if the disks are imported (default: from the package, or `hvm`)."),
            Field("format", .words(["raw"]), "`raw` accepts any raw data in the package."),
            Field("machine", "The name of one machine in the package. It is needed only if the package has several."),
            Field("size", "One of the sizes that the package offers (default: its own default)."),
            Field("networks", count: 0...64, "The network of the pool for each network of the package."),
            Field("leaveOut", count: 0...128, "The parts to leave out: names from `unusableParts` of a dry run, or such as `interface 1`."),
            Field("firmware", .firmware, "The firmware (default: from the package, or else from the partition table)."),
            Field("os", .guestSystem, "The operating system (default: from the package)."),
            Field(
                "repository", .repositoryName,
                "The name of the repository for the disks. If absent, they stay in the repository of their originals."),
            Field("group", .groupName, "The name of the group that shares the template (default: the only group of the caller)."),
        ])

    package init(
        name: String, description: String? = nil, fromMachine: String? = nil, fromPackage: String? = nil, domainType: String? = nil,
        repository: String? = nil, group: String? = nil
    ) {
        self.name = name
        self.description = description
        self.fromMachine = fromMachine
        self.fromPackage = fromPackage
        self.domainType = domainType
        self.repository = repository
        self.group = group
    }
}

package struct ChangeTemplateRequest: APIObject {
    package var approved: Bool?
    package var name: String?
    package var description: String?
    package var memoryMiB: Int?
    package var virtualCPUs: Int?
    package var firmware: String?
    package var os: String?
    package var bootOrder: String?
    package var networks: [String]?

    package static let schema = SchemaNotes(
        "ChangeTemplate", "A change of a template: either `approved`, or some of the other values. Absent values stay unchanged.",
        [
            Field("approved", "Whether all accounts may use it."),
            Field("name", .templateName, "The new name."),
            Field("description", .description, "A text for people, at most 1,024 bytes."),
            Field("memoryMiB", .memory, "The memory of new virtual machines."),
            Field("virtualCPUs", .virtualCPUs, "The number of virtual CPUs of new virtual machines."),
            Field("firmware", .firmware, "The firmware of an hvm template."),
            Field("os", .guestSystem, "The operating system. `windows` chooses hardware that suits Windows, and needs an hvm template."),
            Field("bootOrder", .bootOrder, "The letters of the boot devices in order: `c` disk, `d` CD, `n` network."),
            Field("networks", .networkName, count: 0...APILimits.draftInterfaces, "The network of each interface."),
        ])

    package init(approved: Bool? = nil) { self.approved = approved }
}
