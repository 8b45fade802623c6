import DequeModule
import PoolModel

/// The digests of this server's state and of the others' states, at equal log indices (hazard B20).
struct DigestComparison: Sendable {
    /// A digest of the pool's state after the entry at `index` was applied.
    private struct Saying: Hashable, Sendable {
        let index: LogIndex
        let digest: UInt64
    }

    /// A difference between digests that is not decided yet, and the time at which it was found.
    private struct Doubt: Sendable {
        let index: LogIndex
        let since: MonotonicInstant
    }

    /// The servers whose digests count.
    struct Voters {
        /// Sorted.
        let all: [ServerID]
        /// This server, which may have no vote.
        let own: ServerID
        let leader: ServerID?
    }

    enum Verdict {
        /// This server continues. The list has only servers whose difference at this index is new.
        case othersDiffer([ServerID])
        case differsFromMajority([ServerID])
        /// There is no majority, so the master's state counts.
        case differsFromMaster(ServerID)
    }

    /// This server's digests at the newest multiples of the interval, oldest first.
    private var own: Deque<Saying> = []
    /// The digests of each other server, oldest first. Each server has its own limit, so that none can push out the digests of another one.
    private var heard: [ServerID: Deque<Saying>] = [:]
    private var doubts: Deque<Doubt> = []
    /// The index of the last difference that was logged, for each server.
    private var noticed: [ServerID: LogIndex] = [:]
    /// The number of digests of others that this run has compared with its own.
    private(set) var compared = 0

    /// The maximum number of stored digests for each server. Servers that are behind or ahead need the earlier ones.
    private static let kept = 64

    /// The number of digests that the runtime is computing. Each of them holds a copy of the state.
    private var computing = 0
    private static let computingLimit = 4

    /// Whether the runtime may compute another digest. A server that catches up leaves some out, and is compared later.
    mutating func beginComputing() -> Bool {
        guard computing < Self.computingLimit else { return false }
        computing += 1
        return true
    }

    mutating func restored() { own.removeAll() }

    mutating func keepOwn(_ digest: UInt64, at index: LogIndex) {
        computing -= 1
        own.append(Saying(index: index, digest: digest))
        if own.count > Self.kept { own.removeFirst() }
        compared += heard.values.reduce(0) { $0 + ($1.contains { $0.index == index } ? 1 : 0) }
    }

    /// Stores a digest of another server. A second digest for the same index replaces the first.
    mutating func hear(_ digest: UInt64, at index: LogIndex, of sender: ServerID) {
        var sayings = heard[sender] ?? []
        sayings.removeAll { $0.index == index }
        sayings.append(Saying(index: index, digest: digest))
        if sayings.count > Self.kept { sayings.removeFirst() }
        heard[sender] = sayings
        if ownDigest(at: index) != nil { compared += 1 }
    }

    /// Compares the digests at an index. Nil if all are equal, or if more of them are needed for a decision.
    mutating func judge(_ index: LogIndex, among voters: Voters, at now: MonotonicInstant) -> Verdict? {
        guard let own = ownDigest(at: index) else { return nil }
        var senders: [UInt64: [ServerID]] = [:]
        for voter in voters.all {
            if let digest = voter == voters.own ? own : digest(of: voter, at: index) { senders[digest, default: []].append(voter) }
        }
        guard senders.keys.contains(where: { $0 != own }) else { return nil }
        let majority = voters.all.count / 2 + 1
        if let most = senders.first(where: { $0.value.count >= majority }) {
            doubts.removeAll { $0.index == index }
            return most.key == own ? differing(from: own, at: index, among: voters) : .differsFromMajority(most.value)
        }
        let silent = voters.all.count - senders.values.reduce(0) { $0 + $1.count }
        let largest = senders.values.map(\.count).max() ?? 0
        if largest + silent < majority { return judgeByMaster(index, among: voters) }
        if !doubts.contains(where: { $0.index == index }) { doubts.append(Doubt(index: index, since: now)) }
        if doubts.count > Self.kept { doubts.removeFirst() }
        return nil
    }

    /// The indexes whose differences have waited for a majority for this long.
    func undecided(for timeout: Duration, at now: MonotonicInstant) -> [LogIndex] {
        doubts.filter { now - $0.since >= timeout }.map(\.index)
    }

    /// Decides by the master's state, because there is no majority. A server that does not know the master's digest continues. A later
    /// comparison finds the difference again.
    mutating func judgeByMaster(_ index: LogIndex, among voters: Voters) -> Verdict? {
        doubts.removeAll { $0.index == index }
        guard let own = ownDigest(at: index) else { return nil }
        if let leader = voters.leader, leader != voters.own, let digest = digest(of: leader, at: index), digest != own {
            return .differsFromMaster(leader)
        }
        return differing(from: own, at: index, among: voters)
    }

    private mutating func differing(from own: UInt64, at index: LogIndex, among voters: Voters) -> Verdict {
        let servers = voters.all.filter { (digest(of: $0, at: index) ?? own) != own && noticed[$0] != index }
        for server in servers { noticed[server] = index }
        return .othersDiffer(servers)
    }

    private func ownDigest(at index: LogIndex) -> UInt64? { own.last { $0.index == index }?.digest }

    private func digest(of server: ServerID, at index: LogIndex) -> UInt64? { heard[server]?.last { $0.index == index }?.digest }

    /// Removes the digests of servers that are no longer peers.
    mutating func keepOnly(_ servers: [ServerID]) { heard = heard.filter { servers.contains($0.key) } }
}
