/// The formats in which a machine can leave the pool.
package enum ExportFormat: String, Hashable, Sendable, CaseIterable {
    /// One file with all disks and a description of the hardware (DMTF DSP0243).
    case ova
    /// One file for each disk.
    case qcow2
    case raw

    /// The end of a file's name.
    package var suffix: String { self == .raw ? "img" : rawValue }
}

/// A disk of an exported machine.
package struct ExportedDisk: Hashable, Sendable {
    /// The guest's name of the disk, such as `xvda`.
    package let device: String
    package let volume: VolumeID

    package init(device: String, volume: VolumeID) {
        self.device = device
        self.volume = volume
    }
}

/// A client's request to export a machine. One storage job copies the disks at one moment, and then makes the files of the copies.
package struct ExportRequest: Hashable, Sendable {
    /// The exports that one group may run at the same time. Managers count as one more group.
    package static let mostRunning = 4

    package let format: ExportFormat
    /// At least one. Each volume must be a disk of the machine.
    package let disks: [ExportedDisk]
    /// The place of the files. It must be a folder.
    package let repository: RepositoryReference
    /// Whether the vm.cfg asks for UEFI.
    package let isUEFI: Bool
    package var guest: ExportedGuest?

    package init(_ format: ExportFormat, disks: [ExportedDisk], to repository: RepositoryReference, isUEFI: Bool = false) {
        self.format = format
        self.disks = disks
        self.repository = repository
        self.isUEFI = isUEFI
    }
}

/// The values that an import needs to make the same machine again.
package struct ExportedGuest: Hashable, Sendable {
    package let uuid: UniqueIdentifier
    package let system: GuestSystem?
    /// The network of each interface.
    package let networks: [String]
    /// For each interface, whether it is unplugged.
    package var unplugged: [Bool] = []
    package let domainType: DomainType

    package init(uuid: UniqueIdentifier, system: GuestSystem?, networks: [String], domainType: DomainType = .hvm) {
        self.uuid = uuid
        self.system = system
        self.networks = networks
        self.domainType = domainType
    }
}

/// The hardware that an OVA file describes.
package struct ExportedHardware: Hashable, Sendable {
    package let name: VirtualMachineName
    package let size: MachineSize
    /// The MAC address of each network interface, in 48 bits. 0 if the interface has none yet.
    package let addresses: [UInt64]
    package let isUEFI: Bool
    package var guest: ExportedGuest?

    package init(name: VirtualMachineName, size: MachineSize, addresses: [UInt64], isUEFI: Bool) {
        self.name = name
        self.size = size
        self.addresses = addresses
        self.isUEFI = isUEFI
    }
}

/// The content of one exported file.
package struct ExportRecipe: Hashable, Sendable {
    package let format: ExportFormat
    /// Temporary copies, which no guest changes. Only an OVA file has more than one.
    package let disks: [ExportedDisk]
    package let hardware: ExportedHardware
    /// Whether the only disk is the machine's own, and no copy. The machine cannot start while the file is made.
    package var readsOriginal: Bool = false

    package init(_ format: ExportFormat, disks: [ExportedDisk], hardware: ExportedHardware) {
        self.format = format
        self.disks = disks
        self.hardware = hardware
    }
}

/// The export to which a volume belongs.
package struct ExportMark: Hashable, Sendable {
    package let task: TaskID
    /// The machine may have been deleted since.
    package let machine: VirtualMachineID
    /// Nil for a temporary copy of a disk.
    package let format: ExportFormat?
    /// Nil for an OVA file.
    package let device: String?

    package init(task: TaskID, machine: VirtualMachineID, format: ExportFormat?, device: String?) {
        self.task = task
        self.machine = machine
        self.format = format
        self.device = device
    }
}

/// A disk of an export, as a server finds it.
package struct ExportSource: Hashable, Sendable {
    package let place: VolumePlace
    package let size: Mebibytes

    package init(_ place: VolumePlace, size: Mebibytes) {
        self.place = place
        self.size = size
    }
}
