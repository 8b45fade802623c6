package struct MachineDiskDocument: APIObject {
    package var device: String
    package var path: String?
    package var isCDROM: Bool
    package var isReadOnly: Bool

    package static let schema = SchemaNotes(
        "MachineDisk", "A disk or CD drive of a virtual machine. An empty drive has no `path`.",
        [
            Field("device", "The name in the guest, such as `xvda`. The requests for disks and CDs take this name."),
            Field(
                "path",
                """
                The path on the server, the address of a disk on the network, or the argument of a hotplug script. Absent for an empty CD \
                drive.
                """),
            Field("isCDROM", "Whether this is a CD drive."),
            Field("isReadOnly", "Whether the guest can only read it."),
        ])

    package init(device: String, path: String?, isCDROM: Bool, isReadOnly: Bool) {
        self.device = device
        self.path = path
        self.isCDROM = isCDROM
        self.isReadOnly = isReadOnly
    }
}

package struct MachineInterfaceDocument: APIObject {
    package var mac: String
    package var bridge: String
    package var rateKbps: Int

    package static let schema = SchemaNotes(
        "MachineInterface", "A network interface of a virtual machine.",
        [
            Field("mac", "The MAC address, in lower case with colons. The request that detaches the interface takes this address."),
            Field("bridge", "The name of the server's bridge."),
            Field("rateKbps", "The bandwidth in kilobits (1,000 bits) per second."),
        ])

    package init(mac: String, bridge: String, rateKbps: Int) {
        self.mac = mac
        self.bridge = bridge
        self.rateKbps = rateKbps
    }
}
