import AgentCore
import CXenLight
package import PoolModel
import Synchronization

extension XenHypervisor {
    /// The largest accepted number of domains. Xen has no more domain numbers.
    private static let mostDomains = 32_768
    /// The longest domain name that is shown, in bytes.
    private static let longestName = 255

    /// Returns all domains except Domain-0.
    func list(_ context: XenContext) throws(XenFailure) -> [DomainReport] {
        let store = try XenStore(library)
        // Read the records before Xen's domains. Otherwise a domain that is being built could look like one that has gone.
        let recorded = DiskRecord(store).domains
        var reports: [DomainReport] = []
        try forEachDomain(context) { info in
            if info.domid != 0 { reports.append(report(info, store)) }
        }
        remember(reports)
        return reports + unsettledDomains(recorded, reports)
    }

    /// Calls `body` for every domain, including Domain-0.
    func forEachDomain(_ context: XenContext, _ body: (libxl_dominfo) -> Void) throws(XenFailure) {
        var count: Int32 = 0
        guard let list = library.libxl.libxl_list_domain(context.handle, &count) else { throw context.failure(-3, "list the guests") }
        defer { library.libxl.libxl_dominfo_list_free(list, count) }
        guard (0...Self.mostDomains).contains(Int(count)) else {
            throw XenFailure("list the guests", reason: "libxl reported an impossible number of domains (\(count)).")
        }
        for index in 0..<Int(count) { body(list[index]) }
    }

    private func report(_ info: libxl_dominfo, _ store: XenStore) -> DomainReport {
        let domain = info.domid
        let uuid = Self.uuid(of: info)
        let ownership = ownership(of: domain, uuid, store)
        // For unmanaged domains, use the values of Xen. For the pool's domains, use the requested values, because a guest needs time to
        // reach them.
        let amounts = ownership == nil ? nil : StoredAmounts(domain: domain, highestCPU: info.vcpu_max_id, in: store)
        return DomainReport(
            domain: domain, name: name(of: domain, uuid, store), uuid: uuid, state: state(of: info, store),
            memory: amounts?.memory ?? Mebibytes(Int(clamping: (info.current_memkb + 1_023) / 1_024)),
            virtualCPUs: amounts?.virtualCPUs ?? Int(clamping: info.vcpu_online), ownership: ownership, hasRun: info.cpu_time > 0)
    }

    /// Returns the state of a domain. A guest counts as suspended if the agent suspended it for a saved state or a migration. Such a guest
    /// runs again only when it is resumed. A guest that somebody else suspended shows as paused.
    private func state(of info: libxl_dominfo, _ store: XenStore) -> DomainState {
        let flags = XenDomainFlags(info)
        if flags.shutdownReason == SoftReset.reason, !flags.isDying { return .ended(SoftReset.end(of: info.domid, in: store)) }
        let isSuspended = flags.shutdownReason == 2 && !flags.isDying
        let isOurDoing = isSuspended && (savedStatePath(of: info.domid, store) != nil || isSent(info.domid, store))
        return isOurDoing ? .suspended : DomainState(flags)
    }

    /// Returns the owner of a domain from its mark in xenstore. If xenstore does not have the domain, the last known owner or the owner
    /// noted before its building is used.
    func ownership(of domain: UInt32, _ uuid: UniqueIdentifier, _ store: XenStore) -> DomainOwnership? {
        if let written = OwnershipRecord.read(domain: domain, in: store) { return written }
        if let known = memory.withLock({ $0.ownership(of: domain, uuid: uuid) }) { return known }
        // If an agent was killed while it built the domain, the domain has no name, memory or devices.
        guard store.permissions("/local/domain/\(domain)") == nil else { return nil }
        // A destroyed domain stays while its writes wait for the storage, also across a restart of the agent.
        if let recorded = DiskRecord(store).domain(domain), recorded.uuid == uuid { return recorded.ownership }
        return OwnershipRecord.readBuilding(uuid, in: store)
    }

    private func name(of domain: UInt32, _ uuid: UniqueIdentifier, _ store: XenStore) -> String {
        if let bytes = store.bytes("/local/domain/\(domain)/name", longest: Self.longestName),
            let text = String(validating: bytes, as: UTF8.self)
        {
            let shown = ForeignText.shown(text, longest: Self.longestName)
            if !shown.isEmpty { return shown }
        }
        let known = memory.withLock { $0.domains[domain] }
        return known.flatMap { $0.uuid == uuid ? $0.name : nil } ?? "domain-\(domain)"
    }

    private func remember(_ reports: [DomainReport]) {
        memory.withLock { memory in
            memory.domains = [:]
            for report in reports {
                guard let ownership = report.ownership else { continue }
                memory.domains[report.domain] = HostMemory.KnownDomain(uuid: report.uuid, name: report.name, ownership: ownership)
            }
        }
    }

    static func uuid(of info: libxl_dominfo) -> UniqueIdentifier {
        withUnsafeBytes(of: info.uuid) { bytes in
            let words = [bytes[0..<8], bytes[8..<16]].map { $0.reduce(UInt64(0)) { $0 << 8 | UInt64($1) } }
            return UniqueIdentifier(high: words[0], low: words[1])
        }
    }
}

/// The state of a domain as reported by Xen (`libxl_dominfo`).
package struct XenDomainFlags: Hashable, Sendable {
    package var isPaused = false
    package var isDying = false
    /// The reason for the shutdown (`libxl_shutdown_reason`, SHUTDOWN_* in Xen's sched.h). It is nil until the guest has ended.
    package var shutdownReason: Int32?

    package init(isPaused: Bool = false, isDying: Bool = false, shutdownReason: Int32? = nil) {
        self.isPaused = isPaused
        self.isDying = isDying
        self.shutdownReason = shutdownReason
    }

    init(_ info: libxl_dominfo) {
        self.init(
            isPaused: info.paused, isDying: info.dying,
            shutdownReason: info.shutdown ? Int32(truncatingIfNeeded: info.shutdown_reason.rawValue) : nil)
    }
}

extension DomainState {
    /// Converts Xen's state to the pool's state.
    package init(_ flags: XenDomainFlags) {
        guard !flags.isDying else {
            self = .dying
            return
        }
        switch flags.shutdownReason {
        case nil: self = flags.isPaused ? .paused : .running
        case 0: self = .ended(.powerOff)
        case 1: self = .ended(.reboot)
        // The guest is suspended for a save or a migration. It can be resumed.
        case 2: self = .paused
        case 4: self = .ended(.watchdog)
        // The guest crashed, or the reason is unknown. Only `SoftReset` can tell a kexec from a panic.
        default: self = .ended(.crash)
        }
    }
}

/// The requested memory and virtual CPUs of a domain. xenstore holds them where the guest can only read them.
package struct StoredAmounts: Hashable, Sendable {
    package let memory: Mebibytes?
    package let virtualCPUs: Int?

    init(domain: UInt32, highestCPU: UInt32, in store: XenStore) {
        let path = "/local/domain/\(domain)"
        memory = Self.memory(
            asked: store.number("\(path)/\(OwnershipRecord.memoryNode)"), target: store.number("\(path)/memory/target"),
            video: store.number("\(path)/memory/videoram"))
        virtualCPUs = Self.virtualCPUs(Self.numbers(upTo: highestCPU).map { store.bytes("\(path)/cpu/\($0)/availability", longest: 16) })
    }

    /// Returns the CPU numbers of a domain. A domain without CPUs yields none: Xen then reports 4,294,967,295 as the highest number.
    package static func numbers(upTo highest: UInt32) -> Range<UInt32> { highest < mostCPUs ? 0..<highest + 1 : 0..<0 }

    /// The largest number of CPUs of a domain. It is Xen's limit for paravirtualized domains, which is the higher one.
    private static let mostCPUs: UInt32 = 8_192

    /// Returns the requested memory of a domain.
    ///
    /// - Parameters:
    ///   - asked: the size in MiB that this adapter requested.
    ///   - target: the size in KiB that the guest should have, without `video`.
    /// - Returns: `asked` if it matches the target. libxl keeps up to 1 MiB for itself.
    package static func memory(asked: Int?, target: Int?, video: Int?) -> Mebibytes? {
        guard let target, target > 0 else { return asked.map { Mebibytes($0) } }
        let kibibytes = target + (video ?? 0)
        if let asked, (asked - 1) * 1_024 <= kibibytes, kibibytes <= asked * 1_024 { return Mebibytes(asked) }
        return Mebibytes((kibibytes + 1_023) / 1_024)
    }

    /// Returns the number of CPUs that are `online`, or nil if there are none.
    package static func virtualCPUs(_ states: [[UInt8]?]) -> Int? {
        let online = states.filter { $0 == Array("online".utf8) }.count
        return online > 0 ? online : nil
    }
}
