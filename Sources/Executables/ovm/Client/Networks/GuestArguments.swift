import APIClient
import APIDocuments
import ArgumentParser

/// A change of the open ports of a machine or a network.
struct FirewallArguments: ParsableArguments {
    static let explanation = """
        A guest without any rule has all ports open. With a rule, it accepts new connections only at the listed ports. The rules of a \
        machine and of its network add up. Outgoing connections, ping and DHCP always work. A rule is tcp:PORT or udp:PORT, perhaps with a \
        range of ports and with the subnet of the senders: udp:5000-5010:10.0.0.0/8.
        """

    @Option(help: ArgumentHelp("Add a rule, such as tcp:443. Repeatable.", valueName: "rule")) var allow: [NameListArgument] = []
    @Option(help: ArgumentHelp("Remove a rule. Repeatable.", valueName: "rule")) var remove: [NameListArgument] = []
    @Flag(help: "Remove all former rules.") var clear = false

    /// Nil if nothing should change.
    var request: ChangeFirewallRequest? {
        guard !allow.isEmpty || !remove.isEmpty || clear else { return nil }
        var request = ChangeFirewallRequest()
        request.add = allow.names
        request.remove = remove.names
        request.clear = clear
        return request
    }
}

/// The address of a new interface.
struct AddressArguments: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The interface's IP address, such as 10.0.0.7/24 (default: from the network's range, or by DHCP).",
            discussion: "One for each IP version. With several interfaces, it is for the first one.", valueName: "address[/prefix]"))
    var ip: [NameListArgument] = []
    @Option(help: ArgumentHelp("The router for --ip, or `none` (default: that of the network's range).", valueName: "address"))
    var gateway: [NameListArgument] = []

    func validate() throws {
        guard !ip.isEmpty || gateway.isEmpty else {
            throw ValidationError("--gateway needs --ip. Without --ip, the guest gets its gateway from the network's range, or by DHCP.")
        }
    }

    /// Nil without an address.
    var request: InterfaceSettingsRequest? {
        guard !ip.isEmpty else { return nil }
        var request = InterfaceSettingsRequest()
        request.addresses = ip.names
        request.gateways = gateway.values()
        if gateway.names == ["none"] { request.noGateway = true }
        return request
    }
}

/// The settings that a guest reads with cloud-init.
struct CloudInitArguments: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A file with public SSH keys, or `none`. Repeatable. A new machine gets your account's keys by default.", valueName: "file"),
        completion: .file(extensions: ["pub"]))
    var sshKey: [String] = []
    @Option(
        help: ArgumentHelp("The account in the guest that gets the keys and sudo. A new machine gets `ovm` by default.", valueName: "name"))
    var user: String?
    @Option(
        help: ArgumentHelp(
            "A file with user data for cloud-init, cloudbase-init, Ignition or Talos, or `none`. The pool never shows it again.",
            valueName: "file"),
        completion: .file())
    var userData: String?
    @Option(help: ArgumentHelp("The guest's short or full host name. A new machine gets its own name by default.", valueName: "name"))
    var hostname: String?
    @Option(help: ArgumentHelp("Name servers that replace those of the networks, or `none`.", valueName: "address,address"))
    var dns: [NameListArgument] = []
    @Option(help: ArgumentHelp("Search domains that replace those of the networks, or `none`.", valueName: "domain,domain"))
    var searchDomain: [NameListArgument] = []
    @Option(
        help: ArgumentHelp("A file that replaces the pool's network-config, or `none`. The pool never shows it again.", valueName: "file"),
        completion: .file())
    var networkConfig: String?

    var isEmpty: Bool {
        sshKey.isEmpty && dns.isEmpty && searchDomain.isEmpty && [user, userData, hostname, networkConfig].allSatisfy { $0 == nil }
    }

    /// Reads the files.
    func request() throws -> CloudInitRequest {
        var request = CloudInitRequest()
        if !sshKey.isEmpty { request.keys = sshKey == ["none"] ? [] : try Self.keys(in: sshKey) }
        request.userData = try Self.secret("user data", in: userData, option: "--user-data")
        request.networkConfig = try Self.secret("network-config", in: networkConfig, option: "--network-config")
        request.user = user
        request.hostName = hostname
        request.nameServers = dns.values()
        request.searchDomains = searchDomain.values()
        return request
    }

    private static func secret(_ name: String, in file: String?, option: String) throws -> String? {
        guard let file else { return nil }
        guard file != "none" else { return "" }
        let text = try InputFile.text(file)
        guard !text.isEmpty else {
            Console.complain("The file with the \(name) is empty. To remove the \(name), write `\(option) none`.")
            throw ExitCode(1)
        }
        return text
    }

    static func keys(in files: [String]) throws -> [String] {
        try files.flatMap { try PublicKeys.read(try InputFile.text($0), file: $0) }
    }
}

/// The networks, the address and the cloud-init settings of a new machine or a clone.
struct GuestArguments: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The network of an interface. Repeatable, or `none`. Default: as in the template or the original, or your group's network.",
            valueName: "name"),
        completion: .networkNames)
    var network: [NameListArgument] = []
    @OptionGroup var address: AddressArguments
    @OptionGroup var settings: CloudInitArguments
    @Flag(help: "Give the guest no cloud-init settings. You then set its address by hand.")
    var noCloudInit = false

    func validate() throws {
        guard !noCloudInit || settings.isEmpty else {
            throw ValidationError("--no-cloud-init cannot be combined with a setting of cloud-init, such as --ssh-key or --hostname.")
        }
    }

    private func cloudInit() throws -> CloudInitRequest? {
        noCloudInit || settings.isEmpty && address.ip.isEmpty ? nil : try settings.request()
    }

    func add(to request: inout CreateMachineRequest) throws {
        (request.networks, request.interfaces) = (network.values(), address.request.map { [$0] })
        (request.cloudInit, request.noCloudInit) = (try cloudInit(), noCloudInit ? true : nil)
    }

    func add(to request: inout CloneMachineRequest) throws {
        (request.networks, request.interfaces) = (network.values(), address.request.map { [$0] })
        (request.cloudInit, request.noCloudInit) = (try cloudInit(), noCloudInit ? true : nil)
    }
}
