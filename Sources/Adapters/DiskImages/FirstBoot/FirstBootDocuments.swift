import AgentPorts
import FoundationEssentials
import Glibc
import PoolModel

/// The files of an ISO file for cloud-init's data source NoCloud.
///
/// They are JSON, which is also YAML. So the encoder quotes every text, and no value can add a key.
struct FirstBootDocuments {
    private struct Instance: Encodable {
        let instance: String
        let hostName: String

        enum CodingKeys: String, CodingKey {
            case instance = "instance-id"
            case hostName = "local-hostname"
        }
    }

    private struct User: Encodable {
        let keys: [String]?

        enum CodingKeys: String, CodingKey { case keys = "ssh_authorized_keys" }
    }

    /// Version 2 of cloud-init's network configuration.
    private struct Network: Encodable {
        struct Interface: Encodable {
            struct Match: Encodable { let name: String }
            struct Route: Encodable {
                let to: String
                let via: String
            }
            struct NameServers: Encodable { let addresses: [String] }

            let match: Match
            let dhcp4: Bool?
            let addresses: [String]?
            let routes: [Route]?
            let nameservers: NameServers?
        }

        let version = 2
        let ethernets: [String: Interface]
    }

    /// In the order of the ISO file.
    let files: [(name: String, text: String)]

    /// - Parameter instance: a new identifier. cloud-init configures the guest again when it changes.
    init(_ settings: FirstBoot, instance: String) throws(VolumeError) {
        let user = User(keys: settings.keys.isEmpty ? nil : settings.keys)
        var files = [
            ("user-data", "#cloud-config\n" + (try Self.text(user))),
            ("meta-data", try Self.text(Instance(instance: instance, hostName: settings.hostName))),
        ]
        if let network = try Self.network(settings) { files.append(("network-config", try Self.text(network))) }
        self.files = files
    }

    /// Nil if the settings have nothing about the network. cloud-init then uses DHCP on the first interface that has a link, which works
    /// with every name of the interface.
    private static func network(_ settings: FirstBoot) throws(VolumeError) -> Network? {
        guard settings.address != nil || !settings.nameServers.isEmpty else { return nil }
        var routes: [Network.Interface.Route]?
        if let address = settings.address {
            let parts = address.split(separator: "/", omittingEmptySubsequences: false)
            let bits = parts.count == 2 ? Int(parts[1]) : nil
            guard let family = family(of: String(parts[0])), let bits, (1...(family == AF_INET ? 32 : 128)).contains(bits) else {
                throw refusal(
                    "The guest's address \(PlainText.shown(address)) is invalid",
                    "Write an IP address with a prefix length, such as 10.0.0.7/24.")
            }
            if let gateway = settings.gateway {
                guard Self.family(of: gateway) == family else {
                    throw refusal(
                        "The gateway \(PlainText.shown(gateway)) does not have the same IP version as \(address)",
                        "Enter two IPv4 addresses, or two IPv6 addresses.")
                }
                routes = [.init(to: family == AF_INET ? "0.0.0.0/0" : "::/0", via: gateway)]
            }
        }
        for server in settings.nameServers where family(of: server) == nil {
            throw refusal(
                "The DNS server address \(PlainText.shown(server)) is invalid", "Use an IP address such as 10.0.0.2.")
        }
        let interface = Network.Interface(
            match: .init(name: "e*"), dhcp4: settings.address == nil ? true : nil, addresses: settings.address.map { [$0] }, routes: routes,
            nameservers: settings.nameServers.isEmpty ? nil : .init(addresses: settings.nameServers))
        // Guests with netplan use the pattern, because the interface may be eth0, enX0 or ens3. Older guests use the key as the name.
        return Network(ethernets: ["eth0": interface])
    }

    private static func family(of address: String) -> Int32? {
        var space = in6_addr()
        return [AF_INET, AF_INET6].first { inet_pton($0, address, &space) == 1 }
    }

    private static func refusal(_ cause: String, _ advice: String) -> VolumeError { VolumeError(.other, "\(cause). \(advice)") }

    private static func text(_ document: some Encodable) throws(VolumeError) -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        do { return String(decoding: try encoder.encode(document), as: UTF8.self) + "\n" } catch {
            throw refusal("The agent could not convert the settings for the first boot to JSON", "Report this as a bug in ovm.")
        }
    }
}

extension Sandbox.Job {
    /// Makes an ISO file of files in a folder.
    static func makeCD(of files: [String], in folder: String, to draft: String) -> Sandbox.Job {
        Sandbox.Job(
            program: "/usr/bin/xorriso", package: "xorriso",
            arguments: ["-as", "genisoimage", "-quiet", "-output", Sandbox.draft, "-volid", "cidata", "-joliet", "-rock"]
                + files.map { "\(Sandbox.source)/\($0)" },
            source: folder, draft: draft)
    }
}
