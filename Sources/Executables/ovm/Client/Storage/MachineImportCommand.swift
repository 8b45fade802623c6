import AgentPorts
import APIClient
import APIDocuments
import ArgumentParser
import DiskImages
import PoolModel

/// `ovm vm import`
struct MachineImportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Import a virtual machine from VMware, XenServer, Oracle VM or VirtualBox.",
        discussion: """
            The file can be an OVA or XVA file, a template of Oracle VM (.tgz), or a disk image. It can also be an .ovf or .vmx file \
            with its disks beside it, or the folder of such a file. gzip and Zstandard are decompressed.

            The machine keeps its UUID. It keeps its MAC addresses if you are an administrator. It stays off until you start it. The \
            import is refused for a disk, file or device that the machine cannot get, until you name it with --leave-out.

            A dry run uploads the file, because a server checks it. The file stays in the pool, so the import does not send it again. \
            If an upload is interrupted, run the same command again to resume it.

            An administrator can import straight from an ESXi host. The machine must be off there. The command asks for the password, \
            or reads it from standard input. Without a machine, it lists all machines with what would stop each import.

              ovm vm import esxi://root@esx1
              ovm vm import esxi://root@esx1/erp
              ovm vm import erp.ova --dry-run
              ovm vm import erp.ova --map-network "VM Network=shop"
              ovm vm import datastore1/erp/ --name erp --os windows
              ovm vm import router.ova --size medium
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var source: FileSourceArguments
    @OptionGroup var choices: ImportArguments
    @Flag(help: "Give the machine a new UUID and new MAC addresses, so that it can exist beside its original.")
    var newIdentity = false
    @Flag(help: "Only show the machine, and everything that would be left out.")
    var dryRun = false
    @Option(help: ArgumentHelp("The SHA-256 of the ESXi host's certificate. You are then not asked to confirm it.", valueName: "digits"))
    var fingerprint: String?

    func validate() throws {
        if source.source.hasPrefix(ESXiAddress.scheme) {
            guard ESXiAddress(source.source) != nil else {
                throw ValidationError("Write the address like esxi://root@esx1/erp, without a password. The command asks for the password.")
            }
            guard source.digest == nil else { throw ValidationError("--sha256 is for a file. For a certificate, use --fingerprint.") }
        } else if fingerprint != nil {
            throw ValidationError("--fingerprint is only for an address like esxi://root@esx1/erp.")
        }
        guard let name = source.name, VirtualMachineName(name) == nil else { return }
        throw ValidationError("--name needs 1 to 80 characters (A-Z a-z 0-9 . _ -), and begins with a letter or a digit.")
    }

    func run() async throws {
        if let address = ESXiAddress(source.source) { return try await run(from: address) }
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let leaveOut = try choices.leftOutOfUpload(of: source)
            let transfer = PackageImport(source: source, isKeptAfterRefusal: true)
            guard !dryRun else {
                let package = try await transfer.upload(client)
                defer { Console.note(PackageImport.advice(about: package.name)) }
                return try show(try await client.importMachine(request(package.name, leaveOut)), console)
            }
            try confirm(try await transfer.run(client) { try await make(request($0.name, leaveOut), client) }, console)
        }
    }

    private func run(from address: ESXiAddress) async throws {
        try await ClientSession.run(options, reason: reason.reason, limits: ESXiImport.limits) { client, console in
            let leaveOut: [String]? = choices.leaveOut.isEmpty ? nil : choices.leaveOut
            let host = try await ESXiImport(address, fingerprint: fingerprint, client)
            guard let name = address.machine else { return try await host.list(console) { request($0, leaveOut) } }
            guard !dryRun else { return try show(try await host.trial(request(name, leaveOut)), console) }
            let package = try await host.fetch(request(name, leaveOut))
            let machine = try await client.use(
                package: package, isKeptAfterRefusal: true, onKept: { Console.note(PackageImport.advice(about: package)) },
                { try await make(request(package, leaveOut), client) })
            try confirm(machine, console)
        }
    }

    private func show(_ machine: ImportDocument, _ console: Console) throws {
        try console.show(machine) { ImportText.properties(of: machine) }
        if console.answers.isForPeople { Console.warn(machine.notes) }
        for obstacle in machine.blockedReasons { Console.complain(TextTable.printable(obstacle.whole)) }
        guard machine.blockedReasons.isEmpty else { throw ExitCode(1) }
    }

    private func confirm(_ machine: ImportDocument, _ console: Console) throws {
        try console.confirm(machine, "\(machine.name) was imported. To start it, run `ovm vm start \(machine.name)`.")
    }

    private func make(_ wanted: ImportMachineRequest, _ client: PoolClient) async throws -> ImportDocument {
        let begun = try await client.importMachine(wanted)
        Console.warn(begun.notes + begun.commands.map { "To enter the address of the guest, run `\($0)`." })
        if let task = begun.task {
            try await client.finishImport(task, of: begun.name)
        }
        return begun
    }

    private func request(_ package: String, _ leaveOut: [String]?) -> ImportMachineRequest {
        var request = ImportMachineRequest(package: package, name: source.name)
        request.size = choices.size
        request.networks = choices.networks
        request.leaveOut = leaveOut
        request.domainType = choices.type?.rawValue
        request.machine = choices.machine
        request.firmware = choices.hardware.firmware
        request.os = choices.hardware.os
        request.repository = source.repository
        request.group = source.group
        request.format = source.format?.rawValue
        (request.newIdentity, request.dryRun) = (newIdentity ? true : nil, dryRun ? true : nil)
        return request
    }
}

/// The choices of an import, for a machine and for a template.
struct ImportArguments: ParsableArguments {
    /// The types of virtual machines that boot from any disk image.
    enum Kind: String, ExpressibleByArgument, CaseIterable, Sendable { case hvm, pvh }

    @Option(help: ArgumentHelp("The machine to import, if the file has several.", valueName: "name"))
    var machine: String?
    @Option(help: ArgumentHelp("One of the sizes that an appliance offers (default: its own default).", valueName: "name"))
    var size: String?
    @Option(
        help: ArgumentHelp(
            "Import without this disk, file, interface or device. The refusal has its name. Can be repeated.", valueName: "name"))
    var leaveOut: [String] = []
    @OptionGroup var map: NetworkMapOption
    @OptionGroup var hardware: GuestHardwareOptions
    @Option(
        help: "The virtualization type: hvm (emulated hardware) or pvh (needs a guest with Xen support). Default: from the file, or hvm.")
    var type: Kind?

    var networks: [NetworkMappingRequest]? { map.mappings.isEmpty ? nil : map.mappings }

    /// The names for the request. A disk that only lies beside the descriptor is not uploaded, so the client must ask for its name.
    func leftOutOfUpload(of source: FileSourceArguments) throws(ClientError) -> [String]? {
        let unused: [String]
        do { unused = try LooseFiles(at: source.source)?.unused ?? [] } catch { throw .badRequest(cause: error.message) }
        let options = unused.filter { !leaveOut.contains($0) }.map { "--leave-out=\($0.shellWord)" }.joined(separator: " ")
        guard options.isEmpty else {
            let cause = "The folder has files that the descriptor does not use. If the guest does not need them, add `\(options)`."
            throw .badRequest(cause: TextTable.printable(cause))
        }
        let others = leaveOut.filter { !unused.contains($0) }
        return others.isEmpty ? nil : others
    }
}

extension PoolClient {
    /// Waits for the disks of an import. After a failure, it waits until the pool has deleted them: the next attempt needs the room.
    func finishImport(_ task: UInt64, of name: String) async throws {
        do { _ = try await finish(task) } catch let end as ExitCode {
            if !Task.isCancelled, ["failed", "cancelled"].contains(try await self.task(task).status) {
                let kinds = [PoolTaskKind.deleteDisks.rawValue, PoolTaskKind.deleteTemplate.rawValue]
                let deletion = try await tasks().elements.first { $0.id > task && kinds.contains($0.kind) && $0.target == name }
                if let deletion { _ = try await finish(deletion.id) }
            }
            throw end
        }
    }
}
