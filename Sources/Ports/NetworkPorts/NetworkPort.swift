package import PoolModel

/// The networks of this server, and the filters at the ports of its guests. No call blocks its caller's thread.
package protocol NetworkPort: Sendable {
    /// The hotplug script that a hypervisor must run for a filtered interface. Nil if the hypervisor needs none.
    var script: String? { get }

    /// Makes the missing devices of these networks, repairs changed ones, and deletes all other devices that this port has made. A call that
    /// finds nothing to do is cheap.
    ///
    /// - Returns: one state for each network of the plan, in its order.
    func keep(_ plan: NetworkPlan) async -> [NetworkState]

    /// The public key of this server for private networks. The first call makes the pair. Nil if that fails; `keep` then names the cause.
    func tunnelKey() async -> [UInt8]?

    /// Stores the filters of interfaces that a hypervisor is about to attach. An interface that is attached already gets its new filter.
    func prepare(_ ports: [PortFilter]) async throws(NetworkError)

    /// Brings the filters and bridges of the attached interfaces up to date, restores missing filters, and forgets all that are neither in
    /// the list nor in use. A call that finds nothing to do is cheap.
    ///
    /// - Parameter ports: the interfaces of all machines that are on this server, or on their way to it.
    func watch(_ ports: [PortFilter]) async throws(NetworkError) -> PortSurvey

    /// Tells this server's bridge and all switches that these interfaces are here now. Their guest has just begun to run.
    func announce(_ ports: [PortFilter]) async

    /// Broadcasts a small frame and one of the full MTU in a network, from the addresses of the probe.
    func send(_ probe: NetworkProbe, in network: Network) async throws(NetworkError)

    /// Returns those of the MAC addresses that the network's bridge has learned from outside this server.
    func heard(_ addresses: [UInt64], in network: Network) async throws(NetworkError) -> [UInt64]
}

/// The networks that a server must have.
package struct NetworkPlan: Hashable, Sendable {
    /// Sorted by number.
    package var networks: [Network]
    /// The peer address of this server: an IP address or a host name, without a port.
    package var own: String
    /// The same for the other servers that run machines. Sorted.
    package var peers: [String]
    /// Nil while the pool has data format 1, whose private networks are plain VXLAN.
    package var encryption: TunnelPlan?

    package init(networks: [Network], own: String, peers: [String]) {
        self.networks = networks
        self.own = own
        self.peers = peers
    }
}

/// The state of one network on this server.
package enum NetworkState: Hashable, Sendable {
    /// - Parameters:
    ///   - bridge: the bridge to which interfaces are attached.
    ///   - cards: the physical cards that carry the network's frames.
    ///   - isNew: whether this call has put a device on a card of the administrator.
    case ready(bridge: String, cards: [String], isNew: Bool)
    /// `cause` has whole sentences with the remedy, at most 255 bytes.
    case failed(cause: String)
}

/// The filter of one interface.
package struct PortFilter: Hashable, Sendable {
    /// The MAC address.
    package var address: UInt64
    /// The name of the bridge on this server.
    package var bridge: String
    /// A trusted interface may send anything but link-local control frames. Its firewall still counts.
    package var isTrusted = false
    /// The addresses from which the guest may send. For an IP version without any, it may use all but `forbidden`.
    package var own: [IPAddress] = []
    /// Further addresses from which the guest may send, also if they are in `forbidden`. They do not tie the guest to `own`.
    package var shared: [IPAddress] = []
    /// The addresses of servers, gateways and ranges. They may overlap.
    package var forbidden: [ClosedRange<IPAddress>] = []
    /// The addresses of the network's interfaces outside `forbidden`, for each IP version that `own` lacks. There may be thousands.
    package var taken: [IPAddress.Version: [IPAddress]] = [:]
    /// Not nil if the guest may use only IPv4 addresses from a DHCP server, and `shared`. The list has those that it got earlier, perhaps
    /// on another server. The filter learns new ones by itself.
    package var leased: [IPAddress]?
    /// Whether no frame passes, in either direction.
    package var isUnplugged = false
    /// The filter of the frames with each VLAN tag. They go to its bridge without the tag.
    package var vlans: [Int: PortFilter] = [:]
    /// Nil lets the guest's DHCP requests pass into its network.
    package var lease: DHCPLease?
    /// Without a rule, all ports are open. The rules may overlap.
    package var firewall: [FirewallRule] = []
    /// The limit for each direction, with the frames of all its VLANs.
    package var megabitsPerSecond: Int?

    package init(address: UInt64, bridge: String) {
        self.address = address
        self.bridge = bridge
    }
}

/// The result of a look at the ports of this server.
package struct PortSurvey: Hashable, Sendable {
    /// One for each interface of the request that is attached now.
    package var ports: [PortObservation] = []
    /// The number of interfaces whose filter was missing, and is back now.
    package var restored = 0
    /// Why one interface lacks its new filter or its bridge. The others are up to date.
    package var failure: NetworkError?

    package init() {}
}

/// The two fresh MAC addresses from which one server sends in one check of a network.
package struct NetworkProbe: Hashable, Sendable {
    package let small: UInt64
    package let large: UInt64

    /// - Parameter check: a random number that all servers of the check have. Its lower 24 bits count.
    package init(check: UInt64, of server: ServerID) {
        // The first byte differs from that of the pool's guests.
        small = 0x06 << 40 | (check & 0xFF_FFFF) << 16 | (server.number & 0x7FFF) << 1
        large = small | 1
    }
}

/// A failure of a server's networks or seed images.
package struct NetworkError: Error, Hashable, Sendable {
    /// Whole sentences: the cause, then the remedy.
    package let message: String

    package init(_ message: String) { self.message = message }
}
