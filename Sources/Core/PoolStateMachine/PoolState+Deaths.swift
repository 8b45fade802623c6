import MachineLifecycle
package import PoolModel

// A server that is off cannot prove it. So an operator may declare it dead (fencing: declare-dead).
extension PoolState {
    /// The declaration that names this boot. Nil if there is none.
    ///
    /// It also finds the declaration of a removed server, which may have joined again under another number without a reboot.
    package func death(ofBoot boot: UniqueIdentifier) -> DeathDeclaration? {
        servers.values.first { $0.death?.boot == boot }?.death
    }

    mutating func declareDead(_ id: ServerID, _ session: SessionNumber, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        let server = try activeServer(id)
        guard server.session == session || session == .none, let boot = server.boot else {
            throw Refused(.staleSession, .agentReconnected(server: server.name))
        }
        guard server.death == nil else { return .none }
        guard directory[id].isHeard || session != .none && (server.blockedReason == nil || !server.isReachable) else {
            throw Refused(.serverAlive, .agentStillAnswers(server: server.name))
        }
        guard !directory[id].isHeard else {
            throw Refused(.serverAlive, .serverWasJustReachable(server: server.name))
        }
        let ended = placements(on: id)
        let count = machines(on: id).count
        // The session is closed first: nothing that follows may wait for this server.
        servers[id]?.death = DeathDeclaration(boot: boot, ended: ended)
        servers[id]?.isSessionOpen = false
        servers[id]?.blockedReason = nil
        servers[id]?.changedAt = appliedIndex
        note(entry, .server, server.name.text, .serverDeclaredDead, .serverWasDeclaredDead(server: server.name, count: count))
        endMigrations(with: server, event: .wasDeclaredDead, wasBooted: true, entry)
        endPlacements(on: id, .wasDeclaredDead, formerFacts: server.facts, entry)
        leaveSavedStates(to: id, .wasDeclaredDead, entry)
        setUnmanagedDomains(of: id, to: [], entry)
        endChoice(ofVoter: id, isDead: true, entry)
        moveJobs(from: id, entry)
        return .none
    }

    /// Lets the pool choose its voters again, if an administrator had chosen this server.
    mutating func endChoice(ofVoter id: ServerID, isDead: Bool, _ entry: PoolEntry) {
        guard settings.voters.contains(id) else { return }
        (settings.voters, settings.changedAt) = ([], appliedIndex)
        note(entry, .pool, pool?.name ?? "", .settingChanged, .chosenVoterGone(dead: isDead))
    }

    /// All placements, incoming migrations and leftovers on a server: the pool's domains that may exist there.
    private func placements(on server: ServerID) -> [EndedPlacement] {
        let ids = Set(machines(on: server) + machines(comingTo: server) + machines(leavingLeftoversOn: server))
        return ids.compactMap { machines[$0] }.flatMap { machine -> [EndedPlacement] in
            let placed = machine.placement.flatMap { $0.server == server ? $0.epoch : nil }
            let coming = machine.migration.flatMap { $0.target == server ? $0.epoch : nil }
            let left = machine.leftovers.filter { $0.server == server }.map(\.epoch)
            return ([placed, coming].compactMap { $0 } + left).map { EndedPlacement(machine: machine.id, epoch: $0) }
        }.sorted()
    }

    /// Ends all placements on a server that was off.
    ///
    /// - Parameters:
    ///   - event: the proof, after the server's name.
    ///   - formerFacts: the last facts from the time when the machines ran there.
    mutating func endPlacements(on server: ServerID, _ event: Message, formerFacts: ServerFacts?, _ entry: PoolEntry) {
        for machine in machines(on: server).compactMap({ machines[$0] }) {
            let roots = Self.sharedRoots(of: machine, formerFacts)
            commit(machine.serverWasOff(event, sharedRoots: roots, directory), entry)
        }
    }

    /// Ends the wait for discarded saved states that this server had to delete.
    ///
    /// - Parameter event: the reason, after the server's name.
    mutating func leaveSavedStates(to server: ServerID, _ event: Message, _ entry: PoolEntry) {
        for machine in savedStatesToRemove(by: server) { commit(machine.leaveSavedState(event, directory), entry) }
    }
}
