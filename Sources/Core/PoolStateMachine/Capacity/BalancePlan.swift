package import PoolModel

/// The migrations that would make the loads of the servers more equal.
package struct BalancePlan: Hashable, Sendable {
    /// The load of a server, in thousandths.
    package struct Load: Hashable, Sendable {
        /// The part of its CPUs that its machines use.
        package let processors: Int
        /// The part of its memory that its machines reserve.
        package let memory: Int

        /// The scarcer resource decides.
        package var level: Int { max(processors, memory) }
    }

    package struct ServerLoad: Hashable, Sendable {
        package let name: ServerName
        package let before: Load
        package let after: Load
    }

    package struct Move: Hashable, Sendable {
        package let machine: VirtualMachineID
        package let name: VirtualMachineName
        package let memory: Mebibytes
        package let source: ServerID
        package let sourceName: ServerName
        package let target: ServerID
        package let targetName: ServerName
        /// The difference between the loads of both servers before the move, in thousandths.
        package let gap: Int
        /// By how much the higher of both loads falls, in thousandths.
        package let gain: Int
    }

    /// The servers that take machines, by name.
    package let servers: [ServerLoad]
    /// In the order in which they must be done. At most `mostMoves`.
    package let moves: [Move]

    package static let mostMoves = 5
    /// The time after a migration in which no plan moves the machine.
    package static let machineRest: Duration = .seconds(3_600)

    /// The command that carries out the plan, as one task.
    package var command: PoolCommand {
        .maintain(.balance(moves.map { PlannedMove(machine: $0.machine, source: $0.source, target: $0.target) }))
    }
}

/// Decides when the master applies a plan by itself. A new master begins again, so it waits longer, never shorter.
package struct BalanceTimer: Sendable {
    /// The time since which each look has found the imbalance, and a pool at rest.
    private var since: MonotonicInstant?
    private var lastMigration: PoolTime?

    package init() {}

    /// Notes one look at the pool.
    ///
    /// - Parameters:
    ///   - plan: nil if the balance must rest.
    ///   - lastMigration: the beginning of the pool's newest migration. A short one can begin and end between two looks.
    /// - Returns: whether to apply the plan now.
    package mutating func isDue(_ plan: BalancePlan?, _ settings: CapacitySettings, lastMigration: PoolTime?, at now: MonotonicInstant)
        -> Bool
    {
        if lastMigration != self.lastMigration { (since, self.lastMigration) = (nil, lastMigration) }
        guard settings.isBalanceAutomatic, plan?.moves.contains(where: { $0.gap >= settings.balanceThreshold * 10 }) == true else {
            since = nil
            return false
        }
        let began = since ?? now
        let isDue = now - began >= .seconds(settings.balanceQuietSeconds)
        since = isDue ? nil : began
        return isDue
    }
}
