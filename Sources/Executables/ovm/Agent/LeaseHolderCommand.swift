import AgentPorts
import ArgumentParser
import Glibc
import LeaseDevices
import Logging
import PoolModel
import ServerEnvironment
import SimulatedHost
import SystemBasics
import UnixSignals
import XenAdapter

/// `ovm lease-holder`, which systemd starts.
struct LeaseHolderCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lease-holder",
        abstract: "Hold this server's lease, and freeze its protected machines when the lease ends.",
        discussion: """
            The unit ovm-lease-holder.service runs this command. It renews the lease on the shared storage, also while the agent is down. \
            While protected machines run here, it sets Xen's watchdog.

            Do not stop the lease holder while protected machines run here. The watchdog resets the server at the end of the lease, unless \
            a new lease holder has started. To restart it, run:

              systemctl kill ovm-lease-holder

            On a server without systemd, start it before the agent:

              ovm lease-holder --data /var/lib/ovm
            """, shouldDisplay: false)

    @Option(help: "The data directory of the agent.", completion: .directory)
    var data = DataDirectory.standardPath

    func run() async throws {
        ProcessSettings.disableCoreDumps()
        LoggingSystem.bootstrap { AgentLogHandler(label: $0, level: .info) }
        let (directory, inbox) = (DataDirectory(data), HolderProcess.Inbox())
        let signals = await UnixSignalsSequence(trapping: .sigterm, .sigint)
        let outcome = CallOutcome<(any Error)?>()
        let isStarted = SystemThread.start(name: "ovm.lease", stackBytes: 1 << 20) {
            do {
                try Self.hold(directory, inbox)
                outcome.finish(.success(nil))
            } catch {
                outcome.finish(.success(error))
            }
        }
        guard isStarted else { throw ExitCode.failure }
        let failure = try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { for await _ in signals { inbox.stop() } }
            defer { group.cancelAll() }
            return try await outcome.wait().get()
        }
        if let failure = failure as? HolderStartFailure {
            Logger(label: "lease-holder").error("\(failure.message)")
            throw ExitCode.failure
        }
        if let failure { throw Refusal.exit(with: failure) }
    }

    private static func hold(_ directory: DataDirectory, _ inbox: HolderProcess.Inbox) throws {
        let logger = Logger(label: "lease-holder")
        var configuration: AgentConfiguration?
        do { configuration = try AgentConfiguration(directory) } catch {
            // A broken disk must not keep a new holder from taking over.
            guard SystemFile.exists("/proc/xen") else { throw error }
            logger.warning("The lease holder cannot read \(directory.configurationFile), and uses the standard ports.")
        }
        let hypervisor = configuration?.hypervisor ?? .xen
        guard [.xen, .simulated].contains(hypervisor) else {
            ServiceManager.reportReady()
            logger.notice("This computer runs no virtual machines, so it needs no lease holder.")
            Glibc.exit(3)
        }
        let server = try server(configuration, directory, logger)
        let process = try HolderProcess(
            host: server.host, slots: server.slots, folder: HolderFolder(directory, hypervisor: hypervisor), boot: server.boot,
            inbox: inbox, log: { logger.notice("\($0)") })
        ServiceManager.reportReady()
        process.run()
        // The last lines of the log are on their way.
        usleep(20_000)
    }

    private static func server(
        _ configuration: AgentConfiguration?, _ directory: DataDirectory, _ logger: Logger
    ) throws -> (host: any HolderHost, slots: SlotDevice, boot: UniqueIdentifier) {
        if configuration?.hypervisor == .simulated {
            let folder = SimulatedHostFolder(directory.path)
            let host = try SimulatedHolderHost(folder: folder) { _exit(0) }
            return (host, SlotDevice(secret: { directory.slotSecret }, isReachable: { folder.reachesStorage }), host.boot)
        }
        if !HolderProcess.takePriority() { logger.warning("The lease holder has no locked memory or no real-time priority.") }
        let ports = [configuration?.peerAddress, configuration?.apiAddress].compactMap {
            $0?.split(separator: ":").last.flatMap { Int($0) }
        }
        let host = XenHolderHost(openPorts: [22, 4443, 8899] + ports)
        if let obstacle = host.obstacle {
            logger.error("This server cannot run protected machines. \(obstacle) Then run `systemctl kill ovm-lease-holder`.")
        }
        return (host, SlotDevice(secret: { directory.slotSecret }), try BootIdentifier.read())
    }
}
