import Leases
import PoolModel

/// Finds out whether most servers write to the slots that this server reads. Until then, these may be a copy.
struct SlotCheck: Sendable {
    /// The stamp of the holder's last status before the check.
    let stamp: LeaseTime
    private let began: MonotonicInstant
    private let own: ServerID
    /// The servers that write beats, this one too.
    private let servers: Set<ServerID>
    private var previous: [SlotContent]?
    private var writers: Set<ServerID> = []

    init(by own: ServerID, among servers: [Server], stamp: LeaseTime, at now: MonotonicInstant) {
        self.servers = Set(servers.filter { $0.lease.slot != nil && !$0.isWitness && $0.death == nil }.map(\.id))
        self.own = own
        self.stamp = stamp
        began = now
    }

    /// The beats of this server show that its holder has the same file as its agent.
    var hasPassed: Bool { writers.contains(own) && writers.count * 2 > servers.count }

    /// Takes a read of this server. An earlier one may show the former file.
    mutating func take(_ contents: [SlotContent], readSince start: MonotonicInstant) {
        guard start >= began else { return }
        for case (.beat(let old), .beat(let new)) in zip(previous ?? [], contents) where servers.contains(new.owner.server) {
            if new.boot == old.boot, new.counter > old.counter { writers.insert(new.owner.server) }
        }
        previous = contents
    }
}
