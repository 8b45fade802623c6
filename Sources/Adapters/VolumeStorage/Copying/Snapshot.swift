import PoolModel

/// Clones several disks so that the clones show one moment.
///
/// The first clone gets its name last. So if it has its name, all are complete. Otherwise the next attempt makes all of them again.
struct Snapshot: Sendable {
    private let clones: [(clone: VolumeClone, engine: any StorageEngine)]
    private let attempt: StorageAttempt
    private let guests: GuestDevices?

    /// - Parameter clones: at least one.
    init(_ clones: [(VolumeClone, any StorageEngine)], as attempt: StorageAttempt, guests: GuestDevices?) {
        self.clones = clones
        self.attempt = attempt
        self.guests = guests
    }

    /// - Returns: the findings about the first clone.
    func take(_ stop: StopSign) throws(StorageStop) -> StorageFindings {
        if let findings = try clones[0].engine.begin(clones[0].clone.place, as: attempt) { return findings }
        do throws(StorageStop) {
            for (clone, engine) in clones.dropFirst() where try engine.begin(clone.place, as: attempt) != nil {
                _ = try engine.delete(clone.place, as: attempt)
            }
            try stop.check()
            if let guests {
                try guests.holding(clones.filter(\.clone.isInUse).map(\.clone.original.path), stop, makeDrafts)
            } else {
                try makeDrafts()
            }
            var findings = StorageFindings()
            for (clone, engine) in clones.reversed() {
                findings = try engine.publish(clone.place, as: attempt, size: clone.size, digest: nil, stop)
            }
            return findings
        } catch {
            undo()
            throw error
        }
    }

    private func makeDrafts() throws(StorageStop) {
        for (clone, engine) in clones {
            // A guest must not wait for a full copy.
            guard try engine.makeDraft(clone.place.file, as: attempt, bytes: clone.size.bytes, sharing: clone.original.file).isShared else {
                throw .other("The storage cannot clone \(clone.original.path) now. Stop the machine with `ovm vm stop`, then try again.")
            }
        }
    }

    /// The pool leaves out the later steps of a job that has failed, so their files must go.
    private func undo() {
        for (clone, engine) in clones {
            do throws(StorageStop) {
                // This also finds a later attempt, and then deletes nothing.
                if try engine.begin(clone.place, as: attempt) != nil, try clones[0].engine.begin(clones[0].clone.place, as: attempt) == nil
                {
                    _ = try engine.delete(clone.place, as: attempt)
                }
            } catch { continue }
        }
    }
}
