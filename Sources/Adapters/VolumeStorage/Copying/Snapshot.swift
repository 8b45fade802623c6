import PoolModel

/// Clones several disks so that the clones show one moment. Storage that cannot clone gets full copies of a temporary image.
///
/// The first clone gets its name last. So if it has its name, all are complete. Otherwise the next attempt makes all of them again.
struct Snapshot: Sendable {
    private typealias Part = (clone: VolumeClone, engine: any StorageEngine)

    private let clones: [Part]
    private let attempt: StorageAttempt
    private let moments: Moments
    private let lane: @Sendable (VolumeClone) -> CopyLane
    private let progress: @Sendable (Int) -> Void

    /// - Parameter clones: at least one.
    init(
        _ clones: [(VolumeClone, any StorageEngine)], as attempt: StorageAttempt, moments: Moments,
        lane: @escaping @Sendable (VolumeClone) -> CopyLane, progress: @escaping @Sendable (Int) -> Void
    ) {
        self.clones = clones
        self.attempt = attempt
        self.moments = moments
        self.lane = lane
        self.progress = progress
    }

    /// - Returns: the findings about the first clone.
    func take(freezing machine: UniqueIdentifier?, _ stop: StopSign) throws(StorageStop) -> StorageFindings {
        if let findings = try clones[0].engine.begin(clones[0].clone.place, as: attempt) { return findings }
        guard !clones[0].clone.wasMade else {
            throw .other(
                "The copy \(clones[0].clone.place.path) has disappeared. Check the repository (`ovm storage check`), then try again.")
        }
        do throws(StorageStop) {
            for (clone, engine) in clones.dropFirst() where try engine.begin(clone.place, as: attempt) != nil {
                _ = try engine.delete(clone.place, as: attempt)
            }
            let isFrozen = try makeDrafts(freezing: machine, stop)
            var findings = StorageFindings()
            for (clone, engine) in clones.reversed() {
                findings = try engine.publish(clone.place, as: attempt, size: clone.size, digest: nil, stop)
            }
            findings.isFrozen = isFrozen
            return findings
        } catch {
            undo()
            throw error
        }
    }

    /// - Returns: whether the guest was frozen.
    private func makeDrafts(freezing machine: UniqueIdentifier?, _ stop: StopSign) throws(StorageStop) -> Bool {
        var (shared, copied): ([Part], [Part]) = ([], [])
        for part in clones { if try part.engine.canClone() { shared.append(part) } else { copied.append(part) } }
        var needs: [RepositoryPlace: Int64] = [:]
        for (clone, engine) in copied {
            needs[clone.place.repository, default: 0] += try engine.open(clone.original.file).status().allocatedBytes
            try engine.requireSpace(for: needs[clone.place.repository] ?? 0)
        }
        let sources = copied.map { Moments.Source(path: $0.original.path, volume: ($0.original, $1), isInUse: $0.isInUse) }
        let held = shared.filter(\.clone.isInUse).map(\.clone.original.path)
        let moment = try moments.take(sources, freezing: machine, stop, holding: held) { () throws(StorageStop) in try share(shared) }
        for (clone, engine) in shared { try engine.finishClone(clone, as: attempt) }
        for (index, image) in moment.images.enumerated() {
            try copy(try image.still(), to: copied[index], stop) { [count = copied.count] in progress((index * 1_000 + $0) / count) }
            image.end()
        }
        return moment.isFrozen
    }

    private func share(_ parts: [Part]) throws(StorageStop) {
        for (clone, engine) in parts {
            // A guest must not wait for a full copy.
            guard try engine.beginClone(clone, as: attempt) else {
                throw .other("The storage cannot clone \(clone.original.path) now. Stop the machine (`ovm vm stop`), then try again.")
            }
        }
    }

    private func copy(_ disk: any StillDisk, to part: Part, _ stop: StopSign, progress: @escaping @Sendable (Int) -> Void)
        throws(StorageStop)
    {
        let (source, (clone, engine)) = (try OpenFile.disk(at: disk.path), part)
        guard try source.length() <= clone.size.bytes else { throw .tooLarge(clone.original.path, bytes: try source.length()) }
        let draft = try engine.makeDraft(clone.place.file, as: attempt, bytes: clone.size.bytes(holding: source.length()), sharing: nil)
        let watch = WorkWatch(stop, progress: progress) { () throws(StorageStop) in try engine.requireSpace(for: 0) }
        let result = Result { () throws(StorageStop) in
            try DiskCopy(source: source, target: draft.file, lane: lane(clone), watch: watch, layout: disk.layout).run()
        }
        try stop.check()
        // An image that is lost also explains why it could not be read.
        try disk.confirm()
        try result.get()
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
