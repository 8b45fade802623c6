package import APIDocuments
package import PoolModel
package import PoolRequests

/// Reads the addresses, rules and settings in requests. The pool checks whether they fit its state.
package enum NetworkValues {
    package static func name(_ text: String, _ what: String = "network name") throws(APIRefusal) -> NetworkName {
        guard let name = NetworkName(text) else {
            throw .badValue(what, text, expected: "1 to 15 characters (A-Z a-z 0-9 . _ -), beginning with a letter or digit")
        }
        return name
    }

    private static func list<Value>(_ texts: [String]?, _ what: String, most: Int, expected: String, _ read: (String) -> Value?)
        throws(APIRefusal) -> [Value]
    {
        guard let texts else { return [] }
        guard texts.count <= most else {
            throw APIRefusal(
                .badRequest, cause: "The request has \(texts.count) values for the \(what), but the limit is \(most).",
                remedy: most == 2 ? "Give at most one for IPv4 and one for IPv6." : "Give fewer values.")
        }
        return try texts.map { (text) throws(APIRefusal) in
            guard let value = read(text) else { throw .badValue(what, text, expected: expected) }
            return value
        }
    }

    private static func addresses(_ texts: [String]?, _ what: String, most: Int) throws(APIRefusal) -> [IPAddress] {
        try list(texts, what, most: most, expected: "an IP address such as 10.0.0.1 or fd00::1") { IPAddress($0) }
    }

    private static func shared(_ texts: [String]?) throws(APIRefusal) -> [IPAddress] {
        try addresses(texts, "shared address", most: NetworkLimits.sharedAddresses)
    }

    package static func rules(_ texts: [String]?) throws(APIRefusal) -> [FirewallRule] {
        let expected = "a rule such as tcp:443, udp:5000-5010 or tcp:22:10.0.0.0/8. The subnet must be written with its first address"
        return try list(texts, "firewall rule", most: NetworkLimits.firewallRules, expected: expected) { FirewallRule($0) }
    }

    /// A wrong key is not shown, because it could be a private one.
    package static func keys(_ texts: [String]?) throws(APIRefusal) -> [String] {
        if let fault = CloudInit.fault(ofKeys: texts ?? []) { throw APIRefusal(PoolRefusal(.invalidValue, fault)) }
        return texts ?? []
    }

    /// Refuses a line with which nobody could log in. A restore does not ask this, because a backup may have such a line.
    package static func requireUsable(keys texts: [String]?) throws(APIRefusal) {
        guard try !keys(texts).allSatisfy(CloudInit.beginsLikeAuthorizedKey) else { return }
        throw APIRefusal(
            .badRequest, cause: "An SSH key stands after words that are no options of sshd, as in a line of known_hosts.",
            remedy: "Use whole lines from a file such as ~/.ssh/id_ed25519.pub.")
    }

    private static func fixed(_ texts: [String]?, gateways: [String]?) throws(APIRefusal) -> [StaticAddress] {
        var fixed = try list(texts, "IP address", most: 2, expected: "an address such as 10.0.0.7 or 10.0.0.7/24") { StaticAddress($0) }
        for gateway in try addresses(gateways, "gateway", most: 2) {
            guard let index = fixed.firstIndex(where: { $0.address.version == gateway.version && $0.gateway == nil }) else {
                throw APIRefusal(
                    .badRequest,
                    cause: "The gateway \(gateway) needs an IPv\(gateway.version.rawValue) address of its own in the same request.",
                    remedy: "Add the address of the interface, or omit the gateway.")
            }
            fixed[index].gateway = gateway
        }
        return fixed
    }

    package static func settings(_ wanted: InterfaceSettingsRequest) throws(APIRefusal) -> InterfaceSettings {
        var settings = InterfaceSettings(
            addresses: try fixed(wanted.addresses, gateways: wanted.gateways),
            sharedAddresses: ListChange(added: try shared(wanted.sharedAddresses)).applied(to: []), isTrusted: wanted.trusted ?? false)
        try check(noGateway: wanted.noGateway, beside: wanted.gateways)
        guard wanted.noGateway != true || !settings.addresses.isEmpty else {
            throw APIRefusal(
                .badRequest, cause: "A new interface without a gateway needs an address in the same request.",
                remedy: "Add the address, or remove the gateway after the interface exists.")
        }
        settings.hasNoGateway = wanted.noGateway ?? false
        settings.setsOwnAddress = wanted.ownAddress ?? false
        settings.isUnplugged = wanted.unplugged ?? false
        settings.vlans = try vlans(wanted.vlans)
        return settings
    }

    private static func check(noGateway: Bool?, beside gateways: [String]?) throws(APIRefusal) {
        guard noGateway == true, gateways?.isEmpty == false else { return }
        throw APIRefusal(.badRequest, cause: "The request names a gateway, and also asks for none.", remedy: "Do only one of the two.")
    }

    private static func vlans(_ texts: [String]?) throws(APIRefusal) -> [String] {
        try list(texts, "VLAN network", most: NetworkLimits.carriedVLANs, expected: "the name of a network") { NetworkName($0)?.text }
    }

    package static func change(_ wanted: ChangeInterfaceRequest, of address: UInt64) throws(APIRefusal) -> InterfaceChange {
        var change = InterfaceChange(of: address)
        let addresses = try fixed(wanted.addresses, gateways: wanted.gateways)
        (change.addresses, change.isTrusted) = (wanted.addresses == nil ? nil : addresses, wanted.trusted)
        change.removesGateways = wanted.gateways?.isEmpty == true
        try check(noGateway: wanted.noGateway, beside: wanted.gateways)
        change.hasNoGateway = wanted.noGateway
        change.setsOwnAddress = wanted.ownAddress
        change.isUnplugged = wanted.unplugged
        if wanted.vlans != nil { change.vlans = try vlans(wanted.vlans) }
        change.sharedAddresses = try Self.change(adding: try shared(wanted.addSharedAddresses), try shared(wanted.removeSharedAddresses))
        return change
    }

    package static func change<Element>(adding added: [Element], _ removed: [Element], clears: Bool? = nil) throws(APIRefusal)
        -> ListChange<Element>
    {
        guard !added.contains(where: removed.contains) else {
            throw APIRefusal(.badRequest, cause: "The request adds and removes the same value.", remedy: "Do only one of the two.")
        }
        return ListChange(clears: clears ?? false, added: added, removed: removed)
    }

    package static func change(_ wanted: ChangeFirewallRequest) throws(APIRefusal) -> ListChange<FirewallRule> {
        try change(adding: try rules(wanted.add), try rules(wanted.remove), clears: wanted.clear)
    }

    package static func change(_ wanted: NetworkSettingsRequest) throws(APIRefusal) -> NetworkChange {
        var change = NetworkChange()
        if let mtu = wanted.mtu { try RequestValues.check(mtu, "MTU", NetworkLimits.mtus) }
        (change.mtu, change.isForEveryone) = (wanted.mtu, wanted.everyone)
        change.answersDHCP = wanted.dhcp
        change.groups = try Self.change(
            adding: try References.groups(wanted.addGroups ?? []), try References.groups(wanted.removeGroups ?? []))
        if wanted.excluded != nil {
            let expected = "an address such as 10.0.20.60, or several such as 10.0.20.60-69"
            change.excluded = try list(wanted.excluded, "excluded address", most: NetworkLimits.exclusions, expected: expected) {
                AddressSpan($0)
            }
        }
        if wanted.ranges != nil {
            let expected = "a whole subnet such as 10.9.0.0/24, or a part of one such as 10.0.20.50-250/24"
            change.ranges = try list(wanted.ranges, "range", most: 2, expected: expected) { AddressRange($0) }
        }
        if wanted.gateways != nil { change.gateways = try addresses(wanted.gateways, "gateway", most: 2) }
        if wanted.nameServers != nil { change.nameServers = try addresses(wanted.nameServers, "name server", most: PoolLimits.nameServers) }
        change.searchDomains = wanted.searchDomains
        if let fault = DomainName.fault(ofSearchDomains: wanted.searchDomains ?? []) { throw APIRefusal(PoolRefusal(.invalidValue, fault)) }
        change.firewall = try Self.change(wanted.firewall ?? ChangeFirewallRequest())
        return change
    }

    package static func change(_ wanted: CloudInitRequest) throws(APIRefusal) -> CloudInitChange {
        var change = CloudInitChange()
        (change.hostName, change.user) = (wanted.hostName, wanted.user)
        if wanted.keys != nil { change.keys = try keys(wanted.keys) }
        if wanted.nameServers != nil { change.nameServers = try addresses(wanted.nameServers, "name server", most: PoolLimits.nameServers) }
        change.searchDomains = wanted.searchDomains
        change.userData = wanted.userData.map { Array($0.utf8) }
        change.networkConfig = wanted.networkConfig.map { Array($0.utf8) }
        if let fault = CloudInit(hostName: "guest").changed(by: change).fault { throw APIRefusal(PoolRefusal(.invalidValue, fault)) }
        guard UserDataFormat(change.userData ?? []) != nil else {
            throw APIRefusal(
                .badRequest, cause: "The user data has no format of cloud-init, cloudbase-init, Ignition or Talos.",
                remedy: "Begin it with the line #cloud-config, #!/bin/sh or #ps1. For Ignition, convert a Butane file to JSON first.")
        }
        if let text = wanted.networkConfig, !text.isEmpty, !text.contains("version"), !text.contains("disabled") {
            throw APIRefusal(
                .badRequest, cause: "The guest would ignore the network-config, because it has no version.",
                remedy: "Add the line `version: 1` or `version: 2`. To leave the network to the guest, write `config: disabled`.")
        }
        return change
    }
}
