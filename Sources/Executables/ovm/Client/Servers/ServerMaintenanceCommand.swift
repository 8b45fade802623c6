import APIClient
import APIDocuments
import ArgumentParser

/// `ovm server maintenance`
struct ServerMaintenanceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "maintenance", abstract: "Turn maintenance mode on or off for a server, and move its virtual machines.",
        discussion: """
            The pool starts no virtual machines on a server in maintenance mode. Without --evacuate, the virtual machines on the server \
            keep running there, and the command lists them. It warns if the pool would have no majority without the server.

            With --evacuate, the command first lists the virtual machines that cannot leave, with the reasons. Then the pool migrates the \
            others, two at a time. That is a task of the pool: it goes on without this command, and `ovm task cancel` stops it. The exit \
            status is 1 if a virtual machine is left on the server.

              ovm server maintenance on alpha --evacuate --dry-run
              ovm server maintenance on alpha --evacuate --reason "new memory"
              ovm server maintenance off alpha --return
            """)

    /// The two states.
    enum Switch: String, ExpressibleByArgument, CaseIterable, Sendable {
        case on
        case off
    }

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @Flag(help: "With `on`: migrate all virtual machines to other servers.") var evacuate = false
    @Flag(name: .customLong("return"), help: "With `off`: migrate the evacuated virtual machines back.") var bringBack = false
    @Flag(help: "With --evacuate: only show which virtual machines can leave. Exit with status 1 if one cannot.") var dryRun = false
    @Argument(help: "Whether to turn maintenance mode on or off.") var state: Switch
    @Argument(help: "The server's name.", completion: .serverNames) var name: String

    func validate() throws {
        if evacuate, state == .off { throw ValidationError("--evacuate needs `on`. To bring the virtual machines back, use --return.") }
        if bringBack, state == .on { throw ValidationError("--return needs `off`. To move the virtual machines away, use --evacuate.") }
        if dryRun, !evacuate { throw ValidationError("--dry-run needs --evacuate. Add --evacuate, or omit --dry-run.") }
    }

    func run() async throws {
        try await ClientSession.runWatchingProtection(options, reason: reason.reason) { client, console in
            if bringBack { return try await wait.follow(client.call(MaintenanceAPI.returnMachines, name).task, client, console) }
            guard evacuate else {
                let server = try await client.setMaintenance(state == .on, of: name)
                if let warning = server.majorityWarning { client.onWarning?(warning) }
                return try console.show(server) { ServerText.maintenance(of: server) }
            }
            let plan = try await client.call(MaintenanceAPI.planEvacuation, name)
            if let warning = plan.majorityWarning { client.onWarning?(warning) }
            if dryRun {
                try console.show(plan) { MaintenanceText.text(of: plan) }
                guard plan.staying.isEmpty else { throw ExitCode(1) }
                return
            }
            Console.note(MaintenanceText.text(of: plan))
            try await wait.follow(client.call(MaintenanceAPI.evacuateServer, name).task, client, console)
        }
    }
}

extension WaitOption {
    /// Waits for an evacuation, a return or a rolling reboot, unless the operator does not want that. Then prints the result.
    func follow(_ begun: TaskDocument, _ client: PoolClient, _ console: Console) async throws {
        guard !noWait else { return try console.confirm(begun, "Task \(begun.id) has begun. Follow it with `ovm task watch \(begun.id)`.") }
        let task = try await client.finish(begun.id)
        try console.confirm(task, task.wholeCause ?? "Task \(task.id) is done.")
    }
}
