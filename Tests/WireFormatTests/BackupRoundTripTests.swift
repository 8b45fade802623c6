import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@Suite("Backups in entries and snapshots")
struct BackupRoundTripTests {
    @Test("each command and the whole table come back as they were")
    func roundTrips() throws {
        var state = try WireRoundTripTests.busyState()
        let (name, id) = (try #require(BackupName("nas")), String(repeating: "a", count: 64))
        let machine = try #require(state.machines.keys.min())
        var access = BackupAccess(address: "s3:https://host/bucket", key: "very-secret")
        access.accessKeyID = "a"
        access.secretAccessKey = "b"
        access.region = "c"
        access.authority = "d"
        access.compresses = false
        access.bandwidth = 200
        var plan = BackupPlanDefinition(
            name: name, tags: [], schedule: BackupSchedule(minuteOfDay: 1, everyHours: 2, days: 127, timeZone: "Europe/Berlin"),
            targets: [name], retention: BackupRetention(last: 1, daily: 2, weekly: 3, monthly: 4))
        plan.freezes = true
        plan.notifies = true
        plan.restoreTest = BackupTestSettings(consoleText: "x")
        plan.alertAfterHours = 9
        var tagged = plan
        tagged.isForAll = false
        tagged.machines = [UniqueIdentifier(high: 2, low: 1), UniqueIdentifier(high: 1, low: 2)]
        tagged.groups = [GroupID(4), GroupID(3)]
        let model = try #require(state.machines[machine])
        var created = MachineDefinition(
            name: model.name, uuid: model.uuid, configuration: "", requirements: model.requirements, preferredServers: [])
        created.tags = [try #require(TagKey("env")): "prod"]
        created.backupPlan = name
        tagged.tags = ["a", "b=", "c=d=e"].compactMap { TagSelector($0) }
        var (findings, found) = (StorageFindings(), BackupFindings())
        found.backup = id
        found.read = Mebibytes(1)
        found.added = Mebibytes(2)
        found.reading = .unsupported
        found.isFrozen = true
        found.hasFailedFreeze = true
        found.lacksBootFiles = true
        found.doubtedSince = .zero
        found.holes = [4..<12]
        let positions: [WritePosition] = [.resting(seal: 0), .recording(recorder: .max, era: 3), .lost, .foreign]
        found.origins = positions.map { WriteOrigin(volume: VolumeID(2), device: "xvda", position: $0) }
        let turn = DiskTurn(machine: machine, epoch: PlacementEpoch(4), server: ServerID(1))
        let span = WriteSpan(PieceRuns([0..<2, 7..<8]), end: .resting(seal: 5))
        findings.backup = found
        let run = BackupRun(plan: name, slot: 7)
        var facts = TargetReport()
        facts.found = [1, 2, 3].map { BackupKey($0) }
        facts.missing = [BackupKey(1)]
        facts.damaged = [BackupKey(2)]
        facts.released = [BackupKey(3)]
        facts.checked = .all
        facts.verified = [BackupKey(3)]
        facts.doubtful = [BackupKey(2)]
        var foreign = BackupTargetDefinition(
            name: try #require(BackupName("other")), access: access, identity: String(repeating: "b", count: 64))
        foreign.isReadOnly = true
        let commands: [BackupCommand] = [
            .putTarget(foreign, isNew: true), .report(facts, target: foreign.name),
            .putTarget(BackupTargetDefinition(name: name, access: access, identity: id, lockDays: 3), isNew: true),
            .putPlan(plan, isNew: true), .runPlan(name, minute: 7), .putPlan(tagged, isNew: false),
            .backUp(.numbered(machine), target: name, freezes: true), .begin(.check(readsAll: true), target: name),
            .forget([id], target: name, owners: ObjectOwners(owner: AccountID(1), group: nil)), .begin(.expire, target: name),
            .begin(.savePool(run), target: name), .begin(.backUp(machine, run: run, freezes: true), target: name), .removeTarget(name),
            .acceptLoss(name, readsAll: true), .report(facts, target: name), .begin(.saveDisk(VolumeID(9_999)), target: name),
            .wrote(VolumeID(2), since: id, turn, span),
        ]
        let report = PoolCommand.storageReported(TaskID(1), server: ServerID(1), session: SessionNumber(1), attempt: 1, .done(findings))

        var source = BackupSource(target: name, backup: id, disk: "xvda", bytes: 1)
        source.lineage = UniqueIdentifier(high: 3, low: 4)
        let disk = VolumeDefinition(
            name: try #require(VolumeName("back")), kind: .disk, repository: .numbered(RepositoryID(9_999)), origin: .backup(source))
        let absent = MachineReference.numbered(VirtualMachineID(9_999))
        let ofFormat2: [PoolCommand] = [
            report, .backup(.backUp(absent, target: name, freezes: false, readsAll: true)), .backup(.begin(.verify, target: foreign.name)),
            .repository(.numbered(RepositoryID(9_999)), .compared(newer: [machine])), .createVolume(disk),
            .restore(.despiteLock(absent, .machine(absent, .start))), .restore(.create(.createVolume(disk), then: [])),
        ]
        #expect((ofFormat2 + [.backup(.report(facts, target: name))]).allSatisfy { $0.minimumFormat == 2 })

        for command in commands.map(PoolCommand.backup) + ofFormat2 + [.createMachine(created)] {
            let principal: Principal = if case .backup(.report) = command { .server(ServerID(1)) } else { .root(ServerID(1)) }
            let entry = PoolEntry(command: command, principal: principal, proposedAt: PoolTime(milliseconds: 1_700_000_000_000))
            let raft = RaftEntry(index: LogIndex(9), term: Term(1), content: .command(entry), size: WirePoolCoding().size(of: entry))
            #expect(try WireEntryCoding().decode(WireEntryCoding().record(raft)) == raft)
            _ = state.apply(entry, at: state.appliedIndex.next)
        }

        #expect(try WireStateSnapshotCoding().decode(WireStateSnapshotCoding().record(state)).backups == state.backups)
        #expect(state.backups.jobs.count == 3 && !state.backups.allResults.isEmpty)
        _ = ComparedState(state, round: 0).digest { parts in
            #expect(parts.backups.targets[name]?.access == access.withoutSecrets)
            return []
        }
    }
}
