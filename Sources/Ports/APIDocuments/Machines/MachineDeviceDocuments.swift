import PoolModel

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
    package var addresses: [String]?
    package var gateways: [String]?
    package var sharedAddresses: [String]?
    package var seenAddresses: [String]?
    package var networkFirewall: [String]?
    package var dropped: [String]?
    package var filter: String?
    package var ownAddress: Bool?
    package var needsLease: Bool?
    package var noGateway: Bool?
    package var unplugged: Bool?
    package var vlans: [String]?

    package static let schema = SchemaNotes(
        "MachineInterface", "A network interface of a virtual machine.",
        [
            Field("mac", "The MAC address, in lower case with colons. The request that detaches the interface takes this address."),
            Field("bridge", "The name of its network."),
            Field("addresses", .networkAddress, "The fixed addresses with their prefix lengths, one for each IP version."),
            Field("gateways", .ipAddress, "The routers of these addresses."),
            Field("sharedAddresses", .ipAddress, "Further addresses that the guest may use."),
            Field("seenAddresses", .ipAddress, "The addresses that the guest was last seen to use, or that its tools report."),
            Field("networkFirewall", .firewallRule, "The firewall rules of its network."),
            Field("dropped", .words(Forgery.allCases.map(\.rawValue)), "The kinds of forged frames that the filter has dropped lately."),
            Field("filter", .words(["protected", "trusted", "unprotected"]), "Only a protected guest cannot forge frames."),
            Field("ownAddress", "Whether the guest sets its own address. The interface then gets none from a range."),
            Field("needsLease", "Whether the guest may use only its shared IPv4 addresses, and those that a DHCP server has given it."),
            Field("noGateway", "Whether the interface has no router, not even that of the range."),
            Field("unplugged", "Whether no frame passes, in either direction."),
            Field("vlans", .networkName, "All further networks. Their frames have the tag of their VLAN."),
            Field("rateKbps", "The bandwidth in kilobits (1,000 bits) per second."),
        ])

    package init(mac: String, bridge: String, rateKbps: Int) {
        self.mac = mac
        self.bridge = bridge
        self.rateKbps = rateKbps
    }
}
