import APIClient
import APIDocuments
import ArgumentParser
import PoolModel

/// `ovm vm start`
struct VirtualMachineStartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Start virtual machines. The pool chooses a server for each.",
        discussion: """
            The command prints the chosen server and why it was chosen. If no server can run the virtual machine, the command prints why \
            each server was rejected, and exits with status 1.

            If a virtual machine has a disk on a server's local storage, the machine can start only on that server. To move such a machine \
            to another server, see `ovm vm migrate --help`.

            Two running virtual machines can share a disk only if both attach it read-only, or if both use the access mode `w!`. The mode \
            `w!` allows shared writes, for cluster file systems.

            Several virtual machines start by their start order and delay.

              ovm vm start web01
              ovm vm start web01 --no-wait
              ovm vm start 'web*' --tag team=night
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @OptionGroup var selection: MachineSelectionArguments

    func run() async throws {
        let isAwaited = !wait.noWait
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            if let name = selection.single() { return try await start(name, client, console) }
            let names = try await selection.confirmed(client, console, BulkConfirmation(verb: "start"))
            let waves: [MachineWave] = try await client.waves(of: names, .up, waits: isAwaited)
            try await MachineBulk.show(names, in: waves, console, isAwaited: isAwaited) { name throws(ClientError) in
                try await MachineBulk.run(name, towards: .running, client) { name throws(ClientError) in
                    try await client.machine(name, after: try await client.startMachine(name), isAwaited: isAwaited)
                }
            }
        }
    }

    private func start(_ name: String, _ client: PoolClient, _ console: Console) async throws {
        let explanation = try await Self.explain(name, client)
        let task = try await client.startMachine(name)
        guard !wait.noWait else {
            return try await console.confirm(task, "Task \(task.id) is starting \(name).") {
                try await client.machine(name, after: task, isAwaited: false)
            }
        }
        let ended = try await client.finish(task.id)
        let machine = try await client.machine(name, after: ended, isAwaited: false)
        try console.show(machine) {
            let place = MachineText.sentence(of: machine)
            // The task's own message only repeats the server. It is used if the pool chose a different server than predicted.
            let reasons = ExplanationText.reasons(for: machine.server, in: explanation) ?? ended.wholeCause
            return ([place] + (reasons.map { [$0] } ?? [])).joined(separator: "\n") + "\n"
        }
    }

    /// Asks for the explanation before the start, because afterwards the virtual machine itself uses the free resources. The start does not
    /// depend on the answer.
    private static func explain(_ name: String, _ client: PoolClient) async throws -> ExplanationDocument? {
        do {
            return try await client.explain(name)
        } catch {
            // Continue with the start, unless the virtual machine does not exist or the token is invalid.
            guard case .problem(let problem) = error, problem.kind != .notFound, problem.kind != .unauthenticated else { throw error }
            return nil
        }
    }
}

/// `ovm vm reset-status`
struct VirtualMachineResetStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reset-status", abstract: "Clear the Error status after you have fixed the cause.",
        discussion: """
            The status becomes PoweredOff. The command does not start the virtual machine.

              ovm vm reset-status web01 --reason "disk replaced"
              ovm vm reset-status --tag rack=3
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var selection: MachineSelectionArguments

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            guard let name = selection.single() else {
                let names = try await selection.confirmed(client, console, BulkConfirmation(verb: "reset the status of"))
                return try await MachineBulk.show(names, console) { name throws(ClientError) in
                    try await client.resetMachineStatus(name)
                }
            }
            let machine = try await client.resetMachineStatus(name)
            try console.confirm(machine, MachineText.sentence(of: machine))
        }
    }
}
