import APIClient
import APIDocuments
import ArgumentParser

/// `ovm vm migrate`
struct VirtualMachineMigrateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "migrate", abstract: "Migrate running virtual machines to other servers.",
        discussion: """
              ovm vm migrate web01 --dry-run    # only check, change nothing
              ovm vm migrate web01            # to the best server
              ovm vm migrate web01 --to bravo --bandwidth 100
              ovm vm migrate web01 --to bravo --repository bravo-ssd
              ovm vm migrate $(ovm vm ls --server alpha --status Running -o name)

            The last example migrates all running virtual machines of the server alpha.

            A virtual machine normally keeps running while it migrates. However, some types of guest do not support live migration. \
            For these types, the command warns you and pauses the guest during the migration. \
            A virtual machine never runs on two servers at once, even if a server or an agent fails.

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
            "The repository for the disks that the target server does not see (default: its roomiest one).", valueName: "name"),
        completion: .repositoryNames)
    var repository: String?
    @Option(help: ArgumentHelp("The maximum bandwidth in MiB/s, 1 to 100000 (default: no limit).", valueName: "mib"))
    var bandwidth: Int?
    @Flag(help: "Only check whether the migration is possible. Exit with status 1 if it is not.") var dryRun = false

    func run() async throws {
        if dryRun { return try await showCheck() }
        try await MachineOperationRun(options.client, reason, wait, selection, word: "migrating").run { client, name throws(ClientError) in
            try await client.migrateMachine(name, to: to, repository: repository, bandwidthMiB: bandwidth)
        }
    }

    private func showCheck() async throws {
        try await ClientSession.read(options) { client, console in
            let names = try await selection.selector.some(client)
            guard let name = names.first, names.count == 1 else {
                throw ValidationError("--dry-run needs exactly one virtual machine, but \(names.count) are selected.")
            }
            let found = try await client.checkMigration(of: name, to: to, repository: repository)
            try console.show(found) { ExplanationText.text(of: found) }
            if found.chosen == nil || found.blockedReason != nil { throw ExitCode(1) }
        }
    }
}
