import APIClient
import APIDocuments
import ArgumentParser

/// `ovm vm set`
struct VirtualMachineSetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Change the settings of virtual machines.",
        discussion: """
            While a virtual machine runs, you can change --memory and --vcpus, up to the maxmem and maxvcpus of its vm.cfg. To take away \
            more than half of the current memory, add --force. This is risky, because the guest may run out of memory.

            The limits --cpu-cap, --cpu-weight, --disk-iops, --disk-rate and --nic-rate take effect within seconds, also while the virtual \
            machine runs. If its server cannot apply one, `ovm vm show` and an alert name the cause.

            Use --preferred to restrict a virtual machine to certain servers. The machine never starts on other servers. To allow all \
            servers again, use --preferred "".

            Changing --preferred does not move local disks. `ovm vm migrate` takes those of the pool along to another server.

            `--add-rule spread-web` adds the virtual machine to the rule spread-web (see `ovm rule ls`). To take a virtual machine out \
            of a rule, use --remove-rule. If the rule selects the virtual machine by a tag, remove that tag instead (`ovm vm tag delete`).

            If a server loses power, its protected virtual machines start on other servers (see --protect). The pool restarts the others \
            when the server is back, or when you declare the server dead.

            Machines with --start-order 0 start first, then those with 1, and so on. If db01 has `--start-order 1 \
            --start-delay 30s`, virtual machines with --start-order 2 wait until db01 has run for 30 seconds.

            The virtual machine must be off before you change --boot, --maxmem, --maxvcpus, --cpu, --vnc, --device or --firmware, and \
            before you change --os to or from windows. For other settings of the vm.cfg, use `ovm vm edit`.

            With --at-next-start, it need not be off. These settings, --memory and --vcpus are then saved, and take effect at the next stop \
            or reboot. `ovm vm show` shows a saved change.

            Do not combine --owner or --group with other changes; run a separate command. \
            To change the owner, you need the role `manager` or `administrator`.

            If the pool refuses one of the changes, the virtual machine keeps all its old settings.

              ovm vm set web01 --memory 8G --vcpus 4
              ovm vm set web01 --add-rule spread-web --remove-rule old
              ovm vm set web01 --preferred ""
              ovm vm set 'web*' --preferred alpha,beta
              ovm vm set db01 --start-order 1 --start-delay 30s
              ovm vm set db01 --protect on
              ovm vm set test01 --cpu-cap 50 --disk-iops 500 --nic-rate 100
              ovm vm set 'test-*' --autostart off --protect off
              ovm vm set db01 --boot dc --maxmem 16G --on-crash restart
              ovm vm set db01 --memory 32G --at-next-start
              ovm vm set db01 --cpu host --at-next-start
              ovm vm set db01 --description "the shop's database"
              ovm vm set win01 --os windows --firmware uefi
              ovm vm set web01 --group billing
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @OptionGroup var selection: MachineSelectionArguments
    @Option(
        help: ArgumentHelp("The memory size, such as 64G, or +2G for that much more.", valueName: "size"), transform: SizeChange.init(text:)
    )
    var memory: SizeChange?
    @Flag(help: "Allow removing more than half of the memory of a running virtual machine.")
    var force = false
    @Option(help: ArgumentHelp("The number of virtual CPUs.", valueName: "count"))
    var vcpus: Int?
    @Option(
        help: ArgumentHelp(
            "The servers on which the virtual machine may run. This is a strict limit, not just a preference.",
            valueName: "server,server"),
        completion: .serverLists)
    var preferred: [NameListArgument] = []
    @Option(help: ArgumentHelp("Rules to add the virtual machine to.", valueName: "rule,rule"), completion: .ruleLists)
    var addRule: [NameListArgument] = []
    @Option(help: ArgumentHelp("Rules to remove the virtual machine from.", valueName: "rule,rule"), completion: .ruleLists)
    var removeRule: [NameListArgument] = []
    @Option(
        help: ArgumentHelp("All PCI and USB devices of the pool that it gets at a start, or `none`.", valueName: "device,device"),
        completion: .deviceNames)
    var device: [NameListArgument] = []
    @OptionGroup var start: AutostartArguments
    @OptionGroup var configured: ConfiguredArguments
    @OptionGroup var hardware: GuestHardwareOptions
    @OptionGroup var limits: LimitArguments
    @Flag(help: "Save the new size and hardware for the next stop or reboot.") var atNextStart = false
    @Flag(help: "Drop the change that was saved with --at-next-start.") var discardNextStart = false
    @Flag(name: .customLong("new-generation-id"), help: "Show the guest that its disks were set back without the pool. It must be off.")
    var newGenerationID = false
    @Option(help: ArgumentHelp("The account that the virtual machine belongs to.", valueName: "account"), completion: .accountNames)
    var owner: String?
    @Option(help: ArgumentHelp("Share the virtual machine with this group.", valueName: "group"), completion: .groupNames)
    var group: String?

    func validate() throws {
        let isSized = memory != nil || vcpus != nil
        let rules: [String] = (addRule + removeRule).flatMap(\.names)
        let hasChanges =
            isSized || !preferred.isEmpty || !rules.isEmpty || !start.isEmpty || !configured.isEmpty
            || !hardware.isEmpty || discardNextStart || newGenerationID || !device.isEmpty || limits.document != nil
        if owner != nil || group != nil {
            guard !atNextStart else { throw ValidationError("--owner and --group take effect at once. Omit --at-next-start.") }
            guard !hasChanges else {
                throw ValidationError(
                    "A command with --owner or --group cannot change other settings. Make the other changes in a second command.")
            }
            return
        }
        guard hasChanges else {
            throw ValidationError("Nothing to change. Add an option such as --memory 4G. `ovm vm set --help` lists the options.")
        }
    }

    func run() async throws {
        guard owner == nil && group == nil else { return try await assign() }
        var request = ChangeMachineRequest(
            memoryMiB: memory?.amount, virtualCPUs: vcpus, preferredServers: preferred.names, addRules: addRule.names,
            removeRules: removeRule.names, force: force ? true : nil, autostart: start.isOn, startOrder: start.startOrder,
            startDelaySeconds: start.delaySeconds, maximumMemoryMiB: configured.maxmem?.amount,
            maximumVirtualCPUs: configured.maxvcpus, bootOrder: configured.boot, onCrash: configured.onCrash?.rawValue,
            display: configured.vnc.map { $0 == .on }, description: configured.description)
        (request.firmware, request.os) = (hardware.firmware, hardware.os)
        request.protect = start.protect?.rawValue
        request.devices = device.values()
        request.limits = limits.document
        request.cpu = configured.cpu?.rawValue
        (request.atNextStart, request.discardNextStart) = (atNextStart ? true : nil, discardNextStart ? true : nil)
        request.newGenerationID = newGenerationID ? true : nil
        let (change, isAwaited) = (request, !wait.noWait)
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            guard let name = selection.single() else {
                let names = try await selection.confirmed(client, console, BulkConfirmation(verb: "change"))
                let line = { (machine: MachineDocument) in MachineText.changes(by: change, of: machine) }
                return try await MachineBulk.show(names, console, isAwaited: isAwaited, line: line) { name throws(ClientError) in
                    let changed = try await send(change, for: name, client)
                    guard let task = changed.task else { return changed.machine }
                    return try await client.machine(name, afterTask: task, isAwaited: isAwaited)
                }
            }
            let changed = try await send(change, for: name, client)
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
    /// Turns relative sizes into those of one virtual machine. A change for the next start adds to the one that is saved.
    private func send(_ change: ChangeMachineRequest, for name: String, _ client: PoolClient) async throws(ClientError)
        -> PoolClient.ChangedMachine
    {
        guard memory?.isRelative == true || configured.maxmem?.isRelative == true else {
            return try await client.changeMachine(name, change)
        }
        return try await client.withNewest(API.showMachine, name) {
            (machine, version) async throws(ClientError) -> PoolClient.ChangedMachine in
            let saved = atNextStart && !discardNextStart ? machine.nextStart : nil
            var request = change
            request.memoryMiB = memory?.applied(to: saved?.memoryMiB ?? machine.requirements.memoryMiB)
            request.maximumMemoryMiB = configured.maxmem?.applied(to: saved?.maximumMemoryMiB ?? machine.requirements.maximumMemoryMiB)
            return try await client.changeMachine(name, request, expected: version)
        }
    }

    private func assign() async throws {
        let request = AssignMachineRequest(owner: owner, group: group)
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            guard let name = selection.single() else {
                let names = try await selection.confirmed(client, console, BulkConfirmation(verb: "change"))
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
        commandName: "rename", abstract: "Rename a virtual machine.",
        discussion: """
            The pool and its rules use the new name at once. The `name` line in the vm.cfg does not change. You do not need to edit that \
            line, because the name in the pool takes precedence.

            Xen keeps the former name of a running machine until the machine stops. No other machine can get that name before.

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
            try console.confirm(renamed, "Virtual machine \(machine) is now called \(renamed.name).")
        }
    }
}
