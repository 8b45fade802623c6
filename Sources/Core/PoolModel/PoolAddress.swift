/// The virtual IP address at which people reach the pool. It moves between the servers.
package struct PoolAddress: Hashable, Sendable, CustomStringConvertible {
    package let ip: IPAddress
    /// A server holds the address on its interface in this subnet.
    package let subnet: Subnet

    /// Reads `ADDRESS/PREFIX`. Nil without a prefix, and if the subnet has no room for a server.
    package init?(_ text: String) {
        guard let given = StaticAddress(text), let subnet = given.subnet, subnet.first != subnet.last else { return nil }
        ip = given.address
        self.subnet = subnet
    }

    package var description: String { "\(ip)/\(subnet.prefixLength)" }
}

/// The report of the server that must hold the pool's address.
package struct AddressReport: Hashable, Sendable {
    package let server: ServerID
    package let address: PoolAddress
    package var isHeld = false
    /// The reason why people may not reach the pool at the address.
    package var fault: Message?
    /// All servers show this one certificate at the address. So a browser notices no move.
    package var certificate: WebCertificate?

    package init(server: ServerID, address: PoolAddress) {
        self.server = server
        self.address = address
    }
}
