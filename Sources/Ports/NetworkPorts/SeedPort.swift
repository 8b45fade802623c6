package import PoolModel

/// The seed images from which guests on this server read their cloud-init settings (data source NoCloud). No call blocks its caller's
/// thread.
package protocol SeedPort: Sendable {
    /// Writes the image of a machine, in place of its former one. A guest that has the former image open keeps it.
    ///
    /// - Returns: the path of the image. All images have the same size, so a guest can migrate to a server with newer settings.
    func write(_ seed: Seed) async throws(NetworkError) -> String

    /// Deletes the images of all other machines.
    func keep(only machines: Set<UniqueIdentifier>) async
}

/// The content of a seed image.
package struct Seed: Hashable, Sendable {
    package struct Interface: Hashable, Sendable {
        /// The MAC address.
        package var address: UInt64
        /// At most one for each IP version, each with its prefix length. The gateway may be outside the subnet.
        package var addresses: [StaticAddress] = []
        /// Whether the guest asks for an IPv4 address by DHCP.
        package var usesDHCP = false
        package var nameServers: [IPAddress] = []
        package var searchDomains: [String] = []
        /// Nil leaves it to the guest.
        package var mtu: Int?

        package init(address: UInt64) { self.address = address }
    }

    /// The UUID of the machine. A clone has another one.
    package var machine: UniqueIdentifier
    /// A short or a full name. See `DomainName`.
    package var hostName: String
    /// The account in the guest that gets the keys, and that may use sudo.
    package var user: String
    /// Public SSH keys, as in `authorized_keys`.
    package var keys: [String] = []
    /// The operator's own user data, in any `UserDataFormat`. It is a secret. At most 64 KiB.
    package var userData: [UInt8] = []
    /// The operator's own network-config, which replaces `interfaces`. It is a secret. At most 16 KiB.
    package var networkConfig: [UInt8] = []
    /// Windows reads the image with cloudbase-init, whatever the format of the user data is.
    package var isForWindows = false
    /// In the order of the vm.cfg.
    package var interfaces: [Interface] = []

    package init(machine: UniqueIdentifier, hostName: String, user: String) {
        self.machine = machine
        self.hostName = hostName
        self.user = user
    }
}
