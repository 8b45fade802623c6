import APIClient
import APIDocuments
import ArgumentParser

/// `ovm pool self-test`
struct PoolSelfTestCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "self-test", abstract: "Test the servers, networks, repositories and backups with tiny guests.",
        discussion: """
            The pool starts a tiny guest on each server, sends frames through each network, and migrates the guests. In each repository \
            it writes blocks, takes a snapshot, makes and restores a backup, and compares the bytes. The result has the figures, and a \
            cause and a remedy for each failure. The exit status is 1 unless the test has passed.

            Other virtual machines keep running. The pool removes the objects of the test, also after an interruption. Only \
            administrators may run it.

            --fence is a test of its own. It stalls the lease holder of an empty server, so that the watchdog RESETS that server.

              ovm pool self-test
              ovm pool self-test --short
              ovm pool self-test --repository main --network shop --no-backup
              ovm pool self-test --fence charlie
              ovm pool self-test --last -o json
            """)

    /// The result is out of reach while the agent that runs the test restarts.
    private static let absence: Duration = .seconds(90)

    @OptionGroup var options: ClientOptions
    @OptionGroup var wait: WaitOption
    @Flag(help: "Test only two servers, one network, one repository and one backup target.")
    var short: Bool = false
    @Option(help: ArgumentHelp("Test only these servers.", valueName: "server,server"), completion: .serverLists)
    var server: [NameListArgument] = []
    @Option(help: ArgumentHelp("Test only these repositories.", valueName: "name,name"))
    var repository: [NameListArgument] = []
    @Option(help: ArgumentHelp("Test only these networks.", valueName: "name,name"))
    var network: [NameListArgument] = []
    @Option(help: ArgumentHelp("Test only these backup targets.", valueName: "name,name"))
    var target: [NameListArgument] = []
    @Flag(help: "Make no backup.")
    var noBackup: Bool = false
    @Option(
        help: ArgumentHelp("Reset this server, to prove its watchdog and the restart of a guest.", valueName: "server"),
        completion: .serverNames)
    var fence: String?
    @Option(
        help: ArgumentHelp("With --fence: confirm with the server's name, and skip the prompt.", valueName: "name"),
        completion: .serverNames)
    var yes: String?
    @Flag(help: "Show the last test, and begin none. If that test is running, wait for its end.")
    var last: Bool = false
    @Flag(help: "Cancel the test that is running.")
    var cancel: Bool = false

    func validate() throws {
        let lists: [NameListArgument] = server + repository + network + target
        guard !lists.contains(where: \.names.isEmpty) else { throw ValidationError("Enter a name.") }
        guard [short || noBackup || !lists.isEmpty, fence != nil, last, cancel].count(where: \.self) <= 1 else {
            throw ValidationError("--fence, --last and --cancel exclude each other, and the options that choose the parts of a test.")
        }
        guard !noBackup || target.isEmpty else { throw ValidationError("Use either --target or --no-backup.") }
        guard yes == nil || yes == fence else { throw ValidationError("--yes needs --fence, with the same server's name.") }
    }

    func run() async throws {
        try await ClientSession.run(options) { client, console in
            let list: SelfTestListDocument? = last ? try await client.call(SelfTestAPI.listSelfTests) : nil
            var test: SelfTestDocument = try await choose(client, from: list)
            // The pool runs one test at a time, so none is newer than a running one.
            let silent: [String] = test.isRunning ? [] : list?.silentServers ?? []
            if !wait.noWait, test.isRunning {
                let farewell: String = "The self-test continues. `ovm pool self-test --last` follows it, and `--cancel` ends it."
                test = try await Interruption.explained(by: farewell) { [test] in try await follow(test, client) }
            }
            try console.show(test) { SelfTestText(test) }
            let isAsWanted: Bool = cancel || test.isRunning || test.status == SelfTestDocument.Status.passed.rawValue
            if !silent.isEmpty {
                Console.complain(
                    """
                    A newer result may exist, because not all servers have answered: \(silent.joined(separator: ", ")). Repeat the command \
                    when they are back.
                    """)
            }
            guard isAsWanted else { throw ExitCode(1) }
            guard silent.isEmpty else { throw ExitCode(4) }
        }
    }

    private func choose(_ client: PoolClient, from list: SelfTestListDocument?) async throws -> SelfTestDocument {
        if cancel { return try await client.call(SelfTestAPI.cancelSelfTest) }
        if let list {
            if let test = list.tests.first { return test }
            Console.complain("No server that answers has run a self-test. To begin one, run `ovm pool self-test`.")
            throw ExitCode(1)
        }
        if let fence, yes == nil { try ask(about: try await client.server(fence)) }
        var request: SelfTestRequest = SelfTestRequest()
        request.servers = server.flatMap(\.names)
        request.repositories = repository.flatMap(\.names)
        request.networks = network.flatMap(\.names)
        request.targets = target.flatMap(\.names)
        request.short = short
        request.noBackup = noBackup
        request.fence = fence
        return try await client.call(SelfTestAPI.beginSelfTest, body: request)
    }

    private func ask(about server: ServerDocument) throws {
        Console.note("The test resets server \(server.name), as if its power had failed. The pool sends alerts about that.\n")
        if server.machineCount > 0 {
            Console.note("The pool refuses the test while the server runs \(QuantityText.count(server.machineCount, "virtual machine")).\n")
        }
        guard Console.answer(to: "To reset the server, type its name: ") != server.name else { return }
        Console.complain("Nothing was changed. To reset server \(server.name), repeat the command with `--yes \(server.name)`.")
        throw ExitCode(1)
    }

    /// Prints each activity to standard error, until the test has ended.
    private func follow(_ begun: SelfTestDocument, _ client: PoolClient) async throws -> SelfTestDocument {
        var test: SelfTestDocument = begun
        var seen: ContinuousClock.Instant = ContinuousClock.now
        var shown: String?
        while test.isRunning {
            if let activity = test.activity, activity != shown { Console.note("\(activity)\n") }
            shown = test.activity
            try await Task.sleep(for: .milliseconds(500))
            if let present = try await find(begun.id, client) {
                test = present
                seen = ContinuousClock.now
            }
            guard ContinuousClock.now - seen > Self.absence else { continue }
            Console.complain(
                """
                The result is unknown, because server \(test.server) does not answer. The pool removes the objects of the test. When that \
                server is back, run `ovm pool self-test --last`.
                """)
            throw ExitCode(4)
        }
        return test
    }

    /// Nil if the test is out of reach. The server that answered may be the one that the test resets.
    private func find(_ id: String, _ client: PoolClient) async throws(ClientError) -> SelfTestDocument? {
        do throws(ClientError) {
            return try await client.call(SelfTestAPI.listSelfTests).tests.first { $0.id == id }
        } catch {
            guard error.exitCode != 1 else { throw error }
            return nil
        }
    }
}
