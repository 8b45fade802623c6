/// The number of a template: the log index of the command that created it.
@usableFromInline
package struct TemplateID: Numbered {
    @usableFromInline package let number: UInt64

    package init(_ number: UInt64) { self.number = number }
}

/// The name of a template, unique in its pool. The rules are those of virtual machines.
package typealias TemplateName = VirtualMachineName
package typealias TemplateReference = Reference<TemplateName, TemplateID>

/// A prepared virtual machine from which others are made.
package struct Template: Hashable, Sendable {
    package let id: TemplateID
    package var name: TemplateName
    /// A text for people, at most 1,024 bytes.
    package var description: String
    /// The vm.cfg text. Its disks are the template's volumes.
    package var configuration: String
    package var requirements: MachineRequirements
    /// In the order of the disks in the configuration.
    package var volumes: [VolumeID]
    package var owner: AccountID?
    package var group: GroupID?
    /// Whether all accounts may use it.
    package var isApproved: Bool
    package var changedAt: LogIndex

    package init(
        id: TemplateID, name: TemplateName, description: String, configuration: String, requirements: MachineRequirements,
        volumes: [VolumeID], owner: AccountID?, group: GroupID?, isApproved: Bool = false, changedAt: LogIndex? = nil
    ) {
        self.id = id
        self.name = name
        self.description = description
        self.configuration = configuration
        self.requirements = requirements
        self.volumes = volumes
        self.owner = owner
        self.group = group
        self.isApproved = isApproved
        self.changedAt = changedAt ?? LogIndex(id.number)
    }
}

/// A new template with its volumes. They are made together with it.
package struct TemplateDefinition: Hashable, Sendable {
    package let name: TemplateName
    package let description: String
    package let configuration: String
    package let requirements: MachineRequirements
    package let volumes: [VolumeDefinition]
    package let group: GroupReference?
    /// See `MachineDefinition.hostSettings`.
    package let hostSettings: [HostSetting]?

    package init(
        name: TemplateName, description: String = "", configuration: String, requirements: MachineRequirements,
        volumes: [VolumeDefinition], group: GroupReference? = nil, hostSettings: [HostSetting]? = nil
    ) {
        self.name = name
        self.description = description
        self.configuration = configuration
        self.requirements = requirements
        self.volumes = volumes
        self.group = group
        self.hostSettings = hostSettings
    }
}

/// A client's request about one template.
package enum TemplateRequest: Hashable, Sendable {
    case approve(Bool)
    /// Deletes the template with its volumes. Machines that were made from it stay.
    case delete
}

/// The content of a seed image that was a volume, before data format 5. Only old entries of the log have it. `CloudInit` replaces it.
package struct FirstBoot: Hashable, Sendable {
    /// 1 to 63 letters, digits and hyphens.
    package let hostName: String
    /// Public SSH keys, at most 32 of 16 KiB in all.
    package let keys: [String]
    /// `ADDRESS/PREFIX`. Nil uses DHCP.
    package let address: String?
    package let gateway: String?
    package let nameServers: [String]

    package init(hostName: String, keys: [String] = [], address: String? = nil, gateway: String? = nil, nameServers: [String] = []) {
        self.hostName = hostName
        self.keys = keys
        self.address = address
        self.gateway = gateway
        self.nameServers = nameServers
    }
}

/// The content of an uploaded package, as a server has found it.
package struct PackageContents: Hashable, Sendable {
    /// The disk images, in the order of the machine's disks. At most 64.
    package let members: [PackageMember]
    /// The machine that the package describes. Nil if the package is a single disk image.
    package let machine: PackagedMachine?

    package init(members: [PackageMember], machine: PackagedMachine? = nil) {
        self.members = members
        self.machine = machine
    }
}

/// One disk image within a package.
package struct PackageMember: Hashable, Sendable {
    /// The formats that can be imported. The words are those of `qemu-img -f`.
    package enum Format: String, Hashable, Sendable, CaseIterable {
        case raw, qcow2, vmdk
        case vhd = "vpc"
        case vhdx

        /// Recognises a disk image by its first 8 bytes. Nil for all other files, also for raw disks.
        package init?(beginningWith bytes: [UInt8]) {
            let signatures: [(Format, [UInt8])] = [
                (.qcow2, Array("QFI".utf8) + [0xFB]), (.vmdk, Array("KDMV".utf8)), (.vhdx, Array("vhdxfile".utf8)),
                (.vhd, Array("conectix".utf8)),
            ]
            guard let found = signatures.first(where: { bytes.starts(with: $0.1) }) else { return nil }
            self = found.0
        }
    }

    /// The name within the package, at most 255 bytes.
    package let name: String
    package let format: Format
    /// The place of the image within the package, in bytes.
    package let offset: Int64
    package let length: Int64
    /// The size of the disk that a guest sees.
    package let size: Mebibytes
    /// Whether it is raw data without a known and complete partition table or file system. Only an explicit request imports it.
    package var isUnrecognised = false

    package init(name: String, format: Format, offset: Int64 = 0, length: Int64, size: Mebibytes) {
        self.name = name
        self.format = format
        self.offset = offset
        self.length = length
        self.size = size
    }
}

/// The virtual machine that an OVA file describes.
package struct PackagedMachine: Hashable, Sendable {
    package let name: String
    package let memory: Mebibytes
    package let virtualCPUs: Int
    /// The number of network interfaces.
    package let interfaces: Int

    package init(name: String, memory: Mebibytes, virtualCPUs: Int, interfaces: Int) {
        self.name = name
        self.memory = memory
        self.virtualCPUs = virtualCPUs
        self.interfaces = interfaces
    }
}
