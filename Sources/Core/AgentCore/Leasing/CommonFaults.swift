import PoolModel

/// Notices faults that have probably hit all servers: a time without a master, or without any read of the slots.
///
/// Such a fault ends later for some servers, as the ports of a switch return one by one. Safety rests on nothing here.
struct CommonFaults: Sendable {
    private struct Fault: Sendable {
        let time: ClosedRange<MonotonicInstant>
        /// False for a time without a master.
        let isOfSlots: Bool
    }

    /// The further time that each server gets after such a fault.
    static let patience: Duration = .seconds(60)
    /// A shorter gap is an election, or one slow read.
    static let shortest: Duration = .seconds(3)
    /// Ceph pauses for up to 30 s when it loses a server. The next read ends a little later.
    private static let longestCephPause: Duration = .seconds(35)
    private static let mostKept = 32

    private var faults: [Fault] = []
    private var leaderlessSince: MonotonicInstant?
    private var readAt: MonotonicInstant?

    /// - Parameter election: the longest timeout of an election. A split vote takes that time again.
    mutating func follow(hasLeader: Bool, election: Duration, at now: MonotonicInstant) {
        guard hasLeader else {
            leaderlessSince = leaderlessSince ?? now
            return
        }
        if let since = leaderlessSince.take(), now - since >= max(Self.shortest, election * 2) {
            add(Fault(time: since...now, isOfSlots: false))
        }
    }

    /// - Parameter lastRead: the end of the newest read that has succeeded, or the first attempt. Nil if this server does not read.
    mutating func follow(lastRead: MonotonicInstant?) {
        if let readAt, let lastRead, lastRead - readAt >= Self.shortest { add(Fault(time: readAt...lastRead, isOfSlots: true)) }
        readAt = lastRead
    }

    private mutating func add(_ fault: Fault) { faults = faults.suffix(Self.mostKept - 1) + [fault] }

    /// The faults without a pause of Ceph that began with a server's last request. Ceph has then probably lost the same server, or its
    /// rack. So the pause follows from the silence, and does not explain it.
    func without(pauseOf slots: SlotPlace?, causedAt lastRequest: MonotonicInstant?) -> CommonFaults {
        guard case .repository(let place)? = slots, place.kind == .ceph, let lastRequest else { return self }
        var others: CommonFaults = self
        others.faults.removeAll { fault in
            let start: MonotonicInstant = fault.time.lowerBound
            let isSimultaneous: Bool = max(start, lastRequest) - min(start, lastRequest) <= Self.shortest
            return fault.isOfSlots && isSimultaneous && fault.time.upperBound - start <= Self.longestCephPause
        }
        return others
    }

    /// The end of the fault that explains why a server has been away since `lastSign`. Nil if the server was alone with its fault.
    ///
    /// A fault does not count if it began more than a lease later. So repeated faults cannot delay a restart for ever.
    func end(explaining lastSign: MonotonicInstant, lease: Duration) -> MonotonicInstant? {
        // A write that was on its way lands when the storage is back. It does not show that its server is back.
        faults.map(\.time).filter { $0.lowerBound <= lastSign + lease && lastSign <= $0.upperBound + .seconds(1) }.map(\.upperBound).max()
    }
}
