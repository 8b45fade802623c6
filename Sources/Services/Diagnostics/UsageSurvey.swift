import AgentCore
package import AgentPorts
import PoolModel
import PoolStateMachine
package import ServerEnvironment
package import UsageRecords
import VMConfigFile

/// Collects the parts of a measurement that the hypervisor's domains do not have.
package struct UsageSurvey: Sendable {
    private let pool: any PoolGateway
    private let domain0: (any Domain0Port)?
    private let jobs: @Sendable () -> [CopyTraffic]

    package init(pool: any PoolGateway, domain0: (any Domain0Port)?, jobs: @escaping @Sendable () -> [CopyTraffic]) {
        self.pool = pool
        self.domain0 = domain0
        self.jobs = jobs
    }

    package func surroundings(of domains: [DomainUsage]) async -> UsageSurroundings {
        var found: UsageSurroundings = UsageSurroundings()
        found.domain0 = await domain0?.domain0Usage()
        guard case .value(let whole, _) = await pool.read(.stale, { state, _ in state }) else { return found }
        let state: PoolView = PoolView(whole, seenBy: .everything)
        for traffic in jobs() {
            guard let repository: Repository = state.repositories.first(where: { $0.place.identity == traffic.repository }) else {
                continue
            }
            found.jobs[JobInRepository(job: traffic.job, repository: repository.id)] = traffic.readBytes + traffic.writtenBytes
        }
        for domain in domains {
            guard let machine: VirtualMachine = state.machine(domain.ownership.machine) else { continue }
            found.repositories[machine.id] = Self.repositories(of: domain.disks.map(\.name), machine, state)
        }
        return found
    }

    private static func repositories(of disks: [String], _ machine: VirtualMachine, _ state: PoolView) -> [String: RepositoryID] {
        let places: Set<RepositoryID?> = Set(machine.requirements.disks.map { state.volume(atPathOnServers: $0.path)?.repository })
        var found: [String: RepositoryID] = [:]
        // Most machines have all disks in one place, and their vm.cfg need not be read every 15 seconds.
        if places.count == 1, let only = places.first {
            for name in disks { found[name] = only }
            return found
        }
        for disk in machine.configuredDisks ?? [] {
            found[disk.virtualDevice] = disk.hostPath.flatMap { state.volume(atPathOnServers: $0)?.repository }
        }
        return found
    }
}

extension VirtualMachine {
    /// Nil if its vm.cfg cannot be read.
    var configuredDisks: [DiskConfiguration]? {
        do { return try DomainConfigurationText.parse(configuration, file: "vm.cfg").settings.disks } catch { return nil }
    }
}
