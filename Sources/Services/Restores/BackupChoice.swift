import AgentPorts
import APIDocuments
import PoolModel
package import PoolRequests

/// Finds the newest backup of a machine or a pool that is not damaged.
package struct BackupChoice {
    /// Each attempt runs restic while the client waits.
    private static let attempts = 4

    private let wanted: RestoreSource
    private let candidates: [RestoreSource]

    /// - Parameter isDamaged: whether a backup is left out. If all are, `wanted` gets an attempt, because the target may be repaired.
    package init(_ wanted: RestoreSource, among backups: [RestoreSource], isDamaged: (RestoreSource) -> Bool) {
        let older = backups.filter { $0.precedes(wanted) }.sorted { $0.backup.sequence > $1.backup.sequence }
        self.wanted = wanted
        candidates = Array(([wanted] + older).filter { !isDamaged($0) }.prefix(Self.attempts))
    }

    /// Only damage leads to an older backup. A target that does not answer must not cost the newest data.
    package func read<Saved>(_ read: (RestoreSource) async throws(APIRefusal) -> Saved) async throws(APIRefusal)
        -> (saved: Saved, source: RestoreSource)
    {
        for source in candidates.dropLast() {
            do throws(APIRefusal) {
                return (try await read(source), source)
            } catch {
                guard error.problem.code == Message.backupTargetDamaged.code else { throw error }
            }
        }
        let last = candidates.last ?? wanted
        return (try await read(last), last)
    }

    package static func note(taking older: RestoreSource, for damaged: RestoreSource) -> String {
        let time = APITime(milliseconds: older.backup.time.milliseconds)
        return
            "The backup \(damaged.shortName) is damaged\(damaged.backup.isDoubtful ? " or doubtful" : ""). The restore uses the older backup \(older.shortName) from \(time)."
    }
}
