import ArgumentParser
import ServerEnvironment
import SimulatedHost
import UnixSignals

/// `ovm simulated-host`
struct SimulatedHostCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "simulated-host",
        abstract: "Run a simulated Xen host.",
        discussion: """
            This process takes the place of Xen for one agent. Set up that agent with `ovm pool bootstrap --hypervisor simulated` or `ovm \
            pool join --hypervisor simulated`. The agent and this process must use the same data directory.

            Stopping this process is like a power failure: all virtual machines stop. Starting the process again is like booting the host.

            To set the host's capacity, edit simulated.json in the data directory.

              ovm simulated-host --data /var/lib/ovm
            """)

    @Option(help: "The data directory of the agent.", completion: .directory)
    var data: String

    func run() async throws {
        ProcessSettings.disableCoreDumps()
        let server = SimulatedHostServer(folder: SimulatedHostFolder(DataDirectory(data).path))
        let signals = await UnixSignalsSequence(trapping: .sigterm, .sigint)
        do {
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await server.run() }
                group.addTask { for await _ in signals { return } }
                // A signal or an error of the server ends both tasks.
                _ = try await group.next()
                group.cancelAll()
            }
        } catch {
            throw Refusal.exit(with: error)
        }
    }
}
