package import AgentPorts
import CoreMetrics
import WireFormat

/// The counters of the connections between agents.
struct PeerMetrics: Sendable {
    private let framesIn: Counter
    private let bytesIn: Counter
    private let framesOut: Counter
    private let bytesOut: Counter
    private let strangers: Counter
    private let fullQueues: Counter
    private let missingConnections: Counter

    init(_ factory: any MetricsFactory) {
        framesIn = Counter(label: Self.frames.name, dimensions: [("direction", "in")], factory: factory)
        bytesIn = Counter(label: Self.bytes.name, dimensions: [("direction", "in")], factory: factory)
        framesOut = Counter(label: Self.frames.name, dimensions: [("direction", "out")], factory: factory)
        bytesOut = Counter(label: Self.bytes.name, dimensions: [("direction", "out")], factory: factory)
        strangers = Counter(label: Self.refused.name, factory: factory)
        fullQueues = Counter(label: Self.dropped.name, dimensions: [("cause", "queue-full")], factory: factory)
        missingConnections = Counter(label: Self.dropped.name, dimensions: [("cause", "not-connected")], factory: factory)
    }

    func received(frameOf count: Int) {
        framesIn.increment()
        bytesIn.increment(by: count)
    }

    func sent(frameOf count: Int) {
        framesOut.increment()
        bytesOut.increment(by: count)
    }

    func refusedStranger() { strangers.increment() }
    func droppedByFullQueue() { fullQueues.increment() }
    func droppedWithoutConnection() { missingConnections.increment() }

    // MARK: Names

    static let counted = [frames, bytes, refused, dropped]

    private static let frames = MetricFamily("ovm_peer_frames_total", .counter, "Frames from and to other agents")
    private static let bytes = MetricFamily("ovm_peer_bytes_total", .counter, "Bytes of the frames from and to other agents, before TLS")
    private static let refused = MetricFamily(
        "ovm_peer_connections_refused_total", .counter, "Incoming connections that were closed before the handshake was complete")
    private static let dropped = MetricFamily(
        "ovm_peer_messages_dropped_total", .counter, "Messages that were dropped because there was no connection or its queue was full")
    static let connections = MetricFamily(
        "ovm_peer_connections", .gauge, "Connections with other agents, including unfinished handshakes")
    static let queued = MetricFamily("ovm_peer_queued_bytes", .gauge, "Bytes that wait to be sent to other agents")
}

extension PeerNetwork: MetricsSource {
    /// The metrics that the factory must declare.
    package static var countedMetrics: [MetricFamily] { PeerMetrics.counted }

    package func metrics() async -> [MetricTable] {
        var table = MetricTable(PeerMetrics.connections)
        let all = connections.values
        table.add(all.count { $0.route != nil && $0.isIntroduced }, MetricLabel("kind", "opened"))
        table.add(all.count { $0.route == nil && $0.isIntroduced && $0.isForMessages }, MetricLabel("kind", "accepted"))
        table.add(all.count { $0.isConsole }, MetricLabel("kind", "console"))
        table.add(all.count { $0.transfer != nil } + board.sending, MetricLabel("kind", "transfer"))
        table.add(all.count { !$0.isIntroduced }, MetricLabel("kind", "not-introduced"))
        return [table, MetricTable(PeerMetrics.queued, all.reduce(0) { $0 + $1.queuedBytes })]
    }
}
