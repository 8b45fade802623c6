/// A prepared virtual machine from which others are made (`GET /v1/templates/{name}`).
package struct TemplateDocument: Codable, Hashable, Sendable {
    package var name: String
    package var id: UInt64
    package var description: String
    /// `making` until all its disks are complete, then `ready`. `failed` if a disk could not be made.
    package var status: String
    /// A sentence about the cause of a failure; absent if there is none.
    package var cause: String?
    /// The task that makes its disks; absent if they are complete.
    package var task: UInt64?
    /// `pv`, `pvh` or `hvm`.
    package var domainType: String
    package var memoryMiB: Int
    package var virtualCPUs: Int
    package var disks: [TemplateDiskDocument]
    /// Whether all accounts may use it.
    package var approved: Bool
    /// The name of the account that it belongs to; absent if it belongs to none.
    package var owner: String?
    /// The name of the group that shares it; absent if there is none.
    package var group: String?
    /// The vm.cfg text. Only in the answer about a single template.
    package var configuration: String?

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

/// A disk of a template.
package struct TemplateDiskDocument: Codable, Hashable, Sendable {
    /// The name of the volume.
    package var volume: String
    /// 0 until the size is known.
    package var sizeMiB: Int

    package init(volume: String, sizeMiB: Int) {
        self.volume = volume
        self.sizeMiB = sizeMiB
    }
}

/// The templates, ordered by name (`GET /v1/templates`).
package struct TemplateListDocument: PagedDocument, Hashable {
    package var templates: [TemplateDocument]
    /// The value of `after` for the following page.
    package var next: String?

    package init(templates: [TemplateDocument], next: String? = nil) {
        self.templates = templates
        self.next = next
    }

    package mutating func append(_ page: TemplateListDocument) {
        templates += page.templates
        next = page.next
    }
}

/// The request to create a template (`POST /v1/templates`). It needs either `fromMachine` or `fromPackage`.
package struct CreateTemplateRequest: Codable, Hashable, Sendable {
    package var name: String
    /// A text for people, at most 1,024 bytes.
    package var description: String?
    /// The name of a virtual machine whose disks are cloned.
    package var fromMachine: String?
    /// The name of an uploaded package whose disk images are imported.
    package var fromPackage: String?
    /// The type of the virtual machines, if the disks are imported: `hvm` (the default) or `pvh`.
    package var domainType: String?
    /// `raw` accepts any raw data in the package.
    package var format: String?
    /// The name of the repository for the disks. If absent, they stay in the repository of their originals.
    package var repository: String?
    /// The name of the group that shares the template (default: the only group of the caller).
    package var group: String?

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

/// The request to change a template (`PATCH /v1/templates/{name}`).
package struct ChangeTemplateRequest: Codable, Hashable, Sendable {
    /// Whether all accounts may use it.
    package var approved: Bool

    package init(approved: Bool) { self.approved = approved }
}
