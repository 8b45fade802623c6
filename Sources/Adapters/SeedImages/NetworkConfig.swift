import NetworkPorts
import PoolModel

/// The file `network-config`, in its two versions. The suite `cloud-writers` gives both to the programs that read them.
struct NetworkConfig {
    let interfaces: [Seed.Interface]

    /// For cloud-init, which gives it to netplan unchanged.
    var version2: YAML {
        let entries = interfaces.indices.map { (name($0), ethernet($0)) }
        return .map(["version": .number(2), "ethernets": .map(Dictionary(uniqueKeysWithValues: entries))])
    }

    /// For the other programs. Ignition's companion Afterburn reads no version 2, and cloudbase-init confuses its two gateways.
    var version1: YAML {
        var entries = interfaces.indices.map { physical($0) }
        let servers = unique(interfaces.flatMap(\.nameServers).map(\.description))
        let domains = unique(interfaces.flatMap(\.searchDomains))
        if !servers.isEmpty || !domains.isEmpty {
            entries.append(.map(["type": .string("nameserver"), "address": .strings(servers), "search": .strings(domains)]))
        }
        return .map(["version": .number(1), "config": .list(entries)])
    }

    private func physical(_ index: Int) -> YAML {
        let interface = interfaces[index]
        var subnets: [YAML] = interface.usesDHCP ? [.map(["type": .string("dhcp")])] : []
        for address in interface.addresses {
            let version = address.address.version
            var subnet: [String: YAML?] = ["type": .string(version == .v4 ? "static" : "static6"), "address": .string(text(of: address))]
            if let gateway = address.gateway, index == firstWithGateway(version) { subnet["gateway"] = YAML.string("\(gateway)") }
            subnets.append(.map(subnet))
        }
        return .map([
            "type": .string("physical"), "name": .string(name(index)), "mac_address": mac(of: interface),
            "mtu": interface.mtu.map(YAML.number), "subnets": .list(subnets),
        ])
    }

    private func ethernet(_ index: Int) -> YAML {
        let interface = interfaces[index]
        let isUnused = interface.addresses.isEmpty && !interface.usesDHCP
        let isAwaited = isAwaited(index)
        let metric = YAML.number(100 + index)
        var routes: [YAML] = []
        var gateway6: YAML?
        for address in interface.addresses {
            guard let gateway = address.gateway, gateway.version == .v4 || index == firstWithGateway(.v6) else { continue }
            let isInSubnet = address.subnet?.contains(gateway) == true
            // A route for IPv6 crashes the writers for NetworkManager and sysconfig. But only a route can have `on-link`.
            if gateway.version == .v6, isInSubnet || gateway.isLinkLocal {
                gateway6 = .string("\(gateway)")
                continue
            }
            let route = YAML.map([
                "to": .string(gateway.version == .v4 ? "0.0.0.0/0" : "::/0"), "via": .string("\(gateway)"), "metric": metric,
                "on-link": isInSubnet ? nil : .flag(true),
            ])
            routes.append(route)
        }
        let addresses = interface.addresses.map { text(of: $0) }
        return .map([
            "match": .map(["macaddress": mac(of: interface)]),
            "mtu": interface.mtu.map(YAML.number),
            "addresses": addresses.isEmpty ? nil : .strings(addresses),
            "routes": routes.isEmpty ? nil : .list(routes),
            "gateway6": gateway6,
            "nameservers": resolver(of: interface),
            "dhcp4": .flag(interface.usesDHCP),
            // The default identifier comes from /etc/machine-id, which a clone shares with its original.
            "dhcp-identifier": interface.usesDHCP ? .string("mac") : nil,
            "dhcp4-overrides": interface.usesDHCP
                ? .map(["route-metric": metric, "use-mtu": interface.mtu == nil ? nil : .flag(false)]) : nil,
            // The filter of the port would drop packets from an address that the guest made itself.
            "accept-ra": isUnused || interface.addresses.contains { $0.address.version == .v6 } ? .flag(false) : nil,
            "link-local": isUnused && !isAwaited ? .list([]) : nil,
            "optional": isAwaited ? nil : .flag(true),
        ])
    }

    /// Whether the boot waits for an interface. systemd waits for two minutes if there is no such interface. So an unused first interface
    /// counts in that case, with its link-local address.
    private func isAwaited(_ index: Int) -> Bool {
        func isFixed(_ interface: Seed.Interface) -> Bool { !interface.usesDHCP && !interface.addresses.isEmpty }
        let interface = interfaces[index]
        return isFixed(interface) || index == 0 && (interface.usesDHCP || !interfaces.contains(where: isFixed))
    }

    private func resolver(of interface: Seed.Interface) -> YAML? {
        guard !interface.nameServers.isEmpty || !interface.searchDomains.isEmpty else { return nil }
        return .map(["addresses": .strings(interface.nameServers.map(\.description)), "search": .strings(interface.searchDomains)])
    }

    /// Two gateways without a metric would share the traffic, and the filter of each port drops the address of the other one.
    private func firstWithGateway(_ version: IPAddress.Version) -> Int? {
        interfaces.firstIndex { interface in interface.addresses.contains { $0.gateway?.version == version } }
    }

    /// Old versions of cloud-init write this as the name of the device, so it must be the kernel's name.
    private func name(_ index: Int) -> String { "eth\(index)" }

    private func mac(of interface: Seed.Interface) -> YAML {
        let bytes = stride(from: 40, through: 0, by: -8).map { YAML.hex(interface.address >> $0 & 0xFF, digits: 2) }
        return .string(bytes.joined(separator: ":"))
    }

    private func text(of address: StaticAddress) -> String { "\(address.address)/\(address.prefixLength ?? address.address.version.bits)" }

    private func unique(_ texts: [String]) -> [String] {
        var seen = Set<String>()
        return texts.filter { seen.insert($0).inserted }
    }
}
