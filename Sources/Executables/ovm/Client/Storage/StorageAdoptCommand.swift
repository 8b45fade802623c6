import APIClient
import APIDocuments
import ArgumentParser

/// `ovm storage adopt`
struct StorageAdoptCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "adopt", abstract: "Take over the content of an Oracle VM 2.x repository.",
        discussion: """
            First add the repository: `ovm storage add /OVS`. Its virtual machines must be off in Oracle VM.

            The virtual machines in running_pool and publish_pool become virtual machines of the pool. seed_pool becomes templates, \
            iso_pool becomes CD images, and sharedDisk becomes disks. The files stay where they are.
            The virtual machines keep their UUIDs and MAC addresses. They are off until you start them. A second run adopts only what is \
            new.

              ovm storage adopt OVS --dry-run
              ovm storage adopt OVS
              ovm storage adopt OVS --group shop
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @Argument(help: "The repository's name.", completion: .repositoryNames) var name: String
    @Flag(help: "Only show what would be adopted, and what would be left out.")
    var dryRun = false
    @Option(
        help: ArgumentHelp("The group that shares the new objects (default: your group, if you have only one).", valueName: "group"),
        completion: .groupNames)
    var group: String?

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let request = AdoptRepositoryRequest(dryRun: dryRun ? true : nil, group: group)
            var adoption = try await client.adoptRepository(name, request)
            while !dryRun, adoption.remaining > 0 {
                let before = adoption.remaining
                adoption.update(with: try await client.adoptRepository(name, request))
                // Otherwise a pool that refuses everything would be asked for ever.
                guard adoption.remaining < before else { break }
            }
            let failed = wait.noWait ? 0 : try await failures(of: adoption.objects.compactMap(\.task), client)
            try console.show(adoption) { AdoptionText.text(of: adoption, in: name, isTrial: dryRun) }
            guard failed == 0 else {
                Console.complain("Some adopted files cannot be used yet (number of failed tasks: \(failed)). `ovm task ls` shows why.")
                throw ExitCode(1)
            }
        }
    }

    /// Waits until the servers have looked at the files.
    private func failures(of tasks: [UInt64], _ client: PoolClient) async throws -> Int {
        guard !tasks.isEmpty else { return 0 }
        return try await Interruption.explained(by: TaskText.farewell(to: tasks)) {
            var failures = 0
            for task in tasks {
                let ended = try await client.follow(task, isOneOfMany: true)
                if ended.status != "done" { failures += 1 }
            }
            return failures
        }
    }
}
