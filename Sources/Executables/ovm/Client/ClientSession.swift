import APIClient
import APIDocuments
import ArgumentParser
import FoundationEssentials
import Glibc
import NIOPosix
import OpenSSLTransport

/// One command's session with the pool, from the pool file to the exit status.
enum ClientSession {
    /// Runs `body` with a client of the pool that the options select.
    ///
    /// - Throws: `ExitCode`: 1 refused, 3 no master reachable, 4 outcome unknown. The message is then already on standard error.
    static func run(
        _ options: ClientOptions, reason: String? = nil, isStream: Bool = false, limits: ClientLimits = ClientLimits(),
        _ body: (PoolClient, Console) async throws -> Void
    ) async throws {
        do {
            let path = try PoolFile.locate(option: options.pool, environment: ProcessInfo.processInfo.environment)
            let store = PoolFileStore(path: path)
            let file = try store.read()
            guard file.hasCredential else { throw PoolFileError.loggedOut(path: store.path) }
            var client = try PoolClient(
                file: file, store: store, reason: reason, limits: limits, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
            let printer = WarningPrinter()
            client.onWarning = { printer.show($0) }
            do {
                try await body(client, Console(answers: options.form(isStream: isStream)))
            } catch {
                let hasWritten = await client.query.hasWritten
                await client.shutdown()
                // Status 3 means that nothing was changed.
                if hasWritten, (error as? ClientError)?.exitCode == 3 {
                    throw ClientError.outcomeUnknown(
                        cause:
                            """
                            Contact with the Server Pool Master was lost before the command had finished, so the change may be only partly \
                            made.
                            """
                    )
                }
                if hasWritten, (error as? ExitCode)?.rawValue == 3 { throw ExitCode(4) }
                // The usual advice names a service of systemd, which a demonstration does not have.
                if let error = error as? ClientError, let folder = file.demoFolder {
                    throw error.withRemedyOfNoMaster(
                        """
                        This pool is a demo. If you have stopped the demo or its agents, start a new demo with `ovm pool demo --dir \
                        \(folder)`.
                        """
                    )
                }
                throw error
            }
            await client.shutdown()
        } catch {
            throw exit(with: error)
        }
    }

    /// Runs `body` for a command whose task can end the protection of machines after the answer. It then shows the events about that.
    static func runWatchingProtection(
        _ options: ClientOptions, reason: String?, _ body: (PoolClient, Console) async throws -> Void
    ) async throws {
        try await run(options, reason: reason) { client, console in
            // No request comes before those of the command, because its failure would keep the command from being tried.
            let start = APITime(milliseconds: Int64(Date.now.timeIntervalSince1970 * 1_000))
            do {
                try await body(client, console)
            } catch let status as ExitCode where status == .failure {
                // The command may have failed for only some of its machines.
                await warnOfProtection(since: start, client)
                throw status
            }
            await warnOfProtection(since: start, client)
        }
    }

    private static func warnOfProtection(since start: APITime, _ client: PoolClient) async {
        do {
            for event in try await client.endsOfProtection(since: start).events {
                client.onWarning?(FindingDocument(cause: event.message, code: event.kind, remedy: event.remedy))
            }
        } catch {
            Console.note("The command could not check whether a virtual machine has lost its protection. `ovm vm ls` shows that.\n")
        }
    }

    /// Runs `body` for a command that only reads. Without a Server Pool Master, the command shows the state of one server. A line on
    /// standard error then has the age of this state.
    static func read(
        _ options: ReadingOptions, reason: String? = nil, limits: ClientLimits = ClientLimits(),
        _ body: (PoolClient, Console) async throws -> Void
    ) async throws {
        try await run(options.client, reason: reason, limits: limits) { client, console in
            let (states, report) = AsyncStream<OlderState>.makeStream(bufferingPolicy: .bufferingOldest(1))
            var reader = client
            if !options.fresh { reader.onOlderState = { report.yield($0) } }
            let result: Result<Void, any Error>
            do {
                result = .success(try await body(reader, console))
            } catch {
                result = .failure(error)
            }
            report.finish()
            for await state in states { Console.note(state.sentence + "\n") }
            try result.get()
        }
    }

    /// Runs `body` once. With `--watch`, repeats it until Ctrl-C, which ends the program with status 0.
    static func look(
        _ options: ReadingOptions, _ watch: WatchOption, limits: ClientLimits = ClientLimits(),
        _ body: @escaping @Sendable (PoolClient, Console) async throws -> Void
    ) async throws {
        guard let rhythm = watch.watch else { return try await read(options, limits: limits, body) }
        try await run(options.client, isStream: !Console.isTerminal, limits: limits) { client, console in
            try await LiveConsole(console, acceptsOlderStates: !options.fresh).follow(client, every: rhythm.period, body)
        }
    }

    /// Prints the error to standard error, and returns the exit status.
    static func exit(with error: any Error) -> any Error {
        switch error {
        case let error as ClientError:
            var lines = error.lines
            if case .problem(let problem) = error, let refusal = ExplanationText.refusalLines(of: problem) {
                lines = refusal.map(TextTable.printable)
            }
            Console.remark(lines.joined(separator: "\n"))
            ReportCollector.add(.fault(CommandFault(error)))
            return ExitCode(error.exitCode)
        case let error as PoolFileError:
            Console.complain(error.message)
            return ExitCode(1)
        case let error as TLSError:
            Console.complain(error.message)
            return ExitCode(1)
        default:
            return error
        }
    }
}

extension PoolClient {
    /// Waits for a task to end. After one second it prints the progress to standard error.
    ///
    /// - Throws: `ExitCode(1)` if the task failed or was cancelled, with the cause on standard error. `ClientError.outcomeUnknown` if this
    ///   client started the task and no server answers any more.
    func finish(_ begun: UInt64, isOwn: Bool = true) async throws -> TaskDocument {
        let task = try await Interruption.explained(by: TaskText.farewell(to: [begun])) {
            try await isOwn ? Self.asking(afterBegun: begun) { () throws(ClientError) in try await follow(begun) } : follow(begun)
        }
        guard task.status == "done" else {
            let cause = TaskText.sentence(ofUnsuccessful: task)
            Console.remark(cause)
            ReportCollector.add(.fault(CommandFault(.taskFailed(cause: cause))))
            throw ExitCode(1)
        }
        return task
    }

    /// Waits for a task to end, and returns it whether it succeeded or not.
    ///
    /// - Parameter isOneOfMany: whether the command waits for other tasks at the same time.
    func follow(_ id: UInt64, isOneOfMany: Bool = false) async throws(ClientError) -> TaskDocument {
        let start = ContinuousClock.now
        var line = TaskLine(isTerminal: Console.isErrorTerminal, isOneOfMany: isOneOfMany)
        return try await waitForTask(id, isOneOfMany: isOneOfMany) { task in
            if task.hasEnded { ReportCollector.add(.task(task)) }
            if let text = line.text(of: task, after: ContinuousClock.now - start) { Console.draw(text) }
        }
    }
}
