package struct AdoptRepositoryRequest: APIObject {
    package var dryRun: Bool?
    package var group: String?
    package var file: String?
    package var networks: [NetworkMappingRequest]?
    package var confirm: [String]?

    package static let schema = SchemaNotes(
        "AdoptRepository", "Options of the adoption of a repository's content.",
        [
            Field("dryRun", "Whether to report only, and change nothing."),
            Field("group", .groupName, "The name of the group that shares the new objects (default: the only group of the caller)."),
            Field(
                "file", .storedPath,
                "The path of one raw file within the repository, or the name of a logical volume. Only this file is adopted then."),
            Field(
                "networks", count: 0...1_024, "The networks that replace bridges of Oracle VM. Each bridge must occur in the repository."),
            Field("confirm", count: 0...1_024, "The codes of the settings that an administrator confirms. An earlier answer has them."),
        ])

    package init(dryRun: Bool? = nil, group: String? = nil, file: String? = nil, networks: [NetworkMappingRequest]? = nil) {
        self.networks = networks
        self.file = file
        self.dryRun = dryRun
        self.group = group
    }
}

package struct AdoptionDocument: APIObject {
    package var objects: [AdoptedObjectDocument]
    package var remaining: Int
    package var bridges: [AdoptedBridgeDocument]

    package static let schema = SchemaNotes(
        "Adoption", "The content of a repository.",
        [
            Field(
                "objects", "ISO files and shared disks first, then templates and virtual machines, and then everything that is left out."),
            Field(
                "remaining",
                """
                The number of new objects that another request has to adopt. One request adopts only some, because each of them needs a \
                write.
                """),
            Field("bridges", "The bridges in the vm.cfg files of Oracle VM that are not yet adopted, by name."),
        ])

    package init(objects: [AdoptedObjectDocument], remaining: Int, bridges: [AdoptedBridgeDocument]) {
        self.objects = objects
        self.remaining = remaining
        self.bridges = bridges
    }
}

package struct AdoptedBridgeDocument: APIObject {
    package var name: String
    package var network: String?
    package var usedBy: [String]

    package static let schema = SchemaNotes(
        "AdoptedBridge", "A bridge of Oracle VM that machines or templates in a repository use.",
        [
            Field("name", "The name in the vm.cfg files."),
            Field("network", .networkName, "The network that new objects get. Absent if the bridge needs a mapping."),
            Field("usedBy", .machineName, "The virtual machines and templates that are not yet in the pool and use the bridge."),
        ])

    package init(name: String, network: String?, usedBy: [String]) {
        self.name = name
        self.network = network
        self.usedBy = usedBy
    }
}

package struct AdoptedObjectDocument: APIObject {
    package var kind: String
    package var source: String
    package var name: String?
    package var status: String
    package var notes: [String]
    package var task: UInt64?
    package var confirmation: String?

    package static let schema = SchemaNotes(
        "AdoptedObject", "An object in a repository.",
        [
            Field("kind", .adoptedKind, "The kind of the object. It is `file` for anything else."),
            Field("source", "Its file or folder within the repository, or the whole path of a disk in another repository."),
            Field("name", .machineName, "The name in the pool; absent for a file, and for a vm.cfg that cannot be read."),
            Field("status", .adoptionStatus, "The result. It is `present` if the pool has the object already."),
            Field("notes", "The reason why it is left out, or advice. Each one has a sentence for the cause, and one for what to do."),
            Field("task", "The task that checks its files; absent if there is none."),
            Field(
                "confirmation", "The code for `confirm`, if the object has settings that an administrator must confirm. `notes` lists them."
            ),
        ])

    package init(kind: String, source: String, name: String? = nil, status: String, notes: [String] = [], task: UInt64? = nil) {
        self.kind = kind
        self.source = source
        self.name = name
        self.status = status
        self.notes = notes
        self.task = task
    }
}
