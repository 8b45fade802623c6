import APIClient
import APIDocuments
import ArgumentParser

/// `ovm snapshot`
struct SnapshotCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "snapshot", abstract: "Take snapshots of virtual machines, and go back to them.",
        discussion: """
            A snapshot is on the same storage as its machine, so it does not replace a backup.

              ovm snapshot create web01 before-update
              ovm vm stop web01
              ovm snapshot rollback web01 before-update
            """,
        subcommands: [Create.self, List.self, Show.self, RollBack.self, Clone.self, Change.self, Remove.self])

    struct Target: ParsableArguments {
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var machine: String
        @Argument(help: "The snapshot's name.", completion: .snapshotNames) var snapshot: String
    }

    struct Lifetime: ExpressibleByArgument, Sendable {
        /// Nil for `never`.
        let seconds: Int64?

        init?(argument: String) {
            seconds = QuantityText.seconds(argument)
            guard seconds != nil || argument == "never" else { return nil }
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Take a snapshot of a virtual machine, with all its disks at one moment.",
            discussion: """
                The machine may run. Its disks are then as after a power cut (crash-consistent), unless you add --freeze or --memory. On \
                XFS and LVM thin pools a snapshot is ready at once. On other storage it is a full copy. Each disk counts with its full \
                size in the quota of the group.

                  ovm snapshot create web01
                  ovm snapshot create db01 before-update --freeze --expires 7d
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var machine: String
        @Argument(help: "The snapshot's name (default: the time in UTC).") var name: String?
        @Option(help: ArgumentHelp("A description of the snapshot.", valueName: "text"))
        var description: String?
        @Option(help: ArgumentHelp("The time until the pool deletes the snapshot, such as 7d (default: never).", valueName: "time"))
        var expires: Lifetime?
        @Flag(help: "Ask qemu-ga in the guest to freeze the file systems. Without an answer in 10 s, the snapshot is crash-consistent.")
        var freeze = false
        @Flag(help: "Include the guest's memory. The machine is suspended until the snapshot is complete.")
        var memory = false

        func run() async throws {
            let request = CreateSnapshotRequest(
                name: name, description: description, lifetimeSeconds: expires?.seconds, freeze: freeze ? true : nil,
                memory: memory ? true : nil)
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let begun = try await client.call(SnapshotAPI.createSnapshot, machine, body: request)
                guard !wait.noWait else { return try console.confirm(begun.task, "Task \(begun.task.id) is taking the snapshot.") }
                let task = try await client.finish(begun.task.id)
                let all = try await client.readAll(SnapshotAPI.listSnapshots, query: ["vm": machine]).elements
                guard let made = all.first(where: { $0.id == task.id }) else { return try console.confirm(task, task.result) }
                try console.confirm(made, task.result)
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List snapshots, the oldest first.",
            discussion: """
                  ovm snapshot ls
                  ovm snapshot ls web01
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption
        @Argument(help: "The virtual machine's name (default: all machines).", completion: .machineNames) var machine: String?

        func run() async throws {
            let machine = machine
            try await ClientSession.look(options, watch) { client, console in
                let list = try await client.readAll(SnapshotAPI.listSnapshots, query: ["vm": machine])
                try console.show(list) { SnapshotText.table(of: list.elements) }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a snapshot. The JSON and YAML output includes its vm.cfg.",
            discussion: """
                  ovm snapshot show web01 before-update
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption
        @OptionGroup var target: Target

        func run() async throws {
            let (machine, name) = (target.machine, target.snapshot)
            try await ClientSession.look(options, watch) { client, console in
                let snapshot = try await client.call(SnapshotAPI.showSnapshot, machine, name)
                try console.show(snapshot) { SnapshotText.properties(of: snapshot) }
            }
        }
    }

    struct RollBack: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rollback", abstract: "Give a stopped virtual machine the disks and the vm.cfg of a snapshot.",
            discussion: """
                A new snapshot keeps the present state, so you can undo the rollback. All other snapshots stay. A disk that was attached \
                after the snapshot is detached, and stays in the pool.

                If the snapshot has memory, the machine is suspended afterwards. `ovm vm resume` then continues the guest.

                An hvm machine gets a new generation ID. Roll a domain controller back with --no-memory.

                  ovm snapshot rollback web01 before-update
                  ovm snapshot rollback web01 before-update --keep-as broken --expires 2d
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @OptionGroup var target: Target
        @Option(help: ArgumentHelp("The name of the snapshot of the present state (default: before-rollback-TIME).", valueName: "name"))
        var keepAs: String?
        @Option(help: ArgumentHelp("The time until the pool deletes that snapshot, such as 7d (default: never).", valueName: "time"))
        var expires: Lifetime?
        @Flag(help: "Restore only the disks and the vm.cfg. The guest then boots as after a power cut.")
        var noMemory = false

        func run() async throws {
            let request = RollbackRequest(keepAs: keepAs, lifetimeSeconds: expires?.seconds, memory: noMemory ? false : nil)
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let begun = try await client.call(SnapshotAPI.rollBackToSnapshot, target.machine, target.snapshot, body: request)
                guard !wait.noWait else { return try console.confirm(begun.task, "Task \(begun.task.id) is rolling the machine back.") }
                let task = try await client.finish(begun.task.id)
                try console.confirm(task, task.result)
            }
        }
    }

    struct Clone: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "clone", abstract: "Make a new virtual machine from a snapshot.",
            discussion: """
                The clone gets its own disks and new MAC addresses, but not the snapshot's memory. It has the host name and the static IP \
                address of the original, as with `ovm vm clone`.

                  ovm snapshot clone web01 before-update web01-old
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @OptionGroup var target: Target
        @Argument(help: "The name of the clone.") var name: String
        @OptionGroup var guest: GuestArguments
        @OptionGroup var place: VolumePlaceArguments
        @Flag(help: "Start the new virtual machine as soon as its disks are ready.")
        var start = false

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                var request = CloneMachineRequest(
                    name: name, repository: place.repository, start: start ? true : nil, group: place.group)
                request.snapshot = target.snapshot
                try guest.add(to: &request)
                let made = try await client.cloneMachine(target.machine, request)
                try await NewMachine(made: made, isStarting: start, isAwaited: !wait.noWait).show(client, console)
            }
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Change when a snapshot expires.",
            discussion: """
                  ovm snapshot set web01 before-update --expires 30d
                  ovm snapshot set web01 before-update --expires never
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var target: Target
        @Option(help: ArgumentHelp("The time from now until the pool deletes the snapshot, such as 7d, or never.", valueName: "time"))
        var expires: Lifetime

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let snapshot = try await client.call(
                    SnapshotAPI.changeSnapshot, target.machine, target.snapshot,
                    body: ChangeSnapshotRequest(lifetimeSeconds: expires.seconds))
                let fate = snapshot.expiresAt == nil ? "does not expire" : "expires at \(SnapshotText.expiry(of: snapshot))"
                try console.confirm(snapshot, "Snapshot \"\(snapshot.name)\" of \(snapshot.vm) \(fate).")
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete snapshots. The machine, its other snapshots and their clones do not change.",
            discussion: """
                  ovm snapshot delete web01 before-update
                  ovm snapshot delete web01 --all
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption
        @Argument(help: "The virtual machine's name.", completion: .machineNames) var machine: String
        @Argument(help: "The names of the snapshots.", completion: .snapshotNames) var snapshots: [String] = []
        @Flag(help: "Delete all snapshots of the virtual machine. On a terminal, the command asks first.")
        var all = false
        @Flag(help: "Do not ask for confirmation.") var yes = false
        @Flag(help: "Show the selected snapshots, and delete nothing.") var dryRun = false

        func validate() throws {
            guard all == snapshots.isEmpty else { throw ValidationError("Name the snapshots to delete, or add --all, but not both.") }
        }

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let listed: [SnapshotDocument] = try await client.readAll(SnapshotAPI.listSnapshots, query: ["vm": machine]).elements
                let known: [String] = listed.map(\.name)
                // A typing error is refused before anything is deleted.
                for name in snapshots where !known.contains(name) { _ = try await client.call(SnapshotAPI.showSnapshot, machine, name) }
                let names = known.filter { all || snapshots.contains($0) }
                if names.isEmpty, console.answers.isForPeople { try console.confirm(DoneDocument(), "\(machine) has no snapshots.") }
                guard !names.isEmpty else { return }
                let deed: BulkConfirmation = BulkConfirmation(verb: "delete", noun: "snapshot", mode: " of \(machine)")
                guard !dryRun else {
                    for snapshot in listed where names.contains(snapshot.name) { try console.confirm(snapshot, snapshot.name) }
                    throw deed.endOfDryRun(names)
                }
                if !yes { try deed.check(names, isAll: all) }
                for name in names {
                    let done = try await client.call(SnapshotAPI.deleteSnapshot, machine, name)
                    let note = try await client.settle(done, isAwaited: !wait.noWait)
                    let sentence = TaskText.sentence(
                        ofDeleted: "Snapshot \"\(name)\" of \(machine)", pending: wait.noWait ? done.task : nil)
                    try console.confirm(done, sentence + note)
                }
            }
        }
    }
}

extension TaskDocument {
    fileprivate var result: String { TextTable.printable(wholeCause ?? "Task \(id) is done.") }
}
