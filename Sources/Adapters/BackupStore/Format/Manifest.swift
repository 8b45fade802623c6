import AgentPorts
import FoundationEssentials
import PoolModel

/// The file `manifest.json` of a backup. It tells a hole from a piece that is missing.
struct Manifest: Codable, Equatable {
    struct Disk: Codable, Equatable {
        var name: String
        var bytes: Int64
        /// Each entry is `[first piece, number of pieces, stamp]`. The entries rise, and do not overlap.
        var pieces: [[Int64]]
        /// Release 0.1.0 has not recorded it.
        var sectorBytes: Int?

        var dataPieces: Int64 { pieces.reduce(0) { $0 + $1[1] } }

        /// The stamps of the first `count` pieces, with 0 for a hole.
        func stamps(_ count: Int) -> [Int64] {
            var stamps = [Int64](repeating: 0, count: count)
            for run in pieces where run[0] < count {
                for index in Int(run[0])..<min(count, Int(run[0] + run[1])) { stamps[index] = run[2] }
            }
            return stamps
        }

        /// The disk once for each folder that has data, with only the pieces of that folder.
        var folders: [Disk] {
            let size = Int64(Names.piecesInFolder)
            var folders: [Disk] = []
            for run in pieces {
                var start = run[0]
                let end = start + run[1]
                while start < end {
                    let count = min(end - start, size - start % size)
                    let former: Int64? = folders.last.map { $0.pieces[0][0] / size }
                    if former != start / size { folders.append(Disk(name: name, bytes: bytes, pieces: [])) }
                    folders[folders.count - 1].pieces.append([start, count, run[2]])
                    start += count
                }
            }
            return folders
        }

        fileprivate var isValid: Bool {
            guard (0...Manifest.mostDiskBytes).contains(bytes) else { return false }
            if let sectorBytes, !(512...65_536).contains(sectorBytes) { return false }
            var (next, count) = (Int64(0), Int64(BackupImage.pieces(in: bytes)))
            for run in pieces {
                guard run.count == 3, (next...count).contains(run[0]), run[1] > 0, run[1] <= count - run[0] else { return false }
                next = run[0] + run[1]
            }
            return true
        }
    }

    static let name = "manifest.json"
    static let mostBytes = 256 * 1_024 * 1_024
    static let mostDiskBytes: Int64 = 256 << 40

    var format = 1
    var kind: String
    var identifier: String
    var name: String
    var labels: [String: String]
    /// Milliseconds since 1970.
    var time: Int64
    var pieceBytes = BackupImage.pieceBytes
    var disks: [Disk]

    init(_ content: BackupContent) {
        (kind, identifier) = (content.subject.kind.rawValue, content.subject.identifier.description)
        name = content.subject.name
        labels = content.subject.labels
        time = content.time.milliseconds
        disks = content.disks.map { image in
            var runs: [[Int64]] = []
            for (index, stamp) in image.stamps.enumerated() where stamp != 0 {
                if index > 0, image.stamps[index - 1] == stamp {
                    runs[runs.count - 1][1] += 1
                } else {
                    runs.append([Int64(index), 1, stamp])
                }
            }
            return Disk(name: image.name, bytes: image.bytes, pieces: runs, sectorBytes: image.captured?.sectorBytes)
        }
    }

    init(_ bytes: [UInt8]) throws(BackupError) {
        struct Head: Decodable { let format: Int }
        let head: Head = try JSON.read(bytes)
        guard head.format == 1 else { throw BackupError(.other, "the backup has format \(head.format), which needs a newer ovm") }
        self = try JSON.read(bytes)
        guard pieceBytes == BackupImage.pieceBytes, disks.allSatisfy(\.isValid) else {
            throw BackupError(.damaged, "the manifest has a wrong list of pieces, or a wrong size of sectors")
        }
    }

    func encoded() throws(BackupError) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys]
        do { return Array(try encoder.encode(self)) + [0x0A] } catch { throw BackupError(.other, "cannot write the manifest") }
    }

    /// The size of a piece of a disk with so many bytes.
    static func length(ofPiece index: Int, in bytes: Int64) -> Int64 {
        min(BackupImage.pieceBytes, bytes - Int64(index) * BackupImage.pieceBytes)
    }
}
