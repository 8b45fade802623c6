import PoolModel
import SwiftProtobuf

// The snapshots of machines: their requests and their state.

extension WireSnapshotRequest {
    init(_ request: SnapshotRequest) {
        self.init()
        switch request {
        case .create(let definition): create = WireNewSnapshot(definition)
        case .rollBack(let rollback):
            rollBack = .with {
                ($0.target, $0.present) = (rollback.target.number, WireNewSnapshot(rollback.present))
                ($0.volumes, $0.change) = (rollback.volumes.map(\.text), WireChangeConfiguration(rollback.change))
            }
        case .setExpiry(let name, let seconds):
            var definition = SnapshotDefinition(name: name)
            definition.lifetimeSeconds = seconds
            setExpiry = WireNewSnapshot(definition)
        case .delete(let name): delete = name.text
        case .advance(let snapshot): advance = snapshot.number
        }
    }

    func model() throws(WireError) -> SnapshotRequest {
        switch request {
        case .create(let wire): return .create(try wire.model())
        case .rollBack(let wire):
            return .rollBack(
                RollbackDefinition(
                    target: SnapshotID(wire.target), present: try wire.present.model(),
                    volumes: try wire.volumes.converted(WireField.volumeName), change: try wire.change.model()))
        case .setExpiry(let wire):
            let definition = try wire.model()
            return .setExpiry(definition.name, lifetimeSeconds: definition.lifetimeSeconds)
        case .delete(let name): return .delete(try WireField.machineName(name, "snapshot.name"))
        case .advance(let snapshot): return .advance(SnapshotID(snapshot))
        case nil: throw .unknown("snapshot.request")
        }
    }
}

extension WireNewSnapshot {
    init(_ definition: SnapshotDefinition) {
        self.init()
        (name, description_p) = (definition.name.text, definition.description)
        (freezes, withMemory) = (definition.freezes, definition.hasMemory)
        if let seconds = definition.lifetimeSeconds { lifetimeSeconds = seconds }
    }

    func model() throws(WireError) -> SnapshotDefinition {
        var definition = SnapshotDefinition(name: try WireField.machineName(name, "snapshot.name"))
        definition.description = description_p
        definition.freezes = freezes
        definition.hasMemory = withMemory
        definition.lifetimeSeconds = hasLifetimeSeconds ? lifetimeSeconds : nil
        return definition
    }
}

extension WireMachineSnapshot {
    init(_ snapshot: MachineSnapshot) {
        self.init()
        id = snapshot.id.number
        machine = snapshot.machine.number
        name = snapshot.name.text
        description_p = snapshot.description
        (configuration, requirements) = (snapshot.configuration, WireRequirements(snapshot.requirements))
        disks = snapshot.disks.map { disk in
            .with {
                $0.volume = disk.volume.number
                $0.name = disk.name.text
                $0.path = disk.path
            }
        }
        if let volume = snapshot.memory?.volume { memory = volume.number }
        if let origin = snapshot.memory?.origin { memoryOrigin = WireSavedState(origin) }
        (consistency, createdAt) = (snapshot.consistency.rawValue, snapshot.createdAt.milliseconds)
        if let time = snapshot.expiresAt { expiresAt = time.milliseconds }
        if let known = snapshot.work { work = WireSnapshotWork(known) }
    }

    func model() throws(WireError) -> MachineSnapshot {
        var snapshot = MachineSnapshot(
            id: SnapshotID(id), machine: VirtualMachineID(machine), name: try WireField.machineName(name, "snapshot.name"),
            configuration: configuration, requirements: try requirements.model(), createdAt: PoolTime(milliseconds: createdAt))
        guard let consistency = SnapshotConsistency(rawValue: consistency) else { throw .unknown("snapshot.consistency") }
        (snapshot.description, snapshot.consistency) = (description_p, consistency)
        snapshot.disks = try disks.converted { (wire) throws(WireError) in
            SnapshotDisk(volume: VolumeID(wire.volume), name: try WireField.volumeName(wire.name), path: wire.path)
        }
        if hasMemory {
            snapshot.memory = SnapshotMemory(volume: VolumeID(memory), origin: hasMemoryOrigin ? try memoryOrigin.model() : nil)
        }
        if hasExpiresAt { snapshot.expiresAt = PoolTime(milliseconds: expiresAt) }
        if hasWork { snapshot.work = try work.model() }
        return snapshot
    }
}

extension WireSnapshotWork {
    init(_ work: SnapshotWork) {
        self.init()
        switch work.stage {
        case .toSuspend: toSuspend = true
        case .suspending(let task): suspending = task.number
        case .copying: copying = true
        case .toResume: toResume = true
        case .resuming(let task): resuming = task.number
        case .failed: failed = true
        }
        epoch = work.epoch.number
        freezes = work.freezes
        resumes = work.resumes
        if let known = work.failure { failure = WireMessage(known) }
        if let known = work.rollback { rollback = WirePendingRollback(known) }
    }

    func model() throws(WireError) -> SnapshotWork {
        let found: SnapshotWork.Stage =
            switch stage {
            case .toSuspend: .toSuspend
            case .suspending(let task): .suspending(TaskID(task))
            case .copying: .copying
            case .toResume: .toResume
            case .resuming(let task): .resuming(TaskID(task))
            case .failed: .failed
            case nil: throw .unknown("snapshot.stage")
            }
        var work = SnapshotWork(found, epoch: PlacementEpoch(epoch))
        (work.freezes, work.resumes) = (freezes, resumes)
        if hasFailure { work.failure = try failure.model() }
        if hasRollback { work.rollback = try rollback.model() }
        return work
    }
}

extension WirePendingRollback {
    init(_ rollback: PendingRollback) {
        self.init()
        target = rollback.target.text
        configuration = rollback.configuration
        requirements = WireRequirements(rollback.requirements)
        disks = rollback.disks.map { disk in
            .with {
                ($0.volume, $0.name) = (disk.volume.number, disk.name.text)
                if let former = disk.replaces { $0.replaces = former.number }
            }
        }
        if let known = rollback.savedState { savedState = WireSavedState(known) }
    }

    func model() throws(WireError) -> PendingRollback {
        PendingRollback(
            target: try WireField.machineName(target, "rollback.target"), configuration: configuration,
            requirements: try requirements.model(),
            disks: try disks.converted { (wire) throws(WireError) in
                PendingRollback.Disk(
                    volume: VolumeID(wire.volume), name: try WireField.volumeName(wire.name),
                    replaces: wire.hasReplaces ? VolumeID(wire.replaces) : nil)
            }, savedState: hasSavedState ? try savedState.model() : nil)
    }
}
