import APIClient
import APIDocuments
import ArgumentParser
import PoolModel

/// `ovm pool capacity`
struct PoolCapacityCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "capacity", abstract: "Show whether any one server may fail, and what would not fit.",
        discussion: """
            The pool plays the failure of each server. It places the protected virtual machines on the other servers, in the order of a \
            real restart and by the rules of a real start. It also checks whether a majority of the voters would remain.

            A start that takes this room away gives a warning. After `ovm pool set --admission refuse`, the pool refuses such a start.

              ovm pool capacity
              ovm pool capacity -o name    # the servers that may not fail
            """)

    @OptionGroup var options: ReadingOptions
    @OptionGroup var watch: WatchOption

    func run() async throws {
        try await ClientSession.look(options, watch) { client, console in
            let room = try await client.call(CapacityAPI.showFailoverCapacity)
            try console.show(room) { CapacityText.report(of: room) }
        }
    }
}

/// `ovm pool balance`
struct PoolBalanceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "balance", abstract: "Plan migrations that balance the load, or carry them out.",
        discussion: """
            The load of a server is the higher of two shares: the CPU time that its virtual machines used in the last 10 minutes, and \
            the memory that they reserve. The gain of a migration is the fall of the higher load of its two servers.

            A plan has at most five migrations. It breaks no further rule, and keeps the room for one failure. These virtual machines \
            stay where they are: locked ones, those that migrated in the last hour, those with more than 32 GiB of memory, and those \
            that cannot migrate live. Two servers count as balanced if their loads differ by less than half of the pool's \
            --balance-threshold.

            With --apply, the pool makes a new plan and migrates one virtual machine after the other. To let the pool do that by itself, \
            use `ovm pool set --auto-balance on`.

              ovm pool balance
              ovm pool balance --apply
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @Flag(help: "Carry out the plan.")
    var apply = false

    func validate() throws {
        if wait.noWait, !apply { throw ValidationError("--no-wait needs --apply.") }
    }

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let balance = try await client.call(apply ? CapacityAPI.applyBalance : CapacityAPI.showBalance)
            try console.show(balance) { CapacityText.report(of: balance) }
            guard let task = balance.task, !wait.noWait else { return }
            if let result = try await client.finish(task).wholeCause { Console.note(TextTable.printable(result) + "\n") }
        }
    }
}

/// The options of `ovm pool set` for the room for one failure, and for the balance.
struct CapacityOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The answer to a start that takes away the room for one failure: warn or refuse (default in a new pool: warn).",
            valueName: "answer"), completion: .list(["warn", "refuse"]))
    var admission: String?
    @Option(
        help: ArgumentHelp("Let the pool balance the load by itself: on or off (default in a new pool: off).", valueName: "on|off"),
        completion: .list(["on", "off"]))
    var autoBalance: String?
    @Option(
        help: ArgumentHelp(
            "The difference of two servers' loads at which the pool balances: 5 to 90 percentage points (default in a new pool: 20).",
            valueName: "points"))
    var balanceThreshold: Int?
    @Option(
        help: ArgumentHelp(
            "How long that difference must last, without a migration or a failure: 1m to 24h (default in a new pool: 15m).",
            valueName: "time"))
    var balanceQuietTime: TimeArgument?

    func validate() throws {
        if let admission, Admission(rawValue: admission) == nil { throw ValidationError("Set --admission to warn or refuse.") }
        if let autoBalance, !["on", "off"].contains(autoBalance) { throw ValidationError("Set --auto-balance to on or off.") }
    }

    /// Nil if no option was given.
    var change: CapacitySettingsDocument? {
        let change = CapacitySettingsDocument(
            admission: admission, isBalanceAutomatic: autoBalance.map { $0 == "on" }, balanceThreshold: balanceThreshold,
            balanceQuietSeconds: balanceQuietTime.map { Int($0.seconds) })
        return change == CapacitySettingsDocument() ? nil : change
    }
}
