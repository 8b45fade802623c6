package import PoolModel

package struct InterfaceSettingsRequest: APIObject {
    package var addresses: [String]?
    package var gateways: [String]?
    package var noGateway: Bool?
    package var sharedAddresses: [String]?
    package var trusted: Bool?
    package var ownAddress: Bool?
    package var unplugged: Bool?
    package var vlans: [String]?

    package static let schema = SchemaNotes(
        "InterfaceSettings",
        "The addresses of a new interface. It gets one from each range of its network, unless one is chosen here.",
        [
            Field(
                "addresses", .networkAddress, count: 0...2,
                "One for each IP version. An address outside the ranges of the network needs its prefix length."),
            Field("gateways", .ipAddress, count: 0...2, "The router for each of these addresses (default: that of the network's range)."),
            Field("noGateway", "Whether these addresses have no router, not even that of the range."),
            Field(
                "sharedAddresses", .ipAddress, count: 0...NetworkLimits.sharedAddresses,
                "Further addresses that the guest may use. Other machines of its group may have them too."),
            Field("trusted", "Whether the guest may use any address, answer DHCP and advertise a router. Only administrators may set it."),
            Field("ownAddress", "Whether the guest sets its own address. The interface then gets none from a range."),
            Field("unplugged", "Whether no frame passes, in either direction."),
            Field(
                "vlans", .networkName, count: 0...NetworkLimits.carriedVLANs,
                "All further networks. Their frames have the tag of their VLAN."),
        ])

    package init() {}

    /// The settings of a copy: no address and no trust.
    var forCopy: InterfaceSettingsRequest {
        var copy = InterfaceSettingsRequest()
        copy.ownAddress = ownAddress
        copy.unplugged = unplugged
        copy.vlans = vlans
        return copy
    }
}

package struct ChangeInterfaceRequest: APIObject {
    package var network: String?
    package var addresses: [String]?
    package var gateways: [String]?
    package var noGateway: Bool?
    package var addSharedAddresses: [String]?
    package var removeSharedAddresses: [String]?
    package var trusted: Bool?
    package var ownAddress: Bool?
    package var unplugged: Bool?
    package var vlans: [String]?

    package static let schema = SchemaNotes(
        "ChangeInterface",
        "A change of the addresses of an interface. An absent value stays as it is.",
        [
            Field(
                "network", .networkName,
                """
                Moves the interface to this network, also while the machine runs. It keeps its MAC address, and gets addresses as a new \
                interface does, unless its guest sets its own. Only without other fields.
                """),
            Field(
                "addresses", .networkAddress, count: 0...2,
                """
                Each one replaces the address of its IP version. With an empty list, the interface has one address from each range of \
                its network, and no other.
                """),
            Field("gateways", .ipAddress, count: 0...2, "The router for each of these addresses. An empty list removes the own routers."),
            Field("noGateway", "Whether the interface has no router, not even that of the range. A router in `gateways` turns this off."),
            Field(
                "addSharedAddresses", .ipAddress, count: 0...NetworkLimits.sharedAddresses,
                "Further addresses that the guest may use, for example for a failover."),
            Field(
                "removeSharedAddresses", .ipAddress, count: 0...NetworkLimits.sharedAddresses,
                "Shared addresses that the guest may no longer use."),
            Field("trusted", "Whether the guest may use any address, answer DHCP and advertise a router. Only administrators may set it."),
            Field("ownAddress", "Whether the guest sets its own address. The interface then gets none from a range."),
            Field("unplugged", "Whether no frame passes, in either direction."),
            Field(
                "vlans", .networkName, count: 0...NetworkLimits.carriedVLANs,
                "All further networks. Their frames have the tag of their VLAN."),
        ])

    package init() {}
}

package struct CloudInitRequest: APIObject {
    package var hostName: String?
    package var user: String?
    package var keys: [String]?
    package var nameServers: [String]?
    package var searchDomains: [String]?
    package var userData: String?
    package var networkConfig: String?

    package static let schema = SchemaNotes(
        "CloudInitSettings",
        "Settings that a guest reads with cloud-init when it boots. An absent value stays as it is, or gets its default.",
        [
            Field("hostName", .hostName, "The short or full name that the guest gives itself (default: the name of the machine)."),
            Field("user", .guestUser, "The account in the guest that gets the keys and sudo (default: `ovm`)."),
            Field(
                "keys", .publicKey, count: 0...PoolLimits.firstBootKeys,
                "Public SSH keys, of 16 KiB in all (default: the keys of the caller's account)."),
            Field("nameServers", .ipAddress, count: 0...PoolLimits.nameServers, "Name servers that replace those of the networks."),
            Field(
                "searchDomains", .searchDomain, count: 0...DomainName.searchDomains, "Search domains that replace those of the networks."),
            Field("userData", .userData, "User data of at most 64 KiB; an empty text removes it. It is a secret: no answer has it."),
            Field(
                "networkConfig", .networkConfig,
                "A network-config of at most 16 KiB that replaces the pool's; an empty text removes it. It is a secret: no answer has it."),
        ])

    package init() {}
}

package struct CloudInitDocument: APIObject {
    package var hostName: String
    package var user: String
    package var keys: [String]
    package var nameServers: [String]
    package var searchDomains: [String] = []
    package var userDataBytes: Int
    package var networkConfigBytes = 0

    package static let schema = SchemaNotes(
        "CloudInit",
        "The cloud-init settings of a virtual machine. Its addresses are those of its interfaces.",
        [
            Field("hostName", .hostName, "The name that the guest gives itself."),
            Field("user", .guestUser, "The account in the guest that gets the keys and sudo."),
            Field("keys", .publicKey, "Public SSH keys."),
            Field("nameServers", .ipAddress, "Name servers that replace those of the networks."),
            Field("searchDomains", .searchDomain, "Search domains that replace those of the networks."),
            Field("userDataBytes", "The size of the user data; 0 if there is none."),
            Field("networkConfigBytes", "The size of the machine's own network-config; 0 if the pool writes it."),
        ])

    package init(hostName: String, user: String, keys: [String], nameServers: [String], userDataBytes: Int) {
        self.hostName = hostName
        self.user = user
        self.keys = keys
        self.nameServers = nameServers
        self.userDataBytes = userDataBytes
    }
}

package struct ChangeKeysRequest: APIObject {
    package var add: [String]?
    package var remove: [String]?

    package static let schema = SchemaNotes(
        "ChangeKeys",
        "A change of the public SSH keys of an account.",
        [
            Field("add", .publicKey, count: 0...PoolLimits.firstBootKeys, "Keys to add, as in `authorized_keys`."),
            Field("remove", .publicKey, count: 0...PoolLimits.firstBootKeys, "Keys to remove, each with its whole line."),
        ])

    package init() {}
}

package struct AccountKeysDocument: APIObject {
    package var keys: [String]

    package static let schema = SchemaNotes(
        "AccountKeys",
        "The public SSH keys that the new machines of an account get by default.",
        [
            Field("keys", .publicKey, "The keys, as in `authorized_keys`.")
        ])

    package init(keys: [String]) {
        self.keys = keys
    }
}

/// The network settings of a machine in its `MachineSpec`. A reader trusts none of the values.
package struct SavedGuest: Codable, Hashable, Sendable {
    package var interfaces: [InterfaceSettingsRequest]
    /// The positions of the interfaces that need a lease. No request can choose that.
    package var needLeases: [Int]?
    package var firewall: [String]
    package var cloudInit: CloudInitRequest?
    package var lacksUserData: Bool?
    package var lacksNetworkConfig: Bool?

    /// Nil if the machine has no such settings.
    package init?(_ machine: VirtualMachine) {
        let settings = machine.requirements.interfaces.map(\.settings)
        guard machine.cloudInit != nil || !machine.firewall.isEmpty || settings.contains(where: { $0 != InterfaceSettings() }) else {
            return nil
        }
        interfaces = settings.map { own in
            var saved = InterfaceSettingsRequest()
            (saved.addresses, saved.gateways) = (own.addresses.map(\.description), own.addresses.compactMap { $0.gateway?.description })
            (saved.sharedAddresses, saved.trusted) = (own.sharedAddresses.map(\.description), own.isTrusted)
            if own.setsOwnAddress { saved.ownAddress = true }
            if own.hasNoGateway { saved.noGateway = true }
            if own.isUnplugged { saved.unplugged = true }
            if !own.vlans.isEmpty { saved.vlans = own.vlans }
            return saved
        }
        let tied: [Int] = settings.indices.filter { settings[$0].needsLease }
        needLeases = tied.isEmpty ? nil : tied
        firewall = machine.firewall.map(\.description)
        cloudInit = machine.cloudInit.map { own in
            var saved = CloudInitRequest()
            saved.hostName = own.hostName
            saved.user = own.user
            saved.keys = own.keys
            saved.nameServers = own.nameServers.map(\.description)
            saved.userData = String(decoding: own.userData, as: UTF8.self)
            saved.searchDomains = own.searchDomains
            saved.networkConfig = String(decoding: own.networkConfig, as: UTF8.self)
            return saved
        }
    }
}
