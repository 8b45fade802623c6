import APIClient
import APIDocuments
import ArgumentParser
import PoolModel

/// The common options of stop and reboot.
struct EndOptions: ParsableArguments {
    @Flag(
        help: """
            Cut the power immediately, without shutting down the guest. Unwritten data is lost.
            """)
    var force = false
    @Option(
        help: ArgumentHelp(
            "Cut the power if the guest has not shut down within this time, such as 2m (default: wait without a limit).",
            valueName: "time"))
    var timeout: TimeArgument?

    func validate() throws {
        if let timeout, !(1...86_400).contains(timeout.seconds) { throw ValidationError("--timeout must be from 1s to 1d.") }
    }

    var timeoutSeconds: Int? { timeout.map { Int($0.seconds) } }

}

/// `ovm vm stop`
struct VirtualMachineStopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "stop", abstract: "Shut down virtual machines.",
        discussion: """
              ovm vm stop web01
              ovm vm stop web01 --timeout 2m
              ovm vm stop 'web*' --tag team=night --timeout 60s
              ovm vm stop web01 --force
              ovm vm stop --all --force --yes

            Several virtual machines stop in the reverse of their start order. Each order waits up to 2 minutes for the one before.

            To use --force for several virtual machines, confirm on the terminal or add --yes.
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @OptionGroup var end: EndOptions
    @OptionGroup var selection: MachineSelectionArguments

    func run() async throws {
        let (force, timeout) = (end.force, end.timeoutSeconds)
        let run = MachineOperationRun(
            options, reason, wait, selection, verb: "stop", word: "stopping", towards: .poweredOff, isForced: force)
        try await run.run { client, name throws(ClientError) in
            try await client.stopMachine(name, force: force, timeoutSeconds: timeout)
        }
    }
}

/// `ovm vm reboot`
struct VirtualMachineRebootCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reboot", abstract: "Reboot virtual machines on their current servers.",
        discussion: """
              ovm vm reboot web01
              ovm vm reboot web01 --timeout 2m
              ovm vm reboot --tag patched --timeout 5m
              ovm vm reboot web01 --force    # cut the power, then start web01 again

            To use --force for several virtual machines, confirm on the terminal or add --yes.
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @OptionGroup var end: EndOptions
    @OptionGroup var selection: MachineSelectionArguments

    func run() async throws {
        let (force, timeout) = (end.force, end.timeoutSeconds)
        let run = MachineOperationRun(options, reason, wait, selection, verb: "reboot", word: "rebooting", isForced: force)
        try await run.run { client, name throws(ClientError) in
            try await client.rebootMachine(name, force: force, timeoutSeconds: timeout)
        }
    }
}

/// `ovm vm pause`
struct VirtualMachinePauseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause", abstract: "Pause virtual machines. Their memory stays allocated.",
        discussion: """
            To let paused virtual machines run again, use `ovm vm unpause`.

              ovm vm pause web01
              ovm vm pause 'batch-*'
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @OptionGroup var selection: MachineSelectionArguments

    func run() async throws {
        try await MachineOperationRun(options, reason, wait, selection, verb: "pause", word: "pausing", towards: .paused).run {
            client, name throws(ClientError) in
            try await client.pauseMachine(name)
        }
    }
}

/// `ovm vm unpause`
struct VirtualMachineUnpauseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "unpause", abstract: "Let paused virtual machines run again.",
        discussion: """
              ovm vm unpause web01
              ovm vm unpause 'batch-*'
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @OptionGroup var selection: MachineSelectionArguments

    func run() async throws {
        try await MachineOperationRun(options, reason, wait, selection, verb: "unpause", word: "unpausing", towards: .running).run {
            client, name throws(ClientError) in
            try await client.unpauseMachine(name)
        }
    }
}

/// Runs a command that starts a task for each selected virtual machine.
struct MachineOperationRun {
    private let options: ClientOptions
    private let reason: ReasonOption
    private let wait: WaitOption
    private let selection: MachineSelectionArguments
    /// The verb for the task's message, such as `stopping`.
    private let word: String
    private let goal: MachineStatus?
    private let confirmation: BulkConfirmation

    /// - Parameters:
    ///   - goal: the status that makes the operation unnecessary. Of several virtual machines, those with this status count as done.
    ///   - isForced: whether the operation cuts the power. Several virtual machines then need a confirmation.
    init(
        _ options: ClientOptions, _ reason: ReasonOption, _ wait: WaitOption, _ selection: MachineSelectionArguments, verb: String,
        word: String, towards goal: MachineStatus? = nil, isForced: Bool = false
    ) {
        self.options = options
        self.reason = reason
        self.wait = wait
        self.selection = selection
        self.word = word
        self.goal = goal
        confirmation = isForced ? BulkConfirmation(verb: verb, mode: " by force", requiredFrom: 2) : BulkConfirmation(verb: verb)
    }

    func run(_ begin: @escaping @Sendable (PoolClient, String) async throws(ClientError) -> TaskDocument) async throws {
        try await ClientSession.runWatchingProtection(options, reason: reason.reason) { client, console in
            try await run(client, console, begin)
        }
    }

    func run(
        _ client: PoolClient, _ console: Console,
        _ begin: @escaping @Sendable (PoolClient, String) async throws(ClientError) -> TaskDocument
    ) async throws {
        let isAwaited = !wait.noWait
        let goal = goal
        guard let name = selection.single() else {
            let names = try await selection.confirmed(client, console, confirmation)
            let waves: [MachineWave]? = goal == .poweredOff ? try await client.waves(of: names, .down, waits: isAwaited) : nil
            return try await MachineBulk.show(names, in: waves, console, isAwaited: isAwaited) { name throws(ClientError) in
                try await MachineBulk.run(name, towards: goal, client) { name throws(ClientError) in
                    try await client.machine(name, after: try await begin(client, name), isAwaited: isAwaited)
                }
            }
        }
        let task = try await begin(client, name)
        guard isAwaited else {
            return try await console.confirm(task, "Task \(task.id) is \(word) \(name).") {
                try await client.machine(name, after: task, isAwaited: false)
            }
        }
        let ended = try await client.finish(task.id)
        let machine = try await client.machine(name, after: ended, isAwaited: false)
        let arrival: String? = ended.pauseMilliseconds == nil ? nil : ended.cause.map { "\(name) has migrated. \($0)" }
        try console.confirm(machine, arrival ?? MachineText.sentence(of: machine))
        Console.warn(machine.nextStart?.blockedReason.map { ["Its saved change cannot take effect now. \($0)"] })
    }
}
