package import AgentPorts
package import CoreMetrics
package import NetworkPorts
import NIOConcurrencyHelpers
import PoolModel
package import PoolRequests
package import UsageRecords

/// The sources of metrics for `/metrics`.
package struct APIMonitoring: Sendable {
    let factory: any MetricsFactory
    let sources: [any MetricsSource]
    let usage: Usage?
    let history: UsageHistory?
    let members: (any MemberReading)?
    let networks: (any NetworkPort)?
    let addresses: (any AddressPort)?

    /// Reads the resources that the pool's domains use, from this server's hypervisor.
    package typealias Usage = @Sendable () async throws(HypervisorError) -> [DomainUsage]

    /// - Parameters:
    ///   - factory: must know ``PoolAPI/countedMetrics``.
    ///   - sources: the sources of all metrics except those of the pool's state and of the query port. The factory's store is one of them.
    ///   - usage: must return within a few seconds, even if the hypervisor hangs (`HypervisorPort.usage`). Nil without a hypervisor.
    ///   - history: the use of this server over time.
    ///   - members: reads the same from other servers.
    ///   - networks: sends and finds the frames of a check.
    ///   - addresses: finds out whether an address for the pool is free.
    /// - Precondition: all names of metrics are different.
    package init(
        factory: any MetricsFactory, sources: [any MetricsSource], usage: Usage? = nil, history: UsageHistory? = nil,
        members: (any MemberReading)? = nil, networks: (any NetworkPort)? = nil, addresses: (any AddressPort)? = nil
    ) {
        self.networks = networks
        self.addresses = addresses
        self.factory = factory
        self.sources = sources
        self.usage = usage
        self.history = history
        self.members = members
    }

    /// No monitoring: nothing is counted, and `/metrics` shows only the pool's state.
    package static let none = APIMonitoring(factory: NOOPMetricsHandler.instance, sources: [])
}

/// The metrics of requests to the query port. Their labels are operations and classes of status, and never a client's text.
struct APIMetrics: Sendable {
    private let factory: any MetricsFactory
    private let inFlight: Meter
    private let throttled: Counter
    private let received: Counter
    private let sent: Counter
    /// The metrics of the operations that were used. To find them in the factory for each request would take longer than to count.
    private let operations = NIOLockedValueBox<[Row: (duration: Timer, count: Counter)]>([:])

    private struct Row: Hashable {
        let operation: String
        /// The first digit of the status, such as 2 for 200 to 299.
        let status: Int
    }

    init(_ factory: any MetricsFactory) {
        self.factory = factory
        inFlight = Meter(label: Self.running.name, factory: factory)
        throttled = Counter(label: Self.tooMany.name, factory: factory)
        received = Counter(label: Self.requestBytes.name, factory: factory)
        sent = Counter(label: Self.replyBytes.name, factory: factory)
    }

    func began() { inFlight.increment() }

    /// Counts an answered request. Returns a reply that also counts the bytes of a stream.
    ///
    /// - Parameter operation: the operation of the route; nil without a route.
    func ended(_ operation: String?, with reply: APIReply, after time: Duration) -> APIReply {
        inFlight.decrement()
        count(operation ?? "none", status: reply.status, after: time)
        if reply.status == 429 { throttled.increment() }
        return counting(reply)
    }

    private func count(_ operation: String, status: Int, after time: Duration) {
        let row = metrics(of: Row(operation: operation, status: status / 100))
        row.duration.recordNanoseconds(time.wholeNanoseconds)
        row.count.increment()
    }

    private func metrics(of row: Row) -> (duration: Timer, count: Counter) {
        operations.withLockedValue { operations in
            if let known = operations[row] { return known }
            let name = ("operation", row.operation)
            let made = (
                duration: Timer(label: Self.durations.name, dimensions: [name], factory: factory),
                count: Counter(label: Self.requests.name, dimensions: [name, ("status", "\(row.status)xx")], factory: factory)
            )
            operations[row] = made
            return made
        }
    }

    func received(bodyOf count: Int) { received.increment(by: count) }

    private func counting(_ reply: APIReply) -> APIReply {
        switch reply.content {
        case .console: return reply
        case .file(let length, let write):
            var counted = reply
            counted.content = .file(length: length) { [sent] send in
                try await write { bytes in
                    sent.increment(by: bytes.count)
                    try await send(bytes)
                }
            }
            return counted
        case .bytes(let bytes):
            sent.increment(by: bytes.count)
            return reply
        case .stream(let write):
            var counted = reply
            counted.content = .stream { [sent] sink in
                var counting: any TextSink = CountingSink(base: sink, sent: sent)
                try await write(&counting)
            }
            return counted
        }
    }

    // MARK: Names

    static let counted = [requests, durations, running, tooMany, requestBytes, replyBytes]

    private static let requests = MetricFamily(
        "ovm_api_requests_total", .counter, "Answered requests, by operation and class of status")
    private static let durations = MetricFamily(
        "ovm_api_request_seconds", .histogram(bounds: MetricFamily.secondBounds),
        "Time from the head of a request to its answer, or to the start of a stream")
    private static let running = MetricFamily("ovm_api_requests_in_flight", .gauge, "Requests that are being answered")
    private static let tooMany = MetricFamily("ovm_api_throttled_total", .counter, "Requests over a limit, which were refused with 429")
    private static let requestBytes = MetricFamily("ovm_api_request_body_bytes_total", .counter, "Bytes of requests' bodies")
    private static let replyBytes = MetricFamily("ovm_api_response_body_bytes_total", .counter, "Uncompressed bytes of answers' bodies")
    static let connections = MetricFamily("ovm_api_connections", .gauge, "Connections of clients")
    static let refusedConnections = MetricFamily(
        "ovm_api_connections_refused_total", .counter, "Connections that were closed because of a limit")
    static let eventStreams = MetricFamily("ovm_api_event_streams", .gauge, "Open event streams")
}

/// Counts the bytes, and passes them on to another sink.
private struct CountingSink: TextSink {
    var base: any TextSink
    let sent: Counter

    @concurrent mutating func write(_ text: String) async throws {
        sent.increment(by: text.utf8.count)
        try await base.write(text)
    }
}
