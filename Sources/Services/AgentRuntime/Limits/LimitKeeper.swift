import AgentCore
import AgentPorts
import PoolModel

/// Applies the limits of CPUs and disks to the guests of this server, and finds those that are not in force.
///
/// A guest without limits costs no call of the hypervisor. The filters of the network have the limits of interfaces.
struct LimitKeeper: Sendable {
    /// The fault of a placement. It is empty if all limits are in force.
    struct Report: Hashable, Sendable {
        let machine: VirtualMachineID
        let epoch: PlacementEpoch
        let fault: Message
    }

    /// A guest that reboots while the pool has no master gets a new domain, and the state does not change.
    private static let lifeOfList: Duration = .seconds(10)
    /// A device that comes or goes has no limit for a moment.
    private static let hold: Duration = .seconds(3)
    /// A guest with Xen's drivers uses emulated disks while it boots.
    private static let holdOfEmulation: Duration = .seconds(120)
    private static let pauseOfReports: Duration = .seconds(5)

    /// The record of a machine that has limits, or whose domain may still have some.
    private struct Watch: Sendable {
        var epoch: PlacementEpoch?
        var domain: UInt32?
        /// The limits that its CPUs have got. Nil if they may have others.
        var processors: MachineLimits?
        var faultsSince: [Message: ContinuousClock.Instant] = [:]
        var reportedAt: ContinuousClock.Instant?
    }

    private let pool: PoolID
    private let host: any LimitPort
    private let list: @Sendable () async -> [DomainReport]?
    private var watches: [VirtualMachineID: Watch] = [:]
    private var listedAt: ContinuousClock.Instant?
    private var mayLimitDisks: Bool = true

    /// - Parameters:
    ///   - guests: those at the start of the agent. Their limits may have been removed while it was down.
    ///   - list: returns the domains, or nil after a failure.
    init(of pool: PoolID, guests: [LimitedGuest], host: any LimitPort, list: @escaping @Sendable () async -> [DomainReport]?) {
        self.pool = pool
        self.host = host
        self.list = list
        for guest in guests { watches[guest.id] = Watch() }
    }

    /// Whether a look has no work unless the guests change.
    var isIdle: Bool { watches.isEmpty && !mayLimitDisks }

    /// - Returns: the reports that are due.
    mutating func look(at guests: [LimitedGuest], _ now: ContinuousClock.Instant) async -> [Report] {
        let watched: [LimitedGuest] = guests.filter { watches[$0.id] != nil || !$0.limits.isEmpty || !$0.knownFault.isEmpty }
        let former: [VirtualMachineID: Watch] = watches
        watches = [:]
        for guest in watched {
            watches[guest.id] = former[guest.id].flatMap { $0.epoch == guest.epoch ? $0 : nil } ?? Watch(epoch: guest.epoch)
        }
        let running: [LimitedGuest] = watched.filter { $0.epoch != nil }
        guard await findDomains(of: running, now) else { return [] }
        let ofDisks: [UInt32: [Message]] = await limitDisks(of: running)
        var reports: [Report] = []
        for guest in running {
            guard let domain: UInt32 = watches[guest.id]?.domain else { continue }
            let ofProcessors: [Message] = await limitProcessors(of: guest, in: domain)
            let faults: [Message] = ofProcessors + (ofDisks[domain] ?? []) + guest.faultsOfInterfaces
            if let report: Report = report(faults, of: guest, now) { reports.append(report) }
            let isFree: Bool = guest.limits.isEmpty && watches[guest.id]?.processors != nil
            if isFree, faults.isEmpty, guest.knownFault.isEmpty { watches[guest.id] = nil }
        }
        return reports
    }

    /// Returns false if the domains are unknown. An empty list would end the limits of all disks.
    private mutating func findDomains(of running: [LimitedGuest], _ now: ContinuousClock.Instant) async -> Bool {
        let isRecent: Bool = listedAt.map { now - $0 < Self.lifeOfList } ?? false
        guard running.contains(where: { !isRecent || watches[$0.id]?.domain == nil }) else { return true }
        guard let reports: [DomainReport] = await list() else { return false }
        listedAt = now
        var domains: [DomainOwnership: UInt32] = [:]
        for report in reports where report.state != .dying {
            if let ownership: DomainOwnership = report.ownership { domains[ownership] = report.domain }
        }
        for guest in running {
            guard let epoch: PlacementEpoch = guest.epoch else { continue }
            let domain: UInt32? = domains[DomainOwnership(pool: pool, machine: guest.id, epoch: epoch)]
            if domain != watches[guest.id]?.domain { watches[guest.id] = Watch(epoch: epoch, domain: domain) }
        }
        return true
    }

    private mutating func limitDisks(of running: [LimitedGuest]) async -> [UInt32: [Message]] {
        let wanted: [DiskLimit] = running.compactMap { guest -> DiskLimit? in
            watches[guest.id]?.domain.flatMap { DiskLimit(domain: $0, guest.limits, disks: guest.disks, isEmulated: guest.isEmulated) }
        }
        guard mayLimitDisks || !wanted.isEmpty else { return [:] }
        let faults: [UInt32: [Message]] = await host.limitDisks(wanted)
        mayLimitDisks = !wanted.isEmpty || !faults.isEmpty
        return faults
    }

    private mutating func limitProcessors(of guest: LimitedGuest, in domain: UInt32) async -> [Message] {
        guard watches[guest.id]?.processors != guest.limits else { return [] }
        let fault: Message? = await host.limitProcessors(of: domain, to: guest.limits)
        watches[guest.id]?.processors = fault == nil ? guest.limits : nil
        guard let fault, guest.limits[.cap] != nil || guest.limits[.weight] != nil else { return [] }
        return [fault]
    }

    private mutating func report(_ faults: [Message], of guest: LimitedGuest, _ now: ContinuousClock.Instant) -> Report? {
        guard var watch: Watch = watches[guest.id], let epoch: PlacementEpoch = guest.epoch else { return nil }
        var since: [Message: ContinuousClock.Instant] = [:]
        for fault in faults { since[fault] = watch.faultsSince[fault] ?? now }
        let lasting: [Message] = faults.filter { fault in
            let hold: Duration = fault.code == Message.emulatedDiskBypassesLimit.code ? Self.holdOfEmulation : Self.hold
            return now - (since[fault] ?? now) >= hold || guest.knownFault.includes(fault)
        }
        // The pool stores the bounded form. Any other one would never be equal to it.
        let fault: Message = Message.sequence(Array(lasting.prefix(4))).bounded
        let isDue: Bool = fault != guest.knownFault && (watch.reportedAt.map { now - $0 >= Self.pauseOfReports } ?? true)
        watch.faultsSince = since
        if isDue { watch.reportedAt = now }
        watches[guest.id] = watch
        return isDue ? Report(machine: guest.id, epoch: epoch, fault: fault) : nil
    }
}
