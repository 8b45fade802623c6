import AgentPorts
import Synchronization

/// The disks of a mounted backup. Their bytes are fetched when somebody reads them.
final class BackupDisks: Sendable {
    private struct Block {
        let disk: Int
        let offset: Int64
        let bytes: [UInt8]
    }

    /// The size of restic's smallest blobs.
    private static let blockBytes: Int64 = 512 << 10
    private static let keptBlocks = 32

    let disks: [Manifest.Disk]
    private let mount: MountedBackup
    private let recent = Mutex<[Block]>([])

    init(_ mount: MountedBackup) throws(BackupError) {
        self.mount = mount
        if let bytes = mount.read(Manifest.name, at: 0, upTo: Manifest.mostBytes) {
            disks = try Manifest(bytes).disks
        } else {
            disks = try Manifest(try mount.dump(Manifest.name, limit: Manifest.mostBytes)).disks
        }
        guard disks.count <= 1_000, disks.allSatisfy({ Names.isFileName($0.name) }) else {
            throw BackupError(.damaged, "the manifest has a wrong list of disks")
        }
    }

    var call: StoreCall { mount.call }

    /// Returns from 1 to `count` bytes of a volume.
    func read(_ volume: GuestVolume, at position: Int64, upTo count: Int64) throws(BackupError) -> ArraySlice<UInt8> {
        guard let (place, length) = volume.locate(position), place.disk < disks.count, place.offset < disks[place.disk].bytes else {
            throw BackupError(.unreadable, "the data lies outside its volume")
        }
        let skipped = place.offset % Self.blockBytes
        return try block(of: place.disk, at: place.offset - skipped)[Int(skipped)...].prefix(Int(min(count, length)))
    }

    private func block(of number: Int, at offset: Int64) throws(BackupError) -> [UInt8] {
        if let known = recent.withLock({ $0.last { $0.disk == number && $0.offset == offset } }) { return known.bytes }
        let disk = disks[number]
        let count = Int(min(Self.blockBytes, disk.bytes - offset))
        let piece = offset / BackupImage.pieceBytes
        let start = offset % BackupImage.pieceBytes
        let name = "\(disk.name)/\(Names.folder(Int(piece) / Names.piecesInFolder))/\(Names.piece(Int(piece)))"
        let isStored = disk.pieces.contains { (run: [Int64]) in run[0] <= piece && piece - run[0] < run[1] }
        let found: [UInt8]? = isStored ? mount.read(name, at: start, upTo: count) : [UInt8](repeating: 0, count: count)
        if let found, found.count == count {
            keep(Block(disk: number, offset: offset, bytes: found))
            return found
        }
        let whole = try mount.dump(name, limit: Int(BackupImage.pieceBytes))
        guard whole.count == Manifest.length(ofPiece: Int(piece), in: disk.bytes) else {
            throw BackupError(.damaged, "piece \(piece) of \(disk.name) has a wrong size")
        }
        for first in stride(from: 0, to: whole.count, by: Int(Self.blockBytes)) {
            keep(Block(disk: number, offset: offset - start + Int64(first), bytes: Array(whole[first...].prefix(Int(Self.blockBytes)))))
        }
        return Array(whole[Int(start)...].prefix(count))
    }

    private func keep(_ block: Block) { recent.withLock { $0 = $0.suffix(Self.keptBlocks - 1) + [block] } }
}
