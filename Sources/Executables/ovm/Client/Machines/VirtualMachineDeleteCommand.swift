import APIClient
import APIDocuments
import ArgumentParser

/// `ovm vm delete`
struct VirtualMachineDeleteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete", abstract: "Delete virtual machines that are not running.",
        discussion: """
            By default, the disks are kept. With --disks, the disks that were made or adopted with the virtual machine are deleted \
            too. A disk is always kept if it was only attached, or if another virtual machine or a template uses it. \
            A virtual machine with snapshots needs --disks, which deletes its snapshots too.

            You must confirm or add --yes, unless you name one virtual machine without a pattern or a condition such as --tag.

              ovm vm delete web01
              ovm vm delete web01 --disks
              ovm vm delete 'test-*' --dry-run
              ovm vm delete 'test-*' --disks --yes
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var selection: MachineSelectionArguments
    @Flag(name: .customLong("disks"), help: "Also delete the disks that were made with the virtual machine.")
    var withDisks = false

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            guard let name = selection.single() else { return try await deleteMany(client, console) }
            let machine = ReportCollector.takesResults ? try await client.machine(name) : nil
            func confirm(_ done: DoneDocument, _ sentence: String) throws {
                if let machine { try console.confirm(machine, sentence) } else { try console.confirm(done, sentence) }
            }
            guard !withDisks else {
                let (done, fates) = try await client.deleteMachineWithDisks(name)
                let sentence = PoolClient.sentence(ofDeleted: name, disks: fates) + (try await client.settle(done))
                return try confirm(done, TextTable.printable(sentence))
            }
            let disks = try await client.ownDisks(of: name)
            let done = try await client.deleteMachine(name)
            let rest = disks.isEmpty ? "" : " Its disks still exist. To delete them, run `ovm disk delete \(disks.joined(separator: " "))`."
            try confirm(done, "\(name) was deleted.\(rest)")
        }
    }

    private func deleteMany(_ client: PoolClient, _ console: Console) async throws {
        let deed = BulkConfirmation(verb: "delete", mode: withDisks ? " with their disks" : "", requiredFrom: 1)
        let names = try await selection.confirmed(client, console, deed)
        let line = { (machine: MachineDocument) in TextTable.printable("\(machine.name) was deleted.") + "\n" }
        try await MachineBulk.show(names, console, line: line) { name throws(ClientError) in
            // The virtual machine is read first, because after the deletion there is nothing left to print.
            let machine = try await client.machine(name)
            guard withDisks else {
                try await client.deleteMachine(name)
                return machine
            }
            let (done, fates) = try await client.deleteMachineWithDisks(name)
            if let task = done.task {
                let ended = try await client.follow(task, isOneOfMany: true)
                guard ended.status == "done" else { throw .taskFailed(cause: TaskText.sentence(ofUnsuccessful: ended)) }
            }
            if !fates.isEmpty { Console.note(TextTable.printable(PoolClient.sentence(ofDeleted: name, disks: fates)) + "\n") }
            return machine
        }
    }
}
