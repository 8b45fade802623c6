import AgentPorts
import Glibc
import PoolModel
import Synchronization

/// The name of a snapshot that the pool has taken: `ovm-PURPOSE-TIME-SERVER-TOKEN`. No later snapshot has it.
struct CephSnapshotName: Sendable {
    enum Purpose: String {
        case clone
        case capture
        case base
    }

    var purpose: Purpose
    let seconds: Int64
    let server: String
    let token: String

    init(_ purpose: Purpose, on server: ServerID, at now: PoolTime, token: String = String(UInt64.random(in: .min ... .max), radix: 16)) {
        self.purpose = purpose
        self.server = "\(server.number)"
        self.token = token
        seconds = now.seconds
    }

    /// Nil for the snapshots of an operator.
    init?(text: String) {
        let words = text.split(separator: "-").map { String($0) }
        guard words.count == 5, words[0] == "ovm", let purpose = Purpose(rawValue: words[1]), let seconds = Int64(words[2]) else {
            return nil
        }
        self.purpose = purpose
        self.seconds = seconds
        server = words[3]
        token = words[4]
    }

    var text: String { "ovm-\(purpose.rawValue)-\(seconds)-\(server)-\(token)" }

    /// From this time on, each server may delete it.
    var end: PoolTime { PoolTime(ofFile: seconds) + (purpose == .clone ? Duration.seconds(86_400) : BaseRecord.life) }
}

/// A snapshot of an RBD image. Its stamps are in Ceph too, so the next backup can run on any server.
final class CephSnapshot: StillDisk {
    private let file: String
    private let image: CephImages.Image
    private let name: CephSnapshotName
    private let client: CephClient
    private let attachments: CephAttachments
    private let attachedPath = Mutex("")
    /// A writer on another server may not know the snapshot, and may still change it. The next comparison would miss that.
    private let isFitAsBase = Mutex(false)

    init(of file: String, name: CephSnapshotName, _ client: CephClient, _ attachments: CephAttachments) throws(StorageStop) {
        image = try client.images.require(file)
        self.file = file
        self.name = name
        self.client = client
        self.attachments = attachments
    }

    private var snapshot: String { "\(file)@\(name.text)" }
    var path: String { attachedPath.withLock { $0 } }
    var dependsOnPlacement: Bool { false }
    var layout: OpenFile? { nil }

    func take() throws(StorageStop) {
        try client.images.takeSnapshot(snapshot)
        try attachments.announceSnapshot(of: file)
    }

    func finish() throws(StorageStop) {
        let path = attachments.path(of: try attachments.attach(snapshot, image, client))
        attachedPath.withLock { $0 = path }
        let others = try CephWriters(of: image.id, client).others(than: attachments.device(file))
        isFitAsBase.withLock { $0 = others.isEmpty }
    }

    func survey(bytes: Int64, comparing: Bool, _ stop: StopSign) throws(StorageStop) -> PieceSurvey {
        if comparing, let base = BaseRecord.decode(try client.record(of: image.id).content()), base.bytes <= bytes, try exists(base) {
            let changed = try client.images.changes(in: snapshot, since: base.proof, bytes: bytes, stop)
            var data = changed
            for (index, stamp) in base.stamps.enumerated() where stamp != 0 {
                let offset = Int64(index) * PieceSet.pieceBytes
                data.insert(offset..<(offset + 1))
            }
            // Ceph forgets the changes since a snapshot that is deleted meanwhile.
            if try exists(base) { return PieceSurvey(data: data, changed: changed, since: base) }
        }
        return PieceSurvey(data: try client.images.changes(in: snapshot, since: nil, bytes: bytes, stop), tracking: .noBase)
    }

    private func exists(_ base: BaseRecord) throws(StorageStop) -> Bool { try client.images.snapshots(of: file).contains(base.proof) }

    /// The device of a deleted snapshot can read as zeros.
    func confirm() throws(StorageStop) {
        guard try client.images.snapshots(of: file).contains(name.text) else {
            throw .other("Somebody has deleted Ceph's snapshot \(snapshot) while it was read. Try again.")
        }
    }

    func keep(_ stamps: [Int64], bytes: Int64) throws(StorageStop) {
        guard isFitAsBase.withLock({ $0 }) else { return }
        var base = name
        base.purpose = .base
        try discardBase()
        try client.images.renameSnapshot(snapshot, to: "\(file)@\(base.text)")
        try client.record(of: image.id).replace(with: SmallDocument.encode(BaseRecord(proof: base.text, bytes: bytes, stamps: stamps)))
    }

    func discardBase() throws(StorageStop) { try Self.discardBases(of: file, client.images) }

    static func discardBases(of file: String, _ images: CephImages) throws(StorageStop) {
        for name in try images.snapshots(of: file) where CephSnapshotName(text: name)?.purpose == .base {
            try images.removeSnapshot("\(file)@\(name)")
        }
    }

    func release() throws(StorageStop) {
        try attachments.detach(snapshot, isRequired: true)
        try client.images.removeSnapshot(snapshot)
    }
}
