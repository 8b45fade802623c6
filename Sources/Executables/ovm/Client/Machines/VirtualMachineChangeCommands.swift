import APIClient
import APIDocuments
import ArgumentParser

/// `ovm vm set`
struct VirtualMachineSetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Change the settings of virtual machines.",
        discussion: """
            You can change memory and virtual CPUs while a virtual machine runs, up to the maxmem and maxvcpus that it was started with. \
            To take away more than half of the memory, add --force. The guest may then run out of memory and kill processes.
            --preferred "" allows all servers of the pool. If you copied the local disks of a stopped virtual machine to another server, \
            allow only that server: --preferred SERVER.
            --add-rule and --remove-rule change the list of names in an affinity or anti-affinity rule. If a rule selects virtual machines \
            by tag, change the tags with `ovm vm tag`.
            After a server loses power, the pool restarts the virtual machines that were running there. Those with --start-order 0 start \
            first. When all of them run or have failed, the pool waits for their --start-delay. Then it starts those with --start-order 1, \
            and so on.
            You can use --boot, --maxmem, --maxvcpus and --vnc only while the virtual machine is off. For other settings of the vm.cfg, \
            use `ovm vm edit`.
            For each virtual machine, either all changes are made or none. If you use --owner or --group, make other changes with a \
            separate command. Only managers can change the owner.

              ovm vm set web01 --memory 8G --vcpus 4
              ovm vm set web01 --add-rule spread-web --remove-rule old
              ovm vm set web01 --preferred ""
              ovm vm set 'web*' --tag team=night --preferred alpha,beta
              ovm vm set db01 --start-order 1 --start-delay 30s
              ovm vm set 'test-*' --autostart off
              ovm vm set db01 --boot dc --maxmem 16G --on-crash restart
              ovm vm set db01 --description "the shop's database"
              ovm vm set web01 --group billing
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @OptionGroup var selection: MachineSelectionArguments
    @Option(help: ArgumentHelp("The memory, such as 512M or 64G.", valueName: "size"), transform: MemoryArgument.init(text:))
    var memory: MemoryArgument?
    @Flag(help: "Allow a running virtual machine to lose more than half of its memory.")
    var force = false
    @Option(help: ArgumentHelp("The number of virtual CPUs.", valueName: "count"))
    var vcpus: Int?
    @Option(help: ArgumentHelp("The servers that the virtual machine may run on.", valueName: "server,server"), completion: .serverLists)
    var preferred: NameListArgument?
    @Option(help: ArgumentHelp("Rules to add the virtual machine to.", valueName: "rule,rule"), completion: .ruleLists)
    var addRule: NameListArgument?
    @Option(help: ArgumentHelp("Rules to remove the virtual machine from.", valueName: "rule,rule"), completion: .ruleLists)
    var removeRule: NameListArgument?
    @OptionGroup var start: AutostartArguments
    @OptionGroup var configured: ConfiguredArguments
    @Option(help: ArgumentHelp("The account that the virtual machine belongs to.", valueName: "account"), completion: .accountNames)
    var owner: String?
    @Option(help: ArgumentHelp("The group that shares the virtual machine.", valueName: "group"), completion: .groupNames)
    var group: String?

    func validate() throws {
        let isSized = memory != nil || vcpus != nil
        let hasChanges =
            isSized || preferred != nil || addRule != nil || removeRule != nil || !start.isEmpty || !configured.isEmpty
        if owner != nil || group != nil {
            guard !hasChanges else { throw ValidationError("--owner and --group cannot be combined with other changes.") }
            return
        }
        guard hasChanges else {
            throw ValidationError("Nothing to change. Add an option such as --memory 4G; `ovm vm set --help` lists them.")
        }
    }

    func run() async throws {
        guard owner == nil && group == nil else { return try await assign() }
        let change = ChangeMachineRequest(
            memoryMiB: memory?.mebibytes, virtualCPUs: vcpus, preferredServers: preferred?.names, addRules: addRule?.names,
            removeRules: removeRule?.names, force: force ? true : nil, autostart: start.isOn, startOrder: start.startOrder,
            startDelaySeconds: start.delaySeconds, maximumMemoryMiB: configured.maxmem?.mebibytes,
            maximumVirtualCPUs: configured.maxvcpus, bootOrder: configured.boot, onCrash: configured.onCrash?.rawValue,
            display: configured.vnc.map { $0 == .on }, description: configured.description)
        let isAwaited = !wait.noWait
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            guard let name = selection.selector.only else {
                let names = try await selection.selector.some(client)
                let line = { (machine: MachineDocument) in MachineText.changes(by: change, of: machine) }
                return try await MachineBulk.show(names, console, isAwaited: isAwaited, line: line) { name throws(ClientError) in
                    let changed = try await client.changeMachine(name, change)
                    guard let task = changed.task else { return changed.machine }
                    return try await client.machine(name, afterTask: task, isAwaited: isAwaited)
                }
            }
            let changed = try await client.changeMachine(name, change)
            var machine = changed.machine
            if let task = changed.task, isAwaited {
                let ended = try await client.finish(task)
                machine = try await client.machine(name, after: ended, isAwaited: false)
            }
            try console.show(machine) { MachineText.changes(by: change, of: machine) }
        }
    }
}

extension VirtualMachineSetCommand {
    private func assign() async throws {
        let request = AssignMachineRequest(owner: owner, group: group)
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            guard let name = selection.selector.only else {
                let names = try await selection.selector.some(client)
                return try await MachineBulk.show(names, console, line: MachineText.belonging) { name throws(ClientError) in
                    try await client.assignMachine(name, request)
                }
            }
            let machine = try await client.assignMachine(name, request)
            try console.show(machine) { MachineText.belonging(machine) }
        }
    }
}

/// `ovm vm rename`
struct VirtualMachineRenameCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rename", abstract: "Rename a virtual machine that is off.",
        discussion: """
            Rules that name the virtual machine are updated. The name in its vm.cfg stays the same.

              ovm vm rename web01 web-old
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @Argument(help: "The virtual machine's name.", completion: .machineNames)
    var machine: String
    @Argument(help: "The new name.")
    var name: String

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let renamed = try await client.changeMachine(machine, ChangeMachineRequest(name: name)).machine
            try console.confirm(renamed, "Virtual machine \(machine) is now \(renamed.name).")
        }
    }
}
