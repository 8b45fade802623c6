import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine

/// The metrics of Domain-0 and of the repositories. They are the averages of the last minute on this server.
enum RecentUsageMetrics {
    static func tables(of usage: RecentUsageDocument, _ state: PoolView) -> [MetricTable] {
        var latencies: MetricTable = MetricTable(latency)
        var ofMachines: MetricTable = MetricTable(machineTraffic)
        var ofJobs: MetricTable = MetricTable(jobTraffic)
        for repository in usage.repositories {
            let label: MetricLabel = MetricLabel("repository", repository.name)
            if let time: Double = repository.latencyMs { latencies.rows.append(MetricTable.Row([label], .number(time / 1_000))) }
            for user in repository.users where user.kind == "machine" && ofMachines.rows.count < APILimits.devicesOfMetrics {
                guard let machine: VirtualMachine = user.id.flatMap({ state.machine(VirtualMachineID($0)) }) else { continue }
                ofMachines.rows.append(MetricTable.Row([label] + UsageMetrics.labels(of: machine, state), .number(user.traffic)))
            }
            for kind in [RepositoryUserDocument.Kind.backup.rawValue, RepositoryUserDocument.Kind.copy.rawValue] {
                let traffic: Double = repository.users.filter { $0.kind == kind }.reduce(0) { $0 + $1.traffic }
                ofJobs.rows.append(MetricTable.Row([label, MetricLabel("kind", kind)], .number(traffic)))
            }
        }
        let server: RecentServerDocument? = usage.servers.first
        return [
            MetricTable(domain0Processors, server?.domain0Processors), MetricTable(domain0Memory, server?.domain0Memory), latencies,
            ofMachines, ofJobs,
        ]
    }

    private static let domain0Processors: MetricFamily = MetricFamily(
        "ovm_hypervisor_domain0_cpu_ratio", .gauge, "Used part of the CPUs of this server's Domain-0 in the last minute, from 0 to 1")
    private static let domain0Memory: MetricFamily = MetricFamily(
        "ovm_hypervisor_domain0_memory_ratio", .gauge, "Used part of the memory of this server's Domain-0 in the last minute, from 0 to 1")
    private static let latency: MetricFamily = MetricFamily(
        "ovm_repository_latency_seconds", .gauge, "Average time of the requests of this server's guests to a repository in the last minute")
    private static let machineTraffic: MetricFamily = MetricFamily(
        "ovm_repository_machine_bytes_per_second", .gauge, "Traffic of a guest on this server in a repository in the last minute")
    private static let jobTraffic: MetricFamily = MetricFamily(
        "ovm_repository_job_bytes_per_second", .gauge, "Traffic of this server's backups or copies in a repository in the last minute")
}
