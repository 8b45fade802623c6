import APIClient
import APIDocuments
import ArgumentParser

/// `ovm server fence`
struct ServerFenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fence", abstract: "Take the protected virtual machines away from a server, and start them elsewhere.",
        discussion: """
            Use this command for a server that is alive but useless, for example because its agent hangs. The protected virtual machines \
            end as in a power cut. The server may reboot, which also ends its other virtual machines.

            No virtual machine runs twice, even if the server is on. The pool waits until the server has confirmed the order, or until its \
            lease has ended. The server returns to the pool by itself when it works again.

            To empty a server that works, use `ovm server maintenance on NAME --evacuate`.

              ovm server fence charlie --reason "hangs"
              ovm server fence charlie --yes charlie
            """)

    /// The longest lease, the longer wait after the loss of many servers, and some time for the master.
    private static let timeout = Duration.seconds(150)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @Option(help: ArgumentHelp("Confirm with the server's name, and skip the prompt.", valueName: "name"), completion: .serverNames)
    var yes: String?
    @Argument(help: "The server's name.", completion: .serverNames) var name: String

    func validate() throws {
        guard let yes, yes != name else { return }
        throw ValidationError("The server's name (\(name)) and the name after --yes (\(yes)) differ. Use the same name in both places.")
    }

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let former = try await client.server(name)
            // Without protected machines the pool changes nothing, and gives the reason.
            if yes == nil, former.lease?.protectedMachines ?? 0 > 0 { try ask(about: former) }
            var server = try await client.fence(name, session: former.session?.number ?? 1)
            guard !wait.noWait else { return try console.confirm(server, "\(name) must give up its protected virtual machines.") }
            let end = ContinuousClock.now + Self.timeout
            if server.lease?.order != nil { Console.note("Waiting until \(name) has given up its virtual machines.\n") }
            while server.lease?.order != nil, ContinuousClock.now < end {
                try await Task.sleep(for: .milliseconds(500))
                server = try await client.server(name)
            }
            try report(server, since: former, console)
        }
    }

    private func ask(about server: ServerDocument) throws {
        Console.note(ProtectionText.consequences(ofFencing: server))
        guard Console.answer(to: "To fence the server, type its name: ") != server.name else { return }
        Console.complain("Nothing was changed. To fence server \(name), repeat the command with `--yes \(name)`.")
        throw ExitCode(1)
    }

    private func report(_ server: ServerDocument, since former: ServerDocument, _ console: Console) throws {
        // Fencing uses up a session number. So it also shows if the server is back already.
        let sessions = (server.session?.number ?? 0) - min(server.session?.number ?? 0, former.session?.number ?? 0)
        if server.lease?.fenced != nil || server.status == "dead" || sessions > 1 {
            return try console.confirm(
                server, "\(name) was fenced. Its protected virtual machines start elsewhere; `ovm vm ls` shows where.")
        }
        Console.complain(
            server.lease?.order == nil
                ? "The order has ended, because \(name) has reconnected or the leases were changed. See `ovm server show \(name)`."
                : """
                Server \(name) is not fenced yet, and the order stays in force. The pool may not reach the slots. Switch the server off, \
                then run `ovm server declare-dead \(name)`.
                """)
        throw ExitCode(1)
    }
}
