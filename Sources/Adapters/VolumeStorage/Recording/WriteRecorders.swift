import PoolModel

/// Notes the pieces that guests write, by eras. Each recorder has a random number, and one file with that name. All calls block.
protocol WriteRecorders: Sendable {
    func accepts(_ size: Mebibytes) -> Bool

    /// Puts a new recorder below the guest that writes to a disk. Returns whether that guest has not written yet.
    func attach(_ recorder: UInt64, to path: String) throws(StorageStop) -> Bool

    /// Whether each write since `attach` has passed the recorder. A recorder that has left the guest's device never comes back.
    func isRecording(_ recorder: UInt64) -> Bool

    /// Returns the number of the new era.
    func beginEra(of recorder: UInt64) throws(StorageStop) -> UInt32

    /// Returns at least the pieces that were written in this era and in later ones. The era 0 is before all others.
    func pieces(of recorder: UInt64, since era: UInt32) throws(StorageStop) -> PieceRuns

    /// The guest is gone.
    func end(_ recorder: UInt64) throws(StorageStop)

    /// Like `pieces`, after `end`. Nil while the recorder may still get writes.
    func finalPieces(of recorder: UInt64, since era: UInt32) throws(StorageStop) -> PieceRuns?
}

// The kernel's recorders end by themselves.
extension WriteRecorders {
    func end(_ recorder: UInt64) throws(StorageStop) {}
}
