import Leases
import PoolModel
import PoolStateMachine

/// The master's view of how each server renews its lease, and of the servers that must give up their machines.
///
/// Safety rests only on the report `otherStorage`. A review serves one term of one master.
struct LeaseReview: Sendable {
    /// The time without the management network and the guests' network, after which a server gets an order.
    static let networkPatience: Duration = .seconds(30)
    /// A server whose last request or beat is younger counts as alive.
    private static let recent: Duration = .seconds(3)

    private let own: ServerID
    private let began: MonotonicInstant
    private var requestedAt: [ServerID: MonotonicInstant] = [:]
    private var answeredAt: [ServerID: MonotonicInstant] = [:]
    /// The start of each server's time without both networks.
    private var networkLostAt: [ServerID: MonotonicInstant] = [:]
    private var storageLosses: [ServerID: StorageLoss] = [:]

    init(of master: ServerID, at now: MonotonicInstant) {
        own = master
        began = now
    }

    mutating func requested(by server: ServerID, at now: MonotonicInstant) { requestedAt[server] = now }
    mutating func answered(_ server: ServerID, at now: MonotonicInstant) { answeredAt[server] = now }

    /// Whether the server has asked for its lease or written a beat just now.
    func isAlive(_ server: Server, _ slots: SlotWatch, at now: MonotonicInstant) -> Bool {
        isRecent(requestedAt[server.id], at: now) || isRecent(slots.lastBeat(in: server.lease.slot), at: now)
    }

    private func isRecent(_ instant: MonotonicInstant?, within time: Duration = recent, at now: MonotonicInstant) -> Bool {
        instant.map { now - $0 < time } ?? false
    }

    /// Returns the commands that the log lacks. The master asks about once a second.
    mutating func commands(_ state: PoolState, _ terms: LeaseTerms, _ slots: SlotWatch, _ faults: CommonFaults, at now: MonotonicInstant)
        -> [PoolCommand]
    {
        let servers = state.activeServers.filter { $0.lease.holder.state == .ready && $0.lease.fence == nil && $0.death == nil }
        let othersHaveBoth = servers.contains { isRecent(requestedAt[$0.id], at: now) && hasGuestNetwork($0, slots, at: now) == true }
        var commands: [PoolCommand] = []
        var losses: (network: [ServerID: MonotonicInstant], storage: [ServerID: StorageLoss]) = ([:], [:])
        for server in servers {
            func report(_ report: LeaseReport) { commands.append(.lease(server: server.id, session: server.session, report)) }
            let renewal = hasOtherSlots(server, state, slots, at: now) ? .otherStorage : renewal(of: server, terms, slots, at: now)
            if let renewal, renewal != server.lease.renewal { report(.renewal(renewal)) }
            guard server.lease.order == nil else { continue }
            if othersHaveBoth, hasGuestNetwork(server, slots, at: now) == false {
                let since = max(networkLostAt[server.id] ?? now, requestedAt[server.id] ?? began)
                losses.network[server.id] = since
                let start = faults.end(explaining: since, lease: terms.timing.lease).map { $0 + CommonFaults.patience } ?? since
                if now - start >= Self.networkPatience, !state.protectedMachines(on: server.id).isEmpty { report(.ordered(.networkLost)) }
            }
            let lost = state.repositoriesLost(by: server)
            guard !lost.isEmpty else { continue }
            var loss = storageLosses[server.id] ?? StorageLoss(since: now)
            commands += loss.rescue(server, from: lost, state, at: now)
            losses.storage[server.id] = loss
        }
        (networkLostAt, storageLosses) = losses
        return commands
    }

    /// The next master may get no request of this server. So the finding stays in the log until the beats are back. The master finds its own
    /// beats in a copy too, so only those of the others clear it.
    private func hasOtherSlots(_ server: Server, _ state: PoolState, _ slots: SlotWatch, at now: MonotonicInstant) -> Bool {
        guard state.leaseTerms?.slots != nil else { return false }
        let writers = server.id == own ? state.activeServers.filter { $0.id != own } : [server]
        if server.lease.renewal == .otherStorage, !slots.showsBeat(ofAny: writers, at: now) { return true }
        if let since: MonotonicInstant = slots.history.leftBehindSince(server.lease.slot), now - since >= Self.recent,
            !state.protectedMachines(on: server.id).isEmpty
        {
            return true
        }
        return server.id == own ? slots.mayBeCopy(beside: writers, at: now) : slots.elsewhere.contains(server.id)
    }

    /// A way counts as lost after the length of a lease. Nil while this master has not watched for that long.
    private func renewal(of server: Server, _ terms: LeaseTerms, _ slots: SlotWatch, at now: MonotonicInstant) -> LeaseRenewal? {
        let length = Duration.milliseconds(terms.leaseMilliseconds)
        let asks = isRecent(answeredAt[server.id], within: length, at: now)
        let beats = isRecent(slots.lastBeat(in: server.lease.slot), within: length, at: now)
        guard asks && (beats || terms.slots == nil) || now - began >= length else { return nil }
        if !asks, !beats, terms.slots != nil,
            slots.content(of: server.lease.slot) == .empty || !isRecent(slots.lastReadEnd, within: length, at: now)
        {
            return .unknown
        }
        return asks ? (beats ? .both : .master) : (beats ? .storage : LeaseRenewal.none)
    }

    /// Nil if the server's slot has no recent beat.
    private func hasGuestNetwork(_ server: Server, _ slots: SlotWatch, at now: MonotonicInstant) -> Bool? {
        guard isRecent(slots.lastBeat(in: server.lease.slot), at: now), case .beat(let beat) = slots.content(of: server.lease.slot) else {
            return nil
        }
        return beat.hasGuestNetwork
    }
}
