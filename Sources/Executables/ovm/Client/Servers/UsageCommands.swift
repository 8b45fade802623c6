import APIClient
import ArgumentParser

/// The period of a command that shows the load.
struct UsagePeriodOption: ParsableArguments {
    @Option(
        help: ArgumentHelp("How far back to look, such as 90m, 2h or 30d (default: 1d).", valueName: "time"),
        transform: { text in
            guard let seconds = QuantityText.seconds(text), (60...366 * 86_400).contains(seconds) else {
                throw ValidationError("'\(text)' is not a valid period. Enter a period from 1m to 366d, such as 6h or 30d.")
            }
            return seconds
        })
    var last: Int64?

    var seconds: Int64 { last ?? 86_400 }
}

/// `ovm server usage`
struct ServerUsageCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "usage", abstract: "Show the load of a server over time.",
        discussion: """
            CPU and MEMORY show how much of the server's capacity its virtual machines used on average, in percent. READ and WRITTEN show \
            their disk traffic, RECEIVED and SENT their network traffic. "-" means that nothing was measured.

              ovm server usage alpha
              ovm server usage alpha --last 30d
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var period: UsagePeriodOption
    @Argument(help: "The server's name.", completion: .serverNames) var name: String

    func run() async throws {
        try await ClientSession.run(options) { client, console in
            let usage = try await client.usage(server: name, last: period.seconds)
            try console.show(usage) { UsageText.table(of: usage) }
        }
    }
}

/// `ovm vm usage`
struct VirtualMachineUsageCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "usage", abstract: "Show the load of a virtual machine over time.",
        discussion: """
            CPU and MEMORY show the average load, as a percentage of the virtual machine's own CPUs and memory. READ and WRITTEN show its \
            disk traffic, RECEIVED and SENT its network traffic. "-" means that the virtual machine was not running, or that none of its \
            devices is counted. Disks that QEMU serves are not counted.

              ovm vm usage web01
              ovm vm usage web01 --last 2h
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var period: UsagePeriodOption
    @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String

    func run() async throws {
        try await ClientSession.run(options) { client, console in
            let usage = try await client.usage(machine: name, last: period.seconds)
            try console.show(usage) { UsageText.table(of: usage) }
        }
    }
}
