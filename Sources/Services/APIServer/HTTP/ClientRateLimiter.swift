import AgentCore
import AgentPorts
import APIDocuments
import NIOConcurrencyHelpers
import NIOCore
import PoolModel
import PoolRequests

/// The address under which the costs of a client are counted: an IPv4 address, or an IPv6 network of 64 bits. One client may have all
/// addresses of such a network.
struct ClientAddress: Hashable, Sendable, CustomStringConvertible {
    let description: String

    init(_ text: String) { description = text }

    /// Reads the address of a connection. Every connection should have one. Those without an address count as one client.
    init(_ address: SocketAddress?) {
        let host = Self.host(of: address)
        self.init(host.contains(":") ? Self.network(of: host) : host)
    }

    /// The whole address of a connection.
    static func host(of address: SocketAddress?) -> String {
        let text = address?.ipAddress ?? "unknown"
        // This is the format of inet_ntop(3) for an IPv4 address on an IPv6 socket.
        return text.hasPrefix("::ffff:") && text.contains(".") ? String(text.dropFirst(7)) : text
    }

    /// Returns the first four of the eight groups of an IPv6 address. `::` stands for the missing zeros.
    private static func network(of text: String) -> String {
        let halves = text.prefix { $0 != "%" }.components(around: "::")
        let head = halves.before.split(separator: ":")
        let tail = halves.after.split(separator: ":")
        let zeros = Array(repeating: Substring("0"), count: max(0, 8 - head.count - tail.count))
        return (head + zeros + tail).prefix(4).joined(separator: ":") + "::/64"
    }
}

extension Substring {
    /// Splits the text at the first `mark`. Without a mark, the second part is empty.
    fileprivate func components(around mark: String) -> (before: Substring, after: Substring) {
        guard let found = ranges(of: mark).first else { return (self, "") }
        return (self[..<found.lowerBound], self[found.upperBound...])
    }
}

/// Counts the connections and requests of clients, and decides when there are too many.
///
/// It uses a lock and is not an actor. So callers can stay on the event loop of their connection.
final class ClientRateLimiter: Sendable {
    private struct Counts: Sendable {
        var permits = ConnectionLimit()
        var refusedConnections = 0
        var requests: TokenBuckets<Caller.Payer>
        var failures = TokenBuckets<ClientAddress>(
            rate: APILimits.failuresPerSecond, burst: APILimits.failureBurst, capacity: APILimits.addresses)
        var pages = TokenBuckets<ClientAddress>(
            rate: APILimits.pagesPerSecond, burst: APILimits.pageBurst, capacity: APILimits.addresses)
    }

    /// The requests per second that each account or server may send in the long run. A burst may have twice as many.
    let requestsPerSecond: Int
    private let counts: NIOLockedValueBox<Counts>

    init(requestsPerSecond: Int = APILimits.requestsPerSecond) {
        self.requestsPerSecond = requestsPerSecond
        let requests = TokenBuckets<Caller.Payer>(rate: requestsPerSecond, burst: 2 * requestsPerSecond, capacity: APILimits.payers)
        counts = NIOLockedValueBox(Counts(requests: requests))
    }

    var connections: Int { counts.withLockedValue { $0.permits.count } }
    /// The connections that were closed because of a limit, since the server started.
    var refusedConnections: Int { counts.withLockedValue { $0.refusedConnections } }

    /// Takes a seat for a new connection. The connection must leave its seat when it closes. If there is no free seat, another connection
    /// may be closed.
    ///
    /// - Parameter close: closes the new connection.
    /// - Returns: nil if the connection is over the limit.
    func enter(_ address: ClientAddress, at now: MonotonicInstant, close: @escaping ConnectionLimit.Closing) -> ConnectionPermit? {
        let taken = counts.withLockedValue { counts in
            let taken = counts.permits.take(for: address, at: now, close: close)
            if taken == nil || taken?.displaced != nil { counts.refusedConnections += 1 }
            return taken
        }
        // This is outside the lock, because the closed connection leaves its seat, which needs the lock.
        taken?.displaced?()
        return taken.map { ConnectionPermit(number: $0.number, rateLimiter: self) }
    }

    func change<Value>(_ body: (inout ConnectionLimit) -> Value) -> Value { counts.withLockedValue { body(&$0.permits) } }

    /// Counts one request. Returns how long to wait if the request is over the limit, otherwise nil.
    func request(of payer: Caller.Payer, at now: MonotonicInstant) -> Duration? {
        counts.withLockedValue { $0.requests.take(payer, at: now) }
    }

    /// Counts a request of an unknown caller as `attempts` attempts. Returns how long to wait if there are too many, otherwise nil.
    func attempt(from address: ClientAddress, costing attempts: Int, at now: MonotonicInstant) -> Duration? {
        counts.withLockedValue { $0.failures.take(address, attempts, at: now) }
    }

    /// Counts a file of the web UI as `cost` files. Returns how long to wait if there are too many, otherwise nil.
    func pages(to address: ClientAddress, costing cost: Int, at now: MonotonicInstant) -> Duration? {
        counts.withLockedValue { $0.pages.take(address, cost, at: now) }
    }
}
