import Leases
import PoolModel
import PoolStateMachine

/// Decides which requests the master answers, and when it fences a server (fencing: FENCED).
///
/// A judge serves one term of one master. It begins when the master has applied the first entry of that term.
struct FenceJudge: Sendable {
    /// The result of one look at all servers.
    struct Verdict {
        /// The servers for which the master must append FENCED in this step, sorted.
        var fenced: [(server: ServerID, session: SessionNumber, cause: FenceCause)] = []
        /// The judge needs a read of the slots that begins at this instant or later.
        var readSince: MonotonicInstant?
        /// The next instant at which a wait ends.
        var next: MonotonicInstant?
        var notices: [Message] = []
    }

    private struct Watch: Sendable {
        let session: SessionNumber
        let terms: LogIndex
        /// No lease that the master or a former one has granted counts from a later instant.
        var answeredAt: MonotonicInstant
        /// Whether the server's silence is news. That of a server which was off before is not.
        var wasAlive: Bool
        /// The start of the silence for which the master waits longer.
        var delayedSilence: MonotonicInstant?
        /// The start of the silence for which the master has logged that it cannot fence.
        var reportedSilence: MonotonicInstant?
        /// Whether the server has reported that it has ended this session.
        var isEnded = false
    }

    /// The further wait if more than a third of the servers fall silent within `massWindow`.
    static let massDelay: Duration = .seconds(60)
    private static let massWindow: Duration = .seconds(10)
    /// After this time without a renewal, a server counts as silent.
    private static let silence: Duration = .seconds(3)
    /// A master that has not looked for this time was stalled. It could not answer, so it gives the servers time to ask again.
    private static let stall: Duration = .seconds(2)

    private var watches: [ServerID: Watch] = [:]
    /// The index of each FENCED that this master has appended. It blocks the answers until it is applied.
    private var appended: [ServerID: LogIndex] = [:]
    private var lookedAt: MonotonicInstant?
    /// After a stall, no wait ends before this instant.
    private var graceEnd = MonotonicInstant.zero

    // MARK: Answers

    /// Whether the master may answer a request that a majority has confirmed. It notes the time of the answer.
    ///
    /// An earlier session of the same boot gets an answer too. A full disk may have halted the agent before it applied its own HELLO.
    mutating func grants(_ request: LeaseRequest, of id: ServerID, _ state: PoolState, at now: MonotonicInstant) -> Bool {
        guard let terms = state.leaseTerms, let server = state.servers[id], isOpenToFencing(server, state), server.boot == request.boot,
            request.session <= server.session
        else { return false }
        var watch = watch(of: server, terms, at: now)
        defer { watches[id] = watch }
        if request.isEnded, request.session == server.session { watch.isEnded = true }
        guard !request.isEnded, !watch.isEnded, server.lease.order == nil, request.terms == terms.digest else { return false }
        watch.answeredAt = now
        watch.wasAlive = true
        return true
    }

    /// Notes that the master appends a server's confirmation of its holder. The holder may have begun a lease just before.
    mutating func confirming(_ id: ServerID, at now: MonotonicInstant) { watches[id]?.answeredAt = now }

    mutating func fenceAppended(for id: ServerID, at index: LogIndex) {
        precondition(index > appended[id] ?? .zero, "FENCED at \(index) is not after the former one")
        appended[id] = index
    }

    /// A server that `ovm pool recover` has left out may get its lease from a master of the former generation.
    private func isOpenToFencing(_ server: Server, _ state: PoolState) -> Bool {
        !server.isRemoved && !server.mustJoinAgain && server.death == nil && server.lease.fence == nil
            && appended[server.id] ?? .zero <= state.appliedIndex
    }

    /// A new watch begins with a full wait. So the election, a HELLO and new terms all count as an answer.
    private func watch(of server: Server, _ terms: LeaseTerms, at now: MonotonicInstant) -> Watch {
        if let watch = watches[server.id], watch.session == server.session, watch.terms == terms.since { return watch }
        return Watch(session: server.session, terms: terms.since, answeredAt: now, wasAlive: server.isSessionOpen && server.isReachable)
    }

    // MARK: Fencing

    mutating func judge(_ state: PoolState, _ terms: LeaseTerms, _ slots: SlotWatch, _ own: AgentIdentity, at now: MonotonicInstant)
        -> Verdict
    {
        let active = state.activeServers
        let servers = active.filter { $0.lease.slot != nil && isOpenToFencing($0, state) }
        if let lookedAt, now - lookedAt > Self.stall { graceEnd = now + Self.silence }
        lookedAt = now
        for server in servers {
            var watch = watch(of: server, terms, at: now)
            if case .beat(let beat) = slots.content(of: server.lease.slot), beat.isEnded, beat.owner == own.slotOwner(server.id),
                beat.session == server.session
            {
                watch.isEnded = true
            }
            watches[server.id] = watch
        }
        var verdict = Verdict()
        let delayed = delayMassSilence(among: servers, of: active.count, slots, at: now).compactMap { state.servers[$0]?.name }
        if !delayed.isEmpty { verdict.notices.append(.fencingDelayed(servers: delayed, seconds: Self.massDelay.components.seconds)) }
        for server in servers where watches[server.id]?.isEnded == true || hasLapsed(server, own, state, terms, slots, at: now, &verdict) {
            verdict.fenced.append(
                (server.id, server.session, server.lease.order ?? (server.maintenance.isGoingDown ? .shutDown : .leaseEnded)))
        }
        return verdict
    }

    /// Whether the server's lease has certainly ended, and FENCED would free a machine or end an order.
    private mutating func hasLapsed(
        _ server: Server, _ own: AgentIdentity, _ state: PoolState, _ terms: LeaseTerms, _ slots: SlotWatch, at now: MonotonicInstant,
        _ verdict: inout Verdict
    ) -> Bool {
        guard let watch = watches[server.id] else { return false }
        let silentSince = lastRenewal(of: server, watch, slots)
        let end = max(graceEnd, silentSince + terms.timing.wait + (watch.delayedSilence == silentSince ? Self.massDelay : .zero))
        guard now >= end else {
            verdict.next = min(verdict.next ?? end, end)
            return false
        }
        precondition(now - watch.answeredAt >= terms.timing.wait, "a lease counts as ended before the wait after its last answer")
        guard server.lease.order != nil || !state.protectedMachines(on: server.id).isEmpty else { return false }
        guard let place = terms.slots else { return true }
        if slots.hasRead(since: end), Self.isWritten(slots.content(of: server.lease.slot), by: server, own) { return true }
        verdict.readSince = max(verdict.readSince ?? end, end)
        if now - end >= Self.silence, watch.reportedSilence != silentSince {
            watches[server.id]?.reportedSilence = silentSince
            verdict.notices.append(.fencingNeedsSlots(server: server.name, path: place.path))
        }
        return false
    }

    /// Whether the slot shows that the server writes to this storage. If its beats go to other storage, an unchanged slot proves nothing.
    /// Nor does a beat of another generation, because another master answers that server.
    private static func isWritten(_ content: SlotContent, by server: Server, _ own: AgentIdentity) -> Bool {
        switch content {
        case .empty: false
        case .beat(let beat): beat.owner == own.slotOwner(server.id) && beat.boot == server.boot
        // A power cut may tear the last beat.
        case .damaged: true
        }
    }

    /// No renewal of the server's lease that the master knows of began after this instant.
    private func lastRenewal(of server: Server, _ watch: Watch, _ slots: SlotWatch) -> MonotonicInstant {
        max(watch.answeredAt, slots.lastPossibleBeat(in: server.lease.slot) ?? watch.answeredAt)
    }

    /// Makes the wait longer for servers that fell silent together. It stays longer when some of them return, because the ports of a switch
    /// return one by one.
    private mutating func delayMassSilence(among servers: [Server], of count: Int, _ slots: SlotWatch, at now: MonotonicInstant)
        -> [ServerID]
    {
        let silent: [(id: ServerID, since: MonotonicInstant)] = servers.compactMap { server in
            guard let watch = watches[server.id] else { return nil }
            let since = lastRenewal(of: server, watch, slots)
            let wasAlive = watch.wasAlive || slots.lastBeat(in: server.lease.slot).map { $0 > watch.answeredAt } == true
            return wasAlive && now - since >= Self.silence ? (server.id, since) : nil
        }
        guard silent.count * 3 > count, now >= graceEnd else { return [] }
        var delayed: [ServerID] = []
        for first in silent {
            let together = silent.filter { $0.since >= first.since && $0.since - first.since <= Self.massWindow }
            guard together.count * 3 > count else { continue }
            for server in together where watches[server.id]?.delayedSilence != server.since {
                watches[server.id]?.delayedSilence = server.since
                delayed.append(server.id)
            }
        }
        return delayed.sorted()
    }
}
