import Leases
import PoolModel

/// Finds out whether most servers write to the slots that this server reads. Until then, these may be a copy.
struct SlotCheck: Sendable {
    /// The stamp of the holder's last status before the check.
    let stamp: LeaseTime
    /// False if the slots are the former file, which has lost at most its last writes.
    var isOfCopy: Bool = false
    private let began: MonotonicInstant
    private let own: ServerID
    /// The servers that write beats, this one too.
    private let servers: Set<ServerID>
    private var previous: [SlotContent]?
    private(set) var writers: Set<ServerID> = []

    init(by own: ServerID, among servers: [Server], stamp: LeaseTime, at now: MonotonicInstant) {
        self.servers = Self.holders(among: servers)
        self.own = own
        self.stamp = stamp
        began = now
    }

    private static func holders(among servers: [Server]) -> Set<ServerID> {
        Set(servers.filter { $0.lease.slot != nil && !$0.isWitness && $0.death == nil }.map(\.id))
    }

    /// Whether the check counts the right servers. One that was declared dead meanwhile would never write its beat.
    func counts(_ present: [Server]) -> Bool { servers == Self.holders(among: present) }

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
