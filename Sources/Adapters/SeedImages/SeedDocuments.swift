import NetworkPorts
import PoolModel

/// The files that cloud-init's data source NoCloud reads. DESIGN.md explains what the guest does with them.
struct SeedDocuments {
    private let seed: Seed
    private let format: UserDataFormat

    init(_ seed: Seed) {
        self.seed = seed
        format = UserDataFormat(seed.userData) ?? .cloudInit
    }

    var files: [(name: String, bytes: [UInt8])] {
        // Ignition's companion Afterburn fails unless the vendor data is a map.
        let vendor = format == .cloudInit ? "#cloud-config-archive\n\(vendorData.text)" : "#cloud-config\n{}"
        return [
            ("meta-data", Array(metaData.text.utf8)), ("network-config", network), ("user-data", seed.userData),
            ("vendor-data", Array(vendor.utf8)),
        ]
    }

    /// The name of cloud-init's folder with the records of what has run. Never change this formula: all guests would run their user data
    /// again.
    var instance: String { instanceID(networkDigest: 0) }

    /// cloud-init writes the network's files when this text changes. It replaces each `/` by `_` for the name of its folder. So a digest
    /// that is spelled with these two characters renews the network and nothing else.
    private func instanceID(networkDigest: UInt64) -> String {
        let bits = (UInt64(0)..<32).map { (bit: UInt64) -> String in (networkDigest >> bit).isMultiple(of: 2) ? "_" : "/" }
        return "\(seed.machine)-\(YAML.hex(Self.digest(seed.userData), digits: 16))\(bits.joined())"
    }

    /// FNV-1a, 64 bits.
    private static func digest(_ bytes: [UInt8]) -> UInt64 {
        bytes.reduce(0xCBF2_9CE4_8422_2325 as UInt64) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }

    private var isForCloudInit: Bool { format == .cloudInit && !seed.isForWindows }

    private var network: [UInt8] {
        guard seed.networkConfig.isEmpty else { return seed.networkConfig }
        let config = NetworkConfig(interfaces: seed.interfaces)
        return Array((isForCloudInit ? config.version2 : config.version1).text.utf8)
    }

    private var metaData: YAML {
        // With each new ID, cloudbase-init runs the user data again and sets a new password.
        let id = isForCloudInit ? instanceID(networkDigest: Self.digest(network)) : instance
        return .map([
            "instance-id": .string(id), "local-hostname": .string(seed.hostName), "public-keys": .strings(seed.keys),
            "hostname": format == .talos ? .string(seed.hostName) : nil,
        ])
    }

    private var vendorData: YAML {
        let settings = YAML.map([
            // Unlike `users`, this key still counts if the user data has its own list of users.
            "user": .map(["name": .string(seed.user), "sudo": .string("ALL=(ALL) NOPASSWD:ALL")]),
            "disable_root": seed.user == "root" ? .flag(false) : nil,
            // cloud-init would change /etc/hosts at each boot. The boot hook does that only for a new name.
            "manage_etc_hosts": .flag(false),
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
}
