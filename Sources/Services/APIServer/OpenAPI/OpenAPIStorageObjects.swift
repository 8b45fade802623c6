import APIDocuments
import PoolModel

extension OpenAPIDocument {
    private typealias Property = OpenAPIProperty

    static let storageObjects = repositoryObjects + volumeObjects + templateObjects + machineStorageObjects

    private static let next = Property.optional("next", .text)
    private static let size = OpenAPISchema.whole(1...PoolLimits.volumeMebibytes)
    private static let group = Property.optional("group", .form(.groupName))
    private static let overcommit = Property.optional("overcommitPercent", .whole(PoolLimits.overcommitPercents))
    private static let format = Property.optional("format", .form(.word("raw")))
    private static let repository = Property.optional("repository", .form(.repositoryName))

    private static let repositoryObjects = [
        OpenAPIObject(
            "Repository",
            "A part of the pool's storage. `identity`: an identifier that is stored in the repository itself. `canClone`: whether disks "
                + "can be cloned without a copy of their data. `task`: the task that prepares the repository. `allocatedMiB`: the sizes of "
                + "all volumes together. `overcommitPercent`: the limit for that, in percent of the capacity. `binMiB`: the space of deleted "
                + "volumes.",
            [
                Property("name", .form(.repositoryName)), Property("id", .integer), Property("kind", .form(.repositoryKind)),
                Property("location", .text), Property("identity", .form(.uuid)), Property("status", .form(.repositoryStatus)),
                .optional("task", .integer), .optional("capacityMiB", .integer), .optional("freeMiB", .integer),
                .optional("canClone", .boolean), Property("servers", .list(.form(.serverName))), Property("volumeCount", .integer),
                .optional("allocatedMiB", .integer), overcommit, .optional("binMiB", .integer),
            ]),
        OpenAPIObject("RepositoryList", "All repositories.", [Property("repositories", .list(.named("Repository"))), next]),
        OpenAPIObject(
            "CreateRepository",
            "A new repository: a folder (`path`) or a thin pool of LVM (`thinPool`, as GROUP/POOL). `server`: a server that sees the "
                + "storage. `takeOver`: take the repository away from the pool that owns it.",
            [
                Property("name", .form(.repositoryName)), .optional("path", .form(.folder)), .optional("thinPool", .form(.thinPool)),
                .optional("server", .form(.serverName)), .optional("takeOver", .boolean),
            ]),
        OpenAPIObject("ChangeRepository", "Changes of a repository.", [.optional("name", .form(.repositoryName)), overcommit]),
        OpenAPIObject(
            "File",
            "A file in a repository. `allocatedBytes`: less than `bytes` if the file has holes. `volume`: absent if unknown. "
                + "`expectedMiB`: the size of the volume, if the file has another one. `note`: `own`, `other` or `none`. The pool changes and "
                + "deletes only files with their `own` note. `format`: of a foreign disk image that is not raw.",
            [
                Property("file", .text), Property("bytes", .integer), Property("allocatedBytes", .integer), Property("changedAt", .time),
                .optional("volume", .form(.volumeName)), .optional("machines", .list(.form(.machineName))),
                .optional("expectedMiB", .integer),
                .optional("note", .text), .optional("format", .form(.imageFormat)),
            ]),
        OpenAPIObject(
            "DeletedVolume", "A volume in the bin. `entry`: the value of `restoreFrom` that brings it back.",
            [
                Property("entry", .text), Property("name", .form(.volumeName)), Property("kind", .form(.volumeKind)),
                Property("repository", .form(.repositoryName)), Property("bytes", .integer), Property("allocatedBytes", .integer),
                Property("deletedAt", .time),
            ]),
        OpenAPIObject("Bin", "The deleted volumes of a repository.", [Property("volumes", .list(.named("DeletedVolume")))]),
        OpenAPIObject("FileList", "The files of a repository.", [Property("files", .list(.named("File"))), next]),
        OpenAPIObject(
            "AdoptRepository",
            "`dryRun`: only report, and change nothing. `group`: the group that shares the new objects. `file`: adopt only this file.",
            [.optional("dryRun", .boolean), group, .optional("file", .form(.storedPath))]),
        OpenAPIObject(
            "Adoption",
            "The content of a repository. `remaining`: the number of new objects that are left for further requests.",
            [Property("objects", .list(.named("AdoptedObject"))), Property("remaining", .integer)]),
        OpenAPIObject(
            "AdoptedObject",
            "An object in a repository. `source`: its file or folder. `notes`: why the object is left out, or advice. "
                + "`task`: the task that checks its files.",
            [
                Property("kind", .form(.adoptedKind)), Property("source", .text), .optional("name", .form(.machineName)),
                Property("status", .form(.adoptionStatus)), Property("notes", .list(.text)), .optional("task", .integer),
            ]),
    ]

    private static let volumeObjects = [
        OpenAPIObject(
            "Volume",
            "A disk, an ISO file or another file. `path`: as in a vm.cfg. `uploadTo`: the address for the bytes of an expected upload. "
                + "`approved`: whether all accounts may use it. `madeWith`: it is deleted with the disks of this virtual machine.",
            [
                Property("name", .form(.volumeName)), Property("id", .integer), Property("kind", .form(.volumeKind)),
                Property("repository", .form(.repositoryName)), Property("path", .text), Property("sizeMiB", .integer),
                Property("status", .form(.volumeStatus)), .optional("cause", .text), .optional("task", .integer),
                .optional("uploadTo", .text), .optional("sha256", .form(.digest)), Property("approved", .boolean),
                .optional("owner", .form(.accountName)), group, Property("machines", .list(.form(.machineName))),
                .optional("template", .form(.templateName)), .optional("contents", .named("PackageContents")),
                .optional("madeWith", .form(.machineName)),
            ]),
        OpenAPIObject("VolumeList", "The volumes.", [Property("volumes", .list(.named("Volume"))), next]),
        OpenAPIObject(
            "PackageContents", "What an uploaded disk image or OVA file contains.",
            [Property("members", .list(.named("PackageMember"))), .optional("machine", .named("PackagedMachine"))]),
        OpenAPIObject(
            "PackageMember", "A disk image in a package. `vpc` is VHD. `unrecognised`: raw data whose import needs `format`.",
            [
                Property("name", .text), Property("format", .form(.imageFormat)), Property("sizeMiB", .integer),
                .optional("unrecognised", .boolean),
            ]),
        OpenAPIObject(
            "PackagedMachine", "The virtual machine that an OVA file describes.",
            [
                Property("name", .text), Property("memoryMiB", .integer), Property("virtualCPUs", .integer),
                Property("interfaces", .integer),
            ]),
        OpenAPIObject(
            "CreateVolume",
            "A new volume. Its content comes from exactly one source. `sizeMiB`: an empty disk of this size. `copyOf`: a copy of this "
                + "disk; `sizeMiB` can make the copy larger. `url`: a file that a server downloads. `upload`: a file that you send "
                + "afterwards. `importFrom`: the disk image `member` of a package. `restoreFrom`: an entry of the bin of `repository`. "
                + "Otherwise, without `repository`, the pool chooses one. `format`: accept data that the pool does not recognise.",
            [
                Property("name", .form(.newVolumeName)), .optional("kind", .form(.newVolumeKind)), repository, .optional("sizeMiB", size),
                .optional("copyOf", .form(.volumeName)), .optional("url", .form(.url)), .optional("sha256", .form(.digest)),
                .optional("upload", .named("FileToUpload")), .optional("importFrom", .form(.volumeName)),
                .optional("member", .form(.printable)), .optional("restoreFrom", .form(.printable)), format, group,
            ]),
        OpenAPIObject(
            "FileToUpload", "The length of a file, and the SHA-256 that it must have.",
            [Property("bytes", .whole(1...PoolLimits.volumeMebibytes * 1_048_576)), .optional("sha256", .form(.digest))]),
        OpenAPIObject(
            "ChangeVolume", "Changes of a volume.",
            [.optional("sizeMiB", size), .optional("approved", .boolean), .optional("name", .form(.newVolumeName)), group]),
        OpenAPIObject(
            "Upload", "How much of a file has arrived.",
            [Property("volume", .form(.volumeName)), Property("offset", .integer), Property("length", .integer)]),
    ]

    private static let templateObjects = [
        OpenAPIObject(
            "Template", "A prepared virtual machine. `task`: the task that makes its disks. `approved`: whether all accounts may use it.",
            [
                Property("name", .form(.templateName)), Property("id", .integer), Property("description", .text),
                Property("status", .form(.volumeStatus)), .optional("cause", .text), .optional("task", .integer),
                Property("domainType", .form(.domainType)), Property("memoryMiB", .integer), Property("virtualCPUs", .integer),
                Property("disks", .list(.named("TemplateDisk"))), Property("approved", .boolean), .optional("owner", .form(.accountName)),
                group, .optional("configuration", .text),
            ]),
        OpenAPIObject("TemplateList", "The templates.", [Property("templates", .list(.named("Template"))), next]),
        OpenAPIObject(
            "TemplateDisk", "A disk of a template.", [Property("volume", .form(.volumeName)), Property("sizeMiB", .integer)]),
        OpenAPIObject(
            "CreateTemplate",
            "A new template, from a virtual machine or from an uploaded package. `domainType`: only for a package; by default hvm, which "
                + "boots every system. Without `repository`, copies are in the same repository as the originals.",
            [
                Property("name", .form(.templateName)), .optional("description", .form(.description)),
                .optional("fromMachine", .form(.machineName)), .optional("fromPackage", .form(.volumeName)),
                .optional("domainType", .form(.packageType)), format, repository, group,
            ]),
        OpenAPIObject("ChangeTemplate", "Whether all accounts may use the template.", [Property("approved", .boolean)]),
    ]

    private static let machineStorageObjects = [
        OpenAPIObject(
            "NewDisk", "A disk of a new virtual machine: a new one with `sizeMiB`, or the existing `volume`.",
            [.optional("sizeMiB", size), .optional("volume", .form(.volumeName))]),
        OpenAPIObject(
            "FirstBoot",
            "The settings for the first boot of a guest with cloud-init. The pool's log keeps them, so send no secrets. Without `address`, "
                + "the guest uses DHCP.",
            [
                .optional("hostName", .form(.hostName)), .optional("keys", .items(.form(.publicKey), 0...PoolLimits.firstBootKeys)),
                .optional("address", .form(.networkAddress)), .optional("gateway", .form(.ipAddress)),
                .optional("nameServers", .items(.form(.ipAddress), 0...PoolLimits.nameServers)),
            ]),
        OpenAPIObject(
            "CloneMachine", "The name of the clone. `start`: it starts as soon as its disks are ready.",
            [
                Property("name", .form(.newMachineName)), repository, .optional("firstBoot", .named("FirstBoot")),
                .optional("start", .boolean), group,
            ]),
    ]

    /// The members of a request for a machine without a vm.cfg.
    static let draftProperties: [OpenAPIProperty] = [
        .optional("memoryMiB", .whole(1...PoolLimits.memoryMebibytes)), .optional("virtualCPUs", .whole(1...PoolLimits.virtualCPUs)),
        .optional("template", .form(.templateName)), repository,
        .optional("disks", .items(.named("NewDisk"), 0...APILimits.draftDisks)), .optional("cd", .form(.volumeName)),
        .optional("networks", .items(.form(.bridgeName), 0...APILimits.draftInterfaces)), .optional("firstBoot", .named("FirstBoot")),
        .optional("start", .boolean),
    ]
}

extension OpenAPITextForm {
    static let repositoryName = OpenAPITextForm(pattern: serverName.pattern, example: "main")
    static let volumeName = OpenAPITextForm(pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$", example: "web01-disk1")
    static let newVolumeName = OpenAPITextForm(pattern: volumeName.pattern, example: "data01")
    static let templateName = OpenAPITextForm(pattern: machineName.pattern, example: "debian12")
    static let folder = OpenAPITextForm(pattern: mediumPath.pattern, example: "/OVS")
    static let storedPath = OpenAPITextForm(pattern: "^[^\u{0}-\u{1F}\u{7F}]+$", example: "disks/web01-disk1.img")
    static let thinPool = OpenAPITextForm(pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,99}/[A-Za-z0-9][A-Za-z0-9._-]{0,99}$", example: "vg0/thin")
    static let bridgeName = OpenAPITextForm(pattern: "^[A-Za-z0-9_.][A-Za-z0-9_.-]{0,14}$", example: "xenbr0")
    static let url = OpenAPITextForm(pattern: "^https?://[!-~]{1,2000}$", example: "https://example.org/debian-12.qcow2")
    static let hostName = OpenAPITextForm(pattern: "^[A-Za-z0-9][A-Za-z0-9-]{0,62}$", example: "web02")
    static let publicKey = OpenAPITextForm(pattern: "^[ -~]{1,16384}$", example: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5 anna")
    static let ipAddress = OpenAPITextForm(pattern: "^[0-9a-fA-F.:]{2,45}$", example: "10.0.0.1")
    static let networkAddress = OpenAPITextForm(pattern: "^[0-9a-fA-F.:]{2,45}/[0-9]{1,3}$", example: "10.0.0.7/24")
}
