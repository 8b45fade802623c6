import APIDocuments

extension OpenAPIOperation {
    /// A write that deletes something. A task may continue the work.
    static func deletion(
        _ path: String, _ identifier: String, _ summary: String, query: [(name: String, meaning: String)] = []
    ) -> OpenAPIOperation {
        var operation = write("DELETE", path, identifier, summary, success: (200, "Done"))
        operation.mayBeginTask = true
        operation.query = query
        return operation
    }
}

extension OpenAPIDocument {
    static let storageOperations = repositoryOperations + volumeOperations + uploadOperations + templateOperations

    private static let repositoryOperations: [OpenAPIOperation] = [
        .list(
            "/v1/repositories", "listRepositories", "RepositoryList", "The repositories: the parts of the pool's storage.", hasHistory: true
        ),
        .write(
            "POST", "/v1/repositories", "createRepository", "Adds a repository.", body: "CreateRepository", success: (201, "Repository")),
        .read("/v1/repositories/{name}", "showRepository", "Repository", "One repository, with its free space.", problems: [.notFound]),
        .write(
            "PATCH", "/v1/repositories/{name}", "changeRepository", "Renames a repository, or sets its overcommit limit.",
            body: "ChangeRepository",
            success: (200, "Repository")),
        .deletion("/v1/repositories/{name}", "removeRepository", "Removes a repository from the pool. Its files stay."),
        .list(
            "/v1/repositories/{name}/files", "listFiles", "FileList", "The files of a repository, with the volumes that they belong to.",
            problems: [.notFound, .elsewhere, .notReady, .storageUnavailable]),
        OpenAPIOperation(
            method: "GET", path: "/v1/repositories/{name}/bin", identifier: "listBin", summary: "The deleted volumes of a repository.",
            success: (200, "Bin"), problems: [.notFound, .forbidden, .elsewhere, .notReady, .storageUnavailable]),
        .deletion("/v1/repositories/{name}/bin", "emptyBin", "Deletes the content of a repository's bin for good."),
        .write(
            "POST", "/v1/repositories/{name}/adopt", "adoptRepository", "Takes over the machines, templates and disks in a repository.",
            body: "AdoptRepository", success: (200, "Adoption"), problems: [.notFound, .elsewhere, .notReady, .storageUnavailable]),
    ]

    private static let volumeOperations: [OpenAPIOperation] = [
        .list(
            "/v1/volumes", "listVolumes", "VolumeList", "The disks, ISO files and packages.",
            query: [
                ("kind", "only those of this kind"), ("repository", "only those in this repository"),
                ("vm", "only those of this virtual machine"),
            ], hasHistory: true),
        .write(
            "POST", "/v1/volumes", "createVolume", "Creates a volume: empty, or from another volume, an upload or a download.",
            body: "CreateVolume", success: (201, "Volume"), problems: [.notFound, .conflict, .elsewhere, .notReady, .storageUnavailable]),
        .read("/v1/volumes/{name}", "showVolume", "Volume", "One volume.", problems: [.notFound]),
        resize,
        .deletion("/v1/volumes/{name}", "deleteVolume", "Deletes a volume."),
    ]

    private static var resize: OpenAPIOperation {
        var operation = OpenAPIOperation.write(
            "PATCH", "/v1/volumes/{name}", "changeVolume",
            "Approves, renames or enlarges a volume, or gives it to a group. A new size starts a task (202).", body: "ChangeVolume",
            success: (200, "Volume"))
        operation.mayBeginTask = true
        return operation
    }

    private static let uploadOperations: [OpenAPIOperation] = {
        let problems: [ProblemKind] = [.notFound, .gone, .elsewhere, .notReady, .preconditionFailed]
        let version = OpenAPIParameter(
            name: ResumableUpload.versionHeader, place: "header", meaning: "The version of tus.",
            schema: .form(.word(ResumableUpload.version)))
        let offset = OpenAPIParameter(
            name: ResumableUpload.offsetHeader, place: "header", meaning: "The number of bytes that have arrived, as HEAD returns it.",
            schema: .whole(0...Int.max), isAlwaysAsked: true)
        let show = OpenAPIOperation(
            method: "GET", path: "/v1/uploads/{id}", identifier: "showUpload", summary: "How much of an upload has arrived.",
            headers: [version], success: (200, "Upload"), problems: problems)
        let receive = OpenAPIOperation(
            method: "PATCH", path: "/v1/uploads/{id}", identifier: "receiveUpload", summary: "Sends a file, or a part of it.",
            body: "bytes", bodyMediaType: ResumableUpload.mediaType, headers: [version, offset], success: (204, nil),
            problems: problems + [.conflict, .storageUnavailable])
        return [show, receive]
    }()

    private static let templateOperations: [OpenAPIOperation] = [
        .list("/v1/templates", "listTemplates", "TemplateList", "The templates.", hasHistory: true),
        .write(
            "POST", "/v1/templates", "createTemplate", "Creates a template from a virtual machine or an uploaded package.",
            body: "CreateTemplate", success: (201, "Template"), problems: [.notFound, .conflict, .badConfiguration]),
        .read("/v1/templates/{name}", "showTemplate", "Template", "One template, with its vm.cfg.", problems: [.notFound]),
        .write(
            "PATCH", "/v1/templates/{name}", "changeTemplate", "Approves a template for all accounts, or withdraws the approval.",
            body: "ChangeTemplate", success: (200, "Template")),
        .deletion("/v1/templates/{name}", "deleteTemplate", "Deletes a template with its disks."),
        .write(
            "POST", "/v1/vms/{name}/clone", "cloneMachine", "Clones a virtual machine with its disks.", body: "CloneMachine",
            success: (201, "MachineCreated"), problems: [.notFound, .conflict, .badConfiguration]),
    ]

    /// The descriptions of these operations.
    static let storageDescriptions = [
        "listRepositories": "Ordered by name. All accounts see all repositories, because every new disk needs one.",
        "createRepository": """
        For managers. Send the `path` of a folder that exists, or the `thinPool` of LVM. A server with the role `utility` then writes an \
        identity to the storage: `task` is the task for this. If the storage already has an identity, the repository uses it. Storage is \
        shared if several servers see the same identity at the same path. A repository of another pool needs `takeOver`, and that pool \
            then loses it.
        """,
        "showRepository": "Includes the servers that see the repository. If they report different free space, the smallest value is shown.",
        "changeRepository": "For managers. The paths of the disks do not change.",
        "removeRepository": """
        For managers. Refused while a virtual machine, a template or a task uses a volume there. The repository can be added again later.
        """,
        "listFiles": """
        Ordered by path. The pool does not know files without `volume`. Only accounts that see the whole pool see these files, and the \
        pool never deletes them. A server that does not see the repository answers 307 with the address of a server that does.
        """,
        "adoptRepository": """
        For administrators. Finds the objects that any pool has made or adopted here, also this one. Of Oracle VM 2.x, \
            `running_pool` and `publish_pool` become virtual machines, `seed_pool` templates, `iso_pool` ISO files, and \
        `sharedDisk` disks. The files stay where they are, and UUIDs and MAC addresses stay the same. One request takes a few seconds and \
        may not adopt all objects: repeat it until `remaining` is 0. Nothing is adopted twice. A server that does not see the repository \
        answers 307 with the address of a server that does.
        """,
        "listBin": "For accounts that see the whole pool. The newest first. A server that does not see the repository answers 307.",
        "emptyBin": "For managers. The pool does this by itself when 95 % of the space are used. Foreign files in the bin stay.",
        "listVolumes": "Ordered by name. You see your own volumes, those of your groups, and approved ones.",
        "createVolume": """
        Send exactly one of `sizeMiB`, `copyOf`, `url`, `upload`, `importFrom` and `restoreFrom` (for managers). A server with the \
            role `utility` creates the content: \
        `task` is the task for this. For an `upload`, send the file with the protocol tus 1.0 to the address in `Location`. `uploadTo` of \
        the volume has the same address. Only managers may let a server download from a `url`. Uploads of managers are approved at once.
        """,
        "showVolume": "Includes the virtual machines that use the volume.",
        "changeVolume": """
        A disk can grow while its virtual machine runs, and never shrinks. Only managers approve ISO files and packages. The values \
            change in this order: `approved`, `group`, `name`, `sizeMiB`. A change stays even if a later one is refused. A renamed volume \
            keeps its path.
        """,
        "deleteVolume": "Refused while a virtual machine or a template uses the volume. The files stay in the repository's bin for a day.",
        "showUpload": """
        `id` is the task of the volume. A tus client sends HEAD, and gets the numbers in the header fields `Upload-Offset` and \
        `Upload-Length`. If another server receives the file, the answer is 307 with its address. 410: the upload has failed.
        """,
        "receiveUpload": """
        The body has the bytes of the file from `Upload-Offset` on, in any length. After an interruption, ask with HEAD how much has \
        arrived, and continue there. If another server receives the file, the answer is 307 with its address. The task ends when the file \
        is complete, checked and stored.
        """,
        "listTemplates": "Ordered by name, without their vm.cfg. You see your own templates, those of your groups, and approved ones.",
        "createTemplate": """
        From a virtual machine: its disks are cloned, also while the machine runs. Its name, UUID, MAC addresses and VNC password are left \
        out. From a package: each disk image in it becomes a disk. `task` is the task that creates the disks.
        """,
        "showTemplate": "Includes the disks of the template.",
        "changeTemplate": "For managers. The disks of the template are approved with it.",
        "deleteTemplate": "Virtual machines that were created from the template stay, because they have their own disks.",
        "cloneMachine": """
        The clone gets copies of all disks, and a new UUID and new MAC addresses. Disks that virtual machines share (`w!`) stay shared. If \
        the original runs, the guest of the clone boots as if its power had failed. Without `firstBoot`, the guest keeps its host name and \
        its fixed address.
        """,
    ]
}
