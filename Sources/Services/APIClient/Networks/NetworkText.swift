package import APIDocuments

/// Networks, and the network settings of guests, as text for people.
package enum NetworkText {
    package static func table(of networks: [NetworkDocument]) -> TextTable {
        var table = TextTable([
            .init("NAME"), .init("KIND"), .init("READY"), .init("FOR"), .init("RANGE"), .init("VMS", .right),
            .init("GATEWAY", isWide: true),
            .init("MTU", .right, isWide: true), .init("FIREWALL", isWide: true),
        ])
        for network in networks {
            table.add([
                network.name, kind(of: network), "\(network.servers.count { $0.status == "ready" }) of \(network.servers.count)",
                users(of: network), network.ranges.map(\.range).joined(separator: ","), String(network.machineCount),
                network.ranges.compactMap(\.gateway).joined(separator: ","), network.mtu.map(String.init) ?? "",
                network.firewall.joined(separator: ","),
            ])
        }
        return table
    }

    package static func properties(of network: NetworkDocument) -> PropertyList {
        var list = PropertyList()
        list.add("name", network.name)
        list.add("kind", kind(of: network))
        if network.kind != "bridge" { list.add("bridge on the servers", network.bridge) }
        list.add("for", users(of: network))
        if network.ranges.contains(where: { !$0.range.contains(":") }) { list.add("DHCP", network.dhcp ? "the pool answers" : "off") }
        list.add("MTU", network.mtu.map(String.init))
        let ranges = network.ranges.map { "\($0.range)\($0.gateway.map { ", gateway \($0)" } ?? ""), \($0.used) of \($0.size) in use" }
        list.add("range", ranges.isEmpty ? ["none: guests use DHCP, or a chosen address"] : ranges)
        list.add("left out", network.ranges.flatMap { $0.excluded ?? [] })
        list.add("name servers", network.nameServers)
        list.add("search domains", network.searchDomains)
        list.add("firewall", network.firewall.isEmpty ? ["no rules"] : network.firewall)
        list.add("servers", network.servers.map { "\($0.server): \($0.status)\($0.cause.map { ". \($0)" } ?? "")" })
        list.add("interfaces", (network.interfaces ?? []).map { ([$0.vm, $0.mac] + $0.addresses).joined(separator: " ") })
        list.add("warnings", (network.warnings ?? []).map(\.whole))
        return list
    }

    /// The result of a creation or a change, with a line for each server that is not ready.
    package static func sentence(of network: NetworkDocument, _ deed: String) -> String {
        let others = network.servers.filter { $0.status != "ready" }
        let first =
            "Network \(network.name) was \(deed). It is ready on \(network.servers.count - others.count) of \(network.servers.count) servers."
        return ([first] + others.map { "  \($0.server): \($0.cause ?? $0.status)" }).map(TextTable.printable).joined(separator: "\n")
    }

    package static func result(of check: NetworkCheckDocument) -> String {
        let passed =
            check.servers.count < 2
            ? "Network \(check.network) is ready. The pool has no second server to which frames could travel."
            : "Small and full-size frames of network \(check.network) travel between all \(check.servers.count) servers."
        return (check.findings.isEmpty ? [passed] : check.findings).map(TextTable.printable).joined(separator: "\n")
    }

    private static func kind(of network: NetworkDocument) -> String {
        if let vlan = network.vlan { return "VLAN \(vlan) on \(network.uplink ?? "")" }
        return network.kind == "bridge" && network.bridge != network.name ? "bridge \(network.bridge)" : network.kind
    }

    private static func users(of network: NetworkDocument) -> String {
        if network.everyone { return "everyone" }
        return network.groups.isEmpty ? network.isDefined ? "managers" : "administrators" : network.groups.joined(separator: ",")
    }

    // MARK: Guests

    /// `02:5c:1e:00:00:01 on shop, 10 Mb/s, reserved 10.0.20.50/24 via 10.0.20.1, seen 10.0.20.50`
    static func line(of interface: MachineInterfaceDocument) -> String {
        var parts = ["\(interface.mac) on \(interface.bridge)", QuantityText.rate(kilobits: interface.rateKbps)]
        parts += (interface.addresses ?? []).map { address in
            let route = (interface.gateways ?? []).first { $0.contains(":") == address.contains(":") }.map { " via \($0)" } ?? ""
            return "reserved \(address)\(route)"
        }
        parts += (interface.sharedAddresses ?? []).map { "also \($0)" } + (interface.seenAddresses ?? []).map { "seen \($0)" }
        if let filter = interface.filter, filter != "protected" { parts.append(filter) }
        if interface.noGateway == true { parts.append("no gateway") }
        if interface.ownAddress == true { parts.append("own address") }
        if interface.needsLease == true { parts.append("address only by DHCP") }
        parts += (interface.vlans ?? []).map { "tagged \($0)" }
        if interface.unplugged == true { parts.append("unplugged") }
        return parts.joined(separator: ", ")
    }

    /// The open ports of a machine: its own rules, and those of each interface's network.
    package static func firewall(of machine: MachineDocument) -> [String] {
        let (own, interfaces) = (machine.firewall ?? [], machine.interfaces ?? [])
        let shared = interfaces.flatMap { interface in (interface.networkFirewall ?? []).map { "\($0) (network \(interface.bridge))" } }
        guard !own.isEmpty || !shared.isEmpty else { return ["no rules: all ports are open"] }
        let open = interfaces.filter { own.isEmpty && $0.networkFirewall?.isEmpty != false }
        return own + shared + open.map { "all ports (network \($0.bridge))" }
    }

    package static func properties(of settings: CloudInitDocument) -> PropertyList {
        var list = PropertyList()
        list.add("host name", settings.hostName)
        list.add("user", settings.user)
        list.add("SSH keys", settings.keys.isEmpty ? ["none"] : settings.keys)
        list.add("name servers", settings.nameServers.isEmpty ? ["those of the networks"] : settings.nameServers)
        list.add("search domains", settings.searchDomains.isEmpty ? ["those of the networks"] : settings.searchDomains)
        list.add("user data", settings.userDataBytes == 0 ? "none" : "\(settings.userDataBytes) bytes, not shown because it is secret")
        let ownBytes = settings.networkConfigBytes
        list.add("network-config", ownBytes == 0 ? "that of the pool" : "\(ownBytes) bytes, not shown because it is secret")
        return list
    }

    /// The command that logs in to a guest. Nil without a key or without a known address.
    package static func login(to machine: MachineDocument) -> String? {
        machine.sshUser.flatMap { user in machine.addresses?.first.map { "ssh \(user)@\($0)" } }
    }

    /// The lines about the address of a new machine, each after a line feed.
    package static func arrival(of machine: MachineDocument) -> String {
        var lines: [String] = []
        if let addresses = machine.addresses {
            lines.append("Its address is \(addresses.joined(separator: " and ")).")
            if let login = login(to: machine) { lines.append("When it has booted, log in with: \(login)") }
        } else if let user = machine.sshUser, machine.interfaces?.isEmpty == false {
            lines.append("It asks for an address by DHCP. `ovm vm ls` shows that address. Then log in with: ssh \(user)@ADDRESS")
        }
        return lines.map { "\n" + TextTable.printable($0) }.joined()
    }

    package static func table(of keys: AccountKeysDocument) -> TextTable {
        var table = TextTable([.init("NUMBER", .right), .init("KEY")])
        for (index, key) in keys.keys.enumerated() { table.add([String(index + 1), key]) }
        return table
    }
}

extension NetworkDocument: NamedDocument {
    package var names: [String] { [name] }
}

extension NetworkCheckDocument: NamedDocument {
    package var names: [String] { [network] }
}

extension AccountKeysDocument: NamedDocument {
    package var names: [String] { keys }
}

extension CloudInitDocument: NamedDocument {
    package var names: [String] { [hostName] }
}
