import APIDocuments
import PoolRequests
import Synchronization

/// Records whether a request has committed a write. All copies of the request share one record.
final class CommitRecord: Sendable {
    private let hasCommitted = Atomic(false)
    private let wouldCommit: Atomic<Bool> = Atomic(false)

    var hasCommit: Bool { hasCommitted.load(ordering: .relaxed) }

    func noteCommit() { hasCommitted.store(true, ordering: .relaxed) }

    var hasPassedDryRun: Bool { wouldCommit.load(ordering: .relaxed) }

    /// Returns the error that ends the handler, which has no result to continue with. The client gets 204 instead.
    func passDryRun() -> APIRefusal {
        wouldCommit.store(true, ordering: .relaxed)
        return APIRefusal(.internalError, cause: "The dry run has ended.", remedy: "Report this as a bug in ovm.")
    }

    /// Returns the refusal that the client may get. The status 503 promises that nothing was changed, so it becomes 504 after a commit.
    /// The refusal of a later write then says that a part was done.
    func corrected(_ refusal: APIRefusal) -> APIRefusal {
        guard hasCommit, refusal.problem.status <= 503, refusal.problem.kind != .gone else { return refusal }
        guard refusal.problem.status == 503 else {
            guard refusal.problem.refusal != nil else { return refusal }
            var partial = refusal
            partial.problem.detail = "A part of the request was carried out. \(refusal.problem.detail)"
            return partial
        }
        return APIRefusal.outcomeUnknown("The pool has stored a change, but this server could not finish the request.")
    }
}
