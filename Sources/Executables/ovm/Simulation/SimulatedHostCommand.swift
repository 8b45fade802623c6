import ArgumentParser
import Glibc
import PoolSetup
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

            The host has a watchdog for `ovm lease-holder`. After a reset or a reboot, all virtual machines are gone. The host kills the \
            agent and the lease holder that have the same --data, and boots again. To take the shared storage away from these two, create \
            the file storage-cut in the data directory.

            To set the host's capacity, edit simulated.json in the data directory.

              ovm simulated-host --data /var/lib/ovm
            """, shouldDisplay: false)

    @Option(help: "The data directory of the agent.", completion: .directory)
    var data: String

    @Flag(help: "Start the lease holder and the agent again after a reset or a reboot.")
    var services = false

    func run() async throws {
        ProcessSettings.disableCoreDumps()
        let signals = await UnixSignalsSequence(trapping: .sigterm, .sigint)
        do {
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await serve() }
                group.addTask { for await _ in signals { return } }
                // A signal or an error of the server ends both tasks.
                _ = try await group.next()
                group.cancelAll()
            }
        } catch {
            throw Refusal.exit(with: error)
        }
    }

    private func serve() async throws {
        let directory = DataDirectory(data)
        let programs = SimulatedServices(directory: directory, executable: try PoolDemoCommand.ownPath())
        // Nobody waits for the services, so they must leave no zombies.
        signal(SIGCHLD, SIG_IGN)
        while try await SimulatedHostServer(folder: SimulatedHostFolder(directory.path)).run() {
            await programs.kill()
            guard services, !Task.isCancelled else { continue }
            // Both wait for the host's socket.
            try programs.startHolder()
            try programs.startAgent()
        }
    }
}
