import OpenSSLTransport
import PoolModel

/// The recorders of a simulated host, whose guests have no devices. They compare the content, so they take only small disks.
struct SimulatedRecorders: WriteRecorders {
    private struct Content: Codable {
        let path: String
        var era: UInt32 = 1
        var digests: [[UInt8]]
        /// The last era in which each piece has changed, or 0.
        var eras: [UInt32]
    }

    private static let lost = StorageStop.other("The record of the written pieces is lost. The next backup reads all data.")

    let folder: String

    func accepts(_ size: Mebibytes) -> Bool { size.count <= 32 }

    func attach(_ recorder: UInt64, to path: String) throws(StorageStop) -> Bool {
        let digests = try Self.digests(of: path)
        try store(Content(path: path, digests: digests, eras: digests.map { _ in 0 }), recorder)
        return true
    }

    func isRecording(_ recorder: UInt64) -> Bool {
        do throws(StorageStop) {
            let content = try read(recorder)
            return try content.digests.count == PieceSet.count(in: OpenFile.disk(at: content.path).length())
        } catch { return false }
    }

    func beginEra(of recorder: UInt64) throws(StorageStop) -> UInt32 {
        var content = try read(recorder)
        let digests = try Self.digests(of: content.path)
        guard digests.count == content.digests.count else { throw Self.lost }
        for index in digests.indices where digests[index] != content.digests[index] { content.eras[index] = content.era }
        content.digests = digests
        content.era += 1
        try store(content, recorder)
        return content.era
    }

    func pieces(of recorder: UInt64, since era: UInt32) throws(StorageStop) -> PieceRuns {
        _ = try beginEra(of: recorder)
        return try noted(by: recorder, since: era)
    }

    func end(_ recorder: UInt64) throws(StorageStop) { _ = try beginEra(of: recorder) }

    func finalPieces(of recorder: UInt64, since era: UInt32) throws(StorageStop) -> PieceRuns? { try noted(by: recorder, since: era) }

    private func noted(by recorder: UInt64, since era: UInt32) throws(StorageStop) -> PieceRuns {
        let eras = try read(recorder).eras
        let pieces: [UInt32] = eras.indices.filter { eras[$0] >= max(1, era) }.map { UInt32($0) }
        return PieceRuns(pieces.map { $0..<$0 + 1 })
    }

    private static func digests(of path: String) throws(StorageStop) -> [[UInt8]] {
        let file = try OpenFile.disk(at: path)
        var digests: [[UInt8]] = []
        for offset in stride(from: 0, to: try file.length(), by: Int(PieceSet.pieceBytes)) {
            let bytes = try file.read(limit: Int(PieceSet.pieceBytes), at: offset)
            digests.append(SHA256Digest(of: bytes).bytes)
        }
        return digests
    }

    private func read(_ recorder: UInt64) throws(StorageStop) -> Content {
        guard let bytes = try OpenFolder.open(folder)?.read("\(recorder)", limit: 1 << 16),
            let content = SmallDocument.decode(Content.self, bytes), content.eras.count == content.digests.count
        else { throw Self.lost }
        return content
    }

    private func store(_ content: Content, _ recorder: UInt64) throws(StorageStop) {
        try OpenFolder.making(folder, mode: 0o700).write(SmallDocument.encode(content), to: "\(recorder)")
    }
}
