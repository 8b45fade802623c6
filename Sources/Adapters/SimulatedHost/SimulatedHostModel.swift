import AgentCore
package import PoolModel

/// A Xen host as a value, with domains, memory, operations that take time, and faults on request.
///
/// The model has no clock and no random source. Each call has a time, which may be virtual, and a seed determines all random values.
/// Callers `begin` operations and `control` the host. They then call `advance` with the current time, which returns all changes in order.
package struct SimulatedHostModel: Sendable {
    package let capacity: SimulatedCapacity
    /// The identifier of this boot.
    package private(set) var boot: UniqueIdentifier
    package var durations: SimulatedDurations
    /// The folder for memory dumps.
    let dumpFolder: String
    /// The folder for saved states that are not on shared storage.
    package let savedStateFolder: String
    /// The saved states that this host can see. They survive a reboot.
    package internal(set) var savedStates: Set<String> = []

    /// The disks that exist as real files, wherever they are.
    var files: Set<String> = []

    var domains: [UInt32: SimulatedDomain] = [:]
    var nextDomain: UInt32 = 1
    var generator: SplitMix64
    var steps = StepQueue()
    /// The hanging operations, in the order of their start.
    var hanging: [(id: DomainOperationID, operation: DomainOperation)] = []
    var waitingFaults: [(kind: DomainOperationKind, fault: SimulatedFault)] = []
    var namesIgnoringShutdown: Set<String> = []
    /// The additional operations that wait for the end of a dying domain.
    var destroyWaiters: [UInt32: [DomainOperationID]] = [:]
    /// The incoming domains, by operation.
    var arrivals: [DomainOperationID: SimulatedArrival] = [:]
    /// The outgoing domains, by operation.
    var sendings: [DomainOperationID: SimulatedSending] = [:]
    /// The running time of each domain.
    var runs: [UInt32: SimulatedRun] = [:]
    var fencing = SimulatedFencing()
    var domain0: SimulatedDomain0 = SimulatedDomain0()
    /// The changes since the last call of `advance`.
    var changes: [SimulatedHostChange] = []

    /// Creates a host that has just booted.
    package init(
        capacity: SimulatedCapacity, durations: SimulatedDurations = SimulatedDurations(), boot: UniqueIdentifier, seed: UInt64,
        dumpFolder: String = "/dump", savedStateFolder: String = "/save", now: MonotonicInstant
    ) {
        self.capacity = capacity
        self.dumpFolder = dumpFolder
        self.savedStateFolder = savedStateFolder
        self.durations = durations
        self.boot = boot
        generator = SplitMix64(seed: seed)
        record(.booted, nil, at: now)
    }

    // MARK: Queries

    /// All domains except Domain-0, sorted by number.
    package var domainReports: [DomainReport] { domains.keys.sorted().compactMap { domains[$0]?.report } }

    /// The values with which a domain was built. Nil for an unmanaged domain.
    package func specification(ofDomain number: UInt32) -> DomainSpecification? { domains[number]?.specification }

    /// The host's resources. Unmanaged domains count as reserved memory.
    package var facts: ServerFacts {
        let foreign = domains.values.filter { $0.ownership == nil }.reduce(0) { $0 + $1.memory.count }
        var facts = ServerFacts(
            totalMemory: capacity.memory, reservedMemory: capacity.reserve + Mebibytes(foreign), processors: capacity.processors,
            cards: capacity.cards, bridges: capacity.bridges, storageRoots: capacity.storageRoots, domainTypes: capacity.domainTypes,
            hypervisor: "simulated", processor: capacity.processor)
        facts.devices = capacity.devices
        facts.chargesOverhead = capacity.chargesOverhead
        return facts
    }

    /// The memory available to a new domain. Ended and dying domains still occupy theirs.
    package var freeMemory: Mebibytes {
        capacity.memory - capacity.reserve
            - Mebibytes(domains.values.reduce(0) { $0 + $1.memory.count + overhead(of: $1.specification).count })
    }

    /// Xen's own memory for a domain. That of an unmanaged domain is part of its memory.
    func overhead(of specification: DomainSpecification?) -> Mebibytes {
        capacity.chargesOverhead ? specification?.requirements.overhead ?? .zero : .zero
    }

    /// The next time at which `advance` has work, or nil if nothing is in progress.
    package var nextDeadline: MonotonicInstant? {
        guard let reset = watchdogDeadline else { return steps.first?.deadline }
        return min(reset, steps.first?.deadline ?? reset)
    }

    /// Whether there are changes that `advance` has not returned yet.
    package var hasChanges: Bool { !changes.isEmpty }

    // MARK: Time

    /// Applies everything that is due by `now`, each step at its own time. Returns the changes in order.
    package mutating func advance(to now: MonotonicInstant) -> [SimulatedHostChange] {
        let reset = watchdogDeadline.flatMap { $0 <= now ? $0 : nil }
        while let step = steps.popFirst(dueBy: reset ?? now) { take(step) }
        if let reset {
            record(.reset, nil, at: reset)
            stopEverything(at: reset)
        }
        let told = changes
        changes = []
        return told
    }

    /// Simulates a power failure and a new boot. All domains are gone, and running operations are never answered.
    ///
    /// The names that ignore a shutdown are kept, because this behaviour belongs to the guests' disks. Waiting faults are dropped.
    package mutating func powerCut(newBoot: UniqueIdentifier, now: MonotonicInstant) -> [SimulatedHostChange] {
        precondition(newBoot != boot, "a host booted twice under the identifier \(boot)")
        var told = advance(to: now)
        stopEverything(at: now)
        nextDomain = 1
        boot = newBoot
        record(.booted, nil, at: now)
        told += changes
        changes = []
        return told
    }

    // MARK: Helpers

    private mutating func stopEverything(at now: MonotonicInstant) {
        fencing = SimulatedFencing()
        steps = StepQueue()
        hanging = []
        waitingFaults = []
        destroyWaiters = [:]
        arrivals = [:]
        sendings = [:]
        for number in domains.keys.sorted() {
            guard let domain = domains.removeValue(forKey: number) else { continue }
            record(.stopped, domain.identity, at: now)
        }
    }

    mutating func record(_ kind: SimulatedHostEventKind, _ domain: SimulatedDomainIdentity?, at instant: MonotonicInstant) {
        if let domain {
            runs[domain.number, default: SimulatedRun()].note(kind, at: instant)
            if kind == .stopped { runs[domain.number] = nil }
        }
        changes.append(.event(SimulatedHostEvent(kind: kind, instant: instant, boot: boot, domain: domain)))
    }

    mutating func complete(_ id: DomainOperationID, _ result: DomainOperationResult) {
        changes.append(.completed(id, result))
    }
}
