import PoolModel

package struct NetworkDocument: PageElement {
    package var name: String
    package var kind: String
    package var isDefined: Bool
    package var bridge: String
    package var vlan: Int?
    package var uplink: String?
    package var mtu: Int?
    package var groups: [String]
    package var everyone: Bool
    package var dhcp = true
    package var ranges: [AddressRangeDocument]
    package var nameServers: [String]
    package var searchDomains: [String]
    package var firewall: [String]
    package var servers: [NetworkServerDocument]
    package var machineCount: Int
    package var interfaces: [NetworkInterfaceDocument]?
    package var warnings: [FindingDocument]?

    package static let listKey = "networks"
    package static let schema = SchemaNotes(
        "Network",
        "A network of the pool. Each bridge of a server is one too.",
        [
            Field("name", "The name, as `bridge=` in a vm.cfg has it."),
            Field("kind", .networkKind, "An existing bridge, a VLAN, or a private network across the servers."),
            Field("isDefined", "False for a bridge that nobody has created or changed as a network. Only administrators can use it."),
            Field("bridge", "The name of its bridge on the servers."),
            Field("vlan", .whole(NetworkLimits.vlans), "The VLAN ID; only for the kind `vlan`."),
            Field("uplink", .networkName, "The bridge, card or bond that carries the VLAN; only for the kind `vlan`."),
            Field("mtu", .whole(NetworkLimits.mtus), "The largest packet, in bytes; absent for the kind `bridge`."),
            Field("groups", .groupName, "The groups whose machines may use it. A user sees only the own groups."),
            Field("everyone", "Whether all machines may use it."),
            Field("dhcp", "Whether the pool answers DHCP, if the network has an IPv4 range."),
            Field("ranges", "The addresses that the pool gives out. Without a range, guests use DHCP or a chosen address."),
            Field("nameServers", .ipAddress, "The name servers that guests get."),
            Field("searchDomains", .searchDomain, "The domains in which guests look for short names."),
            Field("firewall", .firewallRule, "The open ports of all its guests. The rules of a machine add to them."),
            Field("servers", "Its state on each server that can run machines."),
            Field("machineCount", "The number of machines in it that the reader sees."),
            Field("interfaces", "The interfaces in it that the reader sees, at most 1,000. Only in the answer about a single network."),
            Field("warnings", "The risks of the settings. Only in the answer about a single network, and absent if there are none."),
        ])

    package init(
        name: String, kind: String, isDefined: Bool, bridge: String, groups: [String], everyone: Bool, ranges: [AddressRangeDocument],
        nameServers: [String], searchDomains: [String], firewall: [String], servers: [NetworkServerDocument], machineCount: Int
    ) {
        self.name = name
        self.kind = kind
        self.isDefined = isDefined
        self.bridge = bridge
        self.groups = groups
        self.everyone = everyone
        self.ranges = ranges
        self.nameServers = nameServers
        self.searchDomains = searchDomains
        self.firewall = firewall
        self.servers = servers
        self.machineCount = machineCount
    }
}

package struct AddressRangeDocument: APIObject {
    package var range: String
    package var gateway: String?
    package var excluded: [String]?
    package var size: Int
    package var used: Int

    package static let schema = SchemaNotes(
        "AddressRange",
        "The addresses of one IP version that the pool gives out in a network.",
        [
            Field("range", .addressRange, "The addresses, with the prefix length of their subnet."),
            Field("gateway", .ipAddress, "The router of the subnet; absent if there is none."),
            Field("excluded", .addressSpan, "The addresses that the range leaves out; absent if there are none."),
            Field("size", "The number of addresses, up to 2^53."),
            Field("used", "The number of addresses that interfaces have."),
        ])

    package init(range: String, size: Int, used: Int) {
        self.range = range
        self.size = size
        self.used = used
    }
}

package struct NetworkServerDocument: APIObject {
    package var server: String
    package var status: String
    package var cause: String?

    package static let schema = SchemaNotes(
        "NetworkServer",
        "The state of a network on one server.",
        [
            Field("server", "The server's name."),
            Field(
                "status", .words(["ready", "pending", "failed", "missing", "unknown"]),
                """
                Machines start only where it is `ready`. `missing` is for a bridge without a definition, and `unknown` for a silent \
                server.
                """),
            Field("cause", "The reason for `failed`, with the remedy. Only for readers of the whole pool."),
        ])

    package init(server: String, status: String) {
        self.server = server
        self.status = status
    }
}

package struct NetworkInterfaceDocument: APIObject {
    package var vm: String
    package var mac: String
    package var addresses: [String]

    package static let schema = SchemaNotes(
        "NetworkInterface",
        "An interface in a network.",
        [
            Field("vm", .machineName, "The name of its virtual machine."),
            Field("mac", .interfaceName, "The MAC address."),
            Field("addresses", .ipAddress, "The fixed addresses, then the shared ones, then those that the guest was seen to use."),
        ])

    package init(vm: String, mac: String, addresses: [String]) {
        self.vm = vm
        self.mac = mac
        self.addresses = addresses
    }
}

package struct ChangeFirewallRequest: APIObject {
    package var add: [String]?
    package var remove: [String]?
    package var clear: Bool?

    package static let schema = SchemaNotes(
        "ChangeFirewall",
        """
        A change of firewall rules. A guest without any rule has all ports open. With a rule, only the listed ports accept new \
        connections.
        """,
        [
            Field(
                "add", .firewallRule, count: 0...NetworkLimits.firewallRules,
                "Rules to add: `tcp` or `udp`, a port or a range of ports, and perhaps the subnet of the senders."),
            Field("remove", .firewallRule, count: 0...NetworkLimits.firewallRules, "Rules to remove. Each one must exist."),
            Field("clear", "Whether all former rules are removed first."),
        ])

    package init() {}
}

package struct NetworkSettingsRequest: APIObject {
    package var mtu: Int?
    package var addGroups: [String]?
    package var removeGroups: [String]?
    package var everyone: Bool?
    package var dhcp: Bool?
    package var ranges: [String]?
    package var excluded: [String]?
    package var gateways: [String]?
    package var nameServers: [String]?
    package var searchDomains: [String]?
    package var firewall: ChangeFirewallRequest?

    package static let schema = SchemaNotes(
        "NetworkSettings",
        "The settings of a network. An absent value stays as it is.",
        [
            Field(
                "mtu", .whole(NetworkLimits.mtus),
                """
                The largest packet, in bytes. A VLAN begins with 1500, and a private network with 1390. Not for a bridge.
                """),
            Field("addGroups", .groupName, count: 0...NetworkLimits.groups, "Groups whose machines may use it."),
            Field(
                "removeGroups", .groupName, count: 0...NetworkLimits.groups,
                "Groups that lose it. Their interfaces are cut off until they get it back."),
            Field("everyone", "Whether all machines may use it."),
            Field("dhcp", "Whether the pool answers DHCP, if the network has an IPv4 range. A new network does."),
            Field(
                "ranges", .addressRange, count: 0...2,
                "The addresses to give out, one range for each IP version. Present interfaces keep their addresses."),
            Field("excluded", .addressSpan, count: 0...NetworkLimits.exclusions, "All addresses that the ranges leave out."),
            Field("gateways", .ipAddress, count: 0...2, "The router of each range. It may be outside the subnet."),
            Field("nameServers", .ipAddress, count: 0...PoolLimits.nameServers, "The name servers that guests get."),
            Field("searchDomains", .searchDomain, count: 0...DomainName.searchDomains, "The domains in which guests look for short names."),
            Field("firewall", "The open ports of all its guests."),
        ])

    package init() {}
}

package struct CreateNetworkRequest: APIObject {
    package var name: String
    package var kind: String
    package var bridge: String?
    package var vlan: Int?
    package var settings: NetworkSettingsRequest?

    package static let schema = SchemaNotes(
        "CreateNetwork",
        "A new network.",
        [
            Field("name", .newNetworkName, "1 to 15 characters. It cannot change later."),
            Field("kind", .networkKind, "An existing bridge, a VLAN, or a private network across the servers."),
            Field(
                "bridge", .networkName,
                """
                For the kind `bridge`: its name. For a VLAN: the bridge, card or bond that carries it (default: the bridge that most \
                servers have).
                """),
            Field("vlan", .whole(NetworkLimits.vlans), "The VLAN ID; only for the kind `vlan`."),
            Field("settings", "Its groups, addresses and firewall."),
        ])

    package init(name: String, kind: String) {
        self.name = name
        self.kind = kind
    }
}

package struct NetworkCheckDocument: APIObject {
    package var network: String
    package var servers: [String]
    package var findings: [String]

    package static let schema = SchemaNotes(
        "NetworkCheck",
        "The result of sending frames between all servers in a network.",
        [
            Field("network", .networkName, "The network's name."),
            Field("servers", .serverName, "The servers that took part."),
            Field("findings", "The faults, in sentences with advice. The check has passed if there are none."),
        ])

    package init(network: String, servers: [String], findings: [String]) {
        self.network = network
        self.servers = servers
        self.findings = findings
    }
}

package struct NetworkProbeRequest: APIObject {
    package var check: Int
    package var listen: Bool

    package static let schema = SchemaNotes(
        "NetworkProbe",
        "One step of a check, on one server.",
        [
            Field("check", .whole(0...0xFF_FFFF), "A random number that all steps of the check have."),
            Field("listen", "False sends this server's frames. True looks for those of the other servers."),
        ])

    package init(check: Int, listen: Bool) {
        self.check = check
        self.listen = listen
    }
}

package struct NetworkProbeDocument: APIObject {
    package var small: [String]
    package var large: [String]
    package var cause: String?

    package static let schema = SchemaNotes(
        "NetworkProbeResult",
        "The frames of a check that have reached one server.",
        [
            Field("small", .serverName, "The servers whose small frame has arrived."),
            Field("large", .serverName, "The servers whose frame of the full MTU has arrived."),
            Field("cause", "The reason why the server could not take the step; absent if it could."),
        ])

    package init(small: [String], large: [String]) {
        self.small = small
        self.large = large
    }
}
