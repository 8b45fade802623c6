import APIClient
import APIDocuments
import ArgumentParser

/// `ovm vm diagnose`
struct VirtualMachineDiagnoseCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "diagnose", abstract: "Show why a virtual machine is slow.",
        discussion: """
            The command names the bottleneck of the last minute, with its evidence and a remedy. It looks at the CPUs, the memory, the \
            disks and the network of the virtual machine. It also looks at its server, and at the other users of its repositories. \
            Each part that the pool could not measure is named.

              ovm vm diagnose web01
              ovm vm diagnose web01 -o json
            """)

    @OptionGroup var options: ClientOptions
    @Argument(help: "The virtual machine's name.", completion: .machineNames) var name: String

    func run() async throws {
        try await ClientSession.run(options) { client, console in
            let diagnosis: DiagnosisDocument = try await client.call(DiagnosisAPI.diagnoseMachine, name)
            try console.show(diagnosis) { RecentUsageText.text(of: diagnosis) }
        }
    }
}
