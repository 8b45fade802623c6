/// The name of a threshold. The rules are those of placement rules.
package typealias ThresholdName = RuleName

/// A figure of a virtual machine. Its word names the unit.
package enum ThresholdFigure: String, Hashable, Sendable, CaseIterable, MessageArgument {
    /// The used part of its virtual CPUs.
    case processorUse = "cpu-percent"
    /// The part of the time of its virtual CPUs in which they have work and do not run.
    case processorWait = "cpu-wait-percent"
    /// The used part of its memory, by the guest's own report.
    case guestMemory = "memory-percent"
    /// The average time of a request to its slowest disk.
    case diskLatency = "disk-latency-ms"
    /// The age of its oldest snapshot.
    case snapshotAge = "snapshot-days"

    /// The values that a threshold can have.
    package var limits: ClosedRange<Int> {
        switch self {
        case .processorUse, .processorWait, .guestMemory: 1...99
        case .diskLatency: 1...60_000
        case .snapshotAge: 1...3_650
        }
    }

    /// Whether the servers measure it. Otherwise the pool's state has it.
    package var isMeasured: Bool { self != .snapshotAge }
}

/// An operator's limit for one figure of some virtual machines. One alert has all machines that are above it.
package struct AlertThreshold: Hashable, Sendable {
    package static let mostInPool: Int = 32
    /// The limit for each list of one threshold.
    package static let mostInList: Int = 100
    package static let minuteRange: ClosedRange<Int> = 1...1_440
    package static let usualMinutes: Int = 10

    package let name: ThresholdName
    package var figure: ThresholdFigure
    /// In the unit of the figure.
    package var limit: Int
    /// The time for which a machine must be above the limit. Only a measured figure has it.
    package var minutes: Int?
    /// Otherwise it has each machine that one of the three lists selects. A list that becomes empty never means all machines.
    package var isForAll: Bool = false
    package var tags: [TagSelector] = []
    /// By UUID, so that a machine stays selected when it is renamed, or deleted and restored.
    package var machines: Set<UniqueIdentifier> = []
    package var groups: Set<GroupID> = []

    package init(name: ThresholdName, figure: ThresholdFigure, limit: Int, minutes: Int?) {
        self.name = name
        self.figure = figure
        self.limit = limit
        self.minutes = minutes
    }

    package func selects(_ machine: VirtualMachine) -> Bool {
        if isForAll || machines.contains(machine.uuid) { return true }
        return machine.group.map { groups.contains($0) } == true || tags.contains { $0.selects(machine.tags) }
    }

    /// The reason why the pool refuses these values.
    package var fault: Message? {
        guard figure.limits.contains(limit) else { return .thresholdLimitInvalid(figure: figure, limit: figure.limits.upperBound) }
        if !figure.isMeasured, minutes != nil { return .thresholdHasNoTime(figure: figure) }
        if figure.isMeasured, !Self.minuteRange.contains(minutes ?? 0) { return .thresholdTimeInvalid(limit: Self.minuteRange.upperBound) }
        let longest: Int = max(tags.count, machines.count, groups.count)
        if isForAll, longest > 0 { return .thresholdSelectionInvalid }
        let hasShortTags: Bool = tags.allSatisfy { ($0.value?.utf8.count ?? 0) <= PoolLimits.tagValueBytes }
        if longest <= Self.mostInList, hasShortTags { return nil }
        return .thresholdListsTooLong(limit: Self.mostInList, bytes: PoolLimits.tagValueBytes)
    }
}

/// The measurements of one virtual machine in the last minute. A value is missing if it was not measured.
package struct MachineLoad: Hashable, Sendable {
    /// Whether its CPUs wait, although no limit of its own holds them back.
    package var waitsForProcessors: Bool?
    /// Whether a disk waits, and neither the guest nor a limit is the cause.
    package var waitsForStorage: Bool?
    /// The repository of that disk. Nil for a disk outside the repositories.
    package var slowRepository: RepositoryID?
    package var figures: [ThresholdFigure: Int] = [:]

    package init() {}
}
