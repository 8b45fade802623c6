import AgentPorts
import Glibc
import PoolModel
import ServerEnvironment
import SimulatedHost

/// The reboot of a simulated host. The file `reboot-required` in the data directory stands for installed updates.
/// The file `updates` there lists the waiting ones, each with its name, its new version and its installed version.
struct SimulatedPower: PowerPort {
    let host: SimulatedHypervisor
    let directory: DataDirectory
    let system = SystemPower()

    private var mark: String { "\(directory.path)/reboot-required" }

    func rebootReasons() async -> [RebootReason] { SystemFile.exists(mark) ? [.packages] : [] }

    func update(_ order: UpdateOrder) async -> UpdateOutcome? {
        // The service of the package has real packages, also with a simulated Xen.
        if ServiceManager.isPresent, directory.path == "/var/lib/ovm" { return await system.update(order) }
        let waiting = "\(directory.path)/updates"
        guard case .install = order else { return PackageManager.list(from: SystemFile.text(waiting) ?? "") }
        rename(waiting, mark)
        return .installed
    }

    func reboot() async -> String? {
        do { try await host.reboot() } catch { return error.message }
        unlink(mark)
        // The host waits for the end of the agent, as systemd does.
        kill(getpid(), SIGUSR1)
        return nil
    }
}
