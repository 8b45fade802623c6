/// The pool's knowledge of one server's lease.
package struct ServerLease: Hashable, Sendable {
    /// The number of the server's slot, below `PoolLimits.servers`. The server gets it with its first report of a holder, and keeps it.
    package var slot: Int?
    /// The server's last report in this boot.
    package var holder = HolderReport()
    /// The master's last report. Nil if it has made none about this session.
    package var renewal: LeaseRenewal?
    /// Set while the server is ordered to give up its protected machines. FENCED and a new session end the order.
    package var order: FenceCause?
    /// Set from FENCED until the server opens a session again.
    package var fence: ServerFence?

    package init() {}
}

/// Whether a server's lease holder can freeze its machines.
package enum HolderState: String, Hashable, Sendable, CaseIterable {
    case missing
    /// The holder runs, but it cannot set the hypervisor's watchdog.
    case noWatchdog = "no-watchdog"
    case ready
}

/// A server's report about its lease holder.
package struct HolderReport: Hashable, Sendable {
    package let state: HolderState
    /// Whether the holder can write and read its slot.
    package let seesSlots: Bool
    /// The newest state that the holder follows. It has the terms of that state, and no lease of older terms. It has a lease for each
    /// placement of that state whose protection is not `off`. So the report confirms these placements.
    package let asOf: LogIndex
    package var isFrozen: Bool
    /// The number of freezes in this boot. It also shows a freeze that ended while the pool had no master.
    package var freezeCount: UInt64

    package init(
        state: HolderState = .missing, seesSlots: Bool = false, asOf: LogIndex = .zero, isFrozen: Bool = false, freezeCount: UInt64 = 0
    ) {
        self.state = state
        self.seesSlots = seesSlots
        self.asOf = asOf
        self.isFrozen = isFrozen
        self.freezeCount = freezeCount
    }
}

/// The ways in which a server renews its lease, as the master sees it.
package enum LeaseRenewal: String, Hashable, Sendable, CaseIterable {
    case both
    case master
    /// The server is alive. Its agent is down, or the master does not reach it.
    case storage
    /// The server reports beats that the master does not find. One of the two has a copy of the slots, so no time frees its machines.
    case otherStorage = "other-storage"
    case none
    /// The server does not ask the master, and its slot is empty or cannot be read. So the master cannot fence it.
    case unknown
}

/// The reason why a server gives up its protected machines.
package enum FenceCause: String, Hashable, Sendable, CaseIterable {
    /// The server has renewed its lease in neither way.
    case leaseEnded = "lease-ended"
    /// An operator has asked for it.
    case requested
    /// The server has lost the management network and the network of its guests.
    case networkLost = "network-lost"
    /// The server alone has lost a repository.
    case storageLost = "storage-lost"
    /// The server has stopped its guests, and goes down.
    case shutDown = "shut-down"
}

/// The record of FENCED.
package struct ServerFence: Hashable, Sendable {
    /// The boot in which the server was fenced. Before it opens a session in this boot again, it must destroy the domains of `ended`.
    package let boot: UniqueIdentifier
    /// The session that FENCED closed.
    package let session: SessionNumber
    package let cause: FenceCause
    /// The placements and migrations that FENCED ended there, sorted. Other servers may run these machines.
    package let ended: [EndedPlacement]

    package init(boot: UniqueIdentifier, session: SessionNumber, cause: FenceCause, ended: [EndedPlacement]) {
        self.boot = boot
        self.session = session
        self.cause = cause
        self.ended = ended
    }
}

/// A report about the lease of one server's session.
package enum LeaseReport: Hashable, Sendable {
    /// From the server itself, in its open session.
    case holder(HolderReport)
    /// From the master, when the ways of renewal have changed.
    case renewal(LeaseRenewal)
    /// From the master: the server must give up its protected machines.
    case ordered(FenceCause)
    /// From the master: no protected machine of the session runs any more, and none will (fencing: FENCED).
    ///
    /// It also uses up the next session number. So a HELLO is void if its agent did not know of FENCED.
    case fenced(FenceCause)
}
