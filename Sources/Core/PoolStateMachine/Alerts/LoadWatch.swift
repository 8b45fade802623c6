package import PoolModel

/// Decides from one measurement a minute which machines belong to the alerts about load.
///
/// A watch stores nothing for good. A new master takes the machines of the open alerts as affected, until its measurements say otherwise.
package struct LoadWatch: Sendable {
    private struct Streak: Sendable {
        var isAffected: Bool
        /// The measurements in a row that have contradicted `isAffected`.
        var contrary: Int = 0
    }

    /// The time between two measurements.
    package static let interval: Duration = .seconds(60)
    /// An open alert that keeps its machines changes only once in this time, for example when they migrate.
    private static let changeHold: Duration = .seconds(1_800)
    /// A change of its machines cannot wait that long, because their owners must learn of it.
    private static let machinesHold: Duration = .seconds(120)

    /// By the subject of the alert. A sound machine has an entry only while the alert has it.
    private var streaks: [String: [VirtualMachineID: Streak]] = [:]

    package init() {}

    /// Counts one minute. A missing measurement neither counts nor ends a row.
    package mutating func add(_ loads: [VirtualMachineID: MachineLoad], in state: PoolState, at time: PoolTime) {
        let roots: AlertRoots = AlertRoots(state, at: time)
        let machines: [StoredMachine] = state.machines.stored.filter { !state.restores.isTemporary($0.machine.id) }
        let slow: Set<RepositoryID?> = Set(loads.values.filter { $0.waitsForStorage == true }.map(\.slowRepository))
        var next: [String: [VirtualMachineID: Streak]] = [:]
        for condition in LoadCondition.all(in: state) {
            let subject: String = condition.subject
            let listed: AlertCause? = state.alerts.listed(subject)
            let former: [VirtualMachineID: Streak] = known(of: subject, listed)
            // A pool can have many repositories, and few of them need a look at each machine.
            if case .storage(let repository) = condition, former.isEmpty, !slow.contains(repository) { continue }
            var counted: [VirtualMachineID: Streak] = [:]
            for stored in machines {
                let id: VirtualMachineID = stored.machine.id
                let holds: Bool? = condition.selects(stored) ? condition.holds(for: stored, loads[id], in: state, at: time) : false
                // A machine of a lost server or repository has its alert already.
                guard former[id] != nil || holds == true, listed?.affects(id) == true || !roots.explains(stored) else { continue }
                let streak: Streak = Self.counting(holds, after: former[id] ?? Streak(isAffected: false), condition)
                if streak.isAffected || streak.contrary > 0 || listed?.affects(id) == true { counted[id] = streak }
            }
            next[subject] = counted
        }
        streaks = next
    }

    /// In a fixed order.
    package func findings(in state: PoolState) -> [AlertFinding] {
        LoadCondition.all(in: state).compactMap { condition -> AlertFinding? in
            let listed: AlertCause? = state.alerts.listed(condition.subject)
            let affected: [StoredMachine] = known(of: condition.subject, listed).compactMap { id, streak in
                streak.isAffected ? state.machines.stored(id) : nil
            }
            guard let listed else { return condition.finding(about: affected, in: state, hold: .zero) }
            let ids: [VirtualMachineID] = affected.map { $0.machine.id }
            // Each further machine causes a message, so machines that enter at about the same time are collected.
            let hold: Duration = ids.sorted() == listed.machines ? Self.changeHold : Self.machinesHold
            return condition.finding(about: affected, in: state, hold: hold)
        }
    }

    private func known(of subject: String, _ listed: AlertCause?) -> [VirtualMachineID: Streak] {
        var all: [VirtualMachineID: Streak] = streaks[subject] ?? [:]
        for id in listed?.machines ?? [] where all[id] == nil { all[id] = Streak(isAffected: true) }
        return all
    }

    private static func counting(_ holds: Bool?, after former: Streak, _ condition: LoadCondition) -> Streak {
        guard let holds else { return former }
        let needed: Int = holds ? condition.minutes.enter : condition.minutes.leave
        if holds == former.isAffected || former.contrary + 1 >= needed { return Streak(isAffected: holds) }
        return Streak(isAffected: former.isAffected, contrary: former.contrary + 1)
    }
}
