import APIClient
import APIDocuments
import ArgumentParser
import PoolModel

extension MachineListOrder: ExpressibleByArgument {}

/// `ovm vm ls`
struct VirtualMachineListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ls", abstract: "List the virtual machines.",
        discussion: """
            The status "PoweredOff, waiting to start" means that the pool will start the virtual machine automatically, for example after \
            a power cut. The last column shows what the start is waiting for.

              ovm vm ls
              ovm vm ls -o wide
              ovm vm ls 'web*' --tag team=night --status Running --server alpha
              ovm vm ls --tag env=test --tag wave=1 --server alpha,bravo
              ovm vm ls --address 10.0.20.50
              ovm vm ls --watch
            """)

    @OptionGroup var options: ReadingOptions
    @OptionGroup var watch: WatchOption
    @Argument(help: "Only names that match one of these quoted patterns, such as 'web*'.", completion: .machineNames)
    var patterns: [String] = []
    @OptionGroup var conditions: MachineConditions
    @Option(help: "The order of the list. The largest memory or the most virtual CPUs come first.")
    var sort: MachineListOrder?

    func run() async throws {
        let selector: MachineSelector = conditions.selector(names: patterns)
        try await ClientSession.look(options, watch) { client, console in
            var list: Page<MachineDocument> = try await selector.machines(client)
            if let sort { list.elements.sort(by: sort.isBefore) }
            try console.show(list) { MachineText.table(of: list.elements) }
        }
    }
}

/// `ovm vm show`
struct VirtualMachineShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show a virtual machine.",
        discussion: """
            The JSON and YAML output includes the vm.cfg.

            --config prints only the vm.cfg, with the current UUID, memory size and number of virtual CPUs. You can pass this output to \
            `ovm vm create -f` to recreate the virtual machine with the same UUID and MAC addresses.

              ovm vm show web01
              ovm vm show web01 --config > web01.cfg
              ovm vm show web01 -o yaml
              ovm vm show web01 --watch
            """)

    @OptionGroup var options: ReadingOptions
    @OptionGroup var watch: WatchOption
    @Flag(help: "Print only the vm.cfg.")
    var config = false
    @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String

    func run() async throws {
        let (name, config) = (name, config)
        try await ClientSession.look(options, watch) { client, console in
            let machine = try await client.machine(name)
            if config { return try console.sink(PrintedConfiguration.text(of: machine.presentConfiguration ?? "")) }
            let tags = console.answers.isForPeople ? try await client.tags(of: name).tags : nil
            try console.show(machine) { MachineText.properties(of: machine, tags: tags) }
        }
    }
}
