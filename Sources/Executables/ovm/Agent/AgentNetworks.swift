import AgentCore
import AgentPorts
import AgentRuntime
import HostNetworks
import Logging
import NetworkPorts
import Networks
import PoolModel
import SeedImages
import ServerEnvironment
import SimulatedHost
import XenAdapter

/// Connects the parts that give this server's guests their networks.
struct AgentNetworks: Sendable {
    let host: any NetworkPort
    let hypervisor: NetworkedHypervisor
    private let keeper: NetworkKeeper
    private let ports: PortWatch

    /// Nil for a witness.
    init?(
        _ configuration: AgentConfiguration, _ stored: borrowing StoredPool, in directory: DataDirectory,
        around machines: any HypervisorPort
    ) {
        guard configuration.hypervisor != .witness else { return nil }
        let (server, log) = (ServerID(configuration.server), Logger(label: "ovm.networks"))
        let seeds = configuration.hypervisor == .xen ? SeedFolder() : nil
        var paths: LinuxNetworks.Paths = LinuxNetworks.Paths()
        paths.tunnelKey = directory.tunnelKeyFile
        host =
            configuration.hypervisor == .xen
            ? LinuxNetworks(paths: paths, deviceModelUsers: DeviceModelUsers.numbers) : SimulatedNetworks(of: machines)
        keeper = NetworkKeeper(on: server, stored: stored.preview, host: host, log: log)
        ports = PortWatch(on: server, stored: stored.preview, host: host, seeds: seeds, log: log)
        hypervisor = NetworkedHypervisor(machines, keeper: keeper, host: host, seeds: seeds)
    }

    /// A demonstration on loopback must not change the network of its computer.
    static func addresses(_ configuration: AgentConfiguration, queryHost: String) -> any AddressPort {
        let isLoopback = queryHost.hasPrefix("127.") || ["::1", "localhost"].contains(queryHost)
        return isLoopback && configuration.hypervisor != .xen ? SimulatedAddresses() : LinuxNetworks()
    }

    /// Runs until the task is cancelled.
    func run(beside loop: AgentLoop) async {
        await withDiscardingTaskGroup { group in
            group.addTask { await keeper.run(in: loop) { loop.refreshFacts() } }
            group.addTask { await ports.run(in: loop) }
            await hypervisor.announceArrivals()
        }
    }
}
