import APIClient
import APIDocuments
import ArgumentParser
import PoolModel

/// The conditions of each command that lists or selects virtual machines.
struct MachineConditions: ParsableArguments {
    @Option(
        name: .customLong("tag"),
        help: ArgumentHelp("Only virtual machines with this tag. If repeated, with all these tags.", valueName: "key[=value]"))
    var tags: [String] = []
    @Option(
        help: ArgumentHelp("Only virtual machines with one of these statuses, such as running or PoweredOff.", valueName: "status,status"),
        completion: .list(MachineStatus.allCases.map(\.rawValue)))
    var status: [String] = []
    @Option(help: ArgumentHelp("Only virtual machines on one of these servers.", valueName: "server,server"), completion: .serverNames)
    var server: [String] = []
    @Option(help: ArgumentHelp("Only virtual machines with one of these IP addresses or MAC addresses.", valueName: "address,address"))
    var address: [String] = []

    func selector(names: [String]) -> MachineSelector {
        var selector: MachineSelector = MachineSelector(names: names, tags: tags)
        selector.statuses = Self.values(status).map { word in
            let letters: String = word.lowercased().filter { !" -_".contains($0) }
            return MachineStatus.allCases.first { $0.rawValue.lowercased() == letters }?.rawValue ?? word
        }
        selector.servers = Self.values(server)
        selector.addresses = Self.values(address)
        return selector
    }

    /// An empty value stays, so that the pool refuses it. `--server "$UNSET"` must not select the machines of all servers.
    private static func values(_ words: [String]) -> [String] {
        words.flatMap { $0.split(separator: ",", omittingEmptySubsequences: false) }.map { String($0.trimmingPrefix(" ")) }
    }
}

/// The arguments of a command that changes a selection of virtual machines.
protocol MachineSelecting {
    var selector: MachineSelector { get }
    var dryRun: Bool { get }
}

extension MachineSelecting {
    /// The name if the command changes one named machine. The errors of the command then have this name in the report for programs.
    func single() -> String? {
        guard !dryRun, let only = selector.only else { return nil }
        ReportCollector.add(.object(only))
        return only
    }

    /// Returns the names of the virtual machines to change.
    ///
    /// - Throws: `ExitCode.success` after a dry run has shown them.
    func chosen(_ client: PoolClient, _ console: Console, _ deed: BulkConfirmation) async throws -> [String] {
        let names: [String] = try await selector.some(client)
        guard dryRun else { return names }
        let list: Page<MachineDocument> = try await selector.machines(client)
        if ReportCollector.takesResults {
            for machine in list.elements { try ReportCollector.add(result: machine) }
        } else {
            try console.show(list) { MachineText.table(of: list.elements) }
        }
        throw deed.endOfDryRun(list.elements.map(\.name))
    }
}

/// The virtual machines that a command applies to: by name, by pattern, by conditions, or all.
struct MachineSelectionArguments: ParsableArguments, MachineSelecting {
    @Argument(help: "Names of virtual machines, or quoted patterns such as 'web*'.", completion: .machineNames)
    var names: [String] = []
    @OptionGroup var conditions: MachineConditions
    @Flag(help: "All virtual machines of the pool. On a terminal, the command asks first.")
    var all = false

    @Flag(help: "Do not ask for confirmation.")
    var yes = false
    @Flag(help: "Show the selected virtual machines, and change nothing.")
    var dryRun = false

    func validate() throws {
        guard !names.isEmpty || selector.hasConditions || all else {
            throw ValidationError("Enter the names of virtual machines, or use --tag, --status, --server, --address or --all.")
        }
        guard names.isEmpty || !all else { throw ValidationError("Use either names or --all, not both.") }
    }

    var selector: MachineSelector { conditions.selector(names: names) }

    /// Returns the names of the selected virtual machines, after the confirmation that they need.
    func confirmed(_ client: PoolClient, _ console: Console, _ deed: BulkConfirmation) async throws -> [String] {
        let found: [String] = try await chosen(client, console, deed)
        // A status or a server alone selects about as much as --all does.
        if !yes { try deed.check(found, isAll: all || names.isEmpty && conditions.tags.isEmpty && conditions.address.isEmpty) }
        return found
    }
}

extension MachineSelector {
    /// Returns the names of the selected virtual machines.
    ///
    /// - Throws: an error if there are none, or if one of the names or patterns finds nothing.
    func some(_ client: PoolClient) async throws -> [String] {
        for name in names {
            if !NamePattern(name).isWild {
                _ = try await client.machine(name)
            } else if names.count > 1, try await MachineSelector(names: [name]).resolve(client).isEmpty {
                throw ClientError.badRequest(cause: "No virtual machine matches '\(name)'. List the machines with `ovm vm ls`.")
            }
        }
        let found = try await resolve(client)
        guard found.isEmpty else { return found }
        Console.complain("No virtual machine matches. List the machines with `ovm vm ls`, and their tags with `ovm vm tag ls NAME`.")
        throw ExitCode(1)
    }
}

/// The confirmation that a command needs before it changes all objects, or harms several.
struct BulkConfirmation {
    /// The words around the number, as in `This would stop 3 virtual machines by force`.
    let verb: String
    var noun = "virtual machine"
    var mode = ""
    /// The number of objects from which a script needs --yes too.
    var requiredFrom = Int.max

    /// Asks on the terminal. The caller skips this after --yes.
    ///
    /// - Throws: `ExitCode(1)` without the confirmation. The names are then on standard error.
    func check(_ names: [String], isAll: Bool) throws {
        guard names.count >= requiredFrom || (isAll && Console.canAsk) else { return }
        let deed: String = sentence(about: names)
        guard Console.answer(to: "\(deed) To continue, type yes: ") != "yes" else { return }
        Console.complain(Console.canAsk ? "Nothing was changed, because you have not confirmed." : "\(deed) Confirm with --yes.")
        throw ExitCode(1)
    }

    /// Prints the effect that the command would have, and returns the status that ends the command.
    func endOfDryRun(_ names: [String]) -> ExitCode {
        Console.note("\(sentence(about: names)) Nothing was changed.\n")
        return .success
    }

    private func sentence(about names: [String]) -> String {
        let shown = names.prefix(8).joined(separator: ", ") + (names.count > 8 ? " and \(names.count - 8) more" : "")
        return TextTable.printable("This would \(verb) \(QuantityText.count(names.count, noun))\(mode): \(shown).")
    }
}

extension Console {
    /// Prints the result for one virtual machine. A report gets the machine in place of `document`, as it does for several machines.
    func confirm(_ document: some NamedDocument, _ sentence: String, machine: () async throws -> MachineDocument) async throws {
        guard ReportCollector.takesResults else { return try confirm(document, sentence) }
        try ReportCollector.add(result: try await machine())
    }
}

extension MachineBulk {
    /// Runs the operation for each name. Prints failures to standard error as they occur, and the other virtual machines at the end.
    ///
    /// - Parameters:
    ///   - waves: the names in their order. Nil runs them all as one wave.
    ///   - isAwaited: whether the operation waits for a task.
    ///   - line: makes the line of a virtual machine, with a line feed; nil for a table.
    /// - Throws: `ExitCode` if one of them failed: 4 if an outcome is unknown, 3 if no master was reachable for any of them, otherwise 1.
    static func show(
        _ names: [String], in waves: [MachineWave]? = nil, _ console: Console, isAwaited: Bool = false,
        line: ((MachineDocument) -> String)? = nil,
        _ operation: @escaping @Sendable (String) async throws(ClientError) -> MachineDocument
    ) async throws {
        let reporting: @Sendable (String) async throws(ClientError) -> MachineDocument = { name throws(ClientError) in
            do throws(ClientError) { return try await operation(name) } catch {
                ReportCollector.add(.fault(CommandFault(error, object: name)))
                throw error
            }
        }
        var ended = 0
        var statuses: [Int32] = []
        let machines = try await Interruption.explained(by: isAwaited ? TaskText.farewellToMany : nil) {
            await run(
                waves ?? [MachineWave(names)],
                tell: { end in
                    ended += 1
                    if case .failed(let name, let cause, let status) = end {
                        statuses.append(status)
                        Console.remark("\(name): \(cause)")
                    }
                    if Console.isErrorTerminal { Console.draw("\r\u{1B}[K\(ended) of \(names.count)\r") }
                }, reporting)
        }
        if Console.isErrorTerminal { Console.draw("\r\u{1B}[K") }
        let document = Page(machines)
        if ReportCollector.takesResults {
            for machine in machines { try ReportCollector.add(result: machine) }
        } else if let line {
            try console.show(document) { document.elements.map(line).joined() }
        } else if !machines.isEmpty || !console.answers.isForPeople {
            try console.show(document) { MachineText.table(of: document.elements) }
        }
        guard !statuses.isEmpty else { return }
        Console.remark(summary(failures: statuses.count, unknown: statuses.count { $0 == 4 }, of: names.count))
        // 3 means that nothing was changed at all.
        let isUntouched = statuses.count == names.count && Set(statuses) == [3]
        throw ExitCode(statuses.contains(4) ? 4 : isUntouched ? 3 : 1)
    }
}

extension PoolClient {
    /// Returns a virtual machine after a task that this client started has succeeded. Returns at once if `isAwaited` is false.
    ///
    /// - Throws: the error of the task; `.outcomeUnknown` if no server answers any more.
    func machine(_ name: String, after task: TaskDocument, isAwaited: Bool) async throws(ClientError) -> MachineDocument {
        ReportCollector.add(.task(task))
        return try await machine(name, afterTask: task.id, isAwaited: isAwaited)
    }

    func machine(_ name: String, afterTask task: UInt64, isAwaited: Bool) async throws(ClientError) -> MachineDocument {
        try await Self.asking(afterBegun: task) { () throws(ClientError) in
            guard isAwaited else { return try await machine(name) }
            let ended = try await follow(task, isOneOfMany: true)
            guard ended.status == "done" else { throw .taskFailed(cause: TaskText.sentence(ofUnsuccessful: ended)) }
            return try await machine(name)
        }
    }
}
