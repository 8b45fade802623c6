/// A disk, an ISO file or another file of the pool's storage (`GET /v1/volumes/{name}`).
package struct VolumeDocument: Codable, Hashable, Sendable {
    package var name: String
    package var id: UInt64
    /// `disk`, `template-disk`, `iso` or `package`.
    package var kind: String
    /// The name of its repository.
    package var repository: String
    /// The path under which servers open it, as in the `disk` list of a vm.cfg.
    package var path: String
    /// 0 until the size is known.
    package var sizeMiB: Int
    /// `making`, `ready`, `resizing`, `deleting` or `failed`.
    package var status: String
    /// A sentence about the cause of a failure; absent if there is none.
    package var cause: String?
    /// The task that works on it; absent if there is none.
    package var task: UInt64?
    /// The address to which the bytes of an upload are sent; absent if no upload is expected, or if no server can receive it now.
    package var uploadTo: String?
    /// The SHA-256 of an uploaded or downloaded file, as 64 hexadecimal digits.
    package var sha256: String?
    /// Whether all accounts may use it.
    package var approved: Bool
    /// The name of the account that it belongs to; absent if it belongs to none.
    package var owner: String?
    /// The name of the group that shares it; absent if there is none.
    package var group: String?
    /// The names of the virtual machines that have it.
    package var machines: [String]
    /// The name of the template that has it; absent if there is none.
    package var template: String?
    /// The content of an uploaded package; absent until a server has looked.
    package var contents: PackageContentsDocument?
    /// The name of the virtual machine that it was made with. It is deleted with the disks of that machine.
    package var madeWith: String?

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

/// The content of an uploaded disk image or OVA file.
package struct PackageContentsDocument: Codable, Hashable, Sendable {
    /// The disk images, in the order of the machine's disks.
    package var members: [PackageMemberDocument]
    /// The virtual machine that an OVA file describes; absent for a single disk image.
    package var machine: PackagedMachineDocument?

    package init(members: [PackageMemberDocument], machine: PackagedMachineDocument? = nil) {
        self.members = members
        self.machine = machine
    }
}

/// One disk image within a package.
package struct PackageMemberDocument: Codable, Hashable, Sendable {
    package var name: String
    /// `raw`, `qcow2`, `vmdk`, `vpc` (VHD) or `vhdx`.
    package var format: String
    /// The size of the disk that a guest sees.
    package var sizeMiB: Int
    /// True for raw data without a known and complete partition table or file system. Its import needs `format`. Otherwise absent.
    package var unrecognised: Bool?

    package init(name: String, format: String, sizeMiB: Int) {
        self.name = name
        self.format = format
        self.sizeMiB = sizeMiB
    }
}

/// The virtual machine that an OVA file describes.
package struct PackagedMachineDocument: Codable, Hashable, Sendable {
    package var name: String
    package var memoryMiB: Int
    package var virtualCPUs: Int
    /// The number of network interfaces.
    package var interfaces: Int

    package init(name: String, memoryMiB: Int, virtualCPUs: Int, interfaces: Int) {
        self.name = name
        self.memoryMiB = memoryMiB
        self.virtualCPUs = virtualCPUs
        self.interfaces = interfaces
    }
}

/// The volumes, ordered by name (`GET /v1/volumes`).
package struct VolumeListDocument: PagedDocument, Hashable {
    package var volumes: [VolumeDocument]
    /// The value of `after` for the following page.
    package var next: String?

    package init(volumes: [VolumeDocument], next: String? = nil) {
        self.volumes = volumes
        self.next = next
    }

    package mutating func append(_ page: VolumeListDocument) {
        volumes += page.volumes
        next = page.next
    }
}

/// The request to create a volume (`POST /v1/volumes`).
///
/// Exactly one of these gives the content: `sizeMiB` (an empty disk), `copyOf`, `url`, `upload`, `importFrom` or `restoreFrom`. With
/// `copyOf`, `sizeMiB` can make the copy larger.
package struct CreateVolumeRequest: Codable, Hashable, Sendable {
    package var name: String
    /// `disk` (the default), `iso` or `package`.
    package var kind: String?
    /// The name of the repository. If absent, the pool takes the one with the most free space, on shared storage if possible.
    package var repository: String?
    package var sizeMiB: Int?
    /// The name of a disk to clone.
    package var copyOf: String?
    /// An address with `http` or `https`, from which a server fetches the file.
    package var url: String?
    package var upload: UploadRequest?
    /// The SHA-256 that the file at `url` must have, as 64 hexadecimal digits; not checked if absent.
    package var sha256: String?
    /// The name of an uploaded package from which a disk is imported.
    package var importFrom: String?
    /// The name of the disk image within the package. It can be absent if the package has only one.
    package var member: String?
    /// An entry of the bin of `repository`.
    package var restoreFrom: String?
    /// `raw` accepts any data from `upload`, `url` or `importFrom`.
    package var format: String?
    /// The name of the group that shares the volume (default: the only group of the caller).
    package var group: String?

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

/// A file that the client sends afterwards, to the address in `Location`.
package struct UploadRequest: Codable, Hashable, Sendable {
    /// The length of the file.
    package var bytes: Int64
    /// The SHA-256 that the file must have, as 64 hexadecimal digits; not checked if absent.
    package var sha256: String?

    package init(bytes: Int64, sha256: String? = nil) {
        self.bytes = bytes
        self.sha256 = sha256
    }
}

/// The request to change a volume (`PATCH /v1/volumes/{name}`). Absent values stay unchanged.
package struct ChangeVolumeRequest: Codable, Hashable, Sendable {
    /// The new size. A volume never shrinks.
    package var sizeMiB: Int?
    /// Whether all accounts may use an ISO file or a package.
    package var approved: Bool?
    package var name: String?
    package var group: String?

    package init(sizeMiB: Int? = nil, approved: Bool? = nil, name: String? = nil, group: String? = nil) {
        self.name = name
        self.group = group
        self.sizeMiB = sizeMiB
        self.approved = approved
    }
}

/// The state of an upload (`GET /v1/uploads/{id}`). The header fields `Upload-Offset` and `Upload-Length` have the same numbers.
package struct UploadDocument: Codable, Hashable, Sendable {
    /// The name of the new volume.
    package var volume: String
    /// The number of bytes that have arrived.
    package var offset: Int64
    /// The length of the whole file.
    package var length: Int64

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
