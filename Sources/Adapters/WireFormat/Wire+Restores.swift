import PoolModel
import SwiftProtobuf

extension WireBackupSource {
    init(_ source: BackupSource) {
        self.init()
        target = source.target.text
        backup = source.backup
        disk = source.disk
        bytes = source.bytes
        allowsHoles = source.allowsHoles
        isTest = source.isTest
        if let known = source.lineage { lineage = WireUuid(known) }
        spaceMebibytes = Int64(source.space.count)
    }

    func model() throws(WireError) -> BackupSource {
        guard let name = BackupName(target) else { throw .outOfRange("backup_source.target") }
        var source = BackupSource(target: name, backup: backup, disk: disk, bytes: bytes)
        source.allowsHoles = allowsHoles
        source.isTest = isTest
        source.lineage = hasLineage ? lineage.model : nil
        source.space = try WireField.size(spaceMebibytes, "backup_source.space_mebibytes")
        return source
    }
}

extension WireRestoreProbe {
    init(_ probe: RestoreProbe) {
        self.init()
        (consoleText, timeoutSeconds) = (probe.consoleText, Int64(probe.timeoutSeconds))
    }

    var model: RestoreProbe { RestoreProbe(consoleText: consoleText, timeoutSeconds: Int(clamping: timeoutSeconds)) }
}

extension WireRestoreCommand {
    init(_ command: RestoreCommand) {
        self.init()
        switch command {
        case .create(let creation, let details):
            create = .with { ($0.creation, $0.details) = (WireCommand(creation), details.map { WireCommand($0) }) }
        case .replace(let reference, let change, let disks, let keepsDisks):
            (machine, volumes) = (WireField.text(reference), disks.map { WireCreateVolume($0) })
            replace = .with { ($0.change, $0.keepsDisks) = (WireChangeConfiguration(change), keepsDisks) }
        case .despiteLock(let reference, let inner):
            machine = WireField.text(reference)
            despiteLock = WireCommand(inner)
        case .attach(let reference, let change, let disk):
            machine = WireField.text(reference)
            volumes = [WireCreateVolume(disk)]
            attach = WireChangeDevice(change)
        case .test(let reference, let copy, let probe):
            machine = WireField.text(reference)
            test = .with { ($0.copy, $0.probe) = (WireCreateMachine(copy), WireRestoreProbe(probe)) }
        case .reportTest(let task, let server, let failure):
            report = .with {
                ($0.task, $0.server) = (task.number, server.number)
                if let failure { $0.failure = WireMessage(failure) }
            }
        case .failTest(let id, let cause): failedTest = .with { ($0.machine, $0.failure) = (id.number, WireMessage(cause)) }
        }
    }

    func model() throws(WireError) -> RestoreCommand {
        let disks = try volumes.converted { (wire) throws(WireError) in try wire.model() }
        switch kind {
        case .create(let wire): return .create(try Self.part(wire.creation), then: try wire.details.converted(Self.part))
        case .replace(let wire):
            return .replace(try WireField.machine(machine), try wire.change.model(), disks, keepsDisks: wire.keepsDisks)
        case .despiteLock(let wire):
            // No command nests deeper.
            if case .restore(let inner) = wire.kind, case .replace? = inner.kind {
                return .despiteLock(try WireField.machine(machine), try wire.model())
            }
            return .despiteLock(try WireField.machine(machine), try Self.part(wire))
        case .attach(let wire):
            guard disks.count == 1 else { throw .outOfRange("restore.volumes") }
            return .attach(try WireField.machine(machine), try wire.model(), disks[0])
        case .test(let wire): return .test(try WireField.machine(machine), try wire.copy.model(), wire.probe.model)
        case .report(let wire):
            return .reportTest(
                TaskID(wire.task), server: try WireField.server(wire.server, "restore.server"),
                failure: wire.hasFailure ? try wire.failure.model() : nil)
        case .failedTest(let wire): return .failTest(VirtualMachineID(wire.machine), cause: try wire.failure.model())
        case nil: throw .unknown("restore.kind")
        }
    }

    private static func part(_ wire: WireCommand) throws(WireError) -> PoolCommand {
        if case .restore = wire.kind { throw .outOfRange("restore.create") }
        return try wire.model()
    }
}

extension WireRestoreJob {
    init(_ job: RestoreJob) {
        self.init()
        id = job.id.number
        machine = job.machine.number
        requester = WirePrincipal(job.requester)
        volumes = job.volumes.map(\.number)
        switch job.purpose {
        case .replace(let change, let keepsDisks):
            replace = .with { ($0.change, $0.keepsDisks) = (WireChangeConfiguration(change), keepsDisks) }
        case .attach(let change): attach = WireChangeDevice(change)
        case .test(let original, let backup, let probe):
            test = .with {
                $0.original = original.number
                $0.backup = backup
                $0.probe = WireRestoreProbe(probe)
            }
        }
        switch job.step {
        case .fetching: fetching = true
        case .attaching(let task): attaching = task.number
        case .booting: booting = true
        case .cleaning(let result, let cause): cleaning = .with { ($0.result, $0.cause) = (result.rawValue, WireMessage(cause)) }
        }
    }

    func model() throws(WireError) -> RestoreJob {
        RestoreJob(
            id: TaskID(id), machine: VirtualMachineID(machine), requester: try requester.model(), volumes: volumes.map(VolumeID.init),
            purpose: try purposeModel(), step: try stepModel())
    }

    private func purposeModel() throws(WireError) -> RestoreJob.Purpose {
        switch purpose {
        case .replace(let wire): return .replace(try wire.change.model(), keepsDisks: wire.keepsDisks)
        case .attach(let wire): return .attach(try wire.model())
        case .test(let wire): return .test(of: VirtualMachineID(wire.original), backup: wire.backup, wire.probe.model)
        case nil: throw .unknown("restore_job.purpose")
        }
    }

    private func stepModel() throws(WireError) -> RestoreJob.Step {
        switch step {
        case .fetching: return .fetching
        case .attaching(let task): return .attaching(TaskID(task))
        case .booting: return .booting
        case .cleaning(let wire):
            guard let result = PoolTaskState(rawValue: wire.result), result.hasEnded else { throw .unknown("restore_job.result") }
            return .cleaning(result, cause: try wire.cause.model())
        case nil: throw .unknown("restore_job.step")
        }
    }
}

extension WireRestoreTestResult {
    init(_ test: RestoreTestResult) {
        self.init()
        machine = test.machine.number
        backup = test.backup
        timeMilliseconds = test.time.milliseconds
        if let cause = test.failure { failure = WireMessage(cause) }
    }

    func model() throws(WireError) -> RestoreTestResult {
        RestoreTestResult(
            machine: VirtualMachineID(machine), backup: backup, time: PoolTime(milliseconds: timeMilliseconds),
            failure: hasFailure ? try failure.model() : nil)
    }
}
