package struct AdoptRepositoryRequest: APIObject {
    package var dryRun: Bool?
    package var group: String?
    package var file: String?

    package static let schema = SchemaNotes(
        "AdoptRepository", "Options of the adoption of a repository's content.",
        [
            Field("dryRun", "Whether to report only, and change nothing."),
            Field("group", .groupName, "The name of the group that shares the new objects (default: the only group of the caller)."),
            Field(
                "file", .storedPath,
                "The path of one raw file within the repository, or the name of a logical volume. Only this file is adopted then."),
        ])

    package init(dryRun: Bool? = nil, group: String? = nil, file: String? = nil) {
        self.file = file
        self.dryRun = dryRun
        self.group = group
    }
}

package struct AdoptionDocument: APIObject {
    package var objects: [AdoptedObjectDocument]
    package var remaining: Int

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
        ])

    package init(objects: [AdoptedObjectDocument], remaining: Int) {
        self.objects = objects
        self.remaining = remaining
    }
}

package struct AdoptedObjectDocument: APIObject {
    package var kind: String
    package var source: String
    package var name: String?
    package var status: String
    package var notes: [String]
    package var task: UInt64?

    package static let schema = SchemaNotes(
        "AdoptedObject", "An object in a repository.",
        [
            Field("kind", .adoptedKind, "The kind of the object. It is `file` for everything that cannot be adopted."),
            Field("source", "Its file or folder within the repository."),
            Field("name", .machineName, "The name in the pool; absent for a file."),
            Field("status", .adoptionStatus, "The result. It is `present` if the pool has the object already."),
            Field("notes", "The reason why it is left out, or advice. Each one has a sentence for the cause, and one for what to do."),
            Field("task", "The task that checks its files; absent if there is none."),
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
