/// A disk or CD drive of a virtual machine.
package struct MachineDiskDocument: Codable, Hashable, Sendable {
    /// The name in the guest, such as `xvda`. The requests for disks and CDs take this name.
    package var device: String
    /// The path on the server, the address of a disk on the network, or the argument of a hotplug script. Absent for an empty CD drive.
    package var path: String?
    package var isCDROM: Bool
    package var isReadOnly: Bool

    package init(device: String, path: String?, isCDROM: Bool, isReadOnly: Bool) {
        self.device = device
        self.path = path
        self.isCDROM = isCDROM
        self.isReadOnly = isReadOnly
    }
}

/// A network interface of a virtual machine.
package struct MachineInterfaceDocument: Codable, Hashable, Sendable {
    /// The MAC address, in lower case with colons. The request that detaches the interface takes this address.
    package var mac: String
    package var bridge: String
    /// The bandwidth in kilobits (1,000 bits) per second.
    package var rateKbps: Int

    package init(mac: String, bridge: String, rateKbps: Int) {
        self.mac = mac
        self.bridge = bridge
        self.rateKbps = rateKbps
    }
}
