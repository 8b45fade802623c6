import APIClient
import APIDocuments
import ArgumentParser

/// `ovm pool update`
struct PoolUpdateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "update", abstract: "Install the waiting updates on one server after the other, and reboot if needed.",
        discussion: """
            Each server and witness lists what `apt upgrade` would install. The command shows these lists, and asks. The pool then \
            installs exactly these versions. The master comes last. Afterwards the pool reboots the servers that need it, as \
            `ovm pool reboot` does. If the pool could not do that, it refuses before it installs anything.

            The update is a task of the pool, and stops at the first failure. It goes on without this command. `ovm task cancel` stops \
            it, but a server finishes the installation that it has begun.

              ovm pool update --dry-run
              ovm pool update --reason "Xen security update"
              ovm pool update alpha --no-reboot --yes
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @Flag(help: "Only install the updates. A pool of one or two voters needs this.") var noReboot = false
    @Flag(help: "For a reboot, shut down the virtual machines that cannot migrate, also locked ones, and start them again afterwards.")
    var shutDown = false
    @Option(
        help: ArgumentHelp("The time for one server to install, and again to reboot, 10 to 14400 (default: 1200).", valueName: "seconds"))
    var timeout: Int?
    @Flag(help: "Only check for updates, and show them. Exit with status 1 if the pool would refuse the reboot.") var dryRun = false
    @Flag(help: "Do not ask for confirmation.") var yes = false
    @Argument(help: "The servers (default: all).", completion: .serverNames) var servers: [String] = []

    func validate() throws {
        if noReboot, shutDown { throw ValidationError("Only a reboot shuts machines down. Leave out --shut-down or --no-reboot.") }
    }

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let check = try await client.call(UpdateAPI.checkUpdates, body: CheckUpdatesRequest(servers: servers.isEmpty ? nil : servers))
            _ = try await client.finish(check.task.id)
            let updates = try await client.call(UpdateAPI.showUpdates)
            guard updates.check == check.task.id else {
                Console.complain("Somebody else has begun a check or an update meanwhile. Look at `ovm task ls`, then try again.")
                throw ExitCode(1)
            }
            let text = MaintenanceText.text(of: updates)
            let hasWork = updates.servers.contains { !$0.packages.isEmpty || $0.needsReboot && !noReboot }
            if dryRun || !hasWork { try console.show(updates) { text } } else { Console.note(text) }
            guard hasWork else { return }
            if !noReboot { try await showReboot(of: updates.servers.map(\.server), client) }
            guard !dryRun else { return }
            guard yes || Console.answer(to: "Update these servers? Type yes: ") == "yes" else {
                Console.complain("No server was updated, because you have not confirmed. To skip the question, add --yes.")
                throw ExitCode(1)
            }
            let request = UpdatePoolRequest(check: check.task.id, reboot: !noReboot, shutDown: shutDown, timeoutSeconds: timeout)
            try await wait.follow(client.call(UpdateAPI.updatePool, body: request).task, client, console)
        }
    }

    /// Shows the plan of the rolling reboot. Ends the command if the pool would refuse it.
    private func showReboot(of names: [String], _ client: PoolClient) async throws {
        let plan = try await client.call(
            MaintenanceAPI.planPoolReboot, query: ["servers": names.joined(separator: ","), "shutDown": String(shutDown)])
        Console.note("If the servers need a reboot afterwards:\n" + MaintenanceText.text(of: plan, mayShutDown: shutDown))
        guard !plan.blockedReasons.isEmpty else { return }
        for obstacle in plan.blockedReasons { Console.complain(TextTable.printable(obstacle.text)) }
        if !shutDown, plan.servers.flatMap(\.staying).contains(where: \.canRestart) {
            Console.complain("To let the pool shut down the machines that cannot migrate, add --shut-down.")
        }
        Console.complain("To install the updates without a reboot, add --no-reboot.")
        throw ExitCode(1)
    }
}
