package import APIDocuments
package import PoolModel

/// The result of a check. The storage and the ports have one result for each folder or port.
package struct CheckResult: Encodable, Hashable, Sendable {
    package enum Status: String, Encodable, Sendable {
        case passed
        case failed
        /// The check does not apply.
        case skipped
    }

    package let check: ServerCheck
    package let status: Status
    /// The finding, in whole sentences.
    package let detail: String
    /// The code of the `ServerFault`; only after a failure.
    package private(set) var code: String?
    /// The fix, in whole sentences; only after a failure.
    package private(set) var fix: String?
    /// The repository that was checked.
    var repository: UniqueIdentifier?

    private enum CodingKeys: CodingKey { case check, status, detail, code, fix }

    static func passed(_ check: ServerCheck, _ detail: String) -> CheckResult { CheckResult(check: check, status: .passed, detail: detail) }

    static func skipped(_ check: ServerCheck, _ reason: String) -> CheckResult {
        CheckResult(check: check, status: .skipped, detail: reason)
    }

    /// - Parameters:
    ///   - detail: replaces the general cause of the fault.
    ///   - fix: replaces the general fix.
    static func failed(_ fault: ServerFault, _ detail: String? = nil, fix: String? = nil) -> CheckResult {
        CheckResult(check: fault.check, status: .failed, detail: detail ?? fault.cause, code: fault.rawValue, fix: fix ?? fault.remedy)
    }

    /// The finding and its fix, for a warning.
    package var sentences: String { [detail, fix].compactMap { $0 }.joined(separator: " ") }
}

extension FailedChecks {
    package init(_ results: [CheckResult]) {
        let failures = results.filter { $0.status == .failed }
        self.init(codes: failures.compactMap(\.code), repositories: failures.compactMap(\.repository))
    }
}
