import AgentPorts
import PoolModel

/// A read-only thin snapshot, `.capture-TOKEN`. As the base it is `.base-IDENTITY-TOKEN`.
///
/// A thin pool belongs to one server, so the stamps are in a folder of that server. No base gets the name of a former one.
struct ThinSnapshot: StillDisk {
    static let prefix = ".capture-"
    static let basePrefix = ".base-"

    private let engine: ThinPoolEngine
    private let volume: VolumePlace
    private let token: String
    private let deltas: ThinDelta?

    init(of volume: VolumePlace, in engine: ThinPoolEngine, token: String, deltas: ThinDelta?, isInUse: Bool) throws(StorageStop) {
        _ = try engine.open(volume.file)
        // Each write of the guest needs a new block from now on.
        if isInUse { try engine.requireSpace(for: 0) }
        self.engine = engine
        self.volume = volume
        self.token = token
        self.deltas = deltas
    }

    private var lvm: LogicalVolumes { engine.lvm }
    private var name: String { Self.prefix + token }
    private var wholePath: String { engine.shortVolumes.path(of: name) }
    var path: String { engine.settings.thinMapper.device(over: wholePath) ?? wholePath }
    var dependsOnPlacement: Bool { false }
    var layout: OpenFile? { nil }

    static func base(of volume: VolumeLabel) -> String { basePrefix + volume.identity.description.filter { $0 != "-" } }

    func take() throws(StorageStop) {
        let original = "\(lvm.group)/\(engine.shortVolumes.nameInLVM(of: volume.file))"
        let stamp: [String] = LogicalVolumes.tagging(["made": "\(engine.settings.now().seconds)"])
        try lvm.run(
            ["lvcreate", "--type", "thin", "--setactivationskip", "n", "--permission", "r", "--name", name, original] + stamp,
            to: "take a snapshot of \(original)")
    }

    /// The length is read after the snapshot, so that a resize cannot cut off any data.
    func finish() throws(StorageStop) {
        guard engine.shortVolumes.nameInLVM(of: volume.file) != volume.file else { return }
        let length: Int64 = try engine.require(volume.file).length
        guard try length < OpenFile.device(at: wholePath, writable: false).length() else { return }
        try engine.settings.thinMapper.map(length, of: wholePath, isWritable: false)
    }

    func survey(bytes: Int64, comparing: Bool, _ stop: StopSign) throws(StorageStop) -> PieceSurvey {
        let record = comparing ? try BaseRecord.read(for: Self.base(of: volume.label), in: .local(engine.settings.captureFolder)) : nil
        // LVM gives the number of a deleted volume to another one. So the base must exist before and after the comparison.
        if let record, try exists(record.proof), let delta = try deltas?.compare(record.proof, name, in: lvm, bytes: bytes, stop),
            try exists(record.proof)
        {
            return PieceSurvey(data: delta.data, changed: delta.changed, since: record)
        }
        guard let delta = try deltas?.compare(name, name, in: lvm, bytes: bytes, stop) else {
            return PieceSurvey(data: PieceSet(bytes: bytes, isFull: true), tracking: .unsupported)
        }
        return PieceSurvey(data: delta.data, tracking: .noBase)
    }

    private func exists(_ name: String) throws(StorageStop) -> Bool { try lvm.volumes().contains { $0.name == name } }

    func confirm() throws(StorageStop) {}

    func keep(_ stamps: [Int64], bytes: Int64) throws(StorageStop) {
        let base = Self.base(of: volume.label)
        try discardBase()
        try engine.settings.thinMapper.unmap(wholePath)
        try lvm.run(["lvrename", lvm.group, name, "\(base)-\(token)"], to: "keep \(lvm.group)/\(name)")
        try BaseRecord(proof: "\(base)-\(token)", bytes: bytes, stamps: stamps).write(for: base, in: .local(engine.settings.captureFolder))
        // The volume may have been deleted meanwhile.
        if try !exists(volume.file) { try discardBase() }
    }

    func discardBase() throws(StorageStop) { try engine.discardBase(of: volume.label, among: lvm.volumes()) }

    func release() throws(StorageStop) { if try exists(name) { try engine.remove(name) } }
}

extension ThinPoolEngine {
    func stillDisk(of volume: VolumePlace, _ request: StillRequest) throws(StorageStop) -> (any StillDisk)? {
        try ThinSnapshot(of: volume, in: self, token: request.token, deltas: request.deltas, isInUse: request.isInUse)
    }

    func tidyCaptures(deltas: ThinDelta?, isInUse: (String) -> Bool) throws(StorageStop) {
        try deltas?.tidy(lvm)
        for volume in try requirePool().content where volume.name.hasPrefix(ThinSnapshot.prefix) {
            if !isInUse(String(volume.name.dropFirst(ThinSnapshot.prefix.count))) { try remove(volume.name) }
        }
    }

    func discardBase(of volume: VolumeLabel, among volumes: [LogicalVolumes.Volume]) throws(StorageStop) {
        for base in volumes where base.name.hasPrefix(ThinSnapshot.base(of: volume)) { try removeBase(base.name) }
    }

    private func removeBase(_ name: String) throws(StorageStop) {
        try OpenFolder.open(settings.captureFolder)?.remove(
            BaseRecord.name(for: String(name[..<(name.lastIndex(of: "-") ?? name.endIndex)])))
        try remove(name)
    }

    /// Deletes the bases that are old, and all of them if the thin pool is too full.
    func expireBases(at now: PoolTime?) throws(StorageStop) {
        let (pool, content) = try requirePool()
        for base in content where base.name.hasPrefix(ThinSnapshot.basePrefix) {
            if pool.used > Self.fullest {
                try removeBase(base.name)
            } else if let now, let made: PoolTime = base.stamp("made") {
                if made + BaseRecord.life <= now { try removeBase(base.name) }
            } else if let now {
                // Release 0.1.0 has made it.
                try lvm.tag(base, ["made": "\(now.seconds)"])
            }
        }
    }
}
