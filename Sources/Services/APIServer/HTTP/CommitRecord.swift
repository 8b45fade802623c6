import APIDocuments
import Synchronization

/// Records whether a request has committed a write. All copies of the request share one record.
final class CommitRecord: Sendable {
    private let hasCommitted = Atomic(false)

    func noteCommit() { hasCommitted.store(true, ordering: .relaxed) }

    /// Returns the refusal that the client may get. The status 503 promises that nothing was changed, so it becomes 504 after a commit.
    func corrected(_ refusal: APIRefusal) -> APIRefusal {
        guard refusal.problem.status == 503, hasCommitted.load(ordering: .relaxed) else { return refusal }
        return PoolAPI.outcomeUnknown("The pool has stored a change, but this server could not finish the request.")
    }
}
