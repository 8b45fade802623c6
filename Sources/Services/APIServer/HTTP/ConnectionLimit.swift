import APIDocuments
import PoolModel
import PoolRequests

/// The connections of clients. Unknown callers can have only some of the seats, so that they cannot lock out known callers.
///
/// Each connection belongs to an unknown caller until it has a request with a known credential. If there is no seat for a new connection,
/// it replaces the oldest idle connection of an unknown caller. If none is idle, it replaces the oldest one. Otherwise slow requests could
/// keep all seats.
struct ConnectionLimit: Sendable {
    /// Closes a connection.
    typealias Closing = @Sendable () -> Void

    private struct Permit: Sendable {
        let address: ClientAddress
        let close: Closing
        var isStranger = true
        /// Nil for an unknown caller, and for one without a limit.
        var payer: Caller.Payer?
        var isAnswering = false
    }

    /// The seats by number. A newer connection has a higher number.
    private var permits: [UInt64: Permit] = [:]
    private var latest: UInt64 = 0
    private var strangers = 0
    private var connectionsOf: [ClientAddress: Int] = [:]
    /// The replaced connections for each address. They are limited, because a new connection costs more than a refused one.
    private var displacements = TokenBuckets<ClientAddress>(
        rate: APILimits.displacementsPerSecond, burst: APILimits.displacementBurst, capacity: APILimits.addresses)

    var count: Int { permits.count }

    /// Takes a seat for a new connection.
    ///
    /// - Parameter close: closes the new connection.
    /// - Returns: the number of the seat, and a function that closes the replaced connection; nil if there is no seat.
    mutating func take(
        for address: ClientAddress, at now: MonotonicInstant, close: @escaping Closing
    ) -> (number: UInt64, displaced: Closing?)? {
        let isAddressFull = connectionsOf[address, default: 0] >= APILimits.connectionsOfAddress
        var displaced: Closing?
        if isAddressFull || strangers >= APILimits.strangers || permits.count >= APILimits.connections {
            guard displacements.take(address, at: now) == nil, let oldest = oldestStranger(of: isAddressFull ? address : nil) else {
                return nil
            }
            displaced = permits[oldest]?.close
            leave(oldest)
        }
        latest += 1
        permits[latest] = Permit(address: address, close: close)
        strangers += 1
        connectionsOf[address, default: 0] += 1
        return (latest, displaced)
    }

    /// Frees a seat. Does nothing if its connection was replaced before.
    mutating func leave(_ number: UInt64) {
        guard let permit = permits.removeValue(forKey: number) else { return }
        if permit.isStranger { strangers -= 1 }
        let rest = connectionsOf[permit.address, default: 1] - 1
        connectionsOf[permit.address] = rest > 0 ? rest : nil
    }

    /// Records whether a request of this connection is being answered.
    mutating func setAnswering(_ number: UInt64, _ isAnswering: Bool) { permits[number]?.isAnswering = isAnswering }

    /// Records that a known caller uses this connection. From then on, no new connection can replace it.
    ///
    /// - Parameter payer: an account that may have only its share of the seats. Its further connections stay replaceable.
    /// - Returns: whether the seat is now the caller's.
    mutating func recognise(_ number: UInt64, limiting payer: Caller.Payer?) -> Bool {
        guard permits[number]?.isStranger == true else { return true }
        let (used, limit) = (permits.count - strangers, APILimits.connections - APILimits.strangers)
        guard payer == nil || Share.allows(1, own: permits.values.count { $0.payer == payer }, used: used, limit: limit) else {
            return false
        }
        permits[number]?.isStranger = false
        permits[number]?.payer = payer
        strangers -= 1
        return true
    }

    /// Returns the connection of an unknown caller that is replaced first.
    ///
    /// - Parameter address: the address of the connection; nil for any address.
    private func oldestStranger(of address: ClientAddress?) -> UInt64? {
        let strangers = permits.filter { _, permit in permit.isStranger && (address == nil || address == permit.address) }
        return strangers.filter { _, permit in !permit.isAnswering }.keys.min() ?? strangers.keys.min()
    }
}

/// The seat of one connection.
struct ConnectionPermit: Sendable {
    let number: UInt64
    let rateLimiter: ClientRateLimiter

    func leave() { rateLimiter.change { $0.leave(number) } }
    func setAnswering(_ isAnswering: Bool) { rateLimiter.change { $0.setAnswering(number, isAnswering) } }
    @discardableResult
    func recognise(_ caller: Caller? = nil) -> Bool {
        rateLimiter.change { $0.recognise(number, limiting: caller.flatMap { $0.hasShares ? $0.payer : nil }) }
    }
}
