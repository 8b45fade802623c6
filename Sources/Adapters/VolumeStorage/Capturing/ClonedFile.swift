import AgentPorts
import CLinuxFiles
import Glibc
import PoolModel
import Synchronization

/// A clone of a volume's file, without a name. On XFS it can become the base, which is `.bases/IDENTITY` in the repository.
final class ClonedFile: StillDisk {
    private let engine: FolderEngine
    private let volume: VolumePlace
    private let original: OpenFile
    private let clone: OpenFile
    private let isInUse: Bool
    private let canCompare: Bool
    /// The reason why the clone was given up.
    private let loss = Mutex<StorageStop?>(nil)

    init(_ original: OpenFile, of volume: VolumePlace, in engine: FolderEngine, isInUse: Bool) throws(StorageStop) {
        // Each write of the guest needs a new block from now on.
        if isInUse { try engine.requireSpace(for: 0) }
        self.engine = engine
        self.volume = volume
        self.original = original
        self.isInUse = isInUse
        clone = try engine.bases().makeNameless()
        canCompare = ovm_is_on_xfs(clone.descriptor) == 1
    }

    var path: String { clone.processPath }
    var dependsOnPlacement: Bool { false }
    var layout: OpenFile? { clone }
    private var base: String { volume.label.identity.description }

    func take() throws(StorageStop) {
        guard try CloningTrials.clone(original, to: clone) else {
            throw .other("The storage cannot clone \(original.path) now. Check the repository (`ovm storage check`), then try again.")
        }
    }

    func survey(bytes: Int64, comparing: Bool, _ stop: StopSign) throws(StorageStop) -> PieceSurvey {
        let data = try PieceSet(dataOf: clone, bytes: bytes, stop)
        guard canCompare else { return PieceSurvey(data: data, tracking: .unsupported) }
        let folder = try engine.bases()
        // Both files are open while their maps are read. Otherwise their blocks could belong to other data meanwhile.
        guard comparing, let record = try BaseRecord.read(for: base, in: folder), try folder.status(of: base)?.isFile == true,
            let file = try folder.open(base, O_RDONLY), let former = FileExtent.all(of: file), let present = FileExtent.all(of: clone),
            try Self.proof(of: file) == record.proof
        else { return PieceSurvey(data: data, tracking: .noBase) }
        return PieceSurvey(data: data, changed: FileExtent.differences(former, present, bytes: bytes), since: record)
    }

    /// Each write to a file changes its ctime, and no program can set that back.
    private static func proof(of file: OpenFile) throws(StorageStop) -> String {
        "\(try file.status().inode) \(try file.changeTime())"
    }

    func confirm() throws(StorageStop) { if let cause = loss.withLock({ $0 }) { throw cause } }

    /// The clone keeps each block that the guest replaces. A backup to a stalled target must not fill the repository that way.
    func guardSpace() throws(StorageStop) {
        guard isInUse else { return }
        do throws(StorageStop) { try engine.requireSpace(for: 0) } catch {
            guard error.failure.kind == .full else { throw error }
            loss.withLock { $0 = error }
            try clone.setLength(0)
            try discardBase()
        }
    }

    func keep(_ stamps: [Int64], bytes: Int64) throws(StorageStop) {
        guard canCompare else { return }
        try confirm()
        let folder = try engine.bases()
        try clone.sync()
        try discardBase()
        guard ovm_give_name(path, folder.descriptor, base) == 0 else { throw .system("create \(folder.path)/\(base)", errno) }
        try clone.sync()
        try BaseRecord(proof: try Self.proof(of: clone), bytes: bytes, stamps: stamps).write(for: base, in: folder)
        // The volume may have been deleted meanwhile, and `guardSpace` may have emptied the clone.
        let isWanted = try engine.note(of: volume.file)?.names(volume.label, of: engine.pool) == true
        if !isWanted || loss.withLock({ $0 != nil }) { try discardBase() }
    }

    func discardBase() throws(StorageStop) { try engine.discardBase(of: volume.label) }
}

extension FolderEngine {
    func stillDisk(of volume: VolumePlace, _ request: StillRequest) throws(StorageStop) -> (any StillDisk)? {
        guard try canClone() else { return nil }
        let file = try open(volume.file)
        try file.requireNoEscape(from: request.allowedDiskPaths)
        if !request.holdsGuest || FileExtent.count(of: file) <= settings.mostClonedExtents {
            return try ClonedFile(file, of: volume, in: self, isInUse: request.isInUse)
        }
        try discardBase(of: volume.label)
        return nil
    }

    static let basesName = ".bases"

    fileprivate func bases() throws(StorageStop) -> OpenFolder {
        guard let folder = try openRoot().folder(Self.basesName, make: true) else { throw missing(Self.basesName) }
        return folder
    }

    func discardBase(of volume: VolumeLabel) throws(StorageStop) {
        guard let folder = try openRoot().folder(Self.basesName) else { return }
        for name in [BaseRecord.name(for: volume.identity.description), volume.identity.description] { try folder.remove(name) }
    }

    /// Running machines need the space more.
    func discardBasesIfFull() throws(StorageStop) {
        let root: OpenFolder = try openRoot()
        let space: Space = try Space(of: root)
        guard space.free < space.reserve, let folder: OpenFolder = try root.folder(Self.basesName) else { return }
        for name in try folder.names() where try folder.status(of: name)?.isFile == true { try folder.remove(name) }
    }
}
