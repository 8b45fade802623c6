/// Limits the piece of one copy by the time that the storage needs for it, also without any guest.
///
/// The slots of the leases and the pool's log can be on the same disks. Their writes wait behind the copy's pieces.
struct QueueBound: Hashable, Sendable {
    private static let sizes: ClosedRange<Int> = (1 << 20)...(8 << 20)
    private static let slow: Duration = .milliseconds(200)
    private static let quick: Duration = .milliseconds(80)

    private(set) var pieceBytes: Int = 2 << 20
    private var quickPieces: Int = 0

    mutating func notePiece(in time: Duration) {
        quickPieces = time < Self.quick ? quickPieces + 1 : 0
        if time > Self.slow { pieceBytes = max(pieceBytes / 2, Self.sizes.lowerBound) }
        // So many pieces include a flush, which shows storage that only fills its cache.
        guard quickPieces >= CopyLane.piecesOfFlush else { return }
        quickPieces = 0
        pieceBytes = min(pieceBytes * 2, Self.sizes.upperBound)
    }
}
