import APIDocuments
import Synchronization

/// The result of a run, while it grows.
final class SelfTestReport: Sendable {
    private let state: Mutex<SelfTestDocument>

    init(_ document: SelfTestDocument) { state = Mutex(document) }

    var document: SelfTestDocument { state.withLock { $0 } }

    func announce(_ activity: String) { state.withLock { $0.activity = activity } }

    /// Adds a check, which has passed if it has no finding. A cancelled run adds nothing, because its failures say nothing about the pool.
    func add(_ check: SelfTestCheckDocument, _ finding: Finding? = nil) {
        guard !Task.isCancelled else { return }
        var whole: SelfTestCheckDocument = check
        whole.status = (finding?.status ?? .passed).rawValue
        whole.code = finding?.code
        whole.cause = finding?.cause
        whole.remedy = finding?.remedy
        state.withLock { [whole] in $0.checks.append(whole) }
    }

    /// Adds the check once for each finding, or once as passed.
    func add(_ check: SelfTestCheckDocument, all findings: [Finding]) {
        if findings.isEmpty { add(check) }
        for finding in findings { add(check, finding) }
    }

    /// Carries out a check and adds it. Returns whether it has passed.
    ///
    /// - Parameters:
    ///   - code: names a refusal or a failed task.
    ///   - work: enters the figures.
    @discardableResult
    func attempt(_ check: SelfTestCheckDocument, code: String, _ work: (inout SelfTestCheckDocument) async throws -> Void) async -> Bool {
        guard !Task.isCancelled else { return false }
        var measured: SelfTestCheckDocument = check
        do {
            try await work(&measured)
            add(measured)
            return true
        } catch {
            add(measured, Finding(error, code: code))
            return false
        }
    }

    /// - Parameter status: nil lets the checks decide.
    func end(as status: SelfTestDocument.Status?, at time: APITime?) {
        state.withLock { document in
            let hasFailed: Bool = document.checks.contains { $0.status == SelfTestCheckDocument.Status.failed.rawValue }
            document.status = (status ?? (hasFailed ? .failed : .passed)).rawValue
            document.endedAt = time
            document.activity = nil
        }
    }
}
