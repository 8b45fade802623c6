import Leases
import PoolModel
import PoolStateMachine

/// Looks in the slots for a pool that `ovm pool recover` has made out of this one (hazard B21). No network need lead to that pool.
struct SuccessorWatch: Sendable {
    /// Slots that cannot be read prove nothing, so the starts wait only this long.
    private static let patience: Duration = .seconds(5)

    private var hasRead: Bool = false
    /// The servers that see the slots, and the time at which the last of them began to.
    private var readers: Set<ServerID> = []
    private var readableSince: MonotonicInstant?

    /// Returns a server of the later pool. Its beat has no valid signature if that pool has removed a server.
    mutating func take(_ contents: [SlotContent], as identity: AgentIdentity) -> ServerID? {
        hasRead = true
        for case .beat(let beat) in contents where beat.owner.pool == identity.pool {
            if beat.owner.generation.isLater(than: identity.generation) { return beat.owner.server }
        }
        return nil
    }

    /// Whether the automatic starts must wait, because this agent has never read the slots, and soon will.
    mutating func awaitsFirstRead(_ state: PoolState, at now: MonotonicInstant) -> Bool {
        guard !hasRead, let place = state.leaseTerms?.slots else { return false }
        let present: Set<ServerID> = Set(state.activeServers.filter { place.isSeen(in: $0.facts) }.map(\.id))
        if !present.isSubset(of: readers) { readableSince = now }
        readers = present
        return readableSince.map { now - $0 < Self.patience } ?? false
    }
}

extension Agent {
    /// Halts the agent if the slots show that the pool goes on without it.
    mutating func lookForSuccessor(in contents: [SlotContent], _ effects: inout [AgentEffect]) {
        guard let other = leases.successors.take(contents, as: identity), !isHalted else { return }
        let name: (ServerID) -> String = { [state] in state.servers[$0]?.name.text ?? "\($0)" }
        halt(.poolHasSuccessor(server: name(identity.server), other: name(other), path: state.leaseTerms?.slots?.path ?? ""), &effects)
    }
}
