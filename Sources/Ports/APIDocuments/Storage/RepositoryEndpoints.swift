extension API {
    package static var listRepositories: Endpoint<NoBody, Page<RepositoryDocument>> {
        Endpoint(
            .get, "/v1/repositories", for: .viewer, "The repositories: the parts of the pool's storage.",
            "Ordered by name. All accounts see all repositories, because every new disk needs one.",
            kind: .list(by: .repositoryName, hasHistory: true))
    }

    package static var createRepository: Endpoint<CreateRepositoryRequest, RepositoryDocument> {
        Endpoint(
            .post, "/v1/repositories", for: .manager, "Adds a repository.",
            """
            For managers. Send the `path` of a folder that exists, or the `thinPool` of LVM. A server with the role `utility` then writes \
            an identity to the storage: `task` is the task for this. If the storage already has an identity, the repository uses it. \
            Storage is shared if several servers see the same identity at the same path. A repository of another pool needs `takeOver`, \
            and that pool then loses it. An administrator can send a `source`. Each server that is up tries it first, for up to 180 s.
            """,
            status: 201, problems: [.notFound, .conflict])
    }

    /// The time that a server has to answer a scan or a trial.
    package static let storageSearchTime = Duration.seconds(180)

    package static var scanStorage: Endpoint<StorageSearchRequest, StorageSearchDocument> {
        Endpoint(
            .post, "/v1/storage/scan", for: .administrator, "Lists the exports, shares or LUNs that each server can reach.",
            "For administrators. It changes nothing, and takes up to 180 s.", kind: .other, problems: [.forbidden])
    }

    package static var tryStorage: Endpoint<StorageSearchRequest, StorageSearchDocument> {
        Endpoint(
            .post, "/v1/storage/trial", for: .administrator, "Tries storage on each server, without adding it.",
            "For administrators. It changes nothing, and takes up to 180 s.", kind: .other, problems: [.forbidden])
    }

    package static var showRepository: Endpoint<NoBody, RepositoryDocument> {
        Endpoint(
            .get, "/v1/repositories/{name}", for: .viewer, "One repository, with its free space.",
            "Includes the servers that see the repository. If they report different free space, the smallest value is shown.",
            problems: [.notFound])
    }

    package static var changeRepository: Endpoint<ChangeRepositoryRequest, RepositoryDocument> {
        Endpoint(
            .patch, "/v1/repositories/{name}", for: .manager, "Changes the name, the overcommit limit or the source of a repository.",
            "For managers. The paths of the disks do not change.",
            problems: [.notFound, .conflict])
    }

    package static var removeRepository: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/repositories/{name}", for: .manager, "Removes a repository from the pool. Its files stay.",
            """
            For managers. Refused while a virtual machine or a task uses a volume there, or a template has only some of its disks there. \
            Its other templates leave the pool too. The repository can be added again later.
            """,
            mayBeginTask: true, problems: [.notFound, .conflict])
    }

    package static var acceptStorage: Endpoint<AcceptStorageRequest, AcceptedStorageDocument> {
        Endpoint(
            .post, "/v1/repositories/{name}/accept", for: .manager, "Continues a repository with a replica or an older copy.",
            """
            For managers. The answer comes when the server has written a new mark into its copy, and has left `oldCopies` of the \
            repository. It is 409 if the server has not done that after a minute. Refused while a machine runs on newer storage, or is \
            suspended. If the server has no old copy, the stopped `strayMachines` continue with the present storage.
            """,
            problems: [.notFound, .conflict])
    }

    package static var listFiles: Endpoint<NoBody, Page<StoredFileDocument>> {
        Endpoint(
            .get, "/v1/repositories/{name}/files", for: .viewer, "The files of a repository, with the volumes that they belong to.",
            """
            Ordered by path. The pool does not know files without `volume`. Only accounts that see the whole pool see these files, and the \
            pool never deletes them. A server that does not see the repository answers 307 with the address of a server that does.
            """,
            kind: .list(by: .storedPath, most: APILimits.filesOfRepository),
            problems: [.notFound, .notReady, .storageUnavailable, .elsewhere])
    }

    package static var listBin: Endpoint<NoBody, BinDocument> {
        Endpoint(
            .get, "/v1/repositories/{name}/bin", for: .viewer, "The deleted volumes of a repository.",
            "For accounts that see the whole pool. The newest first. A server that does not see the repository answers 307.",
            kind: .other, problems: [.notFound, .notReady, .storageUnavailable, .elsewhere])
    }

    package static var emptyBin: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/repositories/{name}/bin", for: .manager, "Deletes the content of a repository's bin for good.",
            "For managers. Foreign files in the bin stay.",
            mayBeginTask: true, problems: [.notFound, .conflict])
    }

    package static var adoptRepository: Endpoint<AdoptRepositoryRequest, AdoptionDocument> {
        Endpoint(
            .post, "/v1/repositories/{name}/adopt", for: .administrator, "Takes over the machines, templates and disks in a repository.",
            """
            For administrators. Finds the objects that any pool has made or adopted here, also this one. Of Oracle VM 2.x, `running_pool` \
            and `publish_pool` become virtual machines, `seed_pool` templates, `iso_pool` ISO files, and `sharedDisk` disks. \
            Oracle VM 3 has the folders `VirtualMachines`, `Templates`, `ISOs` and `VirtualDisks` for them. A machine is left out while \
            one of its bridges needs a mapping, or, from Oracle VM 3, while one of its disks is missing. The files \
            stay where they are, and UUIDs and MAC addresses stay the same. One request takes a few seconds and may not adopt all objects: \
            repeat it until `remaining` is 0. Nothing is adopted twice. A server that does not see the repository answers 307 with the \
            address of a server that does. An object whose description this pool has not signed needs its `confirmation`. It can then \
            get a second one for its settings: send both.
            """,
            problems: [.notFound, .notReady, .storageUnavailable, .elsewhere])
    }
}
