import PoolModel
import PoolStateMachine

// An operator declared this server dead although it is on. Other servers may run its virtual machines by now (fencing: declare-dead).
extension Agent {
    /// Destroys the domains of the placements that the declaration ended, and no others.
    ///
    /// This needs no session and no leader. The log has decided, and until the domains are gone a guest may run twice.
    mutating func destroyGivenAway(_ effects: inout [AgentEffect]) {
        guard let death = state.death(ofBoot: identity.boot) else { return }
        // No session is opened in this boot any more, so this run has none.
        session.number = nil
        reconciler.destroy(death.ended, of: identity.pool, at: now.monotonic, settings.operations, &effects)
    }

    /// Takes the session out of a declaration of death if this master hears the server, so that the state machine refuses it.
    ///
    /// The log cannot show every sign of life. An agent opens no session while its hypervisor hangs, or while it cannot apply the log.
    func witnessed(_ entry: PoolEntry) -> PoolEntry {
        guard case .server(let reference, .declareDead) = entry.command, let server = state.member(reference) else { return entry }
        let id = server.id
        let isHeard = duties.lastHeard[id].map { now.monotonic - $0 < settings.unreachableAfter && !relays.wasLost(id, since: $0) }
        guard id == identity.server ? session.number == nil : isHeard == true || leases.isAlive(server, at: now.monotonic) else {
            return entry
        }
        return entry.replacingCommand(.server(reference, .declareDead(.none)))
    }

    /// Whether such a domain still exists, or may exist because the hypervisor has not listed its domains yet.
    var hasGivenAway: Bool {
        guard let death = state.death(ofBoot: identity.boot), !death.ended.isEmpty else { return false }
        guard let domains = reconciler.list.domains else { return true }
        return domains.contains { domain in
            guard let owner = domain.ownership, owner.pool == identity.pool else { return false }
            return death.ended.contains(EndedPlacement(machine: owner.machine, epoch: owner.epoch))
        }
    }
}

// A member has reported that this server is out of the pool. The log of this server may never say so, for example after `ovm pool recover`.
extension Agent {
    /// From now on the agent reads no messages and starts nothing. So servers that are out cannot elect a master among themselves.
    mutating func dismiss(by member: ServerID, _ effects: inout [AgentEffect]) {
        guard dismissedBy == nil else { return }
        dismissedBy = member
        session.number = nil
        isReportDue = true
    }

    /// Destroys the pool's domains, because their machines were given to other servers. Then retires the data directory.
    mutating func leavePool(_ effects: inout [AgentEffect]) {
        guard let domains = reconciler.list.domains, let member = dismissedBy else { return }
        let known = storedState ?? state
        // A later placement belongs to another agent of this computer, which has joined with a new data directory.
        let given = domains.compactMap(\.ownership).filter { owner in
            owner.pool == identity.pool && owner.epoch <= known.machines[owner.machine]?.epoch ?? .none
        }.map { EndedPlacement(machine: $0.machine, epoch: $0.epoch) }
        guard given.isEmpty else { return reconciler.destroy(given, of: identity.pool, at: now.monotonic, settings.operations, &effects) }
        let name = { (id: ServerID) in known.servers[id]?.name.text ?? "\(id)" }
        isHalted = true
        effects.append(
            .retire(.serverDismissed(server: name(identity.server), reporter: name(member))))
    }
}
