import AgentCore
package import AgentPorts
import CXenLight
import PoolModel
import ServerEnvironment
import Synchronization

extension XenHypervisor {
    /// The timeout for reading resource usage. Prometheus allows a server 10 s for everything.
    private static let usageTimeout = Duration.seconds(2)

    package func usage() async throws(HypervisorError) -> [DomainUsage] {
        try await look("read the resource usage of domains", on: usageLookers, timeout: Self.usageTimeout) { context throws(XenFailure) in
            try self.usage(context)
        }
    }

    private func usage(_ context: XenContext) throws(XenFailure) -> [DomainUsage] {
        let store = try XenStore(library)
        var found: [(domain: UInt32, ownership: DomainOwnership, nanoseconds: UInt64, kibibytes: UInt64, processors: UInt32)] = []
        try forEachDomain(context) { info in
            guard info.domid != 0, let ownership = ownership(of: info.domid, Self.uuid(of: info), store) else { return }
            let processors: UInt32 = info.vcpu_online > 1 ? info.vcpu_max_id &+ 1 : 0
            found.append((info.domid, ownership, info.cpu_time, info.current_memkb, processors))
        }
        let devices = BackendStatistics(of: Set(found.map(\.domain)))
        let scheduler: SchedulerWatch? = schedulerWatch.withLock { watch in
            if watch == nil { watch = SchedulerWatch() }
            return watch
        }
        return found.map { domain, ownership, nanoseconds, kibibytes, processors in
            var usage: DomainUsage = DomainUsage(
                domain: domain, ownership: ownership, processorTime: .nanoseconds(Int64(clamping: nanoseconds)),
                memory: Self.bytes(kibibytes: kibibytes), disks: devices.disks[domain] ?? [], interfaces: devices.interfaces[domain] ?? [])
            usage.waitTime = scheduler?.waitTime(of: domain)
            usage.timesOfProcessors = scheduler?.runTimes(of: domain, count: processors) ?? []
            usage.cap = scheduler?.cap(of: domain)
            usage.guestMemory = Self.guestMemory(of: domain, store)
            return usage
        }
    }

    /// The guest tools of XenServer and XCP-ng write these nodes, in KiB.
    private static func guestMemory(of domain: UInt32, _ store: XenStore) -> MemoryUse? {
        guard let total: Int = store.number("/local/domain/\(domain)/data/meminfo_total") else { return nil }
        return MemoryUse(totalKibibytes: total, availableKibibytes: store.number("/local/domain/\(domain)/data/meminfo_free"))
    }

    private static func bytes(kibibytes: UInt64) -> UInt64 {
        let (bytes, isTooLarge) = kibibytes.multipliedReportingOverflow(by: 1_024)
        return isTooLarge ? .max : bytes
    }
}

extension XenHypervisor: Domain0Port {
    package func domain0Usage() async -> Domain0Usage? {
        guard let idle: Duration = SystemFile.text("/proc/stat").flatMap(ProcessorTime.idleTime) else { return nil }
        return Domain0Usage(processors: ProcessorTime.processors, idleTime: idle, memory: MemoryUse.ofThisSystem())
    }
}
