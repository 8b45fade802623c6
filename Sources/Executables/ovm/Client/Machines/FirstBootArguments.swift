import APIClient
import APIDocuments
import ArgumentParser

/// The settings that a new guest reads at its first boot with cloud-init.
struct FirstBootArguments: ParsableArguments {
    @Option(
        help: ArgumentHelp("A file with public SSH keys, which cloud-init installs in the guest. Repeatable.", valueName: "file"),
        completion: .file(extensions: ["pub"]))
    var sshKey: [String] = []
    @Option(help: ArgumentHelp("The static IP address that cloud-init sets, such as 10.0.0.7/24.", valueName: "address/prefix"))
    var ip: String?
    @Option(help: ArgumentHelp("The guest's gateway.", valueName: "address"))
    var gateway: String?
    @Option(help: ArgumentHelp("The guest's name servers.", valueName: "address,address"))
    var dns: [NameListArgument] = []

    func validate() throws {
        if let ip, !ip.contains("/") {
            throw ValidationError("--ip needs a prefix length, such as \(ip)/24.")
        }
        guard ip != nil || gateway == nil else {
            throw ValidationError("--gateway needs --ip. Without --ip, the guest gets its address and gateway by DHCP.")
        }
    }

    var isEmpty: Bool { sshKey.isEmpty && ip == nil && dns.isEmpty }

    /// Returns the settings; nil if there are none.
    func request() throws -> FirstBootRequest? {
        guard !isEmpty else { return nil }
        var keys: [String] = []
        for file in sshKey { keys += try PublicKeys.read(try ConfigurationFile.text(file), file: file) }
        return FirstBootRequest(keys: keys.isEmpty ? nil : keys, address: ip, gateway: gateway, nameServers: dns.names)
    }
}
