package import APIDocuments

/// Runs with the same backups list their objects in the same order.
extension PoolRestoreDocument {
    /// Whether this dry run takes an older backup for a machine whose disks have failed in the earlier run.
    package func hasOlderBackup(for earlier: [RestoredObjectDocument]) -> Bool {
        func restored(_ all: [RestoredObjectDocument]) -> [RestoredObjectDocument] {
            all.filter { !["deleted", "unfinished"].contains($0.status) }
        }
        return zip(restored(earlier), restored(objects)).contains { former, next in
            guard former.hasFailedTask, next.isSame(as: former), let tried = former.savedAt, let time = next.savedAt else { return false }
            return next.status == "new" && time < tried
        }
    }

    /// Keeps the notes and the times of the objects that the earlier run has restored.
    package mutating func keepResults(of earlier: [RestoredObjectDocument]) {
        for (index, former) in zip(objects.indices, earlier) where former.status != "failed" {
            if objects[index].status == "present", objects[index].isSame(as: former) { objects[index] = former }
        }
    }
}

extension RestoredObjectDocument {
    package var hasFailedTask: Bool { status == "failed" && task != nil }

    fileprivate func isSame(as other: RestoredObjectDocument) -> Bool { kind == other.kind && name == other.name }
}
