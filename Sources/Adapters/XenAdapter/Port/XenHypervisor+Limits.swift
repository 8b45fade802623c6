package import AgentPorts
import CXenLight
package import PoolModel
import ServerEnvironment
import Synchronization

extension XenHypervisor: LimitPort, DiskHoldPort {
    private static let limitTimeout: Duration = .seconds(5)

    package func limitProcessors(of domain: UInt32, to limits: MachineLimits) async -> Message? {
        let what: String = "set the cap and the weight of domain \(domain)"
        do throws(HypervisorError) {
            return try await look(what, on: processorLimiters, timeout: Self.limitTimeout) { context throws(XenFailure) in
                try self.schedule(domain, limits, what, context)
            }
        } catch {
            return .limitFailed(part: "CPUs", cause: Message.foreign(error.message))
        }
    }

    private func schedule(_ domain: UInt32, _ limits: MachineLimits, _ what: String, _ context: XenContext) throws(XenFailure) -> Message? {
        try requireOwnership(of: domain, what, context)
        let scheduling: DomainScheduling = DomainScheduling(domain: domain, context: context, lock: schedulingLock)
        // With another scheduler than credit or credit2, libxl would ignore the values and report success.
        guard scheduling.cap() != nil else {
            return limits[.cap] == nil && limits[.weight] == nil ? nil : Message.schedulerIgnoresLimit
        }
        var info = libxl_dominfo()
        try context.require(library.libxl.libxl_domain_info(context.handle, &info, domain), what)
        let virtualCPUs: Int = Int(info.vcpu_max_id) + 1
        library.libxl.libxl_dominfo_dispose(&info)
        let cap: Int = MachineLimits.cap(limits[.cap] ?? 0, forAtMost: virtualCPUs)
        try scheduling.set(cap: cap, weight: limits[.weight] ?? MachineLimits.usualWeight, what)
        return nil
    }

    package func beginHold(of domain: UInt32) { diskHolds.beginHold(of: domain) }

    package func endHold(of domain: UInt32) { diskHolds.endHold(of: domain) }

    /// Frees the disks of a guest that must suspend itself. Linux first freezes its processes, and gives up if one of them waits 20 s for
    /// a disk. The call can be repeated.
    func liftDiskLimit(of domain: UInt32) {
        let isNew: Bool = memory.withLock { $0.suspending.insert(domain).inserted }
        if isNew { beginHold(of: domain) }
    }

    /// Lets the next call of `limitDisks` limit the domain again.
    func allowDiskLimit(of domain: UInt32) {
        let wasLifted: Bool = memory.withLock { $0.suspending.remove(domain) != nil }
        if wasLifted { endHold(of: domain) }
    }

    package func limitDisks(_ wanted: [DiskLimit]) async -> [UInt32: [Message]] {
        do throws(CallEnd) {
            return try await diskLimiters.run(timeout: Self.limitTimeout, slowness: Self.slowness, onSlow: { _ in }) {
                let spared: Set<UInt32> = self.diskHolds.domains
                return self.diskThrottle.withLock { $0.keep(wanted, sparing: spared) }
            }
        } catch {
            return DiskThrottle.unanswered(wanted)
        }
    }
}
