import PoolModel
import SwiftProtobuf

extension WireDiskTurn {
    init(_ turn: DiskTurn) {
        self.init()
        machine = turn.machine.number
        epoch = turn.epoch.number
        server = turn.server.number
    }

    var model: DiskTurn { DiskTurn(machine: VirtualMachineID(machine), epoch: PlacementEpoch(epoch), server: ServerID(server)) }
}

extension WireWritePosition {
    fileprivate init(_ position: WritePosition) {
        self.init()
        switch position {
        case .resting(let value): seal = value
        case .recording(let number, let first):
            recorder = number
            era = first
        case .foreign: foreign = true
        case .lost: break
        }
    }

    fileprivate var model: WritePosition {
        switch kind {
        case .seal(let value): .resting(seal: value)
        case .recorder(let number): .recording(recorder: number, era: era)
        case .foreign: .foreign
        case nil: .lost
        }
    }
}

extension WireWriteSpan {
    init(_ span: WriteSpan) {
        self.init()
        end = WireWritePosition(span.end)
        var reached: UInt32 = 0
        for run in span.pieces.runs {
            gaps.append(run.lowerBound - reached)
            lengths.append(run.upperBound - run.lowerBound)
            reached = run.upperBound
        }
    }

    func model() throws(WireError) -> WriteSpan {
        guard gaps.count == lengths.count, gaps.count <= PieceRuns.mostRuns else { throw .outOfRange("writes.pieces") }
        var runs: [Range<UInt32>] = []
        for (gap, length) in zip(gaps, lengths) {
            let start = Int(runs.last?.upperBound ?? 0) + Int(gap)
            guard let limit = UInt32(exactly: start + Int(length)) else { throw .outOfRange("writes.pieces") }
            runs.append(UInt32(start)..<limit)
        }
        return WriteSpan(PieceRuns(runs), end: end.model)
    }
}

extension WireWriteOrigin {
    init(_ origin: WriteOrigin) {
        self.init()
        volume = origin.volume.number
        device = origin.device
        position = WireWritePosition(origin.position)
    }

    func model() throws(WireError) -> WriteOrigin {
        guard device.utf8.count <= 255 else { throw .outOfRange("writes.device") }
        return WriteOrigin(volume: VolumeID(volume), device: device, position: position.model)
    }
}

extension WireWriteRecord {
    init(_ record: WriteRecord) {
        self.init()
        target = record.target.text
        backup = record.backup
        device = record.device
        span = WireWriteSpan(record.span)
        turns = record.turns.map { WireDiskTurn($0) }
    }

    func model() throws(WireError) -> WriteRecord {
        WriteRecord(
            target: try WireField.backupName(target), backup: backup, device: device, span: try span.model(), turns: turns.map(\.model))
    }
}
