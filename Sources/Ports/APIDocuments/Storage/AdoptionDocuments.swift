/// The request to take over the content of a repository (`POST /v1/repositories/{name}/adopt`).
package struct AdoptRepositoryRequest: Codable, Hashable, Sendable {
    /// Whether to report only, and change nothing.
    package var dryRun: Bool?
    /// The name of the group that shares the new objects (default: the only group of the caller).
    package var group: String?

    /// The path of one raw file within the repository, or the name of a logical volume. Only this file is adopted then.
    package var file: String?

    package init(dryRun: Bool? = nil, group: String? = nil, file: String? = nil) {
        self.file = file
        self.dryRun = dryRun
        self.group = group
    }
}

/// The content of a repository, and what becomes of it.
package struct AdoptionDocument: Codable, Hashable, Sendable {
    /// ISO files and shared disks first, then templates and virtual machines, and then everything that is left out.
    package var objects: [AdoptedObjectDocument]
    /// The number of new objects that another request has to adopt. One request adopts only some, because each of them needs a write.
    package var remaining: Int

    package init(objects: [AdoptedObjectDocument], remaining: Int) {
        self.objects = objects
        self.remaining = remaining
    }
}

/// An object of a repository.
package struct AdoptedObjectDocument: Codable, Hashable, Sendable {
    /// `vm`, `template`, `iso`, `disk`, or `file` for everything else.
    package var kind: String
    /// Its file or folder within the repository.
    package var source: String
    /// The name in the pool; absent for a file.
    package var name: String?
    /// `new`, `adopted`, `present` if the pool has it already, or `left-out`.
    package var status: String
    /// The reason why it is left out, or advice. Each one has a sentence for the cause, and one for what to do.
    package var notes: [String]
    /// The task that checks its files; absent if there is none.
    package var task: UInt64?

    package init(kind: String, source: String, name: String? = nil, status: String, notes: [String] = [], task: UInt64? = nil) {
        self.kind = kind
        self.source = source
        self.name = name
        self.status = status
        self.notes = notes
        self.task = task
    }
}
