package import PoolModel

/// Records the pieces that the guests of this server write. The server has a journal for each disk and turn, until it reboots.
///
/// No call fails. In doubt, the answer has a gap, and the next backup reads all data.
package protocol WriteRecordPort: Sendable {
    /// Returns the present position, and begins to record if that is necessary. Call it before the capture.
    ///
    /// - Parameter turn: nil if the machine is off.
    /// - Returns: nil if the storage compares its own snapshots, or if this server cannot record the disk.
    func position(of volume: VolumePlace, in turn: DiskTurn?) async -> WritePosition?

    /// Returns the writes from a position until now. Call it after the capture.
    func writes(to volume: VolumePlace, in turn: DiskTurn?, since position: WritePosition) async -> WriteSpan

    /// Returns the writes of a turn whose domain is gone. Nil while the kernel still has its device.
    func finalWrites(in journal: JournalName, since position: WritePosition) async -> WriteSpan?

    func note(_ event: TurnEvent, of volume: VolumePlace, in turn: DiskTurn) async

    func journals() -> [JournalName]

    /// Gives a journal a gap. Its name stays.
    func void(_ journal: JournalName)

    func discard(_ journal: JournalName)
}

/// A step in the life of the domain of a turn.
package enum TurnEvent: Hashable, Sendable {
    case willStart
    /// The guest still writes on another server.
    case willArrive
    /// The domain exists, and has not run yet.
    case built
    case willDestroy
    case destroyed
}

package struct JournalName: Hashable, Sendable {
    package let volume: VolumeID
    package let turn: DiskTurn

    package init(volume: VolumeID, turn: DiskTurn) {
        self.volume = volume
        self.turn = turn
    }
}
