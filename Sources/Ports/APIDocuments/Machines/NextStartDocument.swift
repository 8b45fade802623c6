package struct NextStartDocument: APIObject {
    package var memoryMiB: Int
    package var virtualCPUs: Int
    package var maximumMemoryMiB: Int
    package var maximumVirtualCPUs: Int
    package var bootOrder: String?
    package var cpu: String?
    package var firmware: String?
    package var os: String?
    package var asksForDisplay: Bool
    package var disks: [MachineDiskDocument] = []
    package var networks: [String] = []
    package var devices: [String]?
    package var configuration: String
    package var blockedReason: String?
    package var warnings: [ConfigurationWarningDocument]?

    package static let schema = SchemaNotes(
        "NextStart", "The values that a virtual machine will have when its saved change has taken effect.",
        [
            Field("memoryMiB", "The memory."),
            Field("virtualCPUs", "The number of virtual CPUs."),
            Field("maximumMemoryMiB", "The limit up to which the memory can grow while the machine runs."),
            Field("maximumVirtualCPUs", "The limit up to which the virtual CPUs can grow while the machine runs."),
            Field("bootOrder", "The letters of the boot devices, if the vm.cfg names them."),
            Field("cpu", .processorMode, "The choice of the guest's CPU features."),
            Field("firmware", .firmware, "The firmware of an hvm machine."),
            Field("os", .guestSystem, "The operating system, if the vm.cfg names one."),
            Field("asksForDisplay", "Whether the vm.cfg asks for a display by VNC."),
            Field("disks", "The disks and CD drives."),
            Field("networks", "The network of each interface."),
            Field("devices", .deviceName, "The PCI and USB devices. Absent if there are none."),
            Field("configuration", "The vm.cfg text."),
            Field("blockedReason", "The reason why a reboot would leave the change saved, such as a full quota. Absent if there is none."),
            Field("warnings", "The warnings about this vm.cfg, such as an unknown key. Absent if there are none."),
        ])

    package init(
        memoryMiB: Int, virtualCPUs: Int, maximumMemoryMiB: Int, maximumVirtualCPUs: Int, asksForDisplay: Bool, configuration: String
    ) {
        self.memoryMiB = memoryMiB
        self.virtualCPUs = virtualCPUs
        self.maximumMemoryMiB = maximumMemoryMiB
        self.maximumVirtualCPUs = maximumVirtualCPUs
        self.asksForDisplay = asksForDisplay
        self.configuration = configuration
    }
}
