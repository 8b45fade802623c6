import Leases
import PoolModel
import PoolStateMachine
import RaftCore

/// The leases, as far as they need other servers: the own requests, the slots, and the master's answers and decisions.
struct LeaseKeeper: Sendable {
    /// The properties of the agent that one look needs.
    struct Pass {
        let identity: AgentIdentity
        let facts: ServerFacts?
        let isVoter: Bool
        let now: MonotonicInstant
    }

    /// The commands that the master proposes after a look.
    struct Proposals {
        /// They must be appended in this step, or not at all.
        var fences: [(server: ServerID, command: PoolCommand)] = []
        var reports: [PoolCommand] = []
    }

    /// The data of one term as master.
    private struct Office: Sendable {
        var judge = FenceJudge()
        var review: LeaseReview
        var reviewedAt: MonotonicInstant
    }

    var holder: HolderContact
    var grants = LeaseGrants()
    var successors: SuccessorWatch = SuccessorWatch()
    private var asker: LeaseAsker
    private var slots: SlotWatch
    private var faults = CommonFaults()
    private var office: Office?
    private var raftStatus: RaftStatus?
    /// Whether a look is due before `nextDeadline`.
    var isDue = true
    private(set) var nextDeadline: MonotonicInstant?

    init(_ identity: AgentIdentity, at now: MonotonicInstant) {
        var random = SplitMix64(seed: identity.run.low ^ identity.run.high)
        holder = HolderContact(seed: random.next(), at: now)
        asker = LeaseAsker(boot: identity.boot, firstNumber: random.next())
        slots = SlotWatch(firstNumber: random.next())
    }

    /// Follows Raft. The master takes office when it has applied the first entry of its term. Earlier requests wait for that.
    mutating func follow(_ status: RaftStatus, as own: ServerID, isReadyMaster: Bool, _ settings: RaftSettings, at now: MonotonicInstant) {
        if status != raftStatus {
            raftStatus = status
            faults.follow(hasLeader: status.leader != nil, election: settings.electionTimeoutMost, at: now)
            office = nil
            grants = LeaseGrants()
            if status.leader != nil { asker.askSoon() }
        }
        guard isReadyMaster, office == nil else { return }
        office = Office(review: LeaseReview(of: own, at: now), reviewedAt: now)
        isDue = true
    }

    // MARK: The own lease

    /// - Returns: whether the listings so far may show pauses of the holder.
    mutating func heard(_ status: HolderStatus, at now: MonotonicInstant) -> Bool {
        asker.heard(status)
        if status.hasNewSlots, slots.check == nil { isDue = true }
        return holder.heard(status, at: now)
    }

    mutating func connected(to peer: ServerID) { if peer == raftStatus?.leader { asker.askSoon() } }

    mutating func ask(as own: ServerID, voters: [ServerID], at now: MonotonicInstant, _ effects: inout [AgentEffect]) {
        let leader = raftStatus?.leader
        guard let request = asker.takeRequest(for: leader.map { [$0] } ?? []), let leader else { return }
        send(.request(request), to: leader, as: own, at: now, &effects)
        guard request.lastBeat > 0 else { return }
        // The next master must know the beats too, because this server may have a copy of the slots.
        for voter in voters where voter != own && voter != leader { effects.append(.send(.lease(.request(request)), to: voter)) }
    }

    private mutating func send(
        _ message: LeaseMessage, to server: ServerID, as own: ServerID, at now: MonotonicInstant, _ effects: inout [AgentEffect]
    ) {
        if server == own { receive(message, from: own, at: now, &effects) } else { effects.append(.send(.lease(message), to: server)) }
    }

    mutating func receive(_ message: LeaseMessage, from sender: ServerID, at now: MonotonicInstant, _ effects: inout [AgentEffect]) {
        switch message {
        case .request(let request):
            slots.reported(request, by: sender, at: now)
            guard raftStatus?.role == .leader else { return }
            grants.add(request, of: sender)
            office?.review.requested(by: sender, at: now)
        case .answer(let number): if let answer = asker.answered(number, by: sender) { holder.tell(answer, &effects) }
        case .slotsWanted(let number, let terms, let orders):
            guard sender == raftStatus?.leader else { return }
            slots.wanted(by: sender, number: number, terms: terms, orders: orders)
            isDue = true
        case .slotsRead(let number, let contents):
            slots.told(number, contents, by: sender, at: now)
            isDue = true
        }
    }

    mutating func slotsRead(_ number: UInt64, _ contents: [SlotContent]?, at now: MonotonicInstant, _ effects: inout [AgentEffect]) {
        slots.read(number, contents, at: now, &effects)
        isDue = true
    }

    // MARK: The master

    /// Answers the requests of a round that a majority has confirmed.
    mutating func answer(_ state: PoolState, as own: ServerID, at now: MonotonicInstant, _ effects: inout [AgentEffect]) {
        for (server, request) in grants.takeConfirmed() {
            if request.isEnded { isDue = true }
            guard office?.judge.grants(request, of: server, state, at: now) == true else { continue }
            office?.review.answered(server, at: now)
            send(.answer(number: request.number), to: server, as: own, at: now, &effects)
        }
    }

    /// Notes a command that this master is about to append.
    mutating func proposing(_ command: PoolCommand, at now: MonotonicInstant) {
        if case .lease(let server, _, .holder) = command { office?.judge.confirming(server, at: now) }
    }

    mutating func fenceAppended(for server: ServerID, at index: LogIndex) { office?.judge.fenceAppended(for: server, at: index) }

    /// Whether this master has just had a request or a beat of the server.
    func isAlive(_ server: Server, at now: MonotonicInstant) -> Bool { office?.review.isAlive(server, slots, at: now) ?? false }

    /// Reads the slots if that is due. The master also judges all servers.
    mutating func look(_ state: PoolState, _ pass: Pass, _ effects: inout [AgentEffect]) -> Proposals {
        let terms = state.leaseTerms
        let now = pass.now
        var proposals = Proposals()
        isDue = false
        nextDeadline = nil
        slots.follow(terms)
        // A witness reads only as the master, through helpers. The time before that must not count as a fault of the storage.
        let canRead = office != nil || state.servers[pass.identity.server]?.isWitness != true
        if !canRead { slots.forgetReads() }
        faults.follow(lastRead: pass.isVoter ? slots.lastReadEnd : nil)
        guard let terms else { return proposals }
        checkSlots(state, pass, &effects)
        let count = state.servers.values.reduce(0) { max($0, ($1.lease.slot ?? -1) + 1) }
        var demand = SlotWatch.Demand(isSeen: terms.slots?.isSeen(in: pass.facts) ?? false, isVoter: pass.isVoter && canRead, count: count)
        if let verdict = office?.judge.judge(state, terms, slots, faults, pass.identity, at: now) {
            proposals.fences = verdict.fenced.map { ($0.server, .lease(server: $0.server, session: $0.session, .fenced($0.cause))) }
            effects += verdict.notices.map { .notice(.warning, $0) }
            nextDeadline = verdict.next
            demand.since = verdict.readSince
            demand.orders = orders(state, pass) + evictions(from: count, state, pass) + verdict.intents
            demand.helpers = state.activeServers.filter { server in
                server.id != pass.identity.server && server.isSessionOpen && server.isReachable
                    && terms.slots?.isSeen(in: server.facts) == true
            }.map(\.id)
        }
        if let reviewedAt = office?.reviewedAt, now - reviewedAt >= LeaseTiming.interval {
            office?.reviewedAt = now
            proposals.reports = office?.review.commands(state, terms, slots, faults, at: now) ?? []
        }
        if let next = slots.keep(demand, at: now, &effects) { nextDeadline = min(nextDeadline ?? next, next) }
        return proposals
    }

    /// Lets the holder use new slots if most servers use them too. A mismatch in the log is not enough, because a master may clear it.
    private mutating func checkSlots(_ state: PoolState, _ pass: Pass, _ effects: inout [AgentEffect]) {
        guard let status = holder.status(at: pass.now) else { return }
        let isInLog = state.servers[pass.identity.server]?.lease.renewal == .otherStorage
        if status.hasNewSlots, let check = slots.check, check.hasPassed {
            holder.tell(.trustSlots(stamp: check.stamp), &effects)
            slots.check = nil
        }
        guard status.hasNewSlots || isInLog else {
            slots.check = nil
            return
        }
        if slots.check?.counts(state.activeServers) != true {
            slots.check = SlotCheck(by: pass.identity.server, among: state.activeServers, stamp: status.stamp, at: pass.now)
        }
        slots.check?.isOfCopy = status.hasNewSlots && !status.hasSameSlotFile
    }

    /// The orders for the servers that must give up their machines, or have lost them. A former master may overwrite an order, so the
    /// master repeats it with each read. A server that was declared dead may only be frozen, and would otherwise thaw by an appeal.
    private func orders(_ state: PoolState, _ pass: Pass) -> [PlacedOrder] {
        state.activeServers.compactMap { server in
            guard let slot = server.lease.slot, case .beat(let beat) = slots.content(of: slot), beat.owner.server == server.id,
                !beat.isEnded
            else { return nil }
            let isBeating = slots.lastBeat(in: slot).map { pass.now - $0 < LeaseTiming.interval * 3 } ?? false
            guard server.death != nil || server.lease.fence != nil || server.lease.order != nil && isBeating else { return nil }
            // A server that `ovm pool recover` has left out still has the former generation.
            let owner = server.mustJoinAgain ? beat.owner : pass.identity.slotOwner(server.id)
            let order = SlotOrder(owner: owner, session: server.session, isDeclaredDead: server.death != nil)
            return PlacedOrder(slot: slot, order: order)
        }
    }

    /// The orders for removed servers whose holders still write beats. These would hide the death of the slot's next server.
    private func evictions(from count: Int, _ state: PoolState, _ pass: Pass) -> [PlacedOrder] {
        (0..<count).compactMap { slot in
            guard case .beat(let beat) = slots.content(of: slot), !beat.isEnded, beat.owner == pass.identity.slotOwner(beat.owner.server),
                state.servers[beat.owner.server]?.isRemoved == true, let last = slots.lastBeat(in: slot),
                pass.now - last < LeaseTiming.interval * 3
            else { return nil }
            return PlacedOrder(slot: slot, order: SlotOrder(owner: beat.owner, session: beat.session))
        }
    }
}

extension AgentIdentity {
    func slotOwner(_ server: ServerID) -> SlotOwner { SlotOwner(pool: pool, generation: generation, server: server) }
}
