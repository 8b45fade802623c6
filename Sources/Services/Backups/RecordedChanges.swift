import AgentPorts
import PoolModel
import PoolStateMachine

/// Finds the pieces of a machine's disks that were written since its last backup at one target.
///
/// The next record begins before the capture, and this one ends after it. So a write near that moment is in both (hazard B22).
struct RecordedChanges: Sendable {
    /// The number of looks for the report of a former turn, four in a second. A server that has lost its power never sends it.
    private static let looks = 80

    private let port: any WriteRecordPort
    private let turn: DiskTurn?
    private var records: [String: WriteRecord] = [:]
    /// The disks whose writes are recorded from now on, by their devices.
    private(set) var places: [String: VolumePlace] = [:]
    private(set) var origins: [WriteOrigin] = []

    /// Call this before the capture.
    init(
        of machine: VirtualMachine, _ disks: [(device: String, disk: CaptureRequest.Disk)], at target: BackupName,
        _ port: any WriteRecordPort, _ read: @Sendable () async -> PoolState?
    ) async throws {
        let turn = DiskTurn(of: machine)
        self.port = port
        self.turn = turn
        let written = machine.requirements.disks.filter { $0.access == .write }.map { StoragePath.normalized($0.path) }
        guard let state = try await Self.awaitReports(about: machine, at: target, read) else { return }
        for (device, disk) in disks {
            guard case .volume(let place) = disk, written.count(where: { $0 == place.path }) == 1,
                let volume = state.volumes.at(place.path), let position = await port.position(of: place, in: turn)
            else { continue }
            places[device] = place
            origins.append(WriteOrigin(volume: volume.id, device: device, position: position))
            records[device] = volume.writeRecords.first { $0.target == target && $0.device == device }
        }
    }

    private static func awaitReports(about machine: VirtualMachine, at target: BackupName, _ read: @Sendable () async -> PoolState?)
        async throws -> PoolState?
    {
        let turn = DiskTurn(of: machine)
        for _ in 0..<looks {
            let records = await read()?.volumes(of: machine).flatMap(\.writeRecords) ?? []
            if records.filter({ $0.target == target }).flatMap(\.turns).allSatisfy({ $0 == turn }) { break }
            try await Task.sleep(for: .milliseconds(250))
        }
        return await read()
    }

    /// Gives a captured image its changes, if they are known. Returns nil for a disk that is not recorded.
    ///
    /// - Parameter newest: the machine's newest backup at the target.
    func add(to image: inout BackupImage, after newest: String?) async -> BackupReading? {
        guard let place = places[image.name] else { return nil }
        guard let record = records[image.name], record.backup == newest else { return .noBase }
        if let gap = record.span.end.gap { return gap }
        guard record.turns.count <= 1, record.turns.first == turn else { return .recordLost }
        let rest = await port.writes(to: place, in: turn, since: record.span.end)
        if let gap = rest.end.gap { return gap }
        image.changes = (record.backup, record.span.pieces.union(rest.pieces))
        return .changes
    }
}
