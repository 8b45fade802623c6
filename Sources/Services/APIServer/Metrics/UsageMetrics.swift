import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine

/// The metrics of the resources that virtual machines use on this server. The names come from the pool's state, and never from a domain.
enum UsageMetrics {
    /// - Parameter usage: the values of all pools' domains on this server; nil if the hypervisor did not answer in time.
    static func tables(of usage: [DomainUsage]?, _ state: PoolView) -> [MetricTable] {
        var tables = machineFamilies.map { MetricTable($0.family) }
        var (disks, interfaces) = (diskFamilies.map { MetricTable($0.family) }, interfaceFamilies.map { MetricTable($0.family) })
        var devices = 0
        for (owner, usage) in machines(usage ?? [], state).prefix(APILimits.machinesOfMetrics) {
            let machine: [MetricLabel] = Self.labels(of: owner, state)
            for (position, family) in machineFamilies.enumerated() { tables[position].add(family.value(usage), machine) }
            // A repeated name would create the same series twice, and the monitoring system would reject the whole answer.
            var names: Set<String> = []
            for disk in usage.disks where devices < APILimits.devicesOfMetrics && names.insert(disk.name).inserted {
                devices += 1
                let labels = machine + [MetricLabel("disk", disk.name)]
                for (position, family) in diskFamilies.enumerated() { disks[position].add(family.value(disk), labels) }
            }
            names = []
            for interface in usage.interfaces where devices < APILimits.devicesOfMetrics && names.insert(interface.name).inserted {
                devices += 1
                let labels = machine + [MetricLabel("interface", interface.name)]
                for (position, family) in interfaceFamilies.enumerated() { interfaces[position].add(family.value(interface), labels) }
            }
        }
        return [MetricTable(isKnown, usage == nil ? 0 : 1)] + tables + disks + interfaces
    }

    /// Prometheus takes a missing label for an empty one, so a machine without a group has none.
    static func labels(of machine: VirtualMachine, _ state: PoolView) -> [MetricLabel] {
        let name: MetricLabel = MetricLabel("machine", machine.name.text)
        return state.groupName(of: machine).map { [name, MetricLabel("group", $0.text)] } ?? [name]
    }

    /// Returns the domains of this pool's machines, sorted by the names of the machines. Only the newest domain of a machine counts, because a
    /// series has one value.
    private static func machines(_ usage: [DomainUsage], _ state: PoolView) -> [(VirtualMachine, DomainUsage)] {
        var newest: [VirtualMachineID: DomainUsage] = [:]
        for domain in usage where domain.ownership.pool == state.pool?.pool {
            let former = newest[domain.ownership.machine]
            let isOlder = former.map { ($0.ownership.epoch.number, $0.domain) > (domain.ownership.epoch.number, domain.domain) } ?? false
            if !isOlder { newest[domain.ownership.machine] = domain }
        }
        return newest.compactMap { machine, usage in state.machine(machine).map { ($0, usage) } }.sorted { $0.0.name < $1.0.name }
    }

    // MARK: Names

    private static let isKnown = MetricFamily(
        "ovm_hypervisor_usage_known", .gauge, "1 if this server's hypervisor reported the resources in use, otherwise 0")

    private typealias Family<Usage> = (family: MetricFamily, value: @Sendable (Usage) -> Double?)

    private static let machineFamilies: [Family<DomainUsage>] = [
        (
            MetricFamily(
                "ovm_machine_cpu_seconds_total", .counter,
                "CPU time of all virtual CPUs of a virtual machine on this server, since its domain was created"),
            { $0.processorTime.metricSeconds }
        ),
        (
            MetricFamily("ovm_machine_memory_held_bytes", .gauge, "Memory that a virtual machine on this server has now"),
            { Double($0.memory) }
        ),
        (
            MetricFamily(
                "ovm_machine_cpu_wait_seconds_total", .counter,
                "Estimated time in which the virtual CPUs of a guest on this server had work and did not run"),
            { $0.waitTime?.metricSeconds }
        ),
        (
            MetricFamily("ovm_machine_guest_memory_bytes", .gauge, "Memory that a guest on this server has, by its own report"),
            { $0.guestMemory.map { Double($0.total) } }
        ),
        (
            MetricFamily("ovm_machine_guest_memory_used_bytes", .gauge, "Memory that a guest on this server uses, by its own report"),
            { $0.guestMemory.map { Double($0.used) } }
        ),
    ]

    private static let diskFamilies: [Family<DiskUsage>] = [
        (
            MetricFamily("ovm_machine_disk_read_bytes_total", .counter, "Bytes that a guest on this server has read from a disk"),
            { $0.readBytes.map { Double($0) } }
        ),
        (
            MetricFamily("ovm_machine_disk_written_bytes_total", .counter, "Bytes that a guest on this server has written to a disk"),
            { $0.writtenBytes.map { Double($0) } }
        ),
        (
            MetricFamily("ovm_machine_disk_read_requests_total", .counter, "Read requests of a guest on this server to a disk"),
            { $0.reads.map { Double($0) } }
        ),
        (
            MetricFamily("ovm_machine_disk_write_requests_total", .counter, "Write requests of a guest on this server to a disk"),
            { $0.writes.map { Double($0) } }
        ),
        (
            MetricFamily(
                "ovm_machine_disk_timed_requests_total", .counter, "Finished requests to a disk whose time this server has measured"),
            { $0.timing.map { Double($0.requests) } }
        ),
        (
            MetricFamily("ovm_machine_disk_wait_seconds_total", .counter, "Sum of the times of the timed requests to a disk"),
            { $0.timing.map { Double($0.milliseconds) / 1_000 } }
        ),
    ]

    private static let interfaceFamilies: [Family<InterfaceUsage>] = [
        (
            MetricFamily(
                "ovm_machine_network_received_bytes_total", .counter,
                "Bytes that a guest on this server has received; its interfaces are numbered as in its vm.cfg, from 0"),
            { $0.receivedBytes.map { Double($0) } }
        ),
        (
            MetricFamily("ovm_machine_network_sent_bytes_total", .counter, "Bytes that a guest on this server has sent"),
            { $0.sentBytes.map { Double($0) } }
        ),
        (
            MetricFamily("ovm_machine_network_received_packets_total", .counter, "Packets that a guest on this server has received"),
            { $0.receivedPackets.map { Double($0) } }
        ),
        (
            MetricFamily("ovm_machine_network_sent_packets_total", .counter, "Packets that a guest on this server has sent"),
            { $0.sentPackets.map { Double($0) } }
        ),
        (
            MetricFamily("ovm_machine_network_dropped_packets_total", .counter, "Packets from or to a guest that this server has dropped"),
            { $0.droppedPackets.map { Double($0) } }
        ),
    ]
}

extension MetricTable {
    /// Adds a value, if it is known.
    fileprivate mutating func add(_ value: Double?, _ labels: [MetricLabel]) {
        if let value { rows.append(Row(labels, .number(value))) }
    }
}
