import APIClient
import APIDocuments
import ArgumentParser

extension TopOrder: ExpressibleByArgument {}

/// The options of `top`.
struct TopOptions: ParsableArguments {
    @Option(help: "Sort by reserved memory, reserved virtual CPUs, or name.")
    var sort: TopOrder = .memory
    @Flag(help: "Print the table only once. This is the default if standard output is not a terminal.")
    var once = false
    @Option(help: ArgumentHelp("The seconds between two updates (default: 2).", valueName: "seconds"), transform: WatchRhythm.init(text:))
    var every: WatchRhythm = .seconds(2)

    /// The interval between two updates.
    var watch: WatchOption {
        var option = WatchOption()
        option.watch = once || !Console.isTerminal ? nil : every
        return option
    }
}

/// `ovm server top`
struct ServerTopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "top", abstract: "Show the reserved resources of each server, live.",
        discussion: """
            MEM%, VCPU% and NET% show the percentage of each server's memory, virtual CPUs and bandwidth that is reserved for virtual \
            machines. "-" means that the value is unknown.

            The CPU capacity is the number of physical CPUs times the overcommit ratio. `ovm pool settings` shows that ratio.

              ovm server top
              ovm server top --sort cpu
              ovm server top --once -o json
            """)

    @OptionGroup var options: ReadingOptions
    @OptionGroup var top: TopOptions

    func run() async throws {
        try await ClientSession.look(options, top.watch) { client, console in
            let pool = try await client.pool()
            let servers = TopText.sorted(try await client.servers().elements, by: top.sort)
            try console.show(Page(servers)) { TopText.table(of: servers, title: TopText.title(of: pool)) }
        }
    }
}

/// `ovm vm top`
struct VirtualMachineTopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "top", abstract: "Show the reserved resources of each virtual machine, live.",
        discussion: """
            MEM% is the virtual machine's share of its server's memory. VCPU% is its share of the server's CPU capacity. "-" means that \
            the virtual machine is not on any server.

            The CPU capacity is the number of physical CPUs times the overcommit ratio. `ovm pool settings` shows that ratio.

              ovm vm top
              ovm vm top --sort name
              ovm vm top --once --no-headers
            """)

    @OptionGroup var options: ReadingOptions
    @OptionGroup var top: TopOptions

    func run() async throws {
        try await ClientSession.look(options, top.watch) { client, console in
            let pool = try await client.pool()
            let servers = try await client.servers().elements
            let machines = TopText.sorted(try await client.machines().elements, by: top.sort, servers: servers)
            try console.show(Page(machines)) {
                TopText.table(of: machines, servers: servers, title: TopText.title(of: pool))
            }
        }
    }
}
