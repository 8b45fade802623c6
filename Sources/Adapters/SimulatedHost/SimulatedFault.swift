package import PoolModel

/// A fault for the next operation of a kind. Each fault is used once.
package enum SimulatedFault: Hashable, Sendable, Codable {
    /// The operation does nothing and fails with `cause`.
    case fails(cause: String)
    /// The operation does nothing and does not answer until it is released. It then starts normally.
    case hangs
    /// The operation takes this long instead of its normal time.
    case takes(Duration)
    /// The operation succeeds in its normal time, but reports a failure.
    case doneButReportsFailure(cause: String)
    /// The operation succeeds in its normal time, but its answer is late by this duration.
    case answersLate(by: Duration)
}

/// An external action on a simulated host, used by tests, the simulator and tools.
package enum SimulatedHostControl: Hashable, Sendable, Codable {
    /// Adds a fault for the next operation of this kind. Faults are used in the order of their arrival.
    case inject(DomainOperationKind, SimulatedFault)
    /// Drops all waiting faults and continues hanging operations.
    case release
    /// Makes the guest of this domain power off, reboot or crash by itself.
    case endGuest(domain: UInt32, SimulatedGuestEnd)
    /// Pauses, unpauses or destroys a domain without the agent.
    case pause(domain: UInt32)
    case unpause(domain: UInt32)
    case destroy(domain: UInt32)
    /// Sets whether guests in domains with this name ignore a shutdown request. This applies to future domains too.
    case ignoreShutdown(name: String, Bool)
    /// Starts a running domain without the pool.
    case startForeign(ForeignDomain)
    case setDurations(SimulatedDurations)
    /// Replaces the planted load of a guest.
    case load(domain: UInt32, SimulatedLoad)
    /// Sets the used part of the CPUs and of the memory of Domain-0.
    case loadDomain0(processorPercent: Int, memoryPercent: Int)
    /// Sets the cap of a domain, in hundredths of one CPU. Nil removes it.
    case cap(domain: UInt32, Int?)
    /// Replaces the limits of the disks of all domains.
    case limitDisks([SimulatedDiskLimit])
}

/// The way a guest ends by itself. It corresponds to `DomainEnd` and is used by tools.
package enum SimulatedGuestEnd: String, Hashable, Sendable, Codable, CaseIterable {
    case powerOff
    case reboot
    case crash
    case watchdog
}
