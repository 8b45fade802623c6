import MachineLifecycle
import PoolModel

/// Applies the commands about the lease of a server. The master has decided about time. Here only the session counts.
enum LeaseCommands {
    static func take(
        _ report: LeaseReport, of id: ServerID, _ session: SessionNumber, _ state: inout PoolState
    ) throws(Refused) -> CommandResult {
        // The holder outlives its agent. So the master also reports about a session that was released or blocked.
        let server = try state.serverTable.activeServer(id)
        guard server.session == session, server.lease.fence == nil, server.death == nil, let boot = server.boot else {
            throw Refused(.staleSession, .reportOfEarlierSession(server: server.name))
        }
        switch report {
        case .holder(let holder): take(holder, of: try state.serverTable.server(id, in: session), &state)
        case .renewal(let renewal): take(renewal, of: server, &state)
        case .ordered(let cause): order(server, cause, &state)
        case .fenced(let cause):
            // A master of the former generation may still renew the lease of a server that was left out.
            guard !server.mustJoinAgain else { throw Refused(.staleSession, state.directory[id].remedyOfSilence) }
            fence(server, in: boot, cause, &state)
        }
        return .none
    }

    static func requestFence(of reference: MemberReference, _ session: SessionNumber, _ state: inout PoolState) throws(Refused)
        -> CommandResult
    {
        let server = try state.serverTable.existing(reference)
        guard server.lease.fence == nil else { return .server(server.id) }
        guard server.session == session else { throw Refused(.staleSession, .serverCannotBeFenced(server: server.name)) }
        guard !state.protectedMachines(on: server.id).isEmpty || !state.locksEndedByFence(of: server.id).isEmpty else {
            throw Refused(.protectionUnavailable, .nothingToFence(server: server.name))
        }
        order(server, .requested, &state)
        return .server(server.id)
    }

    /// Without slots nothing renews the lease of a stopped agent. So its machines run on unprotected, until it confirms them again.
    static func release(_ server: Server, _ state: inout PoolState) {
        guard let terms = state.leaseTerms, terms.slots == nil else { return }
        state.storage.unguardLocks(of: server.id)
        let (holder, index) = (server.lease.holder, state.appliedIndex)
        state.serverTable.changeLease(of: server.id, at: index) {
            $0.holder = HolderReport(state: holder.state, freezeCount: holder.freezeCount)
        }
        let protected = state.protectedMachines(on: server.id)
        guard !protected.isEmpty else { return }
        state.context.note(.server, server.name.text, .serverLease, .protectionEndedWithAgent(server: server.name))
        for var machine in protected.compactMap({ state.machines[$0] }) {
            machine.placement?.protection = .wanted(since: index)
            state.machines.store(machine, at: index)
        }
    }

    private static func take(_ report: HolderReport, of server: Server, _ state: inout PoolState) {
        let (known, index) = (server.lease.holder, state.appliedIndex)
        let taken = Set(state.servers.values.filter { !$0.isRemoved }.compactMap(\.lease.slot))
        state.serverTable.changeLease(of: server.id, at: index) { lease in
            lease.holder = HolderReport(
                state: report.state, seesSlots: report.seesSlots, asOf: min(report.asOf, index), isFrozen: report.isFrozen,
                freezeCount: max(report.freezeCount, known.freezeCount))
            if lease.slot == nil, report.state != .missing { lease.slot = (0..<PoolLimits.servers).first { !taken.contains($0) } }
        }
        var news: [Message] = []
        if report.state != known.state || report.seesSlots != known.seesSlots {
            news.append(.holderChanged(server: server.name, state: report.state, slots: report.seesSlots))
        }
        let confirmed = state.protection.confirmed(by: report, on: server.id)
        for var machine in confirmed.compactMap({ state.machines[$0] }) {
            machine.placement?.protection = .on
            state.machines.store(machine, at: index)
        }
        if !confirmed.isEmpty { news.append(.machinesNowProtected(server: server.name, count: confirmed.count)) }
        if !news.isEmpty { state.context.note(.server, server.name.text, .serverLease, .sequence(news)) }
        followFreeze(report, of: server, &state)
    }

    /// - Parameter server: as it was before the report.
    private static func followFreeze(_ report: HolderReport, of server: Server, _ state: inout PoolState) {
        let known = server.lease.holder
        if report.freezeCount > known.freezeCount {
            // A fence has its own alert. FENCED deletes the last report.
            let isOfFence = server.lease.order != nil || known.state == .missing
            state.context.note(
                .server, server.name.text, isOfFence ? .serverLease : .serverFrozen,
                .serverHasFrozen(server: server.name, ended: !report.isFrozen))
        } else if known.isFrozen, !report.isFrozen, report.state != .missing {
            state.context.note(.server, server.name.text, .serverLease, .serverHasThawed(server: server.name))
        }
        guard report.isFrozen != known.isFrozen else { return }
        let directory = state.directory
        state.machines.commit(on: server.id, &state.context) { $0.holderReported(isFrozen: report.isFrozen, directory) }
    }

    private static func take(_ renewal: LeaseRenewal, of server: Server, _ state: inout PoolState) {
        guard renewal != server.lease.renewal else { return }
        state.serverTable.changeLease(of: server.id, at: state.appliedIndex) { $0.renewal = renewal }
        if !server.isSessionOpen, renewal == .none || renewal == .unknown {
            // The machines of a stopped agent count as running only while their lease is renewed.
            for machine in state.protectedMachines(on: server.id).compactMap({ state.machines[$0] }) {
                let step = machine.serverLost(state.directory)
                state.machines.commit(step, &state.context)
            }
        }
        let usual: LeaseRenewal = state.leaseTerms?.slots == nil ? .master : .both
        guard renewal != server.lease.renewal ?? usual else { return }
        state.context.note(.server, server.name.text, .serverLease, .renewalChanged(server: server.name, renewal: renewal))
    }

    private static func order(_ server: Server, _ cause: FenceCause, _ state: inout PoolState) {
        guard server.lease.order == nil else { return }
        state.serverTable.changeLease(of: server.id, at: state.appliedIndex) { $0.order = cause }
        state.context.note(.server, server.name.text, .serverFenceOrdered, .fenceOrdered(server: server.name, cause: cause))
    }

    /// Frees the protected machines. The others may still run, so they stay bound to the server (fencing: FENCED).
    private static func fence(_ server: Server, in boot: UniqueIdentifier, _ cause: FenceCause, _ state: inout PoolState) {
        let freed = state.protectedMachines(on: server.id)
        let bound = Set(state.machines(on: server.id)).subtracting(freed)
        let ended = state.machines.placements(on: server.id).filter { placement in
            !bound.contains(placement.machine) || state.machines[placement.machine]?.placement?.epoch != placement.epoch
        }
        for repository in state.locksEndedByFence(of: server.id) { state.storage.setLock(nil, of: repository) }
        // The session is closed first: nothing that follows may wait for this server.
        state.serverTable.fence(
            server.id, ServerFence(boot: boot, session: server.session, cause: cause, ended: ended), at: state.appliedIndex)
        state.context.note(
            .server, server.name.text, .serverFenced,
            .serverWasFenced(server: server.name, cause: cause, count: freed.count, rest: bound.count))
        let (servers, directory) = (state.serverTable, state.directory)
        for machine in freed.compactMap({ state.machines[$0] }) {
            let roots = MachineTable.sharedRoots(of: machine, server.facts)
            state.machines.commit(machine.failedOver(.wasFenced, sharedRoots: roots, directory), &state.context)
        }
        state.machines.endMigrations(with: server, event: .wasFenced, wasBooted: false, servers, &state.context)
        state.machines.forgetLeftovers(on: server, servers, &state.context)
        state.machines.commit(on: server.id, &state.context) { $0.serverLost(directory) }
        state.machines.leaveSavedStates(to: server.id, .wasFenced, servers, &state.context)
        guard freed.isEmpty else { return state.storage.moveJobs(from: server.id, state.surroundings, &state.context) }
        // Without a protected machine the jobs ran without a lease, and may still write (fencing: storage jobs).
        state.storage.explainJobs(of: server.id, state.surroundings, &state.context)
        for var job in state.backups.jobs(on: server.id) {
            job.session = server.session.next
            state.backups.store(job)
        }
    }
}
