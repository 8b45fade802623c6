import APIClient
import APIDocuments
import ArgumentParser

/// `ovm network`
struct NetworkCommands: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "network", abstract: "Manage networks, their addresses and their firewalls.",
        discussion: """
            A network exists on all servers. It is an existing bridge, a VLAN, or a private network across the servers. Users can use only \
            the networks of their groups. The servers' own bridges are listed too, and are for administrators only.

              ovm network create shop --vlan 20 --range 10.0.20.50-250/24 --gateway 10.0.20.1 --group shop
              ovm network create db --private --range 10.9.0.0/24
              ovm network check shop
              ovm network ls
            """,
        subcommands: [Create.self, List.self, Show.self, Change.self, Firewall.self, Check.self, Remove.self])

    /// The options that a creation and a change have in common.
    struct Settings: ParsableArguments {
        @Option(
            help: ArgumentHelp(
                "The addresses that the pool gives out: 10.9.0.0/24, or 10.0.20.50-250/24. One for each IP version, or `none`.",
                valueName: "range"))
        var range: [NameListArgument] = []
        @Option(
            help: ArgumentHelp("All addresses that the ranges leave out, such as 10.0.20.60-69, or `none`.", valueName: "address,address"))
        var exclude: [NameListArgument] = []
        @Option(help: ArgumentHelp("The router of a range. One for each IP version, or `none`.", valueName: "address"))
        var gateway: [NameListArgument] = []
        @Option(help: ArgumentHelp("The name servers that guests get, or `none`.", valueName: "address,address"))
        var dns: [NameListArgument] = []
        @Option(help: ArgumentHelp("The domains in which guests look for short names, or `none`.", valueName: "domain,domain"))
        var searchDomain: [NameListArgument] = []
        @Option(help: ArgumentHelp("The largest packet (default: 1500 for a VLAN, 1390 for a private network).", valueName: "bytes"))
        var mtu: Int?
        @Option(help: ArgumentHelp("Let the machines of these groups use the network.", valueName: "group,group"), completion: .groupNames)
        var group: [NameListArgument] = []
        @Flag(inversion: .prefixedNo, help: "Let all machines use the network.")
        var everyone: Bool?
        @Flag(inversion: .prefixedNo, help: "Answer DHCP for the IPv4 range (the default). With --no-dhcp, your own server can answer.")
        var dhcp: Bool?

        var request: NetworkSettingsRequest {
            var request = NetworkSettingsRequest()
            request.excluded = exclude.values()
            request.ranges = range.values()
            request.gateways = gateway.values()
            request.nameServers = dns.values()
            request.searchDomains = searchDomain.values()
            request.mtu = mtu
            request.everyone = everyone
            request.dhcp = dhcp
            request.addGroups = group.isEmpty ? nil : group.names
            return request
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Create a network on all servers.",
            usage: "ovm network create <name> (--bridge <bridge> | --vlan <id> | --private) [<options>]",
            discussion: """
                The agents make the devices for a VLAN and for a private network. They change no card, no bond and no bridge of yours. A \
                server that uses the VLAN itself refuses it. A private network is encrypted, and needs UDP port 8899 between the \
                servers.

                With --range, each new interface gets an address, and its guest can use no other one. Without it, guests use the DHCP \
                server of your site.

                  ovm network create shop --vlan 20 --on xenbr0 --range 10.0.20.50-250/24 --gateway 10.0.20.1 --group shop
                  ovm network create db --private --range 10.9.0.0/24
                  ovm network create lan --bridge xenbr1 --everyone
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The network's name: 1 to 15 characters (A-Z a-z 0-9 . _ -). It cannot change later.") var name: String
        @Option(help: ArgumentHelp("Use this existing bridge of the servers.", valueName: "bridge")) var bridge: String?
        @Option(help: ArgumentHelp("Use the VLAN with this ID, 1 to 4094.", valueName: "id")) var vlan: Int?
        @Option(
            help: ArgumentHelp("The bridge, card or bond of the VLAN (default: the bridge that most servers have).", valueName: "device"))
        var on: String?
        @Flag(name: .customLong("private"), help: "Connect only the pool's guests, across the servers. No switch needs a change.")
        var isPrivate = false
        @OptionGroup var settings: Settings
        @Option(help: ArgumentHelp("Open only these ports of its guests, such as tcp:443. Repeatable.", valueName: "rule"))
        var allow: [NameListArgument] = []

        func validate() throws {
            guard [bridge != nil, vlan != nil, isPrivate].count(where: \.self) == 1 else {
                throw ValidationError("Choose one of --bridge, --vlan and --private.")
            }
            guard on == nil || vlan != nil else { throw ValidationError("--on needs --vlan.") }
        }

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason, limits: .awaitingServers) { client, console in
                var request = CreateNetworkRequest(name: name, kind: isPrivate ? "private" : vlan == nil ? "bridge" : "vlan")
                var firewall = ChangeFirewallRequest()
                firewall.add = allow.names
                request.bridge = bridge ?? on
                request.vlan = vlan
                request.settings = settings.request
                request.settings?.firewall = firewall
                let network = try await client.call(NetworkAPI.createNetwork, body: request)
                try console.confirm(network, NetworkText.sentence(of: network, "created"))
                Console.warn(network.warnings?.map(\.whole))
                guard !network.servers.contains(where: { $0.status == "ready" }) else { return }
                if network.servers.contains(where: { $0.status == "pending" }) {
                    Console.complain("The servers are still making the network. See the result with `ovm network show \(name)`.")
                    throw ExitCode(4)
                }
                Console.complain("No server can offer the network. Fix the cause, or run `ovm network delete \(name)` and create it again.")
                throw ExitCode(1)
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the networks.",
            discussion: """
                  ovm network ls
                  ovm network ls -o wide
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let list = try await client.readAll(NetworkAPI.listNetworks)
                try console.show(list) { NetworkText.table(of: list.elements) }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a network with its state on each server, and its interfaces.",
            discussion: "  ovm network show shop")

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption
        @Argument(help: "The network's name.", completion: .networkNames) var name: String

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let network = try await client.call(NetworkAPI.showNetwork, name)
                try console.show(network) { NetworkText.properties(of: network) }
            }
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Change the groups or the addresses of a network.",
            discussion: """
                Present interfaces stay in the network, and keep their addresses. Guests with cloud-init get a new gateway and new name \
                servers at their next boot. --range, --gateway and --dns replace all former values.

                  ovm network set shop --group billing --remove-group shop
                  ovm network set shop --range 10.0.20.20-250/24 --dns 10.0.0.2,10.0.0.3
                  ovm network set xenbr1 --everyone
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The name of a network, or of a bridge of the servers.", completion: .networkNames) var name: String
        @OptionGroup var settings: Settings
        @Option(
            help: ArgumentHelp("Take the network from these groups. Their interfaces are cut off.", valueName: "group,group"),
            completion: .groupNames)
        var removeGroup: [NameListArgument] = []

        func validate() throws {
            guard settings.request != NetworkSettingsRequest() || !removeGroup.isEmpty else {
                throw ValidationError(
                    "Nothing to change. Add --group, --remove-group, --everyone, --range, --gateway, --dhcp, --dns or --mtu.")
            }
        }

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                var request = settings.request
                request.removeGroups = removeGroup.names
                let former: NetworkDocument = try await client.call(NetworkAPI.showNetwork, name)
                let network = try await client.call(NetworkAPI.changeNetwork, name, body: request)
                try console.confirm(network, Console.sentence(about: "Network \(network.name)", isChanged: network != former))
                Console.warn(network.warnings?.map(\.whole))
            }
        }
    }

    struct Firewall: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "firewall", abstract: "Show or change the open ports of all guests in a network.",
            discussion: """
                \(FirewallArguments.explanation)

                  ovm network firewall shop --allow tcp:22:10.0.0.0/8
                  ovm network firewall shop --clear
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The network's name.", completion: .networkNames) var name: String
        @OptionGroup var rules: FirewallArguments

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                var request = NetworkSettingsRequest()
                request.firewall = rules.request
                let network =
                    rules.request == nil
                    ? try await client.call(NetworkAPI.showNetwork, name)
                    : try await client.call(NetworkAPI.changeNetwork, name, body: request)
                let none = "no rules: each machine's own rules decide"
                try console.confirm(
                    network, (network.firewall.isEmpty ? [none] : network.firewall).map(TextTable.printable).joined(separator: "\n"))
            }
        }
    }

    struct Check: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check", abstract: "Find switch ports that lack the VLAN, or that have a small MTU.",
            discussion: """
                Each server sends a small frame and one of the full size, and looks for those of the other servers. The check needs no \
                guest and no address. The exit status is 1 if it finds a fault.

                  ovm network check shop
                """)

        @OptionGroup var options: ClientOptions
        @Argument(help: "The network's name.", completion: .networkNames) var name: String

        func run() async throws {
            try await ClientSession.run(options) { client, console in
                let check = try await client.call(NetworkAPI.checkNetwork, name)
                try console.confirm(check, NetworkText.result(of: check))
                guard check.findings.isEmpty else { throw ExitCode(1) }
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a network that no machine uses.",
            discussion: """
                The agents delete the devices that they made. An existing bridge stays, and is for administrators only again.

                  ovm network delete shop
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The network's name.", completion: .networkNames) var name: String

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                try console.confirm(try await client.call(NetworkAPI.deleteNetwork, name), "Network \(name) was deleted.")
            }
        }
    }
}

extension [NameListArgument] {
    /// Nil if the option is absent, and an empty list for the word that stands for none.
    func values(none: String = "none") -> [String]? { isEmpty ? nil : names == [none] ? [] : names }
}

extension Console {
    static func warn(_ sentences: [String]?) {
        for sentence in sentences ?? [] { note(TextTable.printable("Warning: \(sentence)") + "\n") }
    }
}
