/// One speed of the copies on one storage. A higher number is gentler.
///
/// A guest's request waits behind the piece that is on its way. So the pieces get smaller first, and pauses come last.
struct CopyGear: Hashable, Comparable, Sendable {
    static let fastest: CopyGear = CopyGear(0)
    static let careful: CopyGear = CopyGear(5)
    static let gentlest: CopyGear = CopyGear(10)
    /// No pause makes a copy slower than this.
    static let leastBytesPerSecond: Int = 16 << 20

    private static let smallestPiece: Int = 6

    let number: Int

    init(_ number: Int) { self.number = min(max(number, 0), 10) }

    /// From 8 MiB down to 128 KiB.
    var pieceBytes: Int { (8 << 20) >> min(number, Self.smallestPiece) }

    /// Whether the next piece may begin while the storage still writes one.
    var overlaps: Bool { number == 0 }

    /// The pause after a piece for which the storage has needed `time`.
    func pause(after bytes: Int, in time: Duration) -> Duration {
        let wanted: Duration = time * ((1 << max(0, number - Self.smallestPiece)) - 1)
        return max(.zero, min(wanted, Duration.seconds(1) * bytes / Self.leastBytesPerSecond - time))
    }

    static func < (left: CopyGear, right: CopyGear) -> Bool { left.number < right.number }
}
