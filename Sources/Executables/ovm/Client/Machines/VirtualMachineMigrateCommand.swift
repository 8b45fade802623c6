import APIClient
import APIDocuments
import ArgumentParser

/// `ovm vm migrate`
struct VirtualMachineMigrateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "migrate", abstract: "Migrate running virtual machines to other servers.",
        discussion: """
              ovm vm migrate web01 --dry-run  # only check, change nothing
              ovm vm migrate web01            # to the best server
              ovm vm migrate web01 bravo      # the same as --to bravo
              ovm vm migrate web01 --to bravo --bandwidth 100
              ovm vm migrate db01 --max-pause 500ms
              ovm vm migrate web01 --to bravo --repository bravo-ssd
              ovm vm migrate --server alpha --status Running

            The last example migrates all running virtual machines of the server alpha.

            --dry-run checks each selected machine by itself, and exits with status 1 if one of them cannot migrate.

            A virtual machine normally keeps running while it migrates. However, some types of guest do not support live migration. \
            For these types, the command warns you and pauses the guest during the migration. \
            A virtual machine never runs on two servers at once, even if a server or an agent fails.

            At the end, the guest pauses while the last changes of its memory are copied. The command prints that pause. \
            If the guest changes its memory faster than the network copies it, the migration slows the guest's CPUs down.

            Disks in a local repository go along to a local repository of the target server. They are copied while the guest runs.

            The command also warns you if the migration would break a soft rule (see `ovm rule --help`).

            You can cancel a migration with `ovm task cancel` until the target server has taken over the virtual machine.
            """)

    @OptionGroup var options: ReadingOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @OptionGroup var selection: MachineSelectionArguments
    @Option(help: ArgumentHelp("The target server (default: the pool chooses one).", valueName: "server"), completion: .serverNames)
    var to: String?
    @Option(
        help: ArgumentHelp(
            "The repository for the disks that the target server does not see (default: a local one).", valueName: "name"),
        completion: .repositoryNames)
    var repository: String?
    @Option(help: ArgumentHelp("The maximum bandwidth in MiB/s, 1 to 100000 (default: no limit).", valueName: "mib"))
    var bandwidth: Int?
    @Option(
        help: ArgumentHelp(
            "Give up if the last copy would pause the guest for longer, such as 500ms or 2s (default: no limit).", valueName: "time"))
    var maxPause: PauseArgument?

    func run() async throws {
        if selection.dryRun { return try await showCheck() }
        try await ClientSession.runWatchingProtection(options.client, reason: reason.reason) { client, console in
            let order = try await order(client)
            let to = order.server
            let run = MachineOperationRun(options.client, reason, wait, order.machines, verb: "migrate", word: "migrating")
            try await run.run(client, console) { client, name throws(ClientError) in
                try await client.migrateMachine(
                    name, to: to, repository: repository, bandwidthMiB: bandwidth, maxPauseMilliseconds: maxPause?.milliseconds)
            }
        }

    }

    /// Takes the last name as the target if it names a server and no machine, as `xl migrate` does.
    private func order(_ client: PoolClient) async throws -> (machines: MachineSelectionArguments, server: String?) {
        guard to == nil, selection.names.count > 1 || selection.selector.hasConditions, let last = selection.names.last else {
            return (selection, to)
        }
        let servers = try await serverNames(client)
        guard servers.contains(last) else {
            if !servers.isEmpty, !NamePattern(last).isWild { try await requireMachine(last, orOneOf: servers, client) }
            return (selection, to)
        }
        guard try await MachineSelector(names: [last]).machines(client).elements.isEmpty else {
            throw ClientError.badRequest(
                cause: "\(last) is the name of a server and of a virtual machine. Name the target server with --to.")
        }
        var machines = selection
        machines.names.removeLast()
        return (machines, last)
    }

    private func requireMachine(_ name: String, orOneOf servers: [String], _ client: PoolClient) async throws {
        do throws(ClientError) { _ = try await client.machine(name) } catch {
            guard case .problem(var problem) = error, let unknown = UnknownName(problem) else { throw error }
            let nearest = NearestName.find(name, among: servers + [unknown.nearest].compactMap(\.self))
            let list: ListHint = nearest != nil && nearest == unknown.nearest ? .machines : .servers
            problem.describe(UnknownName(noun: "virtual machine or server", quotedName: unknown.quotedName, nearest: nearest), list: list)
            throw ClientError.problem(problem)
        }
    }

    private func serverNames(_ client: PoolClient) async throws -> [String] {
        do throws(ClientError) { return try await client.servers().names } catch {
            // An account that may not list the servers can still migrate several machines.
            guard case .problem(let problem) = error, problem.status == 403 else { throw error }
            return []
        }
    }

    private func showCheck() async throws {
        try await ClientSession.read(options) { client, console in
            let order = try await order(client)
            let names = try await order.machines.selector.some(client)
            var checks: [MigrationCheckDocument] = []
            var isPossible: Bool = true
            for name in names {
                do throws(ClientError) {
                    checks.append(try await client.checkMigration(of: name, to: order.server, repository: repository))
                } catch {
                    guard names.count > 1, case .problem = error else { throw error }
                    Console.remark("\(name): \(error.message)")
                    ReportCollector.add(.fault(CommandFault(error, object: name)))
                    isPossible = false
                }
            }
            for found in checks {
                try console.show(found) { ExplanationText.text(of: found) }
                if found.chosen == nil || found.blockedReason != nil { isPossible = false }
            }
            if !isPossible { throw ExitCode(1) }
        }
    }
}

/// The length of a pause on the command line: `500ms`, `2s` or `1m`. It needs a unit, because a bare number could mean either.
struct PauseArgument: ExpressibleByArgument, Sendable {
    let milliseconds: Int

    init?(argument: String) {
        if argument.hasSuffix("ms") {
            guard let count: Int = Int(argument.dropLast(2)) else { return nil }
            milliseconds = count
        } else {
            guard argument.last?.isLetter == true, let time: TimeArgument = TimeArgument(argument: argument) else { return nil }
            milliseconds = Int(Int32(clamping: time.seconds)) * 1_000
        }
    }
}
