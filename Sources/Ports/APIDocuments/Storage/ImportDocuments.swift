extension API {
    package static var importMachine: Endpoint<ImportMachineRequest, ImportDocument> {
        Endpoint(
            .post, "/v1/imports", for: .user, "Creates a virtual machine from an uploaded package, or shows what it would be.",
            """
            The package is an OVA or XVA file, a template of Oracle VM, a disk image, or a tar archive of an .ovf or .vmx file with its \
            disks. The machine keeps its UUID. It keeps its MAC addresses only for an administrator. `notes` names everything that is \
            left out. `task` is the task that creates the disks. If that task fails or is cancelled, the pool deletes the machine. \
            The package stays for 7 days, unless you delete it.
            """,
            problems: [.notFound, .conflict, .badConfiguration])
    }
}

package struct ImportMachineRequest: APIObject {
    package var package: String
    package var esxi: ESXiLoginRequest?
    package var name: String?
    package var machine: String?
    package var size: String?
    package var networks: [NetworkMappingRequest]?
    package var leaveOut: [String]?
    package var firmware: String?
    package var os: String?
    package var domainType: String?
    package var format: String?
    package var repository: String?
    package var group: String?
    package var newIdentity: Bool?
    package var dryRun: Bool?

    package static let schema = SchemaNotes(
        "ImportMachine", "A virtual machine from another hypervisor.",
        [
            Field("package", "The name of the uploaded package. With `esxi`, the name of a machine on that host."),
            Field("esxi", "An ESXi host, for a dry run before the machine is copied. It needs the role `administrator`."),
            Field("name", .newMachineName, "The name of the machine (default: made from its name in the package)."),
            Field("machine", "The name of one machine in the package. It is needed only if the package has several."),
            Field("size", "One of the sizes that an appliance offers (default: the default of the appliance)."),
            Field("networks", count: 0...64, "The network of the pool for each network of the package."),
            Field("leaveOut", count: 0...128, "The parts to leave out: names from `unusableParts` of a dry run, or such as `interface 1`."),
            Field("firmware", .firmware, "The firmware (default: from the package, or else from the partition table)."),
            Field("os", .guestSystem, "The operating system (default: from the package)."),
            Field("domainType", .packageType, "The type of the machine (default: from the package, or else `hvm`)."),
            Field("format", .words(["raw"]), "`raw` accepts any raw data in the package."),
            Field("repository", .repositoryName, "The name of the repository for the disks (default: the one with the most free space)."),
            Field("group", .groupName, "The name of the group that shares the machine (default: the only group of the caller)."),
            Field("newIdentity", "Whether the machine gets a new UUID and new MAC addresses, so that it can exist beside its original."),
            Field("dryRun", "Whether to report only, and change nothing."),
        ])

    package init(package: String, name: String? = nil) {
        self.package = package
        self.name = name
    }
}

package struct ImportDocument: APIObject {
    package var name: String
    package var uuid: String?
    package var description = ""
    package var domainType = ""
    package var memoryMiB = 0
    package var virtualCPUs = 0
    package var firmware: String?
    package var os: String?
    package var disks: [ImportedDiskDocument] = []
    package var interfaces: [ImportedInterfaceDocument] = []
    package var machines: [String] = []
    package var size: String?
    package var sizes: [ImportSizeDocument] = []
    package var unusableParts: [UnusablePartDocument] = []
    package var notes: [String] = []
    package var commands: [String] = []
    package var blockedReasons: [RemedyDocument] = []
    package var task: UInt64?
    package var copy: ESXiPackageDocument?

    package static let schema = SchemaNotes(
        "Import", "The virtual machine that an import makes, and everything that it leaves out.",
        [
            Field("name", .machineName, "The name of the machine."),
            Field("uuid", .uuid, "The UUID that it keeps; absent if it gets a new one."),
            Field("description", "A text for people."),
            Field("domainType", .domainType, "The type of the domain."),
            Field("memoryMiB", "The memory."),
            Field("virtualCPUs", "The number of virtual CPUs."),
            Field("firmware", .firmware, "The firmware; absent for a machine without emulated hardware."),
            Field("os", .guestSystem, "The operating system; absent if it is unknown."),
            Field("disks", "The disks and CD drives."),
            Field("interfaces", "The network interfaces."),
            Field("machines", "The names of all machines in the package. Without a choice, a dry run shows the first one."),
            Field("size", "The chosen size; absent if the package offers no choice."),
            Field("sizes", "The sizes that the package offers, with the default first."),
            Field("unusableParts", "The parts that the machine cannot get. Each one stops the import, unless `leaveOut` has its name."),
            Field("notes", "Sentences about everything that is left out or changed."),
            Field("commands", "The `ovm` commands that enter the addresses of the guest, if `notes` advises that."),
            Field("blockedReasons", "The reasons why the import would be refused, each with its advice. Only a dry run has any."),
            Field("task", "The task that makes the disks; absent in a dry run, and for a machine without disks."),
            Field("copy", "The package that POST /v1/esxi/copies can fill; absent without `esxi`."),
        ])

    package init(name: String) { self.name = name }
}

package struct ImportedDiskDocument: APIObject {
    package var device: String
    package var source: String?
    package var sizeMiB: Int
    package var isCDROM: Bool

    package static let schema = SchemaNotes(
        "ImportedDisk", "A disk or a CD drive of an imported machine.",
        [
            Field("device", .virtualDevice, "The device in the guest."),
            Field("source", "The name of its image in the package; absent for an empty disk or drive."),
            Field("sizeMiB", "The size; 0 for an empty drive."),
            Field("isCDROM", "Whether it is a CD drive."),
        ])

    package init(device: String, source: String?, sizeMiB: Int, isCDROM: Bool) {
        self.device = device
        self.source = source
        self.sizeMiB = sizeMiB
        self.isCDROM = isCDROM
    }
}

package struct ImportedInterfaceDocument: APIObject {
    package var formerNetwork: String
    package var network: String?
    package var mac: String?

    package static let schema = SchemaNotes(
        "ImportedInterface", "A network interface of an imported machine.",
        [
            Field("formerNetwork", "The name of its network in the package; `unnamed` if the package has none. A mapping uses this name."),
            Field("network", .networkName, "The network of the pool; absent if it still needs a mapping."),
            Field("mac", "The MAC address that it keeps; absent if it gets a new one."),
        ])

    package init(formerNetwork: String, network: String?, mac: String?) {
        self.formerNetwork = formerNetwork
        self.network = network
        self.mac = mac
    }
}

package struct UnusablePartDocument: APIObject {
    package var name: String
    package var cause: String
    package var isLeftOut: Bool

    package static let schema = SchemaNotes(
        "UnusablePart", "A disk, file, interface or device of a package that the machine cannot get.",
        [
            Field("name", "The name for `leaveOut`."),
            Field("cause", "A sentence about why the machine cannot get the part."),
            Field("isLeftOut", "Whether the request leaves the part out."),
        ])

    package init(name: String, cause: String, isLeftOut: Bool) {
        self.name = name
        self.cause = cause
        self.isLeftOut = isLeftOut
    }
}

package struct ImportSizeDocument: APIObject {
    package var name: String
    package var memoryMiB: Int
    package var virtualCPUs: Int

    package static let schema = SchemaNotes(
        "ImportSize", "One size of an appliance (in OVF, a deployment option).",
        [
            Field("name", "The identifier of the size."),
            Field("memoryMiB", "The memory."),
            Field("virtualCPUs", "The number of virtual CPUs."),
        ])

    package init(name: String, memoryMiB: Int, virtualCPUs: Int) {
        self.name = name
        self.memoryMiB = memoryMiB
        self.virtualCPUs = virtualCPUs
    }
}
