import APIClient
import APIDocuments
import ArgumentParser
import PoolModel

/// `ovm vm suspend`
struct VirtualMachineSuspendCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "suspend", abstract: "Suspend virtual machines. Their memory is saved to disk.",
        discussion: """
            The memory is saved to shared storage if there is enough space. Otherwise it is saved to the server's local disk, and the \
            command prints a warning. A virtual machine that was saved to a local disk can resume only on the same server.

            To let suspended virtual machines run again, use `ovm vm resume`.

              ovm vm suspend web01
              ovm vm suspend 'batch-*' --no-wait
              ovm vm show web01    # before a suspend: shows where the memory would go
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @OptionGroup var selection: MachineSelectionArguments

    func run() async throws {
        try await MachineOperationRun(options, reason, wait, selection, verb: "suspend", word: "suspending").run {
            client, name throws(ClientError) in
            try await client.suspendMachine(name)
        }
    }
}

/// `ovm vm resume`
struct VirtualMachineResumeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume", abstract: "Resume suspended virtual machines.",
        discussion: """
              ovm vm resume web01
              ovm vm resume --tag team=night
              ovm vm stop web01 --force    # instead of a resume: discard the saved memory

            If the server fails during the resume, the saved memory is lost. The virtual machine then boots normally at its next start.
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @OptionGroup var selection: MachineSelectionArguments

    func run() async throws {
        try await MachineOperationRun(options, reason, wait, selection, verb: "resume", word: "resuming", towards: .running).run {
            client, name throws(ClientError) in
            try await client.resumeMachine(name)
        }
    }
}
