package import APIDocuments

/// The load over time as text for people.
package enum UsageText {
    /// A row for each step, with bars that are as long as the load is high.
    package static func table(of usage: UsageDocument) -> TextTable {
        var table = TextTable([
            .init("TIME"), .init("CPU", .right), .init(""), .init("MEMORY", .right), .init(""), .init("READ", .right),
            .init("WRITTEN", .right), .init("RECEIVED", .right), .init("SENT", .right),
        ])
        for (position, (time, (processors, memory))) in zip(usage.times, zip(usage.processors, usage.memory)).enumerated() {
            table.add([
                QuantityText.time(APITime(milliseconds: 1_000 * time)), percent(processors), bar(processors), percent(memory), bar(memory),
                rate(usage.diskRead, position), rate(usage.diskWritten, position), rate(usage.networkReceived, position),
                rate(usage.networkSent, position),
            ])
        }
        table.note = note(missing: usage.missing)
        return table
    }

    static func note(missing: [String]?) -> String? {
        guard let missing, !missing.isEmpty else { return nil }
        return "These servers did not answer, so their figures are missing: \(missing.joined(separator: ", "))."
    }

    private static func percent(_ share: Double?) -> String { share.map { "\(Int((100 * $0).rounded())) %" } ?? "-" }

    private static func rate(_ rates: [Double?]?, _ position: Int) -> String {
        guard let rates, position < rates.count, let rate = rates[position], let bytes = Int64(exactly: rate.rounded()) else { return "-" }
        return QuantityText.bytes(bytes) + "/s"
    }

    private static let longestBar = 10.0

    private static func bar(_ share: Double?) -> String {
        let length = Int((longestBar * min(1, max(0, share ?? 0))).rounded())
        return String(repeating: "#", count: length) + String(repeating: " ", count: Int(longestBar) - length)
    }

    /// The step for a table of about 24 rows, in seconds. Before the last day, only hours are known.
    package static func step(of seconds: Int64) -> Int64 {
        let shortest: Int64 = seconds > 86_400 ? 3_600 : 15
        return (seconds / 24 + shortest - 1) / shortest * shortest
    }
}

extension UsageDocument: NamedDocument {
    /// The servers that did not answer.
    package var names: [String] { missing ?? [] }
}

extension PoolClient {
    /// The load of a server or of a virtual machine, in the last seconds.
    package func usage(
        server: String? = nil, machine: String? = nil, last seconds: Int64
    ) async throws(ClientError) -> UsageDocument {
        let step = max(15, UsageText.step(of: seconds))
        return try await call(API.showUsage, query: ["from": "\(seconds)s", "step": "\(step)s", "server": server, "vm": machine])
    }
}
