/// The endpoints that take a machine out of the pool.
package enum ExportAPI {
    /// The bytes of a file that a server reads, or fetches from another server, at once.
    package static let pieceBytes = 4 << 20
    /// The downloads that one server sends at the same time, and those of one account among them.
    package static let downloads = 16
    package static let downloadsOfPrincipal = 4

    package static var exportMachine: Endpoint<ExportMachineRequest, TaskBegunDocument> {
        Endpoint(
            .post, "/v1/vms/{name}/export", for: .user, "Makes files of a virtual machine for other hypervisors: OVA, qcow2 or raw.",
            """
            The machine may run: the files show all disks at one moment, as after a power cut. CD drives are left out. Each file is a \
            volume of the kind `export`, whose `export.task` is the task of this answer. Download the file when its status is `ready`, and \
            delete the volume afterwards. Until then, the file of a user counts in the quota of the machine's group.
            """,
            isBodyOptional: true, status: 202, problems: [.notFound, .conflict])
    }

    package static var downloadVolume: Endpoint<NoBody, NoDocument> {
        Endpoint(
            .get, "/v1/volumes/{name}/content", for: .user, "The file of an export.",
            """
            For managers, and for the users who share the export. Each server answers, also one that does not see the repository. The \
            answer has `Content-Length`, and ends early if the storage fails or the caller loses the permission. `sha256` of the volume is \
            the checksum of the whole file. To continue a download, send `from`, or the header `Range: bytes=N-`, which gets 206. The audit \
            log of the answering server records each request.
            """,
            kind: .other,
            query: [
                APIParameter("from", .natural, "the number of bytes to skip; default: 0"),
                APIParameter("piece", .uuid, "only for servers of the pool: the identity of the volume, to get up to \(pieceBytes) bytes"),
            ], media: "application/octet-stream", problems: [.forbidden, .notFound, .conflict, .storageUnavailable])
    }
}
