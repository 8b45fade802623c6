import Leases
import PoolModel

/// Reads the slots, and remembers when each one changed last (fencing: FENCED).
///
/// A new beat is dated by the end of the read, and silence by the start of the read. So a slow read only makes the wait longer.
struct SlotWatch: Sendable {
    /// The reasons for a read at one instant.
    struct Demand {
        /// Whether the storage at the slots' path is the right one on this server.
        let isSeen: Bool
        /// Whether this server reads regularly.
        let isVoter: Bool
        /// The highest slot of a server, plus one.
        let count: Int
        /// The master needs a read that begins at this instant or later.
        var since: MonotonicInstant?
        var orders: [PlacedOrder] = []
        /// The servers that the master may ask for a read, sorted.
        var helpers: [ServerID] = []
    }

    private struct Seen: Sendable {
        let content: SlotContent
        let changedAt: MonotonicInstant
    }

    /// The master's request for a read.
    private struct Errand: Sendable {
        let master: ServerID
        let number: UInt64
        let orders: [PlacedOrder]
    }

    /// The design asks for one read each second. A beat is noticed up to one interval late, and that delays the restart.
    static let interval: Duration = .milliseconds(500)
    /// The number of requests to helpers whose answers still count.
    private static let mostAsked = 128

    private var terms: LeaseTerms?
    private var nextNumber: UInt64
    private var seen: [Int: Seen] = [:]
    private var firstReadEnd: MonotonicInstant?
    /// The end of the newest read that has succeeded. Before the first one, the time of the first attempt.
    private(set) var lastReadEnd: MonotonicInstant?
    /// For each slot, the latest start of a visit that has written an intent and then read the slots.
    private var intents: [Int: MonotonicInstant] = [:]
    /// The newest request of each server, with the time of its arrival.
    private var reports: [ServerID: (request: LeaseRequest, at: MonotonicInstant)] = [:]
    /// The servers that have reported a beat which a later read did not find. They or this server have a copy of the slots.
    private(set) var elsewhere: Set<ServerID> = []
    /// The arrival of each server's last request, also of one without a new beat.
    private(set) var requestedAt: [ServerID: MonotonicInstant] = [:]
    private(set) var history: SlotHistory = SlotHistory()
    /// Nil unless this server has a reason to doubt its slots.
    var check: SlotCheck?
    private var lastAttempt: MonotonicInstant?
    /// There is only one read at a time, because a read may hang for minutes.
    private var underWay: (number: UInt64, began: MonotonicInstant, orders: [PlacedOrder], errand: Errand?)?
    private var hasFailed = false
    private var errand: Errand?
    private var asked: [(number: UInt64, server: ServerID, at: MonotonicInstant, orders: [PlacedOrder])] = []
    private var helper: (server: ServerID, hasAnswered: Bool)?

    /// - Parameter firstNumber: random, so that an answer to an earlier run of this agent is not accepted.
    init(firstNumber: UInt64) { nextNumber = firstNumber }

    /// Forgets all that was read under other terms.
    mutating func follow(_ present: LeaseTerms?) {
        guard present != terms else { return }
        self = SlotWatch(firstNumber: nextNumber)
        terms = present
    }

    /// Keeps the beats that the servers have reported, because a later read needs them to notice a copy of the slots.
    mutating func forgetReads() {
        var fresh = SlotWatch(firstNumber: nextNumber)
        fresh.terms = terms
        fresh.reports = reports
        fresh.requestedAt = requestedAt
        self = fresh
    }

    // MARK: Reads

    /// Begins a read if one is due.
    ///
    /// - Returns: the time of the next regular read.
    mutating func keep(_ demand: Demand, at now: MonotonicInstant, _ effects: inout [AgentEffect]) -> MonotonicInstant? {
        guard let terms, let place = terms.slots else { return nil }
        let isRegular = lastAttempt.map { now - $0 >= Self.interval } ?? true
        let isUrgent = demand.since.map { since in lastAttempt.map { $0 < since } ?? true } ?? false
        let readsRegularly = demand.isVoter || isDoubted
        let isDue = readsRegularly && isRegular || isUrgent
        if isDue, lastReadEnd == nil { lastReadEnd = now }
        let isStuck = underWay.map { now - $0.began >= Self.interval } ?? false
        if isDue, !demand.isSeen || hasFailed || isStuck {
            lastAttempt = now
            askHelper(demand, terms, at: now, &effects)
        }
        if isDue || errand != nil, demand.isSeen, underWay == nil {
            lastAttempt = now
            let number = makeNumber()
            var orders = errand?.orders ?? demand.orders
            for index in orders.indices { orders[index].order.serial = number }
            effects.append(.readSlots(SlotRead(number: number, place: place, count: demand.count, orders: orders)))
            underWay = (number, now, orders, errand)
            errand = nil
        }
        guard readsRegularly, let next = lastAttempt.map({ $0 + Self.interval }), next > now else { return nil }
        return next
    }

    /// Asks the same helper for as long as it answers. Otherwise asks one after the other.
    private mutating func askHelper(_ demand: Demand, _ terms: LeaseTerms, at now: MonotonicInstant, _ effects: inout [AgentEffect]) {
        let next = demand.helpers.first { server in helper.map { $0.hasAnswered ? server >= $0.server : server > $0.server } ?? true }
        guard let server = next ?? demand.helpers.first else { return }
        helper = (server, false)
        let number = makeNumber()
        asked = asked.suffix(Self.mostAsked - 1) + [(number, server, now, demand.orders)]
        effects.append(.send(.lease(.slotsWanted(number: number, terms: terms.since, orders: demand.orders)), to: server))
    }

    private mutating func makeNumber() -> UInt64 {
        nextNumber &+= 1
        return nextNumber
    }

    /// Takes the master's request. Only a read that begins after it may answer it.
    mutating func wanted(by master: ServerID, number: UInt64, terms since: LogIndex, orders: [PlacedOrder]) {
        if terms?.since == since { errand = Errand(master: master, number: number, orders: orders) }
    }

    /// Takes the result of this server's own read. `contents` is nil if the read has failed.
    mutating func read(_ number: UInt64, _ contents: [SlotContent]?, at now: MonotonicInstant, _ effects: inout [AgentEffect]) {
        guard let read = underWay, read.number == number else { return }
        underWay = nil
        hasFailed = contents == nil
        guard let contents else { return }
        note(contents, after: read.orders, began: read.began, at: now)
        let wasDoubted: Bool = isDoubted
        check?.take(contents, readSince: read.began)
        if wasDoubted, let check, check.hasPassed, check.isOfCopy { history.adoptCopy(contents, writers: check.writers, at: now) }
        guard let errand = read.errand, !isDoubted else { return }
        effects.append(.send(.lease(.slotsRead(number: errand.number, history.provable(contents))), to: errand.master))
    }

    /// Takes a helper's read. It lies between this server's request and now.
    mutating func told(_ number: UInt64, _ contents: [SlotContent], by server: ServerID, at now: MonotonicInstant) {
        guard let position = asked.firstIndex(where: { $0.number == number && $0.server == server }) else { return }
        helper = (server, true)
        let request = asked.remove(at: position)
        note(contents, after: request.orders, began: request.at, at: now)
    }

    /// Takes the last beat that a server names in its request. A late request cannot take a newer beat back.
    mutating func reported(_ request: LeaseRequest, by server: ServerID, at now: MonotonicInstant) {
        requestedAt[server] = now
        guard request.lastBeat > 0, request.terms == terms?.digest else { return }
        if let known = reports[server]?.request, known.boot == request.boot, known.lastBeat >= request.lastBeat { return }
        reports[server] = (request, now)
    }

    /// Any difference counts as a beat: also a torn block, a block of another generation, and an older read that arrives late. So a
    /// read that ends before a slot only makes the wait longer.
    private mutating func note(_ contents: [SlotContent], after orders: [PlacedOrder], began: MonotonicInstant, at now: MonotonicInstant) {
        for slot in 0..<PoolLimits.servers {
            let found = slot < contents.count ? contents[slot] : .empty
            if found != content(of: slot) { seen[slot] = Seen(content: found, changedAt: now) }
        }
        if firstReadEnd == nil { firstReadEnd = now }
        lastReadEnd = now
        history.take(contents)
        for placed in orders where placed.order.isIntent { intents[placed.slot] = max(intents[placed.slot] ?? began, began) }
        for case .beat(let beat) in contents {
            let server = beat.owner.server
            guard let report = reports[server] else { continue }
            if beat.boot != report.request.boot || beat.counter >= report.request.lastBeat {
                elsewhere.remove(server)
            } else if report.at < began, !history.hasLost(beat: report.request.lastBeat, beside: beat) {
                elsewhere.insert(server)
            }
        }
    }

    // MARK: Queries

    /// Whether the reads of this server prove nothing.
    var isDoubted: Bool { check?.hasPassed == false }

    func content(of slot: Int?) -> SlotContent { slot.flatMap { seen[$0]?.content } ?? .empty }

    /// No beat that was read so far began after this instant. Nil before the first read.
    func lastPossibleBeat(in slot: Int?) -> MonotonicInstant? { slot.flatMap { seen[$0]?.changedAt } ?? firstReadEnd }

    /// The end of the last read that found the slot changed. Nil if no change was seen.
    func lastBeat(in slot: Int?) -> MonotonicInstant? { lastPossibleBeat(in: slot).flatMap { $0 == firstReadEnd ? nil : $0 } }

    /// Whether a visit has written an intent beside this slot and then read it, and began at this instant or later.
    func hasRead(afterIntentFor slot: Int, since instant: MonotonicInstant) -> Bool { intents[slot].map { $0 >= instant } ?? false }

    /// Whether one of these servers has written a beat that this server has found just now.
    func showsBeat(ofAny servers: [Server], at now: MonotonicInstant) -> Bool {
        servers.contains { server in lastBeat(in: server.lease.slot).map { now - $0 < LeaseTiming.interval * 3 } ?? false }
    }

    /// Whether this server may have the copy itself: it misses beats that the others report, and finds none of them.
    func mayBeCopy(beside others: [Server], at now: MonotonicInstant) -> Bool {
        others.contains { $0.isSessionOpen && $0.isReachable && elsewhere.contains($0.id) } && !showsBeat(ofAny: others, at: now)
    }

    /// Whether a read has succeeded just now.
    func isReadable(at now: MonotonicInstant) -> Bool { lastReadEnd.map { now - $0 < CommonFaults.shortest } ?? false }
}
