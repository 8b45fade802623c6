import PoolModel
import PoolStateMachine
import RaftCore

/// Chooses the servers that vote, from what the master knows about each one at one instant.
struct VoterChoice {
    private let master: ServerID
    private let settings: PoolSettings
    private let active: [ServerID]
    private let witnesses: [ServerID]
    /// The servers that send messages and have nearly the whole log.
    private let followers: [ServerID]
    /// The servers that have been silent for so long that others must get their votes.
    private let lost: [ServerID]

    /// - Parameter isFollowing: gets a server and its silence.
    init(
        master: ServerID, _ settings: PoolSettings, silence: (ServerID) -> Duration, among active: [ServerID], witnesses: [ServerID],
        isFollowing: (ServerID, Duration) -> Bool
    ) {
        self.master = master
        self.settings = settings
        self.active = active
        self.witnesses = witnesses
        followers = active.filter { isFollowing($0, silence($0)) }
        lost = active.filter { $0 != master && silence($0) >= settings.voterReplacement }
    }

    /// Chooses the voters: all servers if there are at most two, otherwise the largest odd number within the limit. Present voters stay,
    /// and servers that have caught up take the free places.
    func voters(present: RaftConfiguration) -> [ServerID] {
        let chosen = settings.voters
        // The choice of an administrator counts as a whole. Until each new voter has the log, the present ones stay.
        guard chosen.isEmpty else {
            return chosen.allSatisfy { present.voters.contains($0) || isFollowing($0) } ? chosen : present.voters.filter(active.contains)
        }
        let limit = min(settings.voterLimit, active.count)
        let count = limit <= 2 ? limit : (limit % 2 == 1 ? limit : limit - 1)
        var voters = present.voters.filter(active.contains)
        var spare = active.filter { !voters.contains($0) && isFollowing($0) }[...]
        if let silent = voters.first(where: lost.contains), let replacement = spare.first {
            voters.removeAll { $0 == silent }
            voters.append(replacement)
            spare = spare.dropFirst()
        }
        while voters.count < count, let next = spare.popFirst() { voters.append(next) }
        // Four voters survive no more failures than three. So a single new server waits for another one before both become voters.
        if voters.count > 2, voters.count % 2 == 0, voters.count < count, let last = voters.last, !present.voters.contains(last) {
            voters.removeLast()
        }
        return seatingWitness(among: voters.count > count ? staying(of: voters, count) : voters).sorted()
    }

    /// A witness exists only to vote, so it takes the vote of a server. The servers keep the majority, because they have the machines.
    private func seatingWitness(among voters: [ServerID]) -> [ServerID] {
        guard let witness = witnesses.first(where: { isFollowing($0) && !voters.contains($0) }),
            (voters.count(where: witnesses.contains) + 1) * 2 < voters.count
        else { return voters }
        let servers: [ServerID] = active.filter { voters.contains($0) && $0 != master && !witnesses.contains($0) }
        guard let leaving = servers.last(where: { !isFollowing($0) }) ?? servers.last else { return voters }
        return voters.filter { $0 != leaving } + [witness]
    }

    /// Chooses the voters that stay if there are too many. If these would lack a working majority, all present voters stay.
    private func staying(of voters: [ServerID], _ count: Int) -> [ServerID] {
        // This server stays, because an election would have to replace the leader. Servers that do not follow the log lose their vote
        // first. Otherwise the pool might have to wait for dead voters.
        let others = voters.filter { $0 != master }.sorted()
        let following = voters.filter { $0 == master } + others.filter(isFollowing)
        guard min(following.count, count) * 2 > count else { return voters }
        return Array((following + others.filter { !isFollowing($0) }).prefix(count))
    }

    /// Whether more than half of these servers follow the log.
    func haveMajority(_ voters: [ServerID]) -> Bool { voters.count { $0 == master || isFollowing($0) } * 2 > voters.count }

    private func isFollowing(_ server: ServerID) -> Bool { followers.contains(server) }
}

extension PoolState {
    /// Puts the servers that see the slots first, so that they get the free votes. A master that sees the slots needs no helper to fence.
    func slotReadersFirst(_ ids: [ServerID]) -> [ServerID] {
        guard let place = leaseTerms?.slots else { return ids }
        return ids.filter { place.isSeen(in: servers[$0]?.facts) } + ids.filter { !place.isSeen(in: servers[$0]?.facts) }
    }
}
