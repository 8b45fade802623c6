import PoolModel

package struct VolumeDocument: PageElement {
    package var name: String
    package var id: UInt64
    package var kind: String
    package var repository: String
    package var path: String
    package var sizeMiB: Int
    package var status: String
    package var cause: String?
    package var remedy: RemedyDocument?
    package var task: UInt64?
    package var uploadTo: String?
    package var sha256: String?
    package var approved: Bool
    package var owner: String?
    package var group: String?
    package var machines: [String]
    package var template: String?
    package var contents: PackageContentsDocument?
    package var export: ExportDocument?
    package var bytes: Int64?
    package var madeWith: String?
    package var formerUse: FormerUseDocument?

    package static let listKey = "volumes"
    package static let schema = SchemaNotes(
        "Volume", "A disk, an ISO file or another file.",
        [
            Field("name", .volumeName, "The volume's name."),
            Field("id", "The volume's number."),
            Field("kind", .volumeKind, "The kind of the volume."),
            Field("repository", .repositoryName, "The name of its repository."),
            Field("path", "The path under which servers open it, as in the `disk` list of a vm.cfg."),
            Field("sizeMiB", "The size, rounded up; 0 until it is known."),
            Field("status", .volumeStatus, "Whether the volume can be used."),
            Field("cause", "A sentence about the cause of a failure; absent if there is none."),
            Field("remedy", "The advice that follows `cause`; absent if there is none."),
            Field("task", "The task that works on it; absent if there is none."),
            Field(
                "uploadTo",
                """
                The address to which the bytes of an upload are sent; absent if no upload is expected, or if no server can receive it now.
                """),
            Field(
                "sha256", .digest,
                "The SHA-256 of an uploaded, downloaded or exported file, as 64 hexadecimal digits. During an upload, the announced one."),
            Field("approved", "Whether all accounts may use it."),
            Field("owner", .accountName, "The name of the account that it belongs to; absent if it belongs to none."),
            Field("group", .groupName, "The name of the group that shares it; absent if there is none."),
            Field("machines", .machineName, "The names of the virtual machines that have it."),
            Field("template", .templateName, "The name of the template that has it; absent if there is none."),
            Field("contents", "The content of an uploaded package; absent until a server has looked."),
            Field("export", "The export that the volume belongs to; only for the kind `export`."),
            Field("bytes", "The exact length; only for the complete file of an export."),
            Field(
                "madeWith", .machineName,
                "The name of the virtual machine that it was made with. It is deleted with the disks of that machine."),
            Field("formerUse", "The last machine that could write to the disk, and has given it up; absent if the pool knows none."),
        ])

    package init(
        name: String, id: UInt64, kind: String, repository: String, path: String, sizeMiB: Int, status: String, cause: String? = nil,
        task: UInt64? = nil, uploadTo: String? = nil, sha256: String? = nil, approved: Bool = false, owner: String? = nil,
        group: String? = nil, machines: [String] = [], template: String? = nil, contents: PackageContentsDocument? = nil
    ) {
        self.name = name
        self.id = id
        self.kind = kind
        self.repository = repository
        self.path = path
        self.sizeMiB = sizeMiB
        self.status = status
        self.cause = cause
        self.task = task
        self.uploadTo = uploadTo
        self.sha256 = sha256
        self.approved = approved
        self.owner = owner
        self.group = group
        self.machines = machines
        self.template = template
        self.contents = contents
    }
}

package struct PackageContentsDocument: APIObject {
    package var members: [PackageMemberDocument]
    package var machine: PackagedMachineDocument?

    package static let schema = SchemaNotes(
        "PackageContents", "The content of an uploaded disk image or OVA file.",
        [
            Field("members", "The disk images, in the order of the machine's disks."),
            Field("machine", "The virtual machine that an OVA file describes; absent for a single disk image."),
        ])

    package init(members: [PackageMemberDocument], machine: PackagedMachineDocument? = nil) {
        self.members = members
        self.machine = machine
    }
}

package struct PackageMemberDocument: APIObject {
    package var name: String
    package var format: String
    package var sizeMiB: Int
    package var unrecognised: Bool?

    package static let schema = SchemaNotes(
        "PackageMember", "A disk image in a package.",
        [
            Field("name", "The name within the package."),
            Field("format", .imageFormat, "The format of the disk image. `vpc` is VHD."),
            Field("sizeMiB", "The size of the disk that a guest sees."),
            Field(
                "unrecognised",
                """
                True for raw data without a known and complete partition table or file system. Its import needs `format`. Otherwise \
                absent.
                """),
        ])

    package init(name: String, format: String, sizeMiB: Int) {
        self.name = name
        self.format = format
        self.sizeMiB = sizeMiB
    }
}

package struct PackagedMachineDocument: APIObject {
    package var name: String
    package var memoryMiB: Int
    package var virtualCPUs: Int
    package var interfaces: Int

    package static let schema = SchemaNotes(
        "PackagedMachine", "The virtual machine that an OVA file describes.",
        [
            Field("name", "The name in the OVA file."),
            Field("memoryMiB", "The memory."),
            Field("virtualCPUs", "The number of virtual CPUs."),
            Field("interfaces", "The number of network interfaces."),
        ])

    package init(name: String, memoryMiB: Int, virtualCPUs: Int, interfaces: Int) {
        self.name = name
        self.memoryMiB = memoryMiB
        self.virtualCPUs = virtualCPUs
        self.interfaces = interfaces
    }
}

package struct CreateVolumeRequest: APIObject {
    package var name: String
    package var kind: String?
    package var repository: String?
    package var sizeMiB: Int?
    package var copyOf: String?
    package var url: String?
    package var upload: UploadRequest?
    package var sha256: String?
    package var importFrom: String?
    package var member: String?
    package var restoreFrom: String?
    package var format: String?
    package var group: String?

    package static let schema = SchemaNotes(
        "CreateVolume",
        "A new volume. Exactly one of `sizeMiB`, `copyOf`, `url`, `upload`, `importFrom` and `restoreFrom` gives its content.",
        [
            Field("name", .newVolumeName, "The volume's name."),
            Field("kind", .newVolumeKind, "The kind of the volume; `disk` if absent."),
            Field(
                "repository", .repositoryName,
                "The name of the repository. If absent, the pool takes the one with the most free space, on shared storage if possible."),
            Field(
                "sizeMiB", .whole(1...PoolLimits.volumeMebibytes),
                "The size of an empty disk. With `copyOf`, it can make the copy larger."),
            Field("copyOf", .volumeName, "The name of a disk to clone."),
            Field("url", .url, "An address with `http` or `https`, from which a server fetches the file."),
            Field("upload", "A file that you send afterwards."),
            Field("sha256", .digest, "The SHA-256 that the file at `url` must have, as 64 hexadecimal digits; not checked if absent."),
            Field("importFrom", .volumeName, "The name of an uploaded package from which a disk is imported."),
            Field("member", .printable, "The name of the disk image within the package. It can be absent if the package has only one."),
            Field("restoreFrom", .printable, "An entry of the bin of `repository`."),
            Field("format", .words(["raw"]), "`raw` accepts any data from `upload`, `url` or `importFrom`."),
            Field("group", .groupName, "The name of the group that shares the volume (default: the only group of the caller)."),
        ])

    package init(
        name: String, kind: String? = nil, repository: String? = nil, sizeMiB: Int? = nil, copyOf: String? = nil, url: String? = nil,
        upload: UploadRequest? = nil, sha256: String? = nil, importFrom: String? = nil, member: String? = nil, group: String? = nil,
        restoreFrom: String? = nil, format: String? = nil
    ) {
        self.restoreFrom = restoreFrom
        self.format = format
        self.name = name
        self.kind = kind
        self.repository = repository
        self.sizeMiB = sizeMiB
        self.copyOf = copyOf
        self.url = url
        self.upload = upload
        self.sha256 = sha256
        self.importFrom = importFrom
        self.member = member
        self.group = group
    }
}

package struct UploadRequest: APIObject {
    package var bytes: Int64
    package var sha256: String?

    package static let schema = SchemaNotes(
        "FileToUpload", "The length of a file, and the SHA-256 that it must have.",
        [
            Field("bytes", .whole(1...PoolLimits.volumeMebibytes * 1_048_576), "The length of the file."),
            Field("sha256", .digest, "The SHA-256 that the file must have, as 64 hexadecimal digits; not checked if absent."),
        ])

    package init(bytes: Int64, sha256: String? = nil) {
        self.bytes = bytes
        self.sha256 = sha256
    }
}

package struct ChangeVolumeRequest: APIObject {
    package var sizeMiB: Int?
    package var approved: Bool?
    package var name: String?
    package var group: String?

    package static let schema = SchemaNotes(
        "ChangeVolume", "Changes of a volume. Absent values stay unchanged.",
        [
            Field("sizeMiB", .whole(1...PoolLimits.volumeMebibytes), "The new size. A volume never shrinks."),
            Field("approved", "Whether all accounts may use an ISO file or a package."),
            Field("name", .newVolumeName, "The new name."),
            Field("group", .groupName, "The name of the group that shares the volume."),
        ])

    package init(sizeMiB: Int? = nil, approved: Bool? = nil, name: String? = nil, group: String? = nil) {
        self.name = name
        self.group = group
        self.sizeMiB = sizeMiB
        self.approved = approved
    }
}

package struct UploadDocument: APIObject {
    package var volume: String
    package var offset: Int64
    package var length: Int64

    package static let schema = SchemaNotes(
        "Upload", "How much of a file has arrived.",
        [
            Field("volume", .volumeName, "The name of the new volume."),
            Field("offset", "The number of bytes that have arrived."),
            Field("length", "The length of the whole file."),
        ])

    package init(volume: String, offset: Int64, length: Int64) {
        self.volume = volume
        self.offset = offset
        self.length = length
    }
}

/// The names and values of tus 1.0, the protocol for uploads that can be resumed (https://tus.io/protocols/resumable-upload).
package enum ResumableUpload {
    package static let version = "1.0.0"
    /// The media type of the bytes in a PATCH request.
    package static let mediaType = "application/offset+octet-stream"
    package static let versionHeader = "Tus-Resumable"
    /// The number of bytes that have arrived. A PATCH request must name the same number.
    package static let offsetHeader = "Upload-Offset"
    package static let lengthHeader = "Upload-Length"
}

package struct FormerUseDocument: APIObject {
    package var vm: String?
    package var owner: String?
    package var group: String?

    package static let schema = SchemaNotes(
        "FormerUse", "A virtual machine whose data may still be on a disk. It has no fields if you may not see that machine.",
        [
            Field("vm", .machineName, "The name that the machine had."),
            Field("owner", .accountName, "The account that it belonged to; absent if there is none any more."),
            Field("group", .groupName, "The group that shared it; absent if there is none any more."),
        ])

    package init() {}
}
