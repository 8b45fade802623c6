import AgentCore
import AgentPorts
import APIDocuments
import Diagnostics
import PoolModel
import PoolRequests
import PoolStateMachine
import PrometheusMetrics

/// The metrics for Prometheus.
struct MetricsHandlers: Handlers {
    static let routes = [
        Route(API.metrics, metrics)
    ]

    let api: PoolAPI

    /// Shows the metrics of this server. The pool's state is this server's own copy, so `/metrics` also works when the pool does not
    /// answer.
    ///
    /// An account for monitoring gets all metrics, although it sees nothing else. An account that sees a part of the pool gets only the
    /// metrics of its virtual machines.
    func metrics(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let reader = try await callers.reader(of: request)
        let visibility = reader.caller.role == .monitor ? .everything : reader.visibility
        // The other metrics do not wait for the hypervisor.
        async let usage = currentUsage()
        var tables: [MetricTable] = []
        if visibility == .everything {
            for source in api.monitoring.sources { tables += await source.metrics() }
            tables += [
                MetricTable(APIMetrics.connections, api.rateLimiter.connections),
                MetricTable(APIMetrics.refusedConnections, api.rateLimiter.refusedConnections),
                MetricTable(APIMetrics.eventStreams, await api.streams.watched),
            ]
        }
        let used = await usage
        switch await api.pool.read(.stale, seenBy: visibility, { state, _ in state }) {
        case .value(let state, let context):
            tables += PoolMetrics.tables(of: state)
            if api.monitoring.usage != nil { tables += UsageMetrics.tables(of: used, state) }
            if visibility == .everything, api.monitoring.history != nil {
                tables += RecentUsageMetrics.tables(of: await api.recentUsage.own(on: context.answeredBy, in: state), state)
            }
        case .refused: break
        }
        return .text(PrometheusText.write(tables), mediaType: PrometheusText.mediaType)
    }

    /// Reads the resources that domains use on this server. Returns nil if the hypervisor does not answer.
    private func currentUsage() async -> [DomainUsage]? {
        do throws(HypervisorError) { return try await api.monitoring.usage?() } catch { return nil }
    }
}
