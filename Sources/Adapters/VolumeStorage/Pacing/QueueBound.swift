/// Limits the piece of one copy by the time that the storage needs for it, also without any guest.
///
/// The slots of the leases and the pool's log can be on the same disks. Their writes wait behind the copy's pieces.
struct QueueBound: Sendable {
    private static let sizes: ClosedRange<Int> = (1 << 20)...(8 << 20)
    private static let slow: Duration = .milliseconds(200)
    private static let quick: Duration = .milliseconds(80)

    private(set) var pieceBytes: Int = 2 << 20
    /// Storage that needs long for each request would starve a copy with small pieces. So a gear gets none below this size.
    private(set) var leastPieceBytes: Int = CopyGear.gentlest.pieceBytes
    private var quickPieces: Int = 0
    private var recent: (pieces: Int, bytes: Int, time: Duration) = (0, 0, .zero)

    mutating func notePiece(of bytes: Int, in time: Duration) {
        noteSpeed(of: bytes, in: time)
        quickPieces = time < Self.quick ? quickPieces + 1 : 0
        if time > Self.slow { pieceBytes = max(pieceBytes / 2, Self.sizes.lowerBound) }
        // So many pieces include a flush, which shows storage that only fills its cache.
        guard quickPieces >= CopyLane.piecesOfFlush else { return }
        quickPieces = 0
        pieceBytes = min(pieceBytes * 2, Self.sizes.upperBound)
    }

    private mutating func noteSpeed(of bytes: Int, in time: Duration) {
        recent = (recent.pieces + 1, recent.bytes + bytes, recent.time + time)
        guard recent.pieces >= CopyLane.piecesOfFlush else { return }
        let longest: Duration = Duration.seconds(1) * recent.bytes / CopyGear.leastBytesPerSecond
        if recent.time > longest { leastPieceBytes = min(leastPieceBytes * 2, Self.sizes.lowerBound) }
        if recent.time * 2 < longest { leastPieceBytes = max(leastPieceBytes / 2, CopyGear.gentlest.pieceBytes) }
        recent = (0, 0, .zero)
    }
}
