package import APIClient
package import APIDocuments

/// The output of `ovm doctor`.
package struct DoctorReport: NamedDocument, StyledText, Sendable {
    package let checks: [CheckResult]

    /// - Parameters:
    ///   - agent: the failures that the running agent of this server has reported.
    ///   - hasMaster: without a master, the agent cannot report that a failure has ended.
    package init(_ own: [CheckResult], agent: [FailedCheckDocument] = [], hasMaster: Bool = true) {
        let others = agent.compactMap { failure -> CheckResult? in
            guard let fault = ServerFault(rawValue: failure.code), !own.contains(where: { $0.code == failure.code }) else { return nil }
            guard own.contains(where: { $0.check == fault.check && $0.status != .skipped }) else { return .failed(fault, failure.cause) }
            guard hasMaster else {
                return .skipped(fault.check, "The pool has no master, so the agent's last report can be outdated. \(failure.cause)")
            }
            return .failed(fault, "The check fails only in the agent. \(failure.cause)", fix: Self.fixOfAgent)
        }
        checks = ServerCheck.allCases.flatMap { check in (own + others).filter { $0.check == check } }
    }

    private static let fixOfAgent = """
        If you have just fixed the fault, wait a minute for the agent's next check. Otherwise a setting of the agent's unit is the likely \
        cause. `journalctl -u ovm-agent` has the error, and `systemctl cat ovm-agent` shows the settings.
        """

    package var failures: [CheckResult] { checks.filter { $0.status == .failed } }

    /// The checks that fail.
    package var names: [String] { ServerCheck.allCases.filter { check in failures.contains { $0.check == check } }.map(\.rawValue) }

    package func text(in style: TextStyle) -> String {
        var table = TextTable([.init("CHECK"), .init("RESULT", isStatus: true), .init("DETAIL")])
        for result in checks { table.add([result.check.rawValue, result.status.rawValue, result.detail]) }
        var fixes: [String] = []
        for failure in failures {
            let line = TextTable.printable("To fix \(failure.check.rawValue): \(failure.fix ?? "")") + "\n"
            if !fixes.contains(line) { fixes.append(line) }
        }
        return ([table.text(in: style)] + fixes).joined(separator: "\n")
    }
}
