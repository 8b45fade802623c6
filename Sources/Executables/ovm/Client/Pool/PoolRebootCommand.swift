import APIClient
import APIDocuments
import ArgumentParser

/// `ovm pool reboot`
struct PoolRebootCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reboot", abstract: "Reboot one server after the other, while the virtual machines keep running.",
        discussion: """
            The pool evacuates a server, reboots it, waits until it is healthy, and migrates its virtual machines back. Then the next \
            server follows. The master comes last. After `apt upgrade` on each server, this puts a new Xen or kernel into use.

            The command shows the plan first. It refuses if the pool would lose its majority, or if virtual machines cannot migrate.

            The reboot is a task of the pool. It goes on without this command, so you can run the command on one of the servers. \
            `ovm task cancel` stops it. At the first failure the task stops, and its server stays in maintenance.

              ovm pool reboot --dry-run
              ovm pool reboot --if-needed --reason "Xen security update"
              ovm pool reboot alpha bravo --shut-down --yes
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @Flag(help: "Reboot only the servers that need it (see `ovm server ls`).") var ifNeeded = false
    @Flag(help: "Shut down the virtual machines that cannot migrate, also locked ones, and start them again afterwards.")
    var shutDown = false
    @Option(help: ArgumentHelp("The time for one server to reboot and become healthy, 10 to 14400 (default: 1200).", valueName: "seconds"))
    var timeout: Int?
    @Flag(help: "Only show the plan. Exit with status 1 if the pool would refuse it.") var dryRun = false
    @Flag(help: "Do not ask for confirmation.") var yes = false
    @Argument(help: "The servers (default: all).", completion: .serverNames) var servers: [String] = []

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let names = servers.isEmpty ? nil : servers
            let plan = try await client.call(
                MaintenanceAPI.planPoolReboot,
                query: ["servers": names?.joined(separator: ","), "ifNeeded": String(ifNeeded), "shutDown": String(shutDown)])
            guard !plan.servers.isEmpty else { return try console.confirm(plan, "None of the servers needs a reboot.") }
            let text = MaintenanceText.text(of: plan, mayShutDown: shutDown)
            if dryRun { try console.show(plan) { text } } else { Console.note(text) }
            for obstacle in plan.blockedReasons { Console.complain(TextTable.printable(obstacle.commandLine ?? obstacle.text)) }
            guard plan.blockedReasons.isEmpty else { throw ExitCode(1) }
            guard !dryRun else { return }
            guard yes || Console.answer(to: "Reboot these servers? Type yes: ") == "yes" else {
                Console.complain("No server was rebooted, because you have not confirmed. To skip the question, add --yes.")
                throw ExitCode(1)
            }
            let request = RebootPoolRequest(servers: plan.servers.map(\.server), shutDown: shutDown, timeoutSeconds: timeout)
            try await wait.follow(client.call(MaintenanceAPI.rebootPool, body: request).task, client, console)
        }
    }
}
