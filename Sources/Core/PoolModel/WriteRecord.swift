/// The numbers of some pieces of a disk. A piece has 4 MiB.
package struct PieceRuns: Hashable, Sendable {
    /// The limit in the log and in the state.
    package static let mostRuns = 4_096

    /// In rising order. They do not touch each other.
    package private(set) var runs: [Range<UInt32>] = []

    /// - Parameter gap: ranges with at most so many pieces between them become one run.
    package init(_ ranges: [Range<UInt32>] = [], joining gap: UInt32 = 0) {
        for range in ranges.sorted(by: { $0.lowerBound < $1.lowerBound }) where !range.isEmpty {
            if let last = runs.last, Int(range.lowerBound) - Int(last.upperBound) <= Int(gap) {
                runs[runs.count - 1] = last.lowerBound..<max(last.upperBound, range.upperBound)
            } else {
                runs.append(range)
            }
        }
    }

    package func union(_ other: PieceRuns) -> PieceRuns { PieceRuns(runs + other.runs) }

    /// These pieces in at most `mostRuns` runs. The smallest gaps are filled, which only costs reads.
    package var bounded: PieceRuns {
        guard runs.count > Self.mostRuns else { return self }
        let gaps: [UInt32] = zip(runs, runs.dropFirst()).map { $1.lowerBound - $0.upperBound }
        return PieceRuns(runs, joining: gaps.sorted(by: >)[Self.mostRuns - 1])
    }
}

/// One placement of a machine that may write to a disk.
package struct DiskTurn: Hashable, Sendable {
    package let machine: VirtualMachineID
    package let epoch: PlacementEpoch
    package let server: ServerID

    package init(machine: VirtualMachineID, epoch: PlacementEpoch, server: ServerID) {
        self.machine = machine
        self.epoch = epoch
        self.server = server
    }

    /// Nil for a machine without a placement.
    package init?(of machine: VirtualMachine) {
        guard let placement = machine.placement else { return nil }
        self.init(machine: machine.id, epoch: placement.epoch, server: placement.server)
    }
}

/// The point up to which the writes to a disk are known.
package enum WritePosition: Hashable, Sendable {
    /// No guest had the disk. Each later write to a file changes its seal. A block device always has the same seal.
    case resting(seal: UInt64)
    /// A server's recorder has the later writes, in this era and in the following ones.
    case recording(recorder: UInt64, era: UInt32)
    /// Some writes of a guest are unknown.
    case lost
    /// Somebody may have written to the disk past all recorders.
    case foreign

    /// The reason why a backup must read all data. Nil if all writes are known.
    package var gap: BackupReading? {
        switch self {
        case .resting, .recording: nil
        case .lost: .recordLost
        case .foreign: .otherUse
        }
    }
}

/// The pieces that may have changed up to a position.
package struct WriteSpan: Hashable, Sendable {
    package let pieces: PieceRuns
    package let end: WritePosition

    package init(_ pieces: PieceRuns = PieceRuns(), end: WritePosition) {
        self.pieces = pieces
        self.end = end
    }
}

/// The position of a disk just before a backup has captured it.
package struct WriteOrigin: Hashable, Sendable {
    package let volume: VolumeID
    /// The name of the disk in the backup.
    package let device: String
    package let position: WritePosition

    package init(volume: VolumeID, device: String, position: WritePosition) {
        self.volume = volume
        self.device = device
        self.position = position
    }
}

/// The writes to a disk since its last backup at one target (hazard B22).
package struct WriteRecord: Hashable, Sendable {
    /// The limit of the records of one disk. The oldest one goes first.
    package static let mostTargets = 4
    package static let mostTurns = 16

    package let target: BackupName
    package let backup: String
    /// The name of the disk in that backup.
    package let device: String
    package private(set) var span: WriteSpan
    /// The turns whose writes follow the span, the oldest first. Only the report of its server removes a turn.
    package private(set) var turns: [DiskTurn]

    package init(target: BackupName, backup: String, device: String, span: WriteSpan, turns: [DiskTurn]) {
        self.target = target
        self.backup = backup
        self.device = device
        self.span = span
        self.turns = turns
    }

    package mutating func begin(_ turn: DiskTurn) {
        guard span.end.gap == nil else { return }
        if turns.count < Self.mostTurns { turns.append(turn) } else { giveUp(.lost) }
    }

    /// Adds the writes of the oldest turn. The report of any other turn is void.
    package mutating func end(_ turn: DiskTurn, with written: WriteSpan) {
        guard turns.first == turn else { return }
        guard written.end.gap == nil else { return giveUp(written.end) }
        turns.removeFirst()
        span = WriteSpan(span.pieces.union(written.pieces).bounded, end: written.end)
    }

    /// The first reason stays.
    package mutating func giveUp(_ reason: WritePosition) {
        guard span.end.gap == nil else { return }
        span = WriteSpan(end: reason)
        turns = []
    }
}
