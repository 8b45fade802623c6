/// The content of an uploaded package, as a server has found it.
package struct PackageContents: Hashable, Sendable {
    /// The disk images and ISO files. At most 64.
    package let members: [PackageMember]
    /// The machine that the package describes, once for each size that it offers, with the default first. Then the same for each further
    /// machine, which has another name. Empty if the package is a single disk image.
    package let machines: [PackagedMachine]

    package init(members: [PackageMember], machines: [PackagedMachine] = []) {
        self.members = members
        self.machines = machines
    }
}

/// One disk image or ISO file within a package.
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
    /// Whether it is raw data that is unknown or incomplete. Only an explicit request imports it.
    package var isUnrecognised = false
    /// Whether it is compressed or in pieces. Then it has no place within the package, and `length` counts its unpacked bytes.
    package var isPacked = false
    /// Whether it is an ISO file.
    package var isCD = false
    /// The firmware that its partition table is made for. Nil if that is unknown.
    package var firmware: Firmware?

    package init(name: String, format: Format, offset: Int64 = 0, length: Int64, size: Mebibytes) {
        self.name = name
        self.format = format
        self.offset = offset
        self.length = length
        self.size = size
    }
}

/// The virtual machine that a package describes, in one of its sizes. All texts come from a stranger.
package struct PackagedMachine: Hashable, Sendable {
    package struct Interface: Hashable, Sendable {
        /// The name of its network at the former hypervisor. It may be empty.
        package let network: String
        /// The 48 bits of its MAC address.
        package let address: UInt64?
        package let isUnplugged: Bool

        package init(network: String, address: UInt64? = nil, isUnplugged: Bool = false) {
            self.network = network
            self.address = address
            self.isUnplugged = isUnplugged
        }
    }

    /// The most sizes of a package, and the most elements of each list.
    package static let mostSizes = 32
    package static let mostElements = 64
    package static let configurationBytes = 16 * 1_024

    package var name: String
    /// The identifier of this size (OVF: deployment option). Empty if the package offers no choice.
    package var size = ""
    /// A text for people, at most 1,024 bytes on one line.
    package var summary = ""
    package var uuid: UniqueIdentifier?
    /// 0 if the package does not say.
    package var memory: Mebibytes
    /// 0 if the package does not say.
    package var virtualCPUs: Int
    package var firmware: Firmware?
    package var system: GuestSystem?
    /// The type of a guest that needs no emulated hardware. Nil for all others.
    package var domainType: DomainType?
    package var interfaces: [Interface] = []
    /// The names of the members that are its disks, with the boot disk first.
    package var disks: [String] = []
    /// The device of each disk, such as `xvde`, if the guest comes from Xen. Otherwise empty.
    package var devices: [String] = []
    /// The name of the member in each CD drive. An empty drive has an empty name.
    package var drives: [String] = []
    package var omissions: [ImportOmission] = []
    /// The harmless part of an Oracle template's vm.cfg. Its disks have devices, but no true paths. Empty for all other packages.
    package var configuration = ""

    package init(name: String, memory: Mebibytes = .zero, virtualCPUs: Int = 0) {
        self.name = name
        self.memory = memory
        self.virtualCPUs = virtualCPUs
    }

    /// Whether the pool's state may hold it.
    package var isWithinLimits: Bool {
        let texts: [[String]] = [[name, size], disks, devices, drives, interfaces.map(\.network), omissions.map(\.subject)]
        return texts.joined().allSatisfy { $0.utf8.count <= PoolLimits.factBytes } && summary.utf8.count <= PoolLimits.descriptionBytes
            && [disks.count, devices.count, drives.count, interfaces.count, omissions.count].allSatisfy { $0 <= Self.mostElements }
            && configuration.utf8.count <= Self.configurationBytes
    }
}

/// A part of a packaged machine that an import does not carry over as it is.
package struct ImportOmission: Hashable, Sendable {
    package enum Kind: String, Hashable, Sendable, CaseIterable {
        /// A device that the machine does not get, and that the reader does not know as harmless.
        case device
        /// A device without data or connection, such as a sound card or an empty floppy drive.
        case accessory
        /// A setting that has no effect here.
        case setting
        /// A disk that the package does not contain, such as a LUN.
        case disk
        /// A disk of the package that the machine does not use.
        case unusedDisk = "unused-disk"
        /// A CD that the package does not contain. Its drive is empty.
        case medium
        /// Another file of the package.
        case file
        /// A disk that several machines have used. The machine gets a copy of its own.
        case sharing
        case tpm
        case secureBoot = "secure-boot"
        /// The stored variables of the firmware.
        case variables
        /// The OVF properties, which an appliance reads at its first start.
        case properties
        /// A licence agreement, which nobody is asked to accept.
        case licence
        /// The memory of a suspended machine, or a snapshot.
        case state
        /// The writes of a machine that was not shut down.
        case running
        /// The comparison of a disk that the package's list of checksums lacks.
        case checksum

        /// Whether the import is refused until its request leaves the part out. The subject of such a part is its unique name.
        package var stopsImport: Bool {
            switch self {
            case .device, .disk, .unusedDisk, .file, .tpm: true
            case .accessory, .setting, .medium, .sharing, .secureBoot, .variables: false
            case .properties, .licence, .state, .running, .checksum: false
            }
        }
    }

    package let kind: Kind
    /// The name of the part in the package. It may be empty.
    package let subject: String

    package init(_ kind: Kind, _ subject: String = "") {
        self.kind = kind
        self.subject = subject
    }
}
