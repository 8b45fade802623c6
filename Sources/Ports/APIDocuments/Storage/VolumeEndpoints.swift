extension API {
    package static var listVolumes: Endpoint<NoBody, Page<VolumeDocument>> {
        Endpoint(
            .get, "/v1/volumes", for: .viewer, "The disks, ISO files and packages.",
            "Ordered by name. You see your own volumes, those of your groups, and approved ones.",
            kind: .list(by: .volumeName, hasHistory: true),
            query: [
                APIParameter("kind", .volumeKind, "only those of this kind"),
                APIParameter("repository", .repositoryName, "only those in this repository"),
                APIParameter("vm", .machineName, "only those of this virtual machine"),
            ])
    }

    package static var createVolume: Endpoint<CreateVolumeRequest, VolumeDocument> {
        Endpoint(
            .post, "/v1/volumes", for: .user, "Creates a volume: empty, or from another volume, an upload or a download.",
            """
            Send exactly one of `sizeMiB`, `copyOf`, `url`, `upload`, `importFrom` and `restoreFrom` (for managers). A server with the \
            role `utility` creates the content: `task` is the task for this. For an `upload`, send the file with the protocol tus 1.0 to \
            the address in `Location`. `uploadTo` of the volume has the same address. Only managers may let a server download from a \
            `url`. An upload of a manager is approved at once, unless it has a group.
            """,
            status: 201, problems: [.notFound, .conflict, .notReady, .storageUnavailable, .elsewhere], hasDryRun: true)
    }

    package static var showVolume: Endpoint<NoBody, VolumeDocument> {
        Endpoint(
            .get, "/v1/volumes/{name}", for: .viewer, "One volume.",
            "Includes the virtual machines that use the volume.",
            problems: [.notFound])
    }

    package static var changeVolume: Endpoint<ChangeVolumeRequest, VolumeDocument> {
        Endpoint(
            .patch, "/v1/volumes/{name}", for: .user,
            "Approves, renames or enlarges a volume, or gives it to a group. A new size starts a task (202).",
            """
            A disk can grow while its virtual machine runs, and never shrinks. Only managers approve ISO files and packages. The values \
            change in this order: `approved`, `group`, `name`, `sizeMiB`. A change stays even if a later one is refused. A renamed volume \
            keeps its path. A file that a manager gives to a group loses its approval, unless the request has `approved`.
            """,
            mayBeginTask: true, problems: [.notFound, .conflict], hasDryRun: true)
    }

    package static var deleteVolume: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/volumes/{name}", for: .user, "Deletes a volume.",
            "Refused while a virtual machine or a template uses the volume. The files stay in the repository's bin for a day.",
            mayBeginTask: true, problems: [.notFound, .conflict])
    }

    package static var showUpload: Endpoint<NoBody, UploadDocument> {
        Endpoint(
            .get, "/v1/uploads/{id}", for: .user, "How much of an upload has arrived.",
            """
            `id` is the task of the volume. A tus client sends HEAD, and gets the numbers in the header fields `Upload-Offset` and \
            `Upload-Length`. If another server receives the file, the answer is 307 with its address. With the cookie of a browser's \
            session, this server passes the request on instead. 410: the upload has failed.
            """,
            kind: .other, headers: [uploadVersion], problems: [.notFound, .gone, .preconditionFailed, .notReady, .elsewhere])
    }

    package static var receiveUpload: Endpoint<FileBytes, NoDocument> {
        Endpoint(
            .patch, "/v1/uploads/{id}", for: .user, "Sends a file, or a part of it.",
            """
            The body has the bytes of the file from `Upload-Offset` on, in any length. After an interruption, ask with HEAD how much has \
            arrived, and continue there. If another server receives the file, the answer is 307 with its address. With the cookie of a \
            browser's session, this server passes the bytes on instead. The task ends when the file is complete, checked and stored.
            """,
            kind: .other, headers: [uploadVersion, uploadOffset], status: 204,
            problems: [.notFound, .conflict, .gone, .preconditionFailed, .notReady, .storageUnavailable, .elsewhere])
    }

    private static let uploadVersion = APIParameter(ResumableUpload.versionHeader, .words([ResumableUpload.version]), "The version of tus.")
    private static let uploadOffset = APIParameter(
        ResumableUpload.offsetHeader, .natural, "The number of bytes that have arrived, as HEAD returns it.", isRequired: true)
}
