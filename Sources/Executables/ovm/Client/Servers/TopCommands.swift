import APIClient
import APIDocuments
import ArgumentParser

extension TopOrder: ExpressibleByArgument {}

/// The options of `top`.
struct TopOptions: ParsableArguments {
    @Option(help: "Sort by reserved memory or CPUs, by name, or by measured CPU use, CPU wait, disk traffic or latency.")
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
        commandName: "top", abstract: "Show the reserved resources and the load of each server, live.",
        discussion: """
            MEM%, VCPU% and NET% show the percentage of each server's memory, virtual CPUs and bandwidth that is reserved for virtual \
            machines. "-" means that the value is unknown.

            The CPU capacity is the number of physical CPUs times the overcommit ratio. `ovm pool settings` shows that ratio.

            The columns from CPU% on are the averages of the last minute. WAITING is the number of virtual CPUs that wait for their \
            turn. DOM0 stands for Domain-0. SMART shows "failing" if a disk of the server reports that. A second table has the \
            repositories, with the virtual machines, backups and copies that load them.

              ovm server top
              ovm server top --sort cpu
              ovm server top --once -o json
            """)

    @OptionGroup var options: ReadingOptions
    @OptionGroup var top: TopOptions

    func run() async throws {
        try await ClientSession.look(options, top.watch) { client, console in
            let pool = try await client.pool()
            let usage: RecentUsageDocument? = try await client.recentUsage()
            let servers = TopText.sorted(try await client.servers().elements, by: top.sort, usage: usage)
            try console.show(ListWithUsage(Page(servers), usage: usage)) {
                ServerTopText(servers: TopText.table(of: servers, title: TopText.title(of: pool), usage: usage), usage: usage)
            }
        }
    }
}

/// `ovm vm top`
struct VirtualMachineTopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "top", abstract: "Show the reserved resources and the load of each virtual machine, live.",
        discussion: """
            MEM% is the virtual machine's share of its server's memory. VCPU% is its share of the server's CPU capacity. "-" means that \
            the virtual machine is not on any server.

            The CPU capacity is the number of physical CPUs times the overcommit ratio. `ovm pool settings` shows that ratio.

            The columns from CPU% on are the averages of the last minute. CPU% and WAIT% are the time in which its virtual CPUs run, and \
            wait for their turn. GUEST MEM% is the guest's own report. LATENCY is that of its slowest disk, and DROPS are dropped packets \
            per second. `ovm vm diagnose` explains these figures.

              ovm vm top
              ovm vm top --sort latency
              ovm vm top --once --no-headers
            """)

    @OptionGroup var options: ReadingOptions
    @OptionGroup var top: TopOptions

    func run() async throws {
        try await ClientSession.look(options, top.watch) { client, console in
            let pool = try await client.pool()
            let servers = try await client.servers().elements
            let usage: RecentUsageDocument? = try await client.recentUsage()
            let machines = TopText.sorted(try await client.machines().elements, by: top.sort, servers: servers, usage: usage)
            try console.show(ListWithUsage(Page(machines), usage: usage)) {
                TopText.table(of: machines, servers: servers, title: TopText.title(of: pool), usage: usage)
            }
        }
    }
}
