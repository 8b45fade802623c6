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
        /// The intents that this read must write first.
        var intents: [PlacedOrder] = []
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
        var wasAnswered = false
        /// The start of the silence for which the master waits longer, and the instant from which the usual wait counts then.
        var delay: (silence: MonotonicInstant, end: MonotonicInstant)?
        /// The start of the silence for which the master has logged that it cannot fence.
        var reportedSilence: MonotonicInstant?
        /// Whether the server has reported that it has ended this session.
        var isEnded = false
    }

    /// The wait is longer if more than a third of the servers fall silent within this time.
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
        watch.wasAnswered = true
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

    mutating func judge(
        _ state: PoolState, _ terms: LeaseTerms, _ slots: SlotWatch, _ faults: CommonFaults, _ own: AgentIdentity, at now: MonotonicInstant
    )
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
        let delayed =
            delayMassSilence(among: servers, of: active.count, slots, at: now) + delay(servers, after: faults, terms, slots, at: now)
        if !delayed.isEmpty {
            let names = delayed.compactMap { state.servers[$0]?.name }
            verdict.notices.append(.fencingDelayed(servers: names, seconds: CommonFaults.patience.components.seconds))
        }
        for server in servers where watches[server.id]?.isEnded == true || hasLapsed(server, own, state, terms, slots, at: now, &verdict) {
            verdict.fenced.append(
                (server.id, server.session, server.lease.order ?? (server.maintenance.isGoingDown ? .shutDown : .leaseEnded)))
        }
        return verdict
    }

    /// Whether the server's lease has certainly ended, and FENCED would free a machine or a lock, or end an order.
    private mutating func hasLapsed(
        _ server: Server, _ own: AgentIdentity, _ state: PoolState, _ terms: LeaseTerms, _ slots: SlotWatch, at now: MonotonicInstant,
        _ verdict: inout Verdict
    ) -> Bool {
        guard let watch = watches[server.id] else { return false }
        let silentSince = lastRenewal(of: server, watch, slots)
        let start = max(silentSince, watch.delay.flatMap { $0.silence == silentSince ? $0.end : nil } ?? silentSince)
        let end = max(graceEnd, (server.lease.order == .requested ? silentSince : start) + terms.timing.wait)
        guard now >= end else {
            verdict.next = min(verdict.next ?? end, end)
            return false
        }
        precondition(now - watch.answeredAt >= terms.timing.wait, "a lease counts as ended before the wait after its last answer")
        guard
            server.lease.order != nil || !state.protectedMachines(on: server.id).isEmpty || !state.locksEndedByFence(of: server.id).isEmpty
        else { return false }
        guard let place = terms.slots else { return true }
        if let slot = server.lease.slot, Self.sharesSlots(server, own, state, slots, at: now) {
            if slots.hasRead(afterIntentFor: slot, since: end) { return true }
            // An intent that waits for the storage would land when that is back, and keep the server from its thaw.
            if slots.isReadable(at: now) {
                let intent = SlotOrder(owner: own.slotOwner(server.id), session: server.session, isIntent: true)
                verdict.intents.append(PlacedOrder(slot: slot, order: intent))
            }
        }
        verdict.readSince = max(verdict.readSince ?? end, end)
        if now - end >= Self.silence, watch.reportedSilence != silentSince {
            watches[server.id]?.reportedSilence = silentSince
            verdict.notices.append(.fencingNeedsSlots(server: server.name, path: place.path))
        }
        return false
    }

    /// Whether the server and this master use the same slots, and neither of them has a copy.
    private static func sharesSlots(
        _ server: Server, _ own: AgentIdentity, _ state: PoolState, _ slots: SlotWatch, at now: MonotonicInstant
    )
        -> Bool
    {
        guard isWritten(slots.content(of: server.lease.slot), by: server, own), !slots.elsewhere.contains(server.id),
            server.lease.renewal != .otherStorage, slots.history.leftBehindSince(server.lease.slot) == nil
        else { return false }
        // The server would never see an intent in the master's copy.
        return !slots.isDoubted && !slots.mayBeCopy(beside: state.activeServers.filter { $0.id != own.server }, at: now)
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

    /// Makes the wait longer for servers that have not returned from a common fault.
    private mutating func delay(
        _ servers: [Server], after faults: CommonFaults, _ terms: LeaseTerms, _ slots: SlotWatch, at now: MonotonicInstant
    )
        -> [ServerID]
    {
        var delayed: [ServerID] = []
        for server in servers {
            guard let watch = watches[server.id] else { continue }
            let since = lastRenewal(of: server, watch, slots)
            // A second election must not end the delay, so the last beat counts too.
            let lastBeat = slots.lastPossibleBeat(in: server.lease.slot)
            let signs = [since, watch.wasAnswered ? since : lastBeat ?? since]
            guard now - since >= Self.silence else { continue }
            let relevant: CommonFaults = faults.without(pauseOf: terms.slots, causedAt: slots.requestedAt[server.id])
            guard let end = signs.compactMap({ relevant.end(explaining: $0, lease: terms.timing.lease) }).max() else { continue }
            if watch.delay?.silence != since { delayed.append(server.id) }
            watches[server.id]?.delay = (since, max(end + CommonFaults.patience, watch.delay?.end ?? end))
        }
        return delayed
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
            for server in together where watches[server.id]?.delay?.silence != server.since {
                watches[server.id]?.delay = (server.since, server.since + CommonFaults.patience)
                delayed.append(server.id)
            }
        }
        return delayed.sorted()
    }
}
