import NetworkPorts
import PoolModel

/// The files that cloud-init's data source NoCloud reads. DESIGN.md explains what the guest does with them.
struct SeedDocuments {
    private let seed: Seed

    init(_ seed: Seed) { self.seed = seed }

    var files: [(name: String, bytes: [UInt8])] {
        [
            ("meta-data", Array(metaData.text.utf8)), ("network-config", Array(network.text.utf8)), ("user-data", seed.userData),
            ("vendor-data", Array("#cloud-config-archive\n\(vendorData.text)".utf8)),
        ]
    }

    /// cloud-init runs the user data once for each value. Never change this formula: all guests would run their user data again.
    var instance: String {
        // FNV-1a, 64 bits.
        let digest = seed.userData.reduce(0xCBF2_9CE4_8422_2325 as UInt64) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
        return "\(seed.machine)-\(YAML.hex(digest, digits: 16))"
    }

    private var metaData: YAML {
        .map(["instance-id": .string(instance), "local-hostname": .string(seed.hostName), "public-keys": .strings(seed.keys)])
    }

    private var vendorData: YAML {
        let settings = YAML.map([
            // Unlike `users`, this key still counts if the user data has its own list of users.
            "user": .map(["name": .string(seed.user), "sudo": .string("ALL=(ALL) NOPASSWD:ALL")]),
            "disable_root": seed.user == "root" ? .flag(false) : nil,
            // sudo waits for the name servers if /etc/hosts lacks the host name. This value keeps the other lines of that file.
            "manage_etc_hosts": .string("localhost"),
            "updates": .map(["network": .map(["when": .strings(["boot-new-instance", "boot"])])]),
            // The boot hook deletes the host keys, and only those of another machine.
            "ssh_deletekeys": .flag(false),
        ])
        return .list([
            .map(["type": .string("text/cloud-config"), "content": .string("#cloud-config\n\(settings.text)")]),
            .map([
                "type": .string("text/cloud-boothook"), "filename": .string("ovm"),
                "content": .string(BootHook.script(for: seed, instance: instance)),
            ]),
        ])
    }

    /// Version 2 of cloud-init's network configuration, which netplan gets unchanged.
    private var network: YAML {
        let entries = seed.interfaces.indices.map { ("nic\($0)", interface($0)) }
        return .map(["version": .number(2), "ethernets": .map(Dictionary(uniqueKeysWithValues: entries))])
    }

    private func interface(_ index: Int) -> YAML {
        let interface = seed.interfaces[index]
        let isUnused = interface.addresses.isEmpty && !interface.usesDHCP
        let isAwaited = isAwaited(index)
        let metric = YAML.number(100 + index)
        let mac = stride(from: 40, through: 0, by: -8).map { YAML.hex(interface.address >> $0 & 0xFF, digits: 2) }.joined(separator: ":")
        let routes = interface.addresses.compactMap { address in
            address.gateway.map { gateway in
                YAML.map([
                    "to": .string(gateway.version == .v4 ? "0.0.0.0/0" : "::/0"), "via": .string("\(gateway)"), "metric": metric,
                    "on-link": address.subnet?.contains(gateway) == true ? nil : .flag(true),
                ])
            }
        }
        let addresses = interface.addresses.map { "\($0.address)/\($0.prefixLength ?? $0.address.version.bits)" }
        return .map([
            "match": .map(["macaddress": .string(mac)]),
            "mtu": interface.mtu.map(YAML.number),
            "addresses": addresses.isEmpty ? nil : .strings(addresses),
            "routes": routes.isEmpty ? nil : .list(routes),
            "nameservers": interface.nameServers.isEmpty ? nil : .map(["addresses": .strings(interface.nameServers.map { "\($0)" })]),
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
        let interface = seed.interfaces[index]
        return isFixed(interface) || index == 0 && (interface.usesDHCP || !seed.interfaces.contains(where: isFixed))
    }
}
