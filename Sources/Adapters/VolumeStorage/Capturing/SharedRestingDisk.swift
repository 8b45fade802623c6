import PoolModel

/// Like `RestingDisk`, on shared block storage. Another server can delete the volume meanwhile, and give its blocks to another disk.
struct SharedRestingDisk: StillDisk {
    private let file: OpenFile
    private let volume: VolumePlace
    private let engine: any StorageEngine
    private let identity: UniqueIdentifier?

    init(_ file: OpenFile, of volume: VolumePlace, _ engine: any StorageEngine) throws(StorageStop) {
        self.file = file
        self.volume = volume
        self.engine = engine
        identity = try engine.note(of: volume.file)?.label?.identity
    }

    var path: String { file.processPath }
    var dependsOnPlacement: Bool { true }
    var layout: OpenFile? { nil }

    func take() throws(StorageStop) {}

    func confirm() throws(StorageStop) {
        guard try engine.note(of: volume.file)?.label?.identity != identity else { return }
        throw .other("\(volume.path) was deleted or moved while it was read. Try again.")
    }
}
