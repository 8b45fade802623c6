/// The values of an interface that the pool keeps beside the vm.cfg. They stay with its MAC address. Addresses and trust belong to its
/// network, and end when it moves to another one.
package struct InterfaceSettings: Hashable, Sendable {
    /// At most one for each IP version, IPv4 first. No other interface of the network has one of them here.
    package var addresses: [StaticAddress] = []
    /// Further addresses that the guest may use, for example for a failover between two machines. cloud-init does not set them.
    package var sharedAddresses: [IPAddress] = []
    /// Whether the guest may use any address, answer DHCP and advertise a router.
    package var isTrusted = false
    /// Whether the guest sets its own address. No range gives it one then, and `addresses` only reserves what the guest has.
    package var setsOwnAddress = false
    /// The reserved addresses of such a guest that its present network has refused. The next move tries them again.
    package var parkedAddresses: [StaticAddress] = []
    /// Whether no frame passes, in either direction.
    package var isUnplugged = false
    /// The names of further networks, whose frames have the tag of their VLAN. Sorted.
    package var vlans: [String] = []
    /// Whether the guest may use only its shared IPv4 addresses, and those that a DHCP server has given it. The pool sets this in a network
    /// of several groups, for an interface with neither a fixed IPv4 address nor `setsOwnAddress`.
    package var needsLease = false
    /// Whether the addresses have no gateway, not even that of a range. Only an interface with `addresses` has this.
    package var hasNoGateway = false

    package init(addresses: [StaticAddress] = [], sharedAddresses: [IPAddress] = [], isTrusted: Bool = false) {
        self.addresses = addresses
        self.sharedAddresses = sharedAddresses
        self.isTrusted = isTrusted
    }

    package var allAddresses: [IPAddress] { addresses.map(\.address) + sharedAddresses }
    package func address(of version: IPAddress.Version) -> StaticAddress? { addresses.first { $0.address.version == version } }

    /// The addresses with the gateways that the guest gets.
    package func routedAddresses(in network: Network?) -> [StaticAddress] {
        hasNoGateway ? addresses : addresses.map { $0.routed(in: network) }
    }
}

/// A change of the settings of one interface. Nil keeps a value.
package struct InterfaceChange: Hashable, Sendable {
    /// The MAC address of the interface.
    package let address: UInt64
    /// Each one replaces the address of its IP version. With an empty list, the interface has one address from each range of its network,
    /// and no other.
    package var addresses: [StaticAddress]?
    package var sharedAddresses = ListChange<IPAddress>()
    package var isTrusted: Bool?
    /// Turning it on releases the former addresses. Turning it off, as an empty `addresses` does too, takes them from the ranges.
    package var setsOwnAddress: Bool?
    package var isUnplugged: Bool?
    package var vlans: [String]?
    /// Whether the addresses lose their own gateways. That of a range still counts.
    package var removesGateways = false
    /// True also removes the own gateways. An address with a gateway turns it off.
    package var hasNoGateway: Bool?

    package init(of address: UInt64) { self.address = address }
}

/// The settings that a guest reads with cloud-init. Its addresses are those of its interfaces.
package struct CloudInit: Hashable, Sendable {
    /// A short name such as `web`, or a full one such as `web.example.org`.
    package var hostName: String
    /// The account in the guest that gets the keys.
    package var user = CloudInit.defaultUser
    /// Public SSH keys, at most 32 of 16 KiB in all.
    package var keys: [String] = []
    /// They replace the name servers of the networks.
    package var nameServers: [IPAddress] = []
    /// They replace the search domains of the networks.
    package var searchDomains: [String] = []
    /// A secret of at most 64 KiB. No answer and no event has it.
    package var userData: [UInt8] = []
    /// It replaces the network-config that the pool would write. A secret like the user data, of at most 16 KiB.
    package var networkConfig: [UInt8] = []

    /// The name of the seed image among the disks of the guest. The vm.cfg does not have it.
    package static let device = "xvdz"
    /// Each image has another default account, and the pool could not name it in the `ssh` command.
    package static let defaultUser = "ovm"

    /// The default settings of a machine with this name.
    package init(for machine: VirtualMachineName) {
        // The name of a machine can have characters that a host name cannot have.
        var name = machine.text.map { $0 == "." || $0 == "_" ? "-" : $0 }.prefix(63)
        while name.last == "-" { name.removeLast() }
        hostName = String(name)
    }

    package init(hostName: String) { self.hostName = hostName }

    /// Whether anybody could log in with these settings alone.
    package var hasLogin: Bool { !keys.isEmpty || !userData.isEmpty }

    package var userDataBytes: Int { SealedSecret.plainCount(of: userData) }
    package var networkConfigBytes: Int { SealedSecret.plainCount(of: networkConfig) }
    var textBytes: Int { keys.reduce(userDataBytes + networkConfigBytes) { $0 + $1.utf8.count } }

    package func changed(by change: CloudInitChange) -> CloudInit {
        var changed = self
        changed.hostName = change.hostName ?? hostName
        changed.user = change.user ?? user
        changed.keys = change.keys ?? keys
        changed.searchDomains = change.searchDomains ?? searchDomains
        changed.networkConfig = change.networkConfig ?? networkConfig
        (changed.nameServers, changed.userData) = (change.nameServers ?? nameServers, change.userData ?? userData)
        return changed
    }

    /// The first invalid value. Nil if there is none.
    package var fault: Message? {
        guard hostName.utf8.count <= DomainName.hostBytes, DomainName.isValid(hostName) else { return .hostNameInvalid }
        guard NameRule.accepts(user, longest: 32), user.first?.isNumber == false, !user.contains(where: \.isUppercase)
        else { return .guestUserInvalid }
        guard !Self.systemNames.contains(user[...]) else { return .guestUserIsOfSystem(user: user) }
        guard userDataBytes <= NetworkLimits.userDataBytes else { return .userDataTooLong(limit: NetworkLimits.userDataBytes) }
        guard networkConfigBytes <= NetworkLimits.networkConfigBytes else {
            return .networkConfigTooLong(limit: NetworkLimits.networkConfigBytes)
        }
        return Self.fault(ofKeys: keys) ?? Self.fault(ofNameServers: nameServers) ?? DomainName.fault(ofSearchDomains: searchDomains)
    }

    /// The accounts and groups of Debian's base-passwd, and the usual ones of other systems. cloud-init cannot make such a user.
    private static let systemNames = """
        root daemon bin sys sync games man lp mail news uucp proxy www-data backup list irc nobody nogroup adm tty disk kmem dialout fax \
        voice cdrom floppy tape sudo audio dip operator src shadow utmp video sasl plugdev staff users wheel netdev input kvm render sshd
        """.split(separator: " ")

    package static func fault(ofNameServers servers: [IPAddress]) -> Message? {
        guard servers.count > PoolLimits.nameServers else {
            return servers.first { !$0.isUnicast }.map { .addressNotUnicast(address: $0) }
        }
        return .tooManyNameServers(count: servers.count, limit: PoolLimits.nameServers)
    }

    package static func fault(ofKeys keys: [String]) -> Message? {
        let isSmall = keys.count <= PoolLimits.firstBootKeys && keys.reduce(0) { $0 + $1.utf8.count } <= PoolLimits.firstBootKeyBytes
        guard !isSmall || !keys.allSatisfy(isPublicKey) else { return nil }
        return .publicKeysInvalid(limit: PoolLimits.firstBootKeys, bytes: PoolLimits.firstBootKeyBytes)
    }

    /// Whether a line has the type and the text of a public SSH key. Options can precede them, as in `authorized_keys`.
    package static func isPublicKey(_ line: String) -> Bool {
        let words = line.split(separator: " ")
        guard line.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }),
            let type = words.firstIndex(where: { word in ["ssh-", "ecdsa-", "sk-"].contains { word.hasPrefix($0) } })
        else { return false }
        guard words.indices.contains(type + 1), var rest = bytes(ofBase64: words[type + 1])?[...] else { return false }
        // A key is a list of fields, each after its length. The first one is the type (RFC 4253, 6.6).
        var fields: [ArraySlice<UInt8>] = []
        while rest.count >= 4 {
            let length = rest.prefix(4).reduce(0) { $0 << 8 | Int($1) }
            guard length <= rest.count - 4 else { return false }
            fields.append(rest.dropFirst(4).prefix(length))
            rest = rest.dropFirst(4 + length)
        }
        return rest.isEmpty && fields.count >= (words[type] == "ssh-ed25519" ? 2 : 3) && fields[0].elementsEqual(words[type].utf8)
    }

    /// Whether sshd can use a line that passes `isPublicKey`. In a line of `known_hosts`, a host has the place of the options.
    ///
    /// Only new keys get this check. The pool and its backups may have such a line already.
    package static func beginsLikeAuthorizedKey(_ line: String) -> Bool {
        let first: String = line.drop { $0 == " " }.prefix { $0 != " " }.lowercased()
        let option: Substring = first.prefix { $0 != "," && $0 != "=" }
        if keyOptions.contains(option.dropFirst(option.hasPrefix("no-") ? 3 : 0)) {
            // sshd wants each value in straight quotes.
            return first.firstIndex(of: "=").map { first[$0...].hasPrefix("=\"") } ?? true
        }
        return isPublicKey(line.split(separator: " ").prefix(2).joined(separator: " "))
    }

    /// From "AUTHORIZED_KEYS FILE FORMAT" in sshd(8), without the prefix `no-`.
    private static let keyOptions: [Substring] = """
        agent-forwarding cert-authority command environment expiry-time from permitlisten permitopen port-forwarding principals pty \
        restrict touch-required tunnel user-rc verify-required x11-forwarding
        """.split(separator: " ")

    private static func bytes(ofBase64 text: Substring) -> [UInt8]? {
        let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)
        var bytes = [UInt8]()
        var bits = 0
        var count = 0
        for digit in text.utf8.prefix(while: { $0 != UInt8(ascii: "=") }) {
            guard let value = alphabet.firstIndex(of: digit) else { return nil }
            (bits, count) = ((bits << 6 | value) & 0xFFFF, count + 6)
            guard count >= 8 else { continue }
            count -= 8
            bytes.append(UInt8(truncatingIfNeeded: bits >> count))
        }
        return text.utf8.count % 4 == 0 ? bytes : nil
    }
}

/// A change of cloud-init settings. Nil keeps a value.
package struct CloudInitChange: Hashable, Sendable {
    package var hostName: String?
    package var user: String?
    package var keys: [String]?
    package var nameServers: [IPAddress]?
    package var searchDomains: [String]?
    package var userData: [UInt8]?
    package var networkConfig: [UInt8]?

    package init() {}
}

/// A request about the network settings of a guest. None of them changes the vm.cfg.
package enum GuestRequest: Hashable, Sendable {
    /// The filter follows within seconds. cloud-init sets a new address at the next boot.
    case changeInterface(InterfaceChange)
    case changeFirewall(ListChange<FirewallRule>)
    /// Nil removes the settings. Only a machine that is off can get or lose them, because the seed image is one of its disks.
    case changeCloudInit(CloudInitChange?)
}

extension VirtualMachine {
    /// The size of its texts, which all count in `PoolLimits.allConfigurationBytes`.
    package var textBytes: Int {
        let saved = nextStart?.configuration.utf8.count ?? 0
        return configuration.utf8.count + saved + (cloudInit?.textBytes ?? 0)
    }

    /// The report of the machine's server about an interface. A server reports only what differs from the usual.
    package func port(_ address: UInt64) -> PortObservation {
        ports.first { $0.address == address } ?? PortObservation(address: address, isFiltered: true)
    }
}

/// An address that an interface of a network has, or had.
package struct HeldAddress: Hashable, Sendable {
    /// The `bridge` of the interface.
    package let network: String
    package let address: IPAddress

    package init(_ address: IPAddress, in network: String) {
        self.network = network
        self.address = address
    }
}

extension MachineRequirements {
    package var heldAddresses: [HeldAddress] {
        interfaces.flatMap { interface in interface.settings.allAddresses.map { HeldAddress($0, in: interface.bridge) } }
    }
}

extension [InterfaceRequirement] {
    /// Whether an interface has a setting that data format 1 lacks.
    var needLeases: Bool { contains(where: \.settings.needsLease) }
    /// Data format 1 lacks this setting too.
    var omitGateways: Bool { contains(where: \.settings.hasNoGateway) }

    /// The interfaces that were in another network before.
    package func moved(since former: [InterfaceRequirement]) -> [InterfaceRequirement] {
        filter { now in former.contains { $0.address == now.address && $0.bridge != now.bridge } }
    }

    /// The ways in which these interfaces differ from those of a snapshot or a backup, by position. Empty if there are none.
    package func differences(from former: [InterfaceSettings]) -> Message {
        let pairs: [(InterfaceSettings, InterfaceSettings)] = Swift.Array(zip(map(\.settings), former))
        var tied: [Message] = []
        for (position, (now, then)) in pairs.enumerated() where now.needsLease {
            if then.setsOwnAddress {
                tied.append(Message.interfaceLostOwnAddress(position: "\(position)"))
            } else if !then.needsLease {
                tied.append(Message.interfaceNeedsLease(position: "\(position)"))
            }
        }
        return .sequence(
            pairs.enumerated().map { (position, pair) -> Message in
                let (now, then) = pair
                let lost = then.allAddresses.filter { !now.allAddresses.contains($0) }
                let isUntrusted = then.isTrusted && !now.isTrusted
                let vlans = then.vlans.filter { !now.vlans.contains($0) }
                guard !lost.isEmpty || isUntrusted || !vlans.isEmpty || now.addresses.count > then.addresses.count else { return .empty }
                return .interfaceDiffers(
                    position: "\(position)", addresses: now.addresses.map(\.address), lost: lost, untrusted: isUntrusted, vlans: vlans)
            } + tied)
    }
}

extension Server {
    /// The host of the peer address: an IP address without brackets, or a name.
    package var peerHost: String { Self.host(of: peerAddress) }

    /// The host of the query port, in the same form.
    package var queryHost: String { Self.host(of: apiAddress) }

    /// The addresses of the server that the pool knows. A host name tells it none.
    package var knownAddresses: [IPAddress] { [peerAddress, apiAddress].compactMap { IPAddress(Self.host(of: $0)) } }

    private static func host(of address: String) -> String {
        address[..<(address.lastIndex(of: ":") ?? address.endIndex)].filter { $0 != "[" && $0 != "]" }
    }
}
