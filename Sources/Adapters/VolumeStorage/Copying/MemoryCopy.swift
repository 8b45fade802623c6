import Glibc
import PoolModel

/// Copies the memory of a suspended guest between its saved state and a volume of a snapshot.
///
/// A resume deletes its saved state, so that no second guest can resume from it. So a snapshot needs a copy of its own.
struct MemoryCopy: Sendable {
    private let work: VolumeStorage.Work
    private let folder: String
    private let name: String
    private let lane: CopyLane

    /// - Parameter path: the file of the saved state.
    init(_ work: VolumeStorage.Work, savedState path: String, lane: CopyLane) {
        let slash = path.lastIndex(of: "/") ?? path.startIndex
        self.work = work
        folder = String(path[..<slash])
        name = String(path[slash...].dropFirst())
        self.lane = lane
    }

    /// Fills the draft of the volume.
    func keep(_ stop: StopSign) throws(StorageStop) {
        guard let source = try OpenFolder.open(folder)?.open(name, O_RDONLY) else {
            throw .other("The saved state \(folder)/\(name) is missing. Check the storage, then take the snapshot again.")
        }
        try work.engine.requireSpace(for: source.status().allocatedBytes)
        let draft = try work.engine.makeDraft(work.file, as: work.attempt, bytes: source.length(), sharing: nil)
        let watch = WorkWatch(stop, progress: work.progress) { () throws(StorageStop) in try work.engine.requireSpace(for: 0) }
        try DiskCopy(source: source, target: draft.file, lane: lane, watch: watch).run()
    }

    /// Writes the saved state. It gets its name when it is complete. A thin pool has added zeros at the end, which Xen does not read.
    func restore(of pool: PoolID, _ stop: StopSign) throws(StorageStop) {
        try work.engine.requireNotOutdated(work.volume, of: pool)
        // The suspend has made the folder. Without its storage, a mount point does not have it.
        guard let folder = try OpenFolder.open(folder) else {
            throw .other("The folder \(folder) for saved states is missing. Mount its storage, or roll back without the memory.")
        }
        let (source, draft) = (try work.engine.open(work.file), name + ".unfinished")
        try folder.remove(draft)
        do throws(StorageStop) {
            let requireSpace = { @Sendable (bytes: Int64) throws(StorageStop) in
                let space = try Space(of: folder)
                guard space.free - space.reserve < bytes else { return }
                throw .other("\(folder.path) has too little space for the guest's memory. Free some space there, then try again.")
            }
            try requireSpace(source.length())
            let target = try folder.make(draft)
            try target.setLength(source.length())
            let watch = WorkWatch(stop, progress: work.progress) { () throws(StorageStop) in try requireSpace(0) }
            try DiskCopy(source: source, target: target, lane: lane, watch: watch).run()
            try target.sync()
            try stop.check()
            try folder.move(draft, to: name)
            try folder.sync()
        } catch {
            try folder.remove(draft)
            throw error
        }
    }
}
