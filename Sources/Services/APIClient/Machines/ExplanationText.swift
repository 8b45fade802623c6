import PoolMessages
import PoolModel
package import APIDocuments

/// Placement decisions as text for people.
package enum ExplanationText {
    package static func text(of explanation: ExplanationDocument) -> TextTable {
        var table = table(
            of: explanation.servers, chosen: explanation.chosen,
            mark: explanation.blockedReason == nil ? "chosen" : "best for a later start")
        if let blockedReason = explanation.blockedReason?.followed(by: explanation.remedy) {
            table.note =
                "\(blockedReason) The table compares the servers for a later start of \(explanation.vm)."
        } else {
            let verdict = explanation.chosen.map { "would start on \($0)." } ?? "cannot start, for the reasons in the table."
            table.note = "\(explanation.vm) \(verdict)" + (explanation.remedy.map { " \($0.whole)" } ?? "")
        }
        let gaps = (explanation.processorGaps ?? []).map { " The running guest cannot migrate \(ProcessorText.line(of: $0))." }
        table.note = (table.note ?? "") + gaps.joined()
        return table
    }

    /// Describes whether a virtual machine can migrate, and the obstacles.
    package static func text(of check: MigrationCheckDocument) -> TextTable {
        var table = table(of: check.servers, chosen: check.chosen)
        table.note = verdict(of: check)
        return table
    }

    /// The refusal of a start or a migration that no server can take: the cause, one line for each server, and the advice. Nil for other
    /// problems.
    ///
    /// The problem's own text also has the reasons, for clients that show nothing else. They are not repeated here.
    package static func refusalLines(of problem: ProblemDocument) -> [String]? {
        let reasons = (problem.servers ?? []).compactMap { $0.refusal?.message }
        guard !reasons.isEmpty, problem.code == Message.noServerFits.code, case .text(let machine)? = problem.arguments?["vm"],
            case .text(let operation)? = problem.arguments?["operation"]
        else { return nil }
        let cause = Message.noServerFits(operation: operation, vm: machine).words
        return [cause] + reasons.map { "  \($0)" } + [problem.remedy?.whole].compactMap(\.self)
    }

    private static func verdict(of check: MigrationCheckDocument) -> String {
        if let blockedReason = check.blockedReason?.followed(by: check.remedy) {
            return "\(check.vm) cannot migrate now. \(blockedReason)"
        }
        guard let chosen = check.chosen else {
            // A suitable server is not chosen only if the operator has asked for another one.
            let cause =
                check.servers.contains { $0.refusal == nil }
                ? " to the requested server, for the reason in the table." : ", for the reasons in the table."
            return "\(check.vm) cannot migrate\(cause)" + (check.remedy.map { " \($0.whole)" } ?? "")
        }
        return """
            \(check.vm) can migrate from \(check.from) to \(chosen)\
            \(check.isLive ? " while it runs" : ", but the guest would be paused for the whole migration").\
            \(disks(of: check).map { " \($0)" } ?? "")\((check.warnings ?? []).map { " \($0.whole)" }.joined())
            """
    }

    private static func disks(of check: MigrationCheckDocument) -> String? {
        guard let repository = check.repository else { return nil }
        return "These disks of \(check.vm) go along to repository \(repository): \((check.disks ?? []).joined(separator: ", "))."
    }

    /// - Parameter mark: the reason in the row of the chosen server.
    private static func table(of servers: [ServerExplanationDocument], chosen: String?, mark: String = "chosen") -> TextTable {
        var table = TextTable([
            .init("SERVER"), .init("SCORE", .right), .init("MEMORY", .right), .init("VCPUS", .right), .init("NETWORK", .right),
            .init("DISK", .right), .init("REASON"),
        ])
        for server in servers {
            let shares = server.shares.map { [$0.memory, $0.virtualCPUs, $0.network, $0.disk] } ?? []
            let cells = shares.isEmpty ? ["", "", "", ""] : shares.map(QuantityText.percent(millionths:))
            let isChosen = server.server == chosen
            let score = server.score.map(QuantityText.percent(millionths:)) ?? "-"
            let reasons = (server.brokenRules ?? []).map(\.message).joined(separator: " ")
            let verdict = !isChosen ? reasons : reasons.isEmpty ? mark : "\(mark); \(reasons)"
            table.add([server.server, score] + cells + [server.refusal?.message ?? verdict])
        }
        return table
    }

    /// The reasons for the chosen server: its free shares, and the results of the other servers. Nil if the explanation chose another
    /// server.
    package static func reasons(for server: String?, in explanation: ExplanationDocument?) -> String? {
        guard let explanation, let server, explanation.chosen == server,
            let chosen = explanation.servers.first(where: { $0.server == server }), let shares = chosen.shares
        else { return nil }
        let parts = [
            "memory \(QuantityText.percent(millionths: shares.memory))",
            "virtual CPUs \(QuantityText.percent(millionths: shares.virtualCPUs))",
            "network \(QuantityText.percent(millionths: shares.network))", "disk \(QuantityText.percent(millionths: shares.disk))",
        ]
        var text =
            "  \(server): score \(QuantityText.percent(millionths: chosen.score ?? 0)) (still free: \(parts.joined(separator: ", ")))"
        for rule in chosen.brokenRules ?? [] { text += "\n  \(rule.message)" }
        for other in explanation.servers where other.server != server {
            // A refusal begins with the server's name.
            text += "\n  " + (other.refusal?.message ?? "\(other.server): score \(QuantityText.percent(millionths: other.score ?? 0))")
        }
        return text.split(separator: "\n").map { TextTable.printable(String($0)) }.joined(separator: "\n")
    }
}
