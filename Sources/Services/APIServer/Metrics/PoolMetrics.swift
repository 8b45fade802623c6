import AgentPorts
import APIDocuments
import Placement
import PoolModel
import PoolStateMachine
import PoolViews

/// The metrics of the pool's state. Servers that have applied the same log show the same values.
enum PoolMetrics {
    static func tables(of state: PoolView) -> [MetricTable] {
        state.isComplete
            ? pool(state) + servers(state) + repositories(state) + AlertHandlers.metrics(of: state) + BackupHandlers.metrics(of: state)
                + machines(state) : machines(state)
    }

    private static func pool(_ state: PoolView) -> [MetricTable] {
        var tasks = MetricTable(tasksByState)
        for word in PoolTaskState.allCases { tasks.add(state.tasks.count { $0.state == word }, MetricLabel("state", word.rawValue)) }
        return [
            MetricTable(time, Double(state.poolTime.milliseconds) / 1_000), MetricTable(eventsKept, state.eventCount),
            MetricTable(eventsDropped, state.eventsDroppedUpTo.number), MetricTable(rules, state.rules.count), tasks,
            MetricTable(availability, state.obstacleToProtection == nil && state.obstacleToFencing == nil ? 1 : 0),
        ]
    }

    private static func servers(_ state: PoolView) -> [MetricTable] {
        var tables = serverFamilies.map { MetricTable($0.family) }
        for server in state.activeServers.sorted(by: { $0.name < $1.name }) {
            for (position, family) in serverFamilies.enumerated() {
                tables[position].add(family.value(server, state), MetricLabel("server", server.name.text))
            }
        }
        return tables
    }

    /// A repository that no server sees has no figures. Zeros would look like a full one.
    private static func repositories(_ state: PoolView) -> [MetricTable] {
        var capacity = MetricTable(repositoryCapacity)
        var free = MetricTable(repositoryFree)
        var seen = MetricTable(repositoryServers)
        for repository in state.repositories where repository.job == nil {
            let name = MetricLabel("repository", repository.name.text)
            seen.add(state.servers(seeing: repository).count, name)
            guard let space = state.space(of: repository), space.isMeasured else { continue }
            capacity.add(bytes(space.capacity), name)
            free.add(bytes(space.free), name)
        }
        return [capacity, free, seen]
    }

    private static func machines(_ state: PoolView) -> [MetricTable] {
        let machines = state.machinesInOrder
        var counts = MetricTable(byStatus)
        for status in MachineStatus.allCases {
            counts.add(machines.count { $0.status == status }, MetricLabel("status", status.rawValue))
        }
        // A machine in Error counts too if its automatic start has failed.
        let awaited = MetricTable(awaitedStarts, machines.count { $0.awaitedStart != nil })
        var statuses = MetricTable(machineStatus)
        var memory = MetricTable(machineMemory)
        var processors = MetricTable(machineProcessors)
        for machine in machines.prefix(APILimits.machinesOfMetrics) {
            let name = MetricLabel("machine", machine.name.text)
            let server = MetricLabel("server", machine.placement.map { state.name(of: $0.server) } ?? "")
            statuses.add(1, name, server, MetricLabel("status", machine.status.rawValue))
            memory.add(bytes(machine.requirements.memory), name)
            processors.add(machine.requirements.virtualCPUs, name)
        }
        let exposed = machines.count { $0.placement != nil && (!$0.isProtected || state.awaitsSpare($0)) }
        return [counts, awaited, MetricTable(unprotected, exposed)] + [
            MetricTable(unlisted, max(0, machines.count - APILimits.machinesOfMetrics)), statuses, memory, processors,
        ]
    }

    private static func bytes(_ memory: Mebibytes) -> Int { memory.count * 1_048_576 }

    // MARK: Names

    private static let time = MetricFamily(
        "ovm_pool_time_timestamp_seconds", .gauge, "The time of the pool's newest log entry, in seconds since 1970")
    private static let eventsKept = MetricFamily("ovm_pool_events", .gauge, "Stored events")
    private static let eventsDropped = MetricFamily(
        "ovm_pool_events_dropped_through_index", .gauge, "The last log index whose events are no longer stored")
    private static let rules = MetricFamily("ovm_pool_rules", .gauge, "Rules between virtual machines")
    private static let tasksByState = MetricFamily("ovm_pool_tasks", .gauge, "Stored tasks, by state")
    private static let byStatus = MetricFamily("ovm_machines", .gauge, "Virtual machines, by status")
    private static let awaitedStarts = MetricFamily(
        "ovm_machines_awaiting_start", .gauge, "Virtual machines that should run again after their server was off, but do not run yet")
    private static let unprotected = MetricFamily(
        "ovm_machines_unprotected", .gauge, "Virtual machines on a server that would not start elsewhere if that server failed")
    private static let availability = MetricFamily(
        "ovm_pool_high_availability", .gauge, "1 if high availability is on and the pool meets its conditions, otherwise 0")
    private static let unlisted = MetricFamily(
        "ovm_machines_unlisted", .gauge, "Virtual machines without their own metrics, because there are too many")
    private static let machineStatus = MetricFamily(
        "ovm_machine_status", .gauge, "1 for the current status of a virtual machine, with its server")
    private static let machineMemory = MetricFamily("ovm_machine_memory_bytes", .gauge, "Memory that a virtual machine needs")
    private static let machineProcessors = MetricFamily("ovm_machine_virtual_cpus", .gauge, "Virtual CPUs that a virtual machine needs")

    private static let repositoryCapacity = MetricFamily("ovm_repository_capacity_bytes", .gauge, "Space of a repository")
    private static let repositoryFree = MetricFamily(
        "ovm_repository_free_bytes", .gauge, "Free space of a repository, rounded down to a 128th of its capacity")
    private static let repositoryServers = MetricFamily("ovm_repository_servers", .gauge, "Servers that see a repository")

    private typealias ServerFamily = (family: MetricFamily, value: @Sendable (Server, PoolView) -> Int)

    private static let serverFamilies: [ServerFamily] = [
        (
            MetricFamily("ovm_server_reachable", .gauge, "1 if the agent of a server is reachable, otherwise 0"),
            { server, _ in server.isSessionOpen && server.isReachable ? 1 : 0 }
        ),
        (
            MetricFamily("ovm_server_session_open", .gauge, "1 if the agent of a server has an open session, otherwise 0"),
            { server, _ in server.isSessionOpen ? 1 : 0 }
        ),
        (
            MetricFamily("ovm_server_maintenance", .gauge, "1 if a server is in maintenance and accepts no starts, otherwise 0"),
            { server, _ in server.isInMaintenance ? 1 : 0 }
        ),
        (
            MetricFamily("ovm_server_fenced", .gauge, "1 if a server was fenced and has not returned, otherwise 0"),
            { server, _ in server.lease.fence == nil ? 0 : 1 }
        ),
        (
            MetricFamily("ovm_server_freezes_total", .counter, "How often a server has frozen its protected machines since its boot"),
            { server, _ in Int(clamping: server.lease.holder.freezeCount) }
        ),
        (
            MetricFamily("ovm_server_lease_renewals", .gauge, "The ways in which a server renews its lease: 0 to 2"),
            { server, _ in [.both: 2, .master: 1, .storage: 1][server.lease.renewal ?? LeaseRenewal.none] ?? 0 }
        ),
        (
            MetricFamily("ovm_server_machines_protected", .gauge, "Protected virtual machines on a server"),
            { server, state in state.countProtected(on: server.id) }
        ),
        (
            MetricFamily("ovm_server_machines", .gauge, "Virtual machines with reserved resources on a server"),
            { server, state in state.reservations(on: server.id).machines }
        ),
        (
            MetricFamily("ovm_server_memory_capacity_bytes", .gauge, "Memory that a server has for virtual machines"),
            { server, state in ResourcesDocument(capacityOf: server, overcommitRatio: state.overcommitRatio).memoryMiB * 1_048_576 }
        ),
        (
            MetricFamily("ovm_server_memory_reserved_bytes", .gauge, "Memory that is reserved for virtual machines on a server"),
            { server, state in bytes(state.reservations(on: server.id).memory) }
        ),
        (
            MetricFamily("ovm_server_memory_free_bytes", .gauge, "Free memory for virtual machines on a server"),
            { server, state in ResourcesDocument(freeOn: server, state).memoryMiB * 1_048_576 }
        ),
        (
            MetricFamily("ovm_server_cpus", .gauge, "Physical CPUs of a server"), { server, _ in server.facts?.processors ?? 0 }
        ),
        (
            MetricFamily("ovm_server_virtual_cpus_capacity", .gauge, "Virtual CPUs that a server may give to virtual machines"),
            { server, state in ResourcesDocument(capacityOf: server, overcommitRatio: state.overcommitRatio).virtualCPUs }
        ),
        (
            MetricFamily("ovm_server_virtual_cpus_reserved", .gauge, "Virtual CPUs that are reserved for virtual machines on a server"),
            { server, state in state.reservations(on: server.id).virtualCPUs }
        ),
    ]
}
