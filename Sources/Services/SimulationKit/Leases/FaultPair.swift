import AgentCore
import Leases
import PoolModel
import PoolStateMachine

/// Overlaps two faults that would end no guest without high availability, and holds the pool's statements against the domains.
struct FaultPair {
    /// The fault that comes first, and lasts longer than the other one.
    enum Weakness: CaseIterable {
        case nothing
        case stoppedAgent
        case managementLink
        /// The agents of all servers but one are stopped.
        case noMajority
        case fullDisks
    }

    /// The faults that hit all servers: the storage pauses, or a switch reboots.
    static let commonFaults: [SimulatedNetworks] = [.storage, .all]
    /// So many seeds in a row have each pair once.
    static let count = Weakness.allCases.count * commonFaults.count
    private static let thawMilliseconds = 5_000

    unowned let pool: PoolSimulation

    private var leases: SimulatedLeases { pool.leases }
    private var state: PoolState { pool.checks.reference }

    func play() {
        // Other storage has limits, which the manual names.
        leases.paths.canBar = true
        leases.paths.appealsPassBar = true
        pool.advance(milliseconds: 6_000 + pool.random.below(1_000))
        let hosts = pool.serversInOrder.filter { !state.protectedMachines(on: $0.id).isEmpty }
        guard let victim = pool.random.choice(hosts) else { return pool.violated("The pool protects no machine. It needs three servers.") }
        let number = Int(pool.settings.seed % UInt64(Self.count))
        overlap(Weakness.allCases[number / Self.commonFaults.count], Self.commonFaults[number % Self.commonFaults.count], on: victim)
        if pool.report.violations.isEmpty { checkProtection(of: victim) }
    }

    private func overlap(_ weakness: Weakness, _ common: SimulatedNetworks, on victim: SimulatedServer) {
        let began = pool.now
        let machines = pool.checks.runningMachines
        let lead = 1_000 + pool.random.below(4_000)
        let length = 8_000 + pool.random.below(pool.random.happens(800_000) ? 14_000 : 90_000)
        let delay = pool.random.below(40_000)
        let others = pool.serversInOrder.filter { $0.id != victim.id }
        switch weakness {
        case .nothing: break
        case .stoppedAgent: pool.crash(victim)
        case .managementLink: leases.cut(.management, of: [victim.id], milliseconds: lead + length + delay + Self.thawMilliseconds)
        case .noMajority: for server in others { pool.crash(server) }
        case .fullDisks: for server in others { leases.haltAgent(of: server) }
        }
        pool.advance(milliseconds: lead)
        leases.cut(common, of: [victim.id], milliseconds: length + delay)
        for server in others { leases.cut(common, of: [server.id], milliseconds: length + pool.random.below(delay / 4 + 1)) }
        pool.advance(milliseconds: length + delay + Self.thawMilliseconds)
        if pool.checks.runningMachines != machines { pool.violated("A freeze has outlasted its cause (\(weakness)).") }

        for server in pool.serversInOrder { pool.restart(server.id) }
        pool.advance(milliseconds: 8_000)
        if let lie = pool.unsettled { pool.violated("The status is wrong after a pair of faults (\(weakness)): \(lie)") }
        for entry in leases.timeline where entry.nanoseconds >= began {
            switch entry.kind {
            case .stopped, .reset, .fenced: pool.violated("Server \(entry.server) was harmed without need (\(weakness)): \(entry.kind).")
            case .poweredOff, .frozen, .thawed, .started, .paused: break
            }
        }
    }

    /// "Protected" and "one server may fail" promise that the machines run again after the next power cut.
    private func checkProtection(of victim: SimulatedServer) {
        let promised = state.protectedMachines(on: victim.id)
        guard !promised.isEmpty, state.roomForOneFailure().hasRoom else { return pool.violated("A pair of faults has ended a protection.") }
        leases.powerOff(victim.id)
        pool.advance(milliseconds: pool.settings.leaseMilliseconds + 7_000)
        for machine in promised where !pool.checks.runningMachines.contains(machine) {
            pool.violated("The protected virtual machine \(machine) does not run again in time.")
        }
    }
}
