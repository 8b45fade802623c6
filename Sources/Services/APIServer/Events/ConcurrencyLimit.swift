import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests

/// Limits the number of event streams, in total and for each principal, so that they cannot use up all connections.
///
/// A seat is reserved before the request is answered, and taken when the stream begins. If the client disconnects before that, nothing can
/// release the reservation, so it expires.
actor ConcurrencyLimit {
    /// The right to one stream.
    struct Ticket: Hashable, Sendable {
        fileprivate let number: UInt64
        fileprivate let payer: Caller.Payer
    }

    /// Whether there was a seat.
    enum Answer: Hashable, Sendable {
        case kept(Ticket)
        /// The principal has reached its limit.
        case tooManyOfYours
        case shareUsed
        case full
    }

    let most: Int
    let mostOfPrincipal: Int
    private let reserved: Int
    private var kept: [Ticket: MonotonicInstant] = [:]
    private var taken: Set<Ticket> = []
    private var tickets: UInt64 = 0

    /// The number of open streams.
    var watched: Int { taken.count }

    /// - Parameters:
    ///   - most: the greatest number of streams; one or more.
    ///   - mostOfPrincipal: the greatest number of streams of one principal; one or more.
    ///   - reserved: the number of last seats that only administrators get.
    init(most: Int, mostOfPrincipal: Int, reserved: Int = 0) {
        precondition(most > 0 && mostOfPrincipal > 0, "event streams were limited to \(most), and to \(mostOfPrincipal) for one principal")
        self.most = most
        self.mostOfPrincipal = mostOfPrincipal
        self.reserved = reserved
    }

    /// Reserves a seat until the stream begins, at most for ``APILimits/eventStreamBeginning``.
    ///
    /// - Parameter hasShare: whether the payer gets only a share of the seats.
    func keep(for payer: Caller.Payer, hasShare: Bool = false, isAdministrator: Bool = false, at now: MonotonicInstant) -> Answer {
        kept = kept.filter { $0.value > now }
        guard kept.count + taken.count < most else { return .full }
        let ofPayer = kept.keys.count { $0.payer == payer } + taken.count { $0.payer == payer }
        guard ofPayer < mostOfPrincipal else { return .tooManyOfYours }
        guard !hasShare || Share.allows(1, own: ofPayer, used: kept.count + taken.count, limit: most) else { return .shareUsed }
        guard isAdministrator || kept.count + taken.count < most - reserved else { return .shareUsed }
        tickets += 1
        let ticket = Ticket(number: tickets, payer: payer)
        kept[ticket] = now + APILimits.eventStreamBeginning
        return .kept(ticket)
    }

    /// Takes a reserved seat. Returns false if the reservation has expired. A taken seat must be released with `leave`.
    func take(_ ticket: Ticket) -> Bool {
        guard kept.removeValue(forKey: ticket) != nil else { return false }
        taken.insert(ticket)
        return true
    }

    func leave(_ ticket: Ticket) { taken.remove(ticket) }
}
