package import PoolModel

/// The thresholds that operators have set.
package struct ThresholdTable: Hashable, Sendable {
    package struct Entry: Hashable, Sendable {
        package let threshold: AlertThreshold
        /// The index of its last change. It is in the subject of the alert, so a changed threshold begins anew.
        package let number: LogIndex

        package init(_ threshold: AlertThreshold, number: LogIndex) {
            self.threshold = threshold
            self.number = number
        }
    }

    /// By name.
    package private(set) var entries: [Entry] = []

    package init() {}

    /// Restores the table from a state snapshot. Nil if no commands can have made it.
    package init?(_ entries: [Entry]) {
        let isSorted: Bool = zip(entries, entries.dropFirst()).allSatisfy { $0.threshold.name < $1.threshold.name }
        guard isSorted, entries.count <= AlertThreshold.mostInPool, entries.allSatisfy({ $0.threshold.fault == nil }) else { return nil }
        self.entries = entries
    }

    mutating func put(_ threshold: AlertThreshold, pool: String, _ context: inout ApplyContext) throws(Refused) {
        if let fault: Message = threshold.fault { throw Refused(.invalidValue, fault) }
        guard !entries.contains(where: { $0.threshold == threshold }) else { return }
        let others: [Entry] = entries.filter { $0.threshold.name != threshold.name }
        guard others.count < AlertThreshold.mostInPool else {
            throw Refused(.invalidValue, .tooManyThresholds(limit: AlertThreshold.mostInPool))
        }
        entries = (others + [Entry(threshold, number: context.index)]).sorted { $0.threshold.name < $1.threshold.name }
        let message: Message = .thresholdSet(threshold: threshold.name, figure: threshold.figure, limit: threshold.limit)
        context.note(.pool, pool, .settingChanged, message)
    }

    mutating func delete(_ name: ThresholdName, pool: String, _ context: inout ApplyContext) throws(Refused) {
        guard let place: Int = entries.firstIndex(where: { $0.threshold.name == name }) else {
            throw Refused(.alertNotFound, .noSuchThreshold(threshold: name))
        }
        entries.remove(at: place)
        context.note(.pool, pool, .settingChanged, .thresholdDeleted(threshold: name))
    }
}

extension PoolView {
    /// By name. Empty for a reader of a part of the pool.
    package var alertThresholds: [AlertThreshold] { isComplete ? state.alerts.thresholds.entries.map(\.threshold) : [] }
}
