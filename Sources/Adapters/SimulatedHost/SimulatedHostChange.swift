import AgentCore
package import PoolModel

/// The changes on a simulated host over time, in their order.
package enum SimulatedHostChange: Hashable, Sendable {
    /// Store this event before reporting any later change. It is needed to find overlapping runs.
    case event(SimulatedHostEvent)
    case completed(DomainOperationID, DomainOperationResult)
    /// The domain that a send delivers to the other host. It comes before the operation is completed, even if the operation then reports a
    /// failure.
    case sent(DomainOperationID, TravellingDomain)
}

/// An event on a simulated host.
package struct SimulatedHostEvent: Hashable, Sendable {
    package let kind: SimulatedHostEventKind
    /// The time of the event, on the clock of the model's caller.
    package let instant: MonotonicInstant
    package let boot: UniqueIdentifier
    /// The domain, or nil for events of the whole host and for a saved state that is deleted without its domain.
    package let domain: SimulatedDomainIdentity?
}

/// The kind of an event.
package enum SimulatedHostEventKind: Hashable, Sendable {
    /// The host has booted. All domains of earlier boots have gone.
    case booted
    /// A domain exists and is paused.
    case created
    /// A domain runs from now on, after its first unpause or a later one.
    case started
    /// A domain is paused from now on. It may run again.
    case paused
    /// The guest has ended. The domain never runs again.
    case ended(DomainEnd)
    /// The memory of an ended domain was dumped to this file.
    case dumped(path: String)
    /// The memory of a suspended domain was written to this file completely.
    case savedStateWritten(path: String)
    /// This saved state was deleted because a domain that was built from it now runs.
    case savedStateConsumed(path: String)
    /// This saved state was deleted without being used.
    case savedStateRemoved(path: String)
    /// The complete domain was sent to another host. It is suspended here.
    case sent
    /// The domain that was just created came from another host.
    case received
    /// The domain has gone.
    case stopped
    /// The watchdog resets the host. All domains stop.
    case reset
    /// Domain-0 sends nothing to the storage from now on.
    case barred
    case unbarred
}

extension SimulatedHostEventKind {
    /// The file of the event, or nil if it has none.
    var path: String? {
        switch self {
        case .dumped(let path), .savedStateWritten(let path), .savedStateConsumed(let path), .savedStateRemoved(let path): path
        case .booted, .created, .started, .paused, .ended, .sent, .received, .stopped, .reset, .barred, .unbarred: nil
        }
    }
}

/// The domain of an event.
package struct SimulatedDomainIdentity: Hashable, Sendable {
    package let number: UInt32
    package let name: String
    package let uuid: UniqueIdentifier
    /// The owner, or nil for an unmanaged domain.
    package let ownership: DomainOwnership?
}
