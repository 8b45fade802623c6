import Foundation
import Testing

/// The alerts for Prometheus name metrics of the agent. With a wrong name, an alert never fires, and nobody notices.
@Suite("The alerts for Prometheus")
struct AlertTests {
    private static func text(_ name: String) throws -> String {
        try String(
            contentsOf: LayeringTests.root.appending(
                path: (name.hasSuffix("-test.yml") ? "Tests/System/Prometheus/" : "Deploy/prometheus/") + name), encoding: .utf8)
    }

    /// The metrics that the agent defines.
    private static func definedMetrics() throws -> Set<String> {
        let sources = try LayeringTests.sources("Sources").map { $0.lines.joined(separator: "\n") }
        return Set(sources.flatMap { $0.matches(of: #/MetricFamily\(\s*"(ovm_[a-z_]+)"/#).map { String($0.output.1) } })
    }

    /// A histogram has three metrics, whose names end with these words.
    private static func family(_ metric: String) -> String {
        for ending in ["_bucket", "_sum", "_count"] where metric.hasSuffix(ending) { return String(metric.dropLast(ending.count)) }
        return metric
    }

    @Test("every metric in the alerts and in their tests exists", arguments: ["ovm-alerts.yml", "ovm-alerts-test.yml"])
    func namesMetrics(file: String) throws {
        let defined = try Self.definedMetrics()
        let named = Set(try Self.text(file).matches(of: #/ovm_[a-z_]+/#).map { Self.family(String($0.output)) })

        #expect(defined.count > 60 && named.contains("ovm_alert"))
        #expect(named.subtracting(defined) == [])
    }

    @Test("every alert has a summary and a description, and a test expects it")
    func testsAlerts() throws {
        let (rules, tests) = (try Self.text("ovm-alerts.yml"), try Self.text("ovm-alerts-test.yml"))
        let alerts = rules.matches(of: #/- alert: ([A-Za-z]+)/#).map { String($0.output.1) }

        #expect(alerts.contains("OvmAlert"))
        #expect(rules.matches(of: #/summary: \S/#).count == alerts.count)
        #expect(rules.matches(of: #/description: \S/#).count == alerts.count)
        for alert in alerts { #expect(tests.contains("alertname=\"\(alert)\""), "\(alert)") }
    }
}
