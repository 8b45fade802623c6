import APIClient
import APIDocuments
import ArgumentParser

/// `ovm vm nic set`
struct InterfaceSetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Change the networks or addresses of an interface, unplug or trust it.",
        discussion: """
            A guest can send only from the addresses of its interface. A running guest loses a former address within seconds. cloud-init \
            sets the new one at the next boot.

            `--ip auto` takes an address from each range of the network. Without a range, the guest then uses DHCP. --also-ip allows a \
            further address, which two machines can share for a failover. --trusted is for routers and DHCP servers.

              ovm vm nic set web01 0 --network office
              ovm vm nic set web01 0 --ip 10.0.20.60
              ovm vm nic set web01 0 --gateway none
              ovm vm nic set web01 0 --also-ip 10.0.20.99
              ovm vm nic set router 1 --trusted
              ovm vm nic set router 1 --vlans shop,office
              ovm vm nic set web01 0 --unplugged
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String
    @Argument(help: ArgumentHelp("The MAC address, or the number of the interface, counted from 0.", valueName: "mac-or-index"))
    var interface: String
    @Option(
        help: ArgumentHelp("Move the interface to this network, also while it runs. It keeps its MAC address.", valueName: "name"))
    var network: String?
    @Option(help: ArgumentHelp("The new address, one for each IP version, or `auto`.", valueName: "address[/prefix]"))
    var ip: [NameListArgument] = []
    @Option(help: ArgumentHelp("The router for --ip, `auto` for that of the network's range, or `none`.", valueName: "address"))
    var gateway: [NameListArgument] = []
    @Option(help: ArgumentHelp("Allow a further address. Repeatable.", valueName: "address")) var alsoIp: [NameListArgument] = []
    @Option(help: ArgumentHelp("Remove an address of --also-ip. Repeatable.", valueName: "address")) var removeIp: [NameListArgument] = []
    @Flag(inversion: .prefixedNo, help: "Let the guest use any address, answer DHCP and advertise a router (administrators only).")
    var trusted: Bool?
    @Flag(inversion: .prefixedNo, help: "Let the guest set its own address. The interface releases those of the pool.")
    var ownAddress: Bool?
    @Flag(inversion: .prefixedNo, help: "Let no frame pass, in either direction.")
    var unplugged: Bool?
    @Option(
        help: ArgumentHelp("All VLAN networks that it carries with their tags, or `none`.", valueName: "name,name"),
        completion: .networkNames)
    var vlans: [NameListArgument] = []

    private var request: ChangeInterfaceRequest {
        var request = ChangeInterfaceRequest()
        request.addresses = ip.values(none: "auto")
        request.gateways = gateway.names == ["auto"] ? [] : gateway.values()
        if request.gateways == [] { request.noGateway = gateway.names == ["none"] }
        request.trusted = trusted
        request.addSharedAddresses = alsoIp.names
        request.removeSharedAddresses = removeIp.names
        request.network = network
        request.ownAddress = ownAddress
        request.unplugged = unplugged
        request.vlans = vlans.values()
        return request
    }

    func validate() throws {
        guard !ip.isEmpty || request.gateways?.isEmpty != false else {
            throw ValidationError("--gateway needs --ip. You can repeat the present address.")
        }
        guard request != ChangeInterfaceRequest() else {
            throw ValidationError("Nothing to change. Add --network, --ip, --also-ip, --own-address, --unplugged, --vlans or --trusted.")
        }
    }

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let former: MachineDocument = try await client.machine(name)
            let change: ChangeInterfaceRequest = request.fitted(to: former.interfaces ?? [])
            let machine = try await client.call(NetworkAPI.changeInterface, name, interface, body: change)
            let sentence: String = Console.sentence(about: "The interface", isChanged: machine.interfaces != former.interfaces)
            try console.confirm(machine, MachineDevices.confirmation(sentence, of: machine, showing: .interfaces))
        }
    }
}

/// `ovm vm firewall`
struct VirtualMachineFirewallCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "firewall", abstract: "Show or change the open ports of a virtual machine.",
        discussion: """
            \(FirewallArguments.explanation)

              ovm vm firewall web01
              ovm vm firewall web01 --allow tcp:443 --allow tcp:22:10.0.0.0/8
              ovm vm firewall web01 --remove tcp:443
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String
    @OptionGroup var rules: FirewallArguments

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let machine =
                if let request = rules.request { try await client.call(NetworkAPI.changeFirewall, name, body: request) } else {
                    try await client.machine(name)
                }
            try console.confirm(machine, NetworkText.firewall(of: machine).map(TextTable.printable).joined(separator: "\n"))
            Console.warn(machine.notes?.map(\.whole))
        }
    }
}

/// `ovm vm cloud-init`
struct VirtualMachineCloudInitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cloud-init", abstract: "Show and change the settings that a guest reads with cloud-init.",
        discussion: """
            The guest also gets the addresses of its interfaces in this way. Change them with `ovm vm nic set`.

              ovm vm cloud-init show web01
              ovm vm cloud-init set web01 --ssh-key ~/.ssh/id_ed25519.pub
            """,
        subcommands: [Show.self, Change.self, Remove.self])

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show the cloud-init settings, without the user data.",
            discussion: "  ovm vm cloud-init show web01")

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                guard let settings = try await client.machine(name).cloudInit else {
                    Console.complain("\(name) has no cloud-init settings. Add them with `ovm vm cloud-init set \(name) --ssh-key FILE`.")
                    throw ExitCode(1)
                }
                try console.show(settings) { NetworkText.properties(of: settings) }
            }
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Change the cloud-init settings, or give them to a machine that has none.",
            discussion: """
                Each option replaces its former value. The guest reads the settings after its next start or reboot. A machine that has no \
                settings yet must be off.

                  ovm vm cloud-init set web01 --ssh-key anna.pub --ssh-key ben.pub
                  ovm vm cloud-init set web01 --user-data setup.yaml
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String
        @OptionGroup var settings: CloudInitArguments

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let machine = try await client.call(NetworkAPI.changeCloudInit, name, body: try settings.request())
                let moment = machine.server == nil ? "at its next start" : "after `ovm vm reboot \(name)`"
                try console.confirm(machine, "The cloud-init settings of \(name) are stored. The guest reads them \(moment).")
                Console.warn(machine.notes?.map(\.whole))
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Remove the cloud-init settings of a machine that is off.",
            discussion: """
                The guest keeps what cloud-init has set before, and gets no more changes.

                  ovm vm cloud-init delete web01
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                try console.confirm(try await client.call(NetworkAPI.removeCloudInit, name), "\(name) has no cloud-init settings now.")
            }
        }
    }
}

/// `ovm account ssh-key`
struct AccountKeyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ssh-key", abstract: "Manage the public SSH keys that your new machines get by default.",
        discussion: """
            A machine gets a copy of the keys when it is created. To change the keys of an existing machine, use `ovm vm cloud-init set`.

              ovm account ssh-key create ~/.ssh/id_ed25519.pub
              ovm account ssh-key ls
            """,
        subcommands: [List.self, Show.self, Add.self, Remove.self])

    struct Owner: ParsableArguments {
        @Option(help: ArgumentHelp("The account (default: your own account).", valueName: "name"), completion: .accountNames)
        var account: String?

        func name(_ client: PoolClient) async throws -> String { if let account { account } else { try await client.ownAccount().name } }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the public SSH keys of an account.", discussion: "  ovm account ssh-key ls --account anna")

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption
        @OptionGroup var owner: Owner

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let keys = try await client.call(NetworkAPI.showAccountKeys, try await owner.name(client))
                try console.show(keys) { NetworkText.table(of: keys) }
            }
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Add public SSH keys to an account.",
            discussion: "  ovm account ssh-key create ~/.ssh/id_ed25519.pub")

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var owner: Owner
        @Argument(help: "Files with public SSH keys.", completion: .file(extensions: ["pub"])) var files: [String]

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                var request = ChangeKeysRequest()
                request.add = try CloudInitArguments.keys(in: files)
                try await AccountKeyCommand.send(request, for: try await owner.name(client), client, console)
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Remove a public SSH key from an account. Existing machines keep it.",
            discussion: "  ovm account ssh-key delete 2")

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var owner: Owner
        @Argument(help: "The key's number from `ovm account ssh-key ls`.", completion: .keyNumbers) var number: Int

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let name = try await owner.name(client)
                let keys = try await client.call(NetworkAPI.showAccountKeys, name).keys
                guard number > 0, number <= keys.count else {
                    Console.complain("Account \(name) has no key \(number). `ovm account ssh-key ls --account \(name)` lists its keys.")
                    throw ExitCode(1)
                }
                var request = ChangeKeysRequest()
                request.remove = [keys[number - 1]]
                try await AccountKeyCommand.send(request, for: name, client, console)
            }
        }
    }

    private static func send(_ request: ChangeKeysRequest, for name: String, _ client: PoolClient, _ console: Console) async throws {
        let keys = try await client.call(NetworkAPI.changeAccountKeys, name, body: request)
        try console.confirm(keys, "Account \(name) has \(QuantityText.count(keys.keys.count, "SSH key")) now.")
    }
}

extension AccountKeyCommand {
    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a public SSH key of an account.", discussion: "  ovm account ssh-key show 2")

        @OptionGroup var options: ReadingOptions
        @Argument(help: "The number from `ovm account ssh-key ls`.", completion: .keyNumbers) var number: String
        @OptionGroup var owner: Owner

        private struct Key: Encodable {
            let number: Int
            let key: String
        }

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let keys = try await client.call(NetworkAPI.showAccountKeys, owner.name(client)).keys
                let all = keys.enumerated().map { Key(number: $0.offset + 1, key: $0.element) }
                let found = try ListedObject(number, of: "account ssh-key", among: all) { String($0.number) }
                try console.show(found) { TextTable.printable(found.document.key) + "\n" }
            }
        }
    }
}
