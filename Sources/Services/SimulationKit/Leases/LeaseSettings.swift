package import PoolModel

/// Whether the servers of a simulation have lease holders. Without them the pool protects no machine.
package enum SimulatedProtection: String, Hashable, Sendable, CaseIterable {
    case off
    case on
    /// On for the even seeds.
    case mixed
    /// On, with one pair of faults that must do no harm, and then a power cut. There are no other faults.
    case pairs
}

/// The connections of a server that can fail separately.
package struct SimulatedNetworks: OptionSet, Hashable, Sendable {
    package let rawValue: Int

    package init(rawValue: Int) { self.rawValue = rawValue }

    package static let management = SimulatedNetworks(rawValue: 1)
    package static let storage = SimulatedNetworks(rawValue: 2)
    package static let guests = SimulatedNetworks(rawValue: 4)
    /// Only the agent cannot read the slots. The holder and the guests reach the storage.
    static let slotReads = SimulatedNetworks(rawValue: 8)
    package static let all: SimulatedNetworks = [.management, .storage, .guests]
}

/// The faults of a pool with lease holders, in the units of `SimulationFaults`.
package struct LeaseFaults: Hashable, Sendable {
    /// The mean time between two of these faults: a cut of networks, a long power cut, a stall of Domain-0, a killed holder, a full disk,
    /// slow slots, an operator's fence, or a change of the protection.
    package var outageMilliseconds = 2_500
    /// The probability that the holder stalls before one of its effects, or the agent between a decision and the holder's socket.
    package var stallMillionths = 3_000
    /// The probability that the holder is killed before one of its effects.
    package var killMillionths = 500
    /// Whether none of the run's faults is a reason for a freeze or a reset. Each of these is then a violation.
    package var areHarmless = false

    package init() {}

    package static var none: LeaseFaults {
        var faults = LeaseFaults()
        faults.outageMilliseconds = 0
        faults.stallMillionths = 0
        faults.killMillionths = 0
        return faults
    }
}

/// Broken rules and assumptions of fencing. Like a `PlantedBug`, each one is in the simulated environment, and the checks must find it.
package enum LeaseMutation: String, Hashable, Sendable, CaseIterable {
    /// The holder's clock runs at a third of the true speed.
    case driftAboveLimit
    /// The holder reads the wall clock.
    case wallClock
    /// A server shows the same boot identifier after each boot.
    case reusedBootIdentifier
    /// A boot restores the domains that ran before it.
    case restoredAtBoot
    /// The holder takes protected machines for unprotected ones, and FENCED frees them.
    case freesUnprotected
    /// The agent unpauses the domains that the holder has frozen.
    case unpausesAfterFreeze
    /// The holder gets each answer with the time of its arrival. The agent sometimes stalls before it passes one on.
    case leaseFromAnswer
    /// The agents read the slots from a cache. The servers report no beats, which would reveal that.
    case cachedSlots
    /// The writes of the master to the order blocks are lost.
    case lostIntent
    /// The bar holds no write back.
    case noBar
    /// The watchdog never resets a server.
    case noWatchdog
}

/// An event of high availability, in true time.
package struct TimelineEntry: Hashable, Sendable {
    package enum Kind: Hashable, Sendable {
        case poweredOff
        /// The watchdog or the holder has reset the server.
        case reset
        /// The holder has paused all protected domains, and no write can leave the server.
        case frozen
        case thawed
        /// FENCED is committed.
        case fenced(FenceCause)
        /// A domain of the machine runs, for the first time or after a pause.
        case started(VirtualMachineID)
        case paused(VirtualMachineID)
        /// A domain of the machine is gone.
        case stopped(VirtualMachineID)
    }

    package let nanoseconds: Int64
    package let server: ServerID
    package let kind: Kind
}

extension SimulationSettings {
    var hasHolders: Bool { protection == .on || protection == .pairs || protection == .mixed && seed.isMultiple(of: 2) }
}
