import AgentPorts
import PoolModel

/// Restores all pieces of a disk that can still be read, into a destination of zeros.
struct DiskSalvage {
    let name: String
    let backup: String
    let restic: Restic
    let destination: RestoreDestination

    /// Returns the numbers of the other pieces, in order.
    func run(_ progress: ProgressReport) throws(BackupError) -> [Int] {
        let count = BackupImage.pieces(in: destination.bytes)
        _ = try Restic.dump(name, of: backup)
        let manifest = try unlessDamaged { () throws(BackupError) in try restic.manifest(of: backup) }
        let stamps = manifest?.disks.first { $0.name == name }?.stamps(count)
        var lost: [Int] = []
        for start in stride(from: 0, to: count, by: Names.piecesInFolder) {
            let folder = "/\(name)/\(Names.folder(start / Names.piecesInFolder))"
            let all = start..<min(count, start + Names.piecesInFolder)
            if let stamps {
                lost += try restore(all.filter { stamps[$0] != 0 }, in: folder)
            } else if let listed = try pieces(in: folder) {
                lost += try restore(all.filter { listed.contains($0) }, in: folder)
            } else {
                lost += all
            }
            progress.note(Int64(all.upperBound), of: Int64(count))
        }
        try destination.finish()
        return lost
    }

    /// The manifest can be among the lost data.
    private func pieces(in folder: String) throws(BackupError) -> Set<Int>? {
        let bytes = try unlessDamaged { () throws(BackupError) in try restic.output(["ls", "--no-lock", backup, folder], limit: 1 << 20) }
        let lines = bytes.map { String(decoding: $0, as: UTF8.self).split(separator: "\n") }
        return lines.map { Set($0.filter { $0.hasPrefix(folder + "/") }.compactMap { Int($0.suffix(8)) }) }
    }

    /// restic stops at the first damage, so each later piece of that folder needs a call of its own.
    private func restore(_ pieces: [Int], in folder: String) throws(BackupError) -> [Int] {
        guard !pieces.isEmpty else { return [] }
        let disk = Manifest.Disk(name: name, bytes: destination.bytes, pieces: pieces.map { [Int64($0), 1, 1] })
        var stream = DiskRestore(disk, into: destination)
        _ = try unlessDamaged { () throws(BackupError) in
            try restic.run(restic.program(["dump", "--no-lock", backup, folder])) { (part) throws(BackupError) in try stream.add(part) }
        }
        var lost: [Int] = []
        for piece in pieces.dropFirst(Int(stream.doneBytes / BackupImage.pieceBytes)) {
            var offset = Int64(piece) * BackupImage.pieceBytes
            let end = offset + Manifest.length(ofPiece: piece, in: destination.bytes)
            let program = restic.program(["dump", "--no-lock", backup, "\(folder)/\(Names.piece(piece))"])
            _ = try unlessDamaged(or: .notFound) { () throws(BackupError) in
                try restic.run(program) { (part) throws(BackupError) in
                    guard Int64(part.count) <= end - offset else { throw BackupError(.damaged) }
                    try destination.write(part, at: offset)
                    offset += Int64(part.count)
                }
            }
            if offset < end { lost.append(piece) }
        }
        return lost
    }

    private func unlessDamaged<Value>(or kind: BackupError.Kind = .damaged, _ work: () throws(BackupError) -> Value) throws(BackupError)
        -> Value?
    {
        do { return try work() } catch {
            guard error.kind == .damaged || error.kind == kind else { throw error }
            return nil
        }
    }
}
