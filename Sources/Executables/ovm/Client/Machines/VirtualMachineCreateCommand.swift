import APIClient
import APIDocuments
import ArgumentParser

/// `ovm vm create`
struct VirtualMachineCreateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "create", abstract: "Create a virtual machine: from a template, with empty disks, or from a vm.cfg.",
        discussion: """
            The pool generates a vm.cfg from your options. With --template, the remaining settings come from the template. Without \
            --template, you get an HVM virtual machine with a VNC display and one network interface. To change the vm.cfg later, use \
            `ovm vm edit`.

              ovm vm create db01 --memory 4G --disk 40G --cd debian --start
              ovm vm create web02 --template debian12 --disk 80G --ssh-key key.pub --start
              ovm vm create web03 --template debian12 --network shop --start
              ovm vm create win01 --memory 8G --disk 80G --cd win2022 --os windows --firmware uefi

            Each interface gets an address from the range of its network. Without a range and without --ip, the guest uses DHCP. A machine \
            from a template gets its address, its host name and your SSH keys through cloud-init. So does any machine with --ip or with an \
            option such as --ssh-key. A Windows machine gets cloud-init settings only with such an option.

            With -f, you supply your own vm.cfg, and the pool stores it unchanged, except for --firmware, --os, --boot, --device, \
            --cpu and --description. \
            Only administrators may use settings that give access to the server itself, such as a disk /dev/sda.

              ovm vm create -f web01.cfg
              ovm vm create web02 -f web.cfg --preferred alpha,beta --autostart off

            If a server loses power, its protected virtual machines start on other servers. The pool restarts the others when the server \
            is back. If the pool should never restart the new virtual machine, add --autostart off --protect off.
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @Argument(help: "The virtual machine's name (default: the name in the vm.cfg).")
    var name: String?
    @Option(
        name: .shortAndLong, help: ArgumentHelp("The vm.cfg file. Use - to read standard input.", valueName: "file"),
        completion: .file(extensions: ["cfg"]))
    var file: String?
    @OptionGroup var parts: MachinePartsArguments
    @OptionGroup var hardware: GuestHardwareOptions
    @Option(help: "The guest gets the CPU features that all servers have, or all those of its own server. `host` can limit migrations.")
    var cpu: ConfiguredArguments.Features?
    @Option(
        help: ArgumentHelp("All PCI and USB devices of the pool that it gets at a start, or `none`.", valueName: "device,device"),
        completion: .deviceNames)
    var device: [NameListArgument] = []
    @Option(
        help: ArgumentHelp("The boot order: c is disk, d is CD, n is network (default: from the template, or cd).", valueName: "letters"))
    var boot: String?
    @Option(help: ArgumentHelp("A description of the virtual machine.", valueName: "text"))
    var description: String?
    @OptionGroup var guest: GuestArguments
    @Flag(help: "Start the new virtual machine as soon as its disks are ready.")
    var start = false
    @Option(
        help: ArgumentHelp(
            """
            The servers on which the virtual machine may run (default: any server). This is a strict limit, not just a preference.
            """,
            valueName: "server,server"),
        completion: .serverLists)
    var preferred: [NameListArgument] = []
    @OptionGroup var autostart: AutostartArguments
    @Option(
        help: ArgumentHelp("Share the virtual machine with this group (default: your group, if you have only one).", valueName: "group"),
        completion: .groupNames)
    var group: String?
    @Option(help: ArgumentHelp("A tag of the virtual machine. Repeatable.", valueName: "key[=value]"))
    var tag: [String] = []
    @Option(
        help: ArgumentHelp("The backup plan. Only administrators may choose one that does not select the machine.", valueName: "name"),
        completion: .planNames)
    var plan: String?

    func validate() throws {
        if let name, name.hasSuffix(".cfg"), file == nil {
            throw ValidationError(
                "\(name) looks like a file name. To create a virtual machine from this file, run `ovm vm create -f \(name)`.")
        }
        guard file == nil else {
            guard parts.isEmpty && guest.network.isEmpty else {
                throw ValidationError("--file cannot be combined with options such as --memory, --disk, --network or --template.")
            }
            return
        }
        guard name != nil else { throw ValidationError("Enter a name for the new virtual machine, or specify a vm.cfg with -f.") }
        guard parts.memory != nil || parts.template != nil else {
            throw ValidationError("The memory size is missing. Add --memory (such as --memory 4G) or --template.")
        }
    }

    func run() async throws {
        let text = try file.map(InputFile.text)
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            var request = CreateMachineRequest(
                configuration: text, preferredServers: preferred.names, name: name, autostart: autostart.isOn,
                startOrder: autostart.startOrder, startDelaySeconds: autostart.delaySeconds, group: group,
                start: start ? true : nil)
            try guest.add(to: &request)
            (request.firmware, request.os) = (hardware.firmware, hardware.os)
            request.devices = device.values()
            request.cpu = cpu?.rawValue
            (request.bootOrder, request.description) = (boot, description)
            request.protect = autostart.protect?.rawValue
            request.tags = tag.isEmpty ? nil : tag
            request.backupPlan = plan
            if text == nil { try await parts.add(to: &request, client) }
            let made = try await client.createMachine(request)
            for warning in made.warnings {
                let place = file.map { "\($0):\(warning.line):\(warning.column)" } ?? "Warning for \(made.machine.name)"
                Console.note(TextTable.printable("\(place): \(warning.message)") + "\n")
            }
            try await NewMachine(made: made, isStarting: start, isAwaited: !wait.noWait, hasCD: parts.cd != nil).show(client, console)
        }
    }
}

/// The parts of a new virtual machine without a vm.cfg.
struct MachinePartsArguments: ParsableArguments {
    /// A disk: the size of a new one, or the name of an existing one.
    struct Disk: ExpressibleByArgument, Sendable {
        let request: NewDiskRequest

        init?(argument: String) {
            // A number alone is a size without its unit.
            guard argument.contains(where: { !$0.isNumber }) else { return nil }
            request = QuantityText.mebibytes(argument).map { NewDiskRequest(sizeMiB: $0) } ?? NewDiskRequest(volume: argument)
        }
    }

    @Option(help: ArgumentHelp("The template to create the virtual machine from.", valueName: "name"), completion: .templateNames)
    var template: String?
    @Option(
        help: ArgumentHelp("The memory size, such as 512M or 4G. Required unless you use --template or -f.", valueName: "size"),
        transform: MemoryArgument.init(text:))
    var memory: MemoryArgument?
    @Option(help: ArgumentHelp("The number of virtual CPUs (default: from the template, or 1).", valueName: "count"))
    var vcpus: Int?
    @Option(
        help: ArgumentHelp(
            "The limit up to which you can later raise --memory without a restart (default: twice the memory for a PV guest).",
            valueName: "size"),
        transform: MemoryArgument.init(text:))
    var maxmem: MemoryArgument?
    @Option(
        help: ArgumentHelp(
            "The limit up to which you can later raise --vcpus without a restart (default: twice the number for Linux, 4 to 32).",
            valueName: "count"))
    var maxvcpus: Int?
    @Option(
        help: ArgumentHelp(
            "The size of a new disk, such as 40G, or the name of an existing disk. Repeatable.",
            discussion:
                """
                With --template, the new machine gets a copy of each template disk. The first --disk sets the size of the machine's first \
                disk, the second --disk the size of its second disk, and so on. If you give more sizes than the template has disks, each \
                extra size adds an empty disk. Put all sizes (--disk 40G) before the names of existing disks (--disk data).
                """,
            valueName: "size"),
        completion: .diskNames)
    var disk: [Disk] = []
    @Option(help: ArgumentHelp("The ISO file to insert.", valueName: "name"), completion: .isoNames)
    var cd: String?
    @Option(
        help: ArgumentHelp(
            "The repository for the disks that this command creates (default: the pool chooses one with enough space).", valueName: "name"),
        completion: .repositoryNames)
    var repository: String?

    var isEmpty: Bool {
        template == nil && memory == nil && vcpus == nil && maxmem == nil && maxvcpus == nil && disk.isEmpty && cd == nil
            && repository == nil
    }

    func add(to request: inout CreateMachineRequest, _ client: PoolClient) async throws(ClientError) {
        request.memoryMiB = memory?.mebibytes
        request.virtualCPUs = vcpus
        (request.maximumMemoryMiB, request.maximumVirtualCPUs) = (maxmem?.mebibytes, maxvcpus)
        request.template = template
        request.repository = repository
        request.disks = disk.isEmpty ? nil : disk.map(\.request)
        if let cd { request.cd = try await client.image(cd).name }
    }
}

/// `ovm vm clone`
struct VirtualMachineCloneCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "clone", abstract: "Copy a virtual machine with its disks.",
        discussion: """
            You can clone a running virtual machine only within the repositories of its disks. For another repository, stop the \
            original first. A clone of a running virtual machine boots as it would after a power cut.

            The clone gets new MAC addresses, and its own addresses from the ranges of its networks. It gets a copy of the firewall and of \
            the cloud-init settings, with its own host name. A guest without cloud-init keeps the host name and any fixed address of the \
            original, so change them in the guest.

              ovm vm clone web01 web03
              ovm vm clone web01 web03 --network test --start
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @Argument(help: "The virtual machine to copy.", completion: .machineNames) var original: String
    @Argument(help: "The name of the clone.") var name: String
    @OptionGroup var guest: GuestArguments
    @OptionGroup var place: VolumePlaceArguments
    @Flag(help: "Start the new virtual machine as soon as its disks are ready.")
    var start = false

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            var request = CloneMachineRequest(
                name: name, repository: place.repository, start: start ? true : nil, group: place.group)
            try guest.add(to: &request)
            let made = try await client.cloneMachine(original, request)
            try await NewMachine(made: made, isStarting: start, isAwaited: !wait.noWait).show(client, console)
        }
    }
}

/// A virtual machine that was just created. Its disks may still be in the making.
struct NewMachine {
    let made: MachineCreatedDocument
    let isStarting: Bool
    let isAwaited: Bool
    var hasCD = false

    private static let pause = Duration.milliseconds(200)
    /// A start usually begins within this time, and its obstacles before that are of no interest.
    private static let timeout = Duration.seconds(2)
    /// The command ends after so many failed starts, because the pool retries for ever. Each start has the next epoch.
    private static let attempts: UInt64 = 5

    /// Waits for the disks, and for the start, and prints the virtual machine.
    func show(_ client: PoolClient, _ console: Console) async throws {
        let name = made.machine.name
        Console.warn((made.notes ?? []) + (made.machine.notes ?? []).map(\.whole))
        let arrival = NetworkText.arrival(of: made.machine)
        guard isAwaited else {
            return try console.confirm(
                made, "\(name) was created." + (made.task.map { " Task \($0) is creating its disks." } ?? "") + arrival)
        }
        var result = made
        if let task = made.task {
            _ = try await client.finish(task)
            (result.machine, result.task) = (try await client.machine(name), nil)
        }
        guard isStarting else {
            try console.confirm(result, "\(name) was created." + arrival)
            return
        }
        let machine = try await started(client)
        let screen = hasCD && machine.status == "Running" ? " `ovm vm vnc \(name)` shows its screen." : ""
        result.machine = machine
        let hasFailed = machine.status == "Error" || machine.blockedReason != nil
        let reason = machine.wholeBlockedReason.map { " " + TextTable.printable($0) } ?? ""
        try console.confirm(result, MachineText.sentence(of: machine) + screen + (hasFailed ? reason : arrival))
        guard !hasFailed else { throw ExitCode(1) }
    }

    /// Waits until the pool has started the virtual machine by itself. Each reason for a delay is printed once.
    private func started(_ client: PoolClient) async throws -> MachineDocument {
        let name = made.machine.name
        return try await Interruption.explained(
            by: """
                The command was interrupted. The pool will still start \(name) as soon as possible. `ovm vm show \(name)` shows its status.
                """
        ) {
            let begin = ContinuousClock.now
            var shown: String?
            while true {
                let machine = try await client.machine(name)
                if let task = machine.task {
                    _ = try await client.follow(task)
                } else {
                    guard let blockedReason = machine.wholeBlockedReason, machine.epoch < Self.attempts else { return machine }
                    if blockedReason != shown, ContinuousClock.now - begin > Self.timeout {
                        if shown == nil {
                            Console.note(
                                """
                                \(name) was created. Waiting for it to start. If you press Ctrl-C, the pool still starts it when possible.\n
                                """
                            )
                        }
                        Console.note(TextTable.printable("\(name): \(blockedReason)") + "\n")
                        shown = blockedReason
                    }
                    try await Task.sleep(for: Self.pause)
                }
            }
        }
    }
}
