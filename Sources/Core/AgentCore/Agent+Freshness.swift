import Leases
import PoolModel
package import PoolStateMachine
import RaftCore

// The age of this server's state: the time since the server was last known to have the newest one.
extension Agent {
    /// Finds out again whether this state is the newest. A leader knows that from its heartbeats. A follower asks the leader, unless its
    /// clients read often enough.
    ///
    /// The heartbeats of the leader prove nothing to a follower. They leave out committed entries that the follower lacks, and a heartbeat
    /// that was delayed looks like a new one.
    mutating func keepFreshness(_ effects: inout [AgentEffect]) {
        if raft.isReadyMaster, let start = raft.confirmedRoundStart {
            freshSince = max(freshSince ?? start, start)
            return
        }
        // The first question of a run is that of the session.
        guard session.startIndex != nil, raft.status.role != .leader, raft.status.leader != nil else { return }
        if let freshSince, now.monotonic - freshSince < settings.freshnessInterval { return }
        guard !requests.reads.values.contains(where: { $0.client == nil }) else { return }
        requestReadIndex(for: nil, &effects)
    }

    /// Finds the servers from which this one receives nothing, while no leader can report them as unreachable.
    ///
    /// Each server that knows no leader keeps asking all others for the member list. So a silent one is off, or cut off.
    mutating func keepLeaderlessState() {
        guard showsOwnSight else {
            leaderlessState = nil
            return
        }
        let isLeaderless = raft.status.leader == nil
        if isLeaderless { leases.holder.freezeExplainedAt = now.monotonic }
        let newest = storedState ?? state
        let silent = newest.activeServers.filter { server in
            let heard = max(duties.lastHeard[server.id] ?? .zero, isolation.lastLed)
            // The holder of a stopped agent may freeze its machines at any time.
            let isWatched = server.isSessionOpen || !newest.protectedMachines(on: server.id).isEmpty
            return isLeaderless && server.id != identity.server && isWatched && now.monotonic - heard >= settings.unreachableAfter
        }.map(\.id)
        let own = ownSight(in: newest)
        guard leaderlessState?.silent != silent || leaderlessState?.own != own else { return }
        leaderlessState = LeaderlessState(silent: silent, own: own, state: newest.withoutMaster(silent: silent, own: own))
    }

    /// Makes the state for clients at once after a reboot. They would otherwise see the former domains until the next duties.
    mutating func hideFormerDomains() {
        if leaderlessState == nil, hasFormerBoot { keepLeaderlessState() }
    }

    private var showsOwnSight: Bool { raft.status.leader == nil || hasFormerBoot }

    /// Whether the newest state still has the domains of the former boot. HELLO removes them, but a long log delays it for seconds.
    private var hasFormerBoot: Bool {
        // Each step asks this, so it must not copy the state.
        guard let server = (storedState?.servers ?? state.servers)[identity.server], let boot = server.boot else { return false }
        // A blocked agent sends no HELLO, and must not show a pool without a master for ever.
        return boot != identity.boot && (storedState != nil || server.blockedReason == nil)
    }

    /// Nil before the first listing of the domains, unless a reboot has ended all of them.
    private func ownSight(in state: PoolState) -> OwnSight? {
        guard let domains = reconciler.list.domains ?? (hasFormerBoot ? [] : nil) else { return nil }
        var runs: [VirtualMachineID: Bool] = [:]
        for domain in domains {
            guard let owner = domain.ownership, owner.pool == identity.pool, state.machines[owner.machine]?.placement?.epoch == owner.epoch
            else { continue }
            runs[owner.machine] = domain.state == .running
        }
        let holder = leases.holder.status(at: now.monotonic)
        return OwnSight(server: identity.server, runs: runs, isFrozen: holder?.isFrozen ?? false, freezeCount: holder?.freezeCount ?? 0)
    }

    /// Gives the newest state that this server has to `body`. No leader needs to confirm this state.
    ///
    /// An agent that has started without a leader does not know which of its stored entries are committed. It shows all of them, because
    /// without them it might not even know the pool. The last ones may never be committed, so the agent decides nothing by this state.
    ///
    /// The function is mutating although it changes nothing, because then nothing copies the agent.
    package mutating func lookStale<Value>(_ body: (PoolState) -> Value) -> Value {
        if showsOwnSight, let leaderlessState { return body(leaderlessState.state) }
        guard let storedState else { return body(state) }
        return body(storedState)
    }

    /// Returns the greatest possible age of the state that `lookStale` shows.
    ///
    /// Nil if no master has confirmed a state since this agent started. The state can then have any age, and entries that are never committed.
    package mutating func stateAge(at time: AgentTime) -> Duration? { freshSince.map { time.monotonic - $0 } }
}

/// A state for clients, in which the silent servers are unreachable.
struct LeaderlessState: Sendable {
    let silent: [ServerID]
    let own: OwnSight?
    let state: PoolState
}
