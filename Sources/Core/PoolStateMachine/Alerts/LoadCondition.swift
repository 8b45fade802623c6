import PoolModel

/// A state of virtual machines that opens an alert if it lasts. One alert has all machines that are in this state.
enum LoadCondition: Sendable {
    case processors
    /// Nil stands for the disks outside the repositories.
    case storage(RepositoryID?)
    case threshold(ThresholdTable.Entry)

    private static let minutesOfWait: Int = 10
    private static let minutesOfCalm: Int = 15

    /// In a fixed order.
    static func all(in state: PoolState) -> [LoadCondition] {
        guard state.watchesLoad else { return [] }
        let repositories: [LoadCondition] = state.repositories.keys.sorted().map { .storage($0) }
        let thresholds: [LoadCondition] = state.alerts.thresholds.entries.map { .threshold($0) }
        return [LoadCondition.processors, LoadCondition.storage(nil)] + repositories + thresholds
    }

    /// The word of the vocabulary `trouble` for the subject of such an alert. Nil for all other subjects.
    static func trouble(of subject: String) -> String? { ["load/cpu", "load/storage", "threshold"].first { subject.hasPrefix($0) } }

    var subject: String {
        switch self {
        case .processors: "load/cpu"
        case .storage(nil): "load/storage"
        case .storage(let repository?): "load/storage/\(repository)"
        case .threshold(let entry): "threshold/\(entry.number.number)"
        }
    }

    /// The minutes in a row after which a machine enters the alert, and after which it leaves.
    var minutes: (enter: Int, leave: Int) {
        guard case .threshold(let entry) = self else { return (enter: Self.minutesOfWait, leave: Self.minutesOfCalm) }
        guard let minutes: Int = entry.threshold.minutes else { return (enter: 1, leave: 1) }
        return (enter: minutes, leave: Self.minutesOfCalm)
    }

    func selects(_ stored: StoredMachine) -> Bool {
        guard case .threshold(let entry) = self else { return true }
        return entry.threshold.selects(stored.machine)
    }

    /// Nil if the measurement is missing.
    func holds(for stored: StoredMachine, _ load: MachineLoad?, in state: PoolState, at time: PoolTime) -> Bool? {
        if case .threshold(let entry) = self, entry.threshold.figure == .snapshotAge {
            let age: Duration = .seconds(entry.threshold.limit * 86_400)
            return state.snapshots.of(stored.machine.id).contains { $0.createdAt + age < time }
        }
        guard stored.summary.server != nil else { return false }
        guard let load else { return nil }
        switch self {
        case .processors: return load.waitsForProcessors
        case .storage(let repository): return load.waitsForStorage.map { $0 && load.slowRepository == repository }
        case .threshold(let entry): return load.figures[entry.threshold.figure].map { $0 > entry.threshold.limit }
        }
    }

    func finding(about machines: [StoredMachine], in state: PoolState, hold: Duration) -> AlertFinding? {
        guard !machines.isEmpty else { return nil }
        let group: MachineGroup = MachineGroup(machines)
        let first: VirtualMachineName? = group.first?.name
        let message: Message
        var object: AlertObject? = group.soleObject
        switch self {
        case .processors:
            let servers: Set<ServerID> = Set(machines.compactMap { $0.summary.server })
            let names: [String] = servers.compactMap { state.servers[$0]?.name.text }.sorted()
            message = .alertProcessorsWait(servers: Message.naming(names), vms: group.names, vm: first)
        case .storage(let id):
            let name: RepositoryName? = id.flatMap { state.repositories[$0]?.name }
            if let name { object = AlertObject(.repository, name.text) }
            message = .alertStorageSlow(repository: name, vms: group.names, vm: first)
        case .threshold(let entry):
            let threshold: AlertThreshold = entry.threshold
            message = .alertThresholdExceeded(
                threshold: threshold.name, figure: threshold.figure, limit: threshold.limit, minutes: threshold.minutes,
                vms: group.names, vm: first)
        }
        return AlertFinding(subject, .warning, message, extent: group.count, object: object, machines: group.numbers, hold: hold)
    }
}
