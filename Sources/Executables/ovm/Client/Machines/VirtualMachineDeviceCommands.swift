import APIClient
import APIDocuments
import ArgumentParser

/// `ovm vm disk`
struct VirtualMachineDiskCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "disk", abstract: "Attach and detach disks.",
        discussion: """
              ovm vm disk attach web01 data
              ovm vm disk detach web01 xvdb
            """,
        subcommands: [Attach.self, Detach.self])

    struct Attach: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "attach", abstract: "Attach a disk to a virtual machine.",
            discussion: """
                Enter a disk name from `ovm disk ls`. For more control, write 'DISK,FORMAT,DEVICE,MODE'. DISK is a disk name or a path. \
                FORMAT is the disk's format, such as `raw` or `qcow2`. DEVICE is the device name in the guest, such as `xvdb`. MODE is `r` \
                (read-only), `w` (read and write) or `w!` (see below). You can also write the disk as you would in the `disk` list of a \
                vm.cfg.

                You can attach a disk to a running virtual machine if the machine's server can access the disk. The command rewrites the \
                vm.cfg, which removes any comments from it.

                Two running virtual machines can share a disk only if both attach it read-only, or if both use the access mode `w!`. The \
                mode `w!` allows shared writes, for cluster file systems.

                  ovm vm disk attach web01 data
                  ovm vm disk attach web01 'data,raw,xvdb,w!'
                  ovm vm disk attach web01 'phy:/dev/vg/data,xvdb,w'    # older vm.cfg syntax
                  ovm vm disk attach web01 '/OVS/running_pool/web01/data.qcow2,qcow2,xvdc,w'
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @OptionGroup var moment: NextStartOption
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String
        @Argument(
            help: ArgumentHelp("A disk's name, or an entry as in the `disk` list of a vm.cfg (see the examples).", valueName: "disk"),
            completion: .diskNames)
        var disk: String

        func run() async throws {
            let (name, disk) = (name, disk)
            try await DeviceChangeRun(options, reason, wait, moment).runNoted("The disk was attached to \(name).", showing: .disks) {
                client throws(ClientError) in
                try await client.attach(disk, to: name, atNextStart: moment.atNextStart)
            }
        }
    }

    struct Detach: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "detach", abstract: "Detach a disk from a virtual machine.",
            discussion: """
                Detaching a disk does not delete it.

                Unmount the disk in the guest first. If the guest still uses the disk after 10 seconds, the command fails and the disk \
                stays attached. With --force, the disk is detached after those 10 seconds even if it is in use, and unwritten data is lost.

                  ovm vm disk detach web01 data
                  ovm vm disk detach web01 xvdb
                  ovm vm disk detach web01 xvdb --force
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @OptionGroup var moment: NextStartOption
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String
        @Argument(
            help: ArgumentHelp("The disk's name, or its device name in the guest, such as xvdb.", valueName: "disk"), completion: .diskNames
        )
        var disk: String
        @Flag(help: "Detach the disk even if the guest still uses it.")
        var force = false

        func run() async throws {
            let name = name
            let disk = disk
            let force = force
            try await DeviceChangeRun(options, reason, wait, moment).runNoted("The disk was detached from \(name).", showing: .disks) {
                client throws(ClientError) in
                try await client.detach(disk, from: name, force: force, atNextStart: moment.atNextStart)
            }
        }
    }
}

/// `ovm vm cd`
struct VirtualMachineDriveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cd", abstract: "Insert and eject CDs.",
        discussion: """
            You can change the CD of an HVM virtual machine while it runs. Other types must be off, or need --at-next-start.

            To add an empty CD drive:

              ovm vm disk attach web01 'vdev=hdc, devtype=cdrom, target='

            To insert and eject a CD:

              ovm vm cd insert web01 debian
              ovm vm cd eject web01 --drive hdc
            """,
        subcommands: [Insert.self, Eject.self])

    struct Insert: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "insert", abstract: "Insert or replace a CD.",
            discussion: """
                  ovm vm cd insert web01 debian
                  ovm vm cd insert web01 /OVS/iso_pool/debian.iso
                  ovm vm cd insert web01 /dev/sr0 --drive hdd
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @OptionGroup var moment: NextStartOption
        @OptionGroup var drive: DriveOption
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String
        @Argument(
            help: ArgumentHelp(
                "A name from `ovm iso ls`, or the path of a file or device on the virtual machine's server.", valueName: "image"),
            completion: .isoNames)
        var image: String

        func run() async throws {
            let name = name
            let image = image
            let drive = drive
            try await DeviceChangeRun(options, reason, wait, moment).run("The CD was inserted into \(name).", showing: .disks) { client in
                try await client.insert(
                    image, into: try await drive.find(in: name, moment, client), of: name, atNextStart: moment.atNextStart)
            }
        }
    }

    struct Eject: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "eject", abstract: "Eject a CD.",
            discussion: """
                  ovm vm cd eject web01
                  ovm vm cd eject web01 --drive hdd
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @OptionGroup var moment: NextStartOption
        @OptionGroup var drive: DriveOption
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String

        func run() async throws {
            let (name, drive) = (name, drive)
            try await DeviceChangeRun(options, reason, wait, moment).run("The CD drive of \(name) is now empty.", showing: .disks) {
                client in
                try await client.ejectMedium(
                    from: try await drive.find(in: name, moment, client), of: name, atNextStart: moment.atNextStart)
            }
        }
    }
}

/// The option that saves the change of a device.
struct NextStartOption: ParsableArguments {
    @Flag(help: "Save the change for the next stop or reboot.") var atNextStart = false
}

/// The option that selects a CD drive.
struct DriveOption: ParsableArguments {
    @Option(help: ArgumentHelp("The CD drive, such as hdc. Required only if the virtual machine has several.", valueName: "vdev"))
    var drive: String?

    /// Returns the drive that was given, or the only one.
    func find(in name: String, _ moment: NextStartOption, _ client: PoolClient) async throws -> String {
        if let drive { return drive }
        let drives = MachineDevices(of: try await client.machine(name), atNextStart: moment.atNextStart)?.drives ?? []
        if drives.count == 1 { return drives[0] }
        Console.complain(
            TextTable.printable(
                drives.isEmpty
                    ? "\(name) has no CD drive. Attach an empty drive: `ovm vm disk attach \(name) ',raw,hdc,ro,cdrom'`."
                    : "\(name) has several CD drives. Choose one with --drive: \(drives.joined(separator: ", "))."))
        throw ExitCode(1)
    }
}

/// `ovm vm nic`
struct VirtualMachineInterfaceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "nic", abstract: "Attach, change and detach network interfaces.",
        discussion: """
              ovm vm nic attach web01 shop
              ovm vm nic set web01 0 --ip 10.0.20.60
              ovm vm nic detach web01 00:16:3e:2a:4c:8d
            """,
        subcommands: [Attach.self, InterfaceSetCommand.self, Detach.self])

    struct Attach: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "attach", abstract: "Attach a network interface to a virtual machine.",
            discussion: """
                You can attach an interface while the virtual machine runs. The network must be ready on the machine's server. If you \
                set rate=, the server must also have that much bandwidth free.

                If you omit mac=, the pool assigns a permanent MAC address. The interface gets an IP address from the range of its \
                network. cloud-init sets that address at the next boot.

                  ovm vm nic attach web01 shop
                  ovm vm nic attach web01 'mac=00:16:3e:01:02:03,bridge=xenbr1,rate=100Mb/s'
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @OptionGroup var moment: NextStartOption
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String
        @Argument(
            help: ArgumentHelp("A network's name, or the interface in the syntax of the vm.cfg.", valueName: "network"),
            completion: .networkNames)
        var interface: String
        @OptionGroup var address: AddressArguments
        @Flag(help: "Let the guest use any address, answer DHCP and advertise a router (administrators only).")
        var trusted = false
        @Flag(help: "Let the guest set its own address. The interface gets none from a range.")
        var ownAddress = false
        @Flag(help: "Let no frame pass, in either direction.")
        var unplugged = false

        func validate() throws {
            let parts = interface.split(separator: ",")
            guard parts.count > 1, let wrong = parts.first(where: { !$0.contains("=") }) else { return }
            throw ValidationError("'\(wrong)' is not KEY=VALUE. For a network, write 'bridge=\(wrong)'.")
        }

        func run() async throws {
            let (name, interface) = (name, interface.contains("=") || interface.isEmpty ? interface : "bridge=\(interface)")
            var wanted = address.request ?? InterfaceSettingsRequest()
            wanted.trusted = trusted
            wanted.ownAddress = ownAddress
            wanted.unplugged = unplugged
            let settings = trusted || ownAddress || unplugged || !address.ip.isEmpty ? wanted : nil
            try await DeviceChangeRun(options, reason, wait, moment).run("The interface was attached to \(name).", showing: .interfaces) {
                client throws(ClientError) in
                try await client.attachInterface(interface, to: name, settings: settings, atNextStart: moment.atNextStart)
            }
        }
    }

    struct Detach: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "detach", abstract: "Detach a network interface from a virtual machine.",
            discussion: """
                If the virtual machine is running, the guest is asked to release the interface. After 10 seconds, the interface is removed \
                even if the guest has not released it.

                  ovm vm nic detach web01 00:16:3e:2a:4c:8d
                  ovm vm nic detach web01 1
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @OptionGroup var moment: NextStartOption
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String
        @Argument(help: ArgumentHelp("The MAC address, or the number of the interface, counted from 0.", valueName: "mac-or-index"))
        var interface: String
        @Flag(help: "Remove the interface at once, without asking the guest.")
        var force = false

        func run() async throws {
            let name = name
            let interface = interface
            let force = force
            try await DeviceChangeRun(options, reason, wait, moment).run("The interface was detached from \(name).", showing: .interfaces) {
                client throws(ClientError) in
                try await client.detachInterface(interface, from: name, force: force, atNextStart: moment.atNextStart)
            }
        }
    }
}

/// Runs a command that changes a device of one virtual machine.
private struct DeviceChangeRun {
    private let options: ClientOptions
    private let reason: ReasonOption
    private let isAwaited: Bool
    private let isSaved: Bool

    init(_ options: ClientOptions, _ reason: ReasonOption, _ wait: WaitOption, _ moment: NextStartOption) {
        self.options = options
        self.reason = reason
        isAwaited = !wait.noWait
        isSaved = moment.atNextStart
    }

    /// Makes the change, waits for its task if there is one, and prints the devices of this kind.
    ///
    /// - Parameter done: a sentence about the change.
    func run(
        _ done: String, showing kind: MachineDevices.Kind,
        _ change: @escaping @Sendable (PoolClient) async throws -> PoolClient.ChangedMachine
    ) async throws {
        try await runNoted(done, showing: kind) { client in DiskChange(changed: try await change(client), note: nil) }
    }

    /// Does the same, and then prints the note of the change.
    func runNoted(
        _ done: String, showing kind: MachineDevices.Kind, _ change: @escaping @Sendable (PoolClient) async throws -> DiskChange
    ) async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let noted = try await change(client)
            var machine = noted.changed.machine
            if isSaved, let saved = MachineText.savedChange(of: machine) {
                try console.confirm(machine, TextTable.printable("\(machine.name) at its next stop or reboot: \(saved)"))
            } else if let task = noted.changed.task, !isAwaited {
                try console.confirm(machine, TextTable.printable("Task \(task) is changing the devices of \(machine.name)."))
            } else {
                if let task = noted.changed.task {
                    let ended = try await client.finish(task)
                    machine = try await client.machine(machine.name, after: ended, isAwaited: false)
                }
                try console.confirm(machine, MachineDevices.confirmation(done, of: machine, showing: kind))
            }
            if kind == .interfaces { Console.warn(machine.notes?.map(\.whole)) }
            if let note = noted.note { Console.note(TextTable.printable(note) + "\n") }
        }
    }
}
