import APIClient
import APIDocuments
import ArgumentParser

/// `ovm server declare-dead`
struct ServerDeclareDeadCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "declare-dead", abstract: "Let the virtual machines of a dead server start on other servers.",
        discussion: """
            If the pool cannot reach a server, the virtual machines there have the status Unknown. Protected ones start elsewhere when \
            its lease has ended. The pool does not start the others, because they may still be running.

            Use this command only after you have verified that the server is powered off. The command shows when the server was last seen, \
            and asks you to type the server's name.

            After you confirm, the virtual machines can start on other servers. The pool automatically restarts the virtual machines that \
            were running, except those whose `autostart` setting is off.

            Warning: if the server is still on, its virtual machines can run on two servers at once. This corrupts their disks. When the \
            server reconnects, it powers off its copies of these virtual machines, but the disks may already be damaged.

            If the server really was off, you can safely boot it later. The pool then uses it again. If the server is permanently lost, \
            remove it with `ovm server delete`.

              ovm server declare-dead charlie --reason "power supply burnt"
              ovm server declare-dead charlie --yes charlie
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @Option(help: ArgumentHelp("Confirm with the server's name, and skip the prompt.", valueName: "name"), completion: .serverNames)
    var yes: String?
    @Argument(help: "The server's name.", completion: .serverNames) var name: String

    func validate() throws {
        guard let yes, yes != name else { return }
        throw ValidationError(
            """
            The server's name (\(name)) and the name after --yes (\(yes)) differ. Check which server you have switched off, then use its \
            name in both places.
            """
        )
    }

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let server = try await client.server(name)
            if let refusal = DeclarationText.refusal(of: server) {
                Console.complain(refusal)
                throw ExitCode(1)
            }
            if yes == nil { try await ask(about: server, client) }
            let dead = try await client.declareDead(name, session: server.session?.number ?? 0)
            try console.confirm(dead, DeclarationText.result(server, dead))
        }
    }

    /// Shows what the pool knows of the server, and lets the operator type its name.
    private func ask(about server: ServerDocument, _ client: PoolClient) async throws {
        let filter = EventFilterText(object: "server/\(server.name)", kinds: "\(DeclarationText.signsOfLife),server-renamed")
        // The events before a rename are about the server that had this name then.
        let lastSign = try await client.events(last: 1, filter: filter).events.last { $0.kind != "server-renamed" }
        Console.note(DeclarationText.facts(about: server, lastSign: lastSign))
        guard Console.answer(to: DeclarationText.question) == server.name else {
            Console.complain(DeclarationText.unconfirmed(server))
            throw ExitCode(1)
        }
    }
}
