import PoolModel

/// Enters each use of a disk into its records, in the entry that allows the use. So a server that fails leaves a gap (hazard B22).
enum WriteRecords {
    /// A guest may write to this path from now on.
    struct Opening: Sendable {
        let path: String
        /// Nil if no server records these writes.
        let turn: DiskTurn?
    }

    static func openings(of machine: VirtualMachine, after former: VirtualMachine, _ claims: DiskClaimTable) -> [Opening] {
        guard let turn = DiskTurn(of: machine) else { return [] }
        let disks = machine.openDisks
        var unrecorded: [MachineDisk] = []
        var openings: [Opening] = []
        if turn == DiskTurn(of: former) {
            let before = former.openDisks
            guard disks != before else { return [] }
            unrecorded = disks.filter { !before.contains($0) } + before.filter { !disks.contains($0) }
        } else {
            unrecorded = disks.filter { $0.access != .write }
            openings = disks.filter { $0.access == .write }.map { Opening(path: $0.path, turn: turn) }
        }
        let paths = unrecorded.filter(\.access.isWritten).map(\.path) + claims[machine.id].flatMap(\.files)
        return openings + paths.map { Opening(path: $0, turn: nil) }
    }

    /// Runs after each entry.
    static func followOpenings(_ state: inout PoolState) {
        guard !state.machines.openings.isEmpty else { return }
        for opening in state.machines.openings {
            change(state.volumes.at(opening.path)?.id, &state) { record in
                if let turn = opening.turn { record.begin(turn) } else { record.giveUp(.foreign) }
            }
        }
        state.machines.openings = []
    }

    /// Runs after each command that has succeeded.
    static func follow(_ command: PoolCommand, _ state: inout PoolState) {
        switch command {
        case .volume(let volume, .resize): change(state.volume(volume)?.id, &state) { $0.giveUp(.lost) }
        case .volume(let volume, .adoptFile): change(state.volume(volume)?.id, &state) { $0.giveUp(.foreign) }
        case .disksResolved(_, _, let claims): distrust(claims.flatMap(\.files), &state)
        case .unmanagedDomains(_, _, let domains):
            for domain in domains { distrust(state.machines[domain.machine]?.requirements.diskPaths ?? [], &state) }
        case .addRepository(let definition) where definition.takesOver:
            let home = state.repository(.named(definition.name))?.id
            for volume in recorded(state) where volume.repository == home { change(volume.id, &state) { $0.giveUp(.foreign) } }
        // The lost end of the log may have had turns.
        case .recoverPool: for volume in recorded(state) { change(volume.id, &state) { $0.giveUp(.lost) } }
        case .backup(.removeTarget(let target)):
            for volume in recorded(state) { store(volume.writeRecords.filter { $0.target != target }, in: volume, &state) }
        default: break
        }
    }

    /// Begins new records after a good backup. The machine has had the same placement and disks since the capture.
    static func begin(after found: BackupFindings, of machine: VirtualMachine, at target: BackupName, _ state: inout PoolState) {
        let turns = DiskTurn(of: machine).map { [$0] } ?? []
        for volume in state.volumes(of: machine) {
            // The records of the other targets lack the same writes.
            var records = found.reading == .trackingWrong ? [] : volume.writeRecords.filter { $0.target != target }
            if let origin = found.origins.first(where: { $0.volume == volume.id }) {
                let span = WriteSpan(end: origin.position)
                records.append(WriteRecord(target: target, backup: found.backup, device: origin.device, span: span, turns: turns))
            }
            store(Array(records.suffix(WriteRecord.mostTargets)), in: volume, &state)
        }
        if !state.sightings(of: machine.id).isEmpty { distrust(machine.requirements.diskPaths, &state) }
    }

    static func change(_ id: VolumeID?, _ state: inout PoolState, _ body: (inout WriteRecord) -> Void) {
        guard let id, let volume = state.volumes[id] else { return }
        var records = volume.writeRecords
        for index in records.indices { body(&records[index]) }
        store(records, in: volume, &state)
    }

    static func distrust(_ paths: [String], _ state: inout PoolState) {
        for path in paths { change(state.volumes.at(path)?.id, &state) { $0.giveUp(.foreign) } }
    }

    private static func recorded(_ state: PoolState) -> [Volume] { state.volumes.values.filter { !$0.writeRecords.isEmpty } }

    /// The volume keeps its version, because a new one would stop its backup.
    private static func store(_ records: [WriteRecord], in volume: Volume, _ state: inout PoolState) {
        guard records != volume.writeRecords else { return }
        var changed = volume
        changed.writeRecords = records
        state.storage.store(changed, at: volume.changedAt)
    }
}
