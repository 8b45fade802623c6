package import PoolModel

/// The answer that an interface gets when its guest asks by DHCP. All addresses are of IPv4.
package struct DHCPLease: Hashable, Sendable {
    package let network: NetworkID
    package let address: IPAddress
    package let subnet: Subnet
    /// It may be outside the subnet.
    package var gateway: IPAddress?
    package var nameServers: [IPAddress] = []
    package var searchDomains: [String] = []
    /// A short name or a full one.
    package var hostName: String
    /// Nil takes that of the bridge, up to 1,500.
    package var mtu: Int?

    package init(_ address: IPAddress, in subnet: Subnet, of network: NetworkID, hostName: String) {
        self.network = network
        self.address = address
        self.subnet = subnet
        self.hostName = hostName
    }
}

/// The files of the DHCP services on a server.
package enum DHCPFiles {
    package static let folder = "/run/xen/ovm-dhcp"
    /// This file in the folder has the cause while a service fails. `ovm doctor` reads it.
    package static let fault = "fault"
}
