import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@Suite("Managed storage is the same after decoding")
struct StorageRoundTripTests {
    @Test("every command about storage, and none needs more bytes than its size")
    func roundTripsCommands() throws {
        let snapshots = try WireSamples.snapshotRequests().map { PoolCommand.machine(.numbered(VirtualMachineID(7)), .snapshot($0)) }
        for command in try WireSamples.storageCommands() + WireSamples.sourceCommands() + snapshots {
            let entry = PoolEntry(command: command, principal: .server(ServerID(3)), proposedAt: PoolTime(milliseconds: 1 << 47))
            let raft = RaftEntry(
                index: LogIndex(1 << 60), term: Term(1 << 60), content: .command(entry), size: WirePoolCoding().size(of: entry))
            let bytes = WireEntryCoding().record(raft)

            #expect(try WireEntryCoding().decode(bytes) == raft, "\(command)")
            #expect(bytes.count <= WirePoolCoding().size(of: entry), "\(command): \(bytes.count) bytes")
        }
    }

    @Test("the identity of a device is the same after decoding, and servers without such devices have their former digest")
    func roundTripsDevices() throws {
        func state(_ identity: String?) throws -> PoolState {
            var parts = try WireRoundTripTests.busyState().parts
            let known = parts.servers.firstIndex { $0.facts != nil }
            let position = try #require(known)
            let facts = try #require(parts.servers[position].facts)
            let root = StorageRoot(path: "/dev/mapper/san", isShared: false, capacity: .zero, identity: identity)
            parts.servers[position].facts = ServerFacts(
                totalMemory: facts.totalMemory, reservedMemory: facts.reservedMemory, processors: facts.processors, cards: facts.cards,
                bridges: facts.bridges, storageRoots: [root], domainTypes: facts.domainTypes, hypervisor: facts.hypervisor)
            return try PoolState(restoring: parts)
        }
        let (plain, device) = (try state(nil), try state("naa.600508b1001c"))

        let restored = try WireStateSnapshotCoding().decode(WireStateSnapshotCoding().record(device))

        #expect(restored.parts == device.parts && device.digest != plain.digest)
        #expect(restored.parts.servers.map(\.facts) == device.parts.servers.map(\.facts))
    }

    @Test("a snapshot with any repositories, volumes, templates and jobs", arguments: [1, 2, 3, UInt64.random(in: .min ... .max)])
    func roundTripsStateSnapshot(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        var parts = try WireRoundTripTests.busyState().parts
        parts.storage = try Self.storage(&random)
        let owners = ObjectOwners(owner: AccountID(4), group: GroupID(2))
        let name = try #require(VirtualMachineName("gone"))
        parts.storage.volumes[0].wasMadeEmpty = true
        parts.storage.jobs[0].clones = [VolumeID(2), VolumeID(1)]
        parts.storage.volumes[0].formerRepositories = [RepositoryID(7), RepositoryID(2)]
        parts.storage.volumes[0].formerUse = FormerUse(machine: VirtualMachineID(9), name: name, owners: owners)
        let turn = DiskTurn(machine: VirtualMachineID(9), epoch: PlacementEpoch(4), server: ServerID(1))
        let span = WriteSpan(PieceRuns([3..<5]), end: .resting(seal: 5))
        let target = try #require(BackupName("nas"))
        parts.storage.volumes[0].writeRecords = [WriteRecord(target: target, backup: "a", device: "xvda", span: span, turns: [turn])]
        let state = try PoolState(restoring: parts)
        let coding = WireStateSnapshotCoding()

        let restored = try coding.decode(coding.record(state))

        let (kept, former) = (restored.parts.storage, parts.storage)
        #expect(kept.repositories == former.repositories && kept.templates == former.templates, "seed \(seed)")
        #expect(kept.volumes == former.volumes && kept.jobs == former.jobs && kept.nextVolume == former.nextVolume, "seed \(seed)")
        #expect(restored.parts == state.parts && coding.encode(restored) == coding.encode(state), "seed \(seed)")
        #expect(restored.inconsistency == nil, "seed \(seed)")
    }

    @Test("the digest notices every difference between two volumes, and a pool without storage has its former digest")
    func digestsVolumes() throws {
        var random = SplitMix64(seed: 7)
        var parts = try WireRoundTripTests.busyState().parts
        let plain = try PoolState(restoring: parts).digest
        parts.storage = try Self.storage(&random)
        let state = try PoolState(restoring: parts)
        parts.storage.volumes[0].isApproved.toggle()
        let changed = try PoolState(restoring: parts)

        #expect(plain == (try WireRoundTripTests.busyState().digest))
        #expect(state.digest != plain && changed.digest != state.digest)
    }

    @Test("the digest notices another source and another lock")
    func digestsSources() throws {
        var random = SplitMix64(seed: 7)
        var parts = try WireRoundTripTests.busyState().parts
        parts.storage = try Self.storage(&random)
        let first = try PoolState(restoring: parts).digest
        parts.storage.repositories[1].source?.user = "other"
        let second = try PoolState(restoring: parts).digest
        parts.storage.repositories[1].lock?.isGuarded.toggle()
        let third = try PoolState(restoring: parts).digest

        #expect(first != second && second != third)
    }

    @Test("a snapshot with a volume of an unknown repository, or with two volumes of one name, is refused")
    func refusesContradictions() throws {
        var random = SplitMix64(seed: 7)
        let parts = try WireRoundTripTests.busyState().parts
        var (orphan, twice) = (parts, parts)
        orphan.storage = try Self.storage(&random)
        twice.storage = orphan.storage
        orphan.storage.repositories = []
        twice.storage.volumes.append(twice.storage.volumes[0])

        #expect(throws: PoolStateRestoringError.self) { try PoolState(restoring: orphan) }
        #expect(throws: PoolStateRestoringError.self) { try PoolState(restoring: twice) }
    }

    // MARK: Random values

    private static func storage(_ random: inout SplitMix64) throws -> PoolStorageParts {
        var parts = PoolStorageParts()
        func number(_ limit: UInt64, _ random: inout SplitMix64) -> UInt64 { random.next() % limit }
        for index in 1...3 as ClosedRange<UInt64> {
            let kind = RepositoryKind.allCases[Int(number(4, &random))]
            let place = RepositoryPlace(kind: kind, location: "/r\(index)", identity: UniqueIdentifier(high: random.next(), low: index))
            parts.repositories.append(
                Repository(
                    id: RepositoryID(index), name: try #require(RepositoryName("r\(index)")), place: place,
                    job: number(2, &random) == 0 ? nil : TaskID(random.next()), changedAt: LogIndex(random.next())))
        }
        let origins = try WireSamples.storageCommands().compactMap { command -> VolumeOrigin? in
            if case .createVolume(let definition) = command { definition.origin } else { nil }
        }
        for index in 1...20 as ClosedRange<UInt64> {
            let task = TaskID(random.next())
            let states: [VolumeState] = [.making(task), .ready, .resizing(task), .deleting(task), .failed(cause: .foreign("It failed."))]
            parts.volumes.append(
                Volume(
                    id: VolumeID(index), name: try #require(VolumeName("v\(index)")), kind: VolumeKind.allCases[Int(number(4, &random))],
                    repository: RepositoryID(1 + number(3, &random)), file: "disks/v\(index).img",
                    size: Mebibytes(Int(number(1 << 30, &random))),
                    state: states[Int(number(5, &random))], digest: number(2, &random) == 0 ? nil : try WireSamples.digest(9),
                    contents: number(2, &random) == 0 ? nil : WireSamples.contents,
                    owner: number(2, &random) == 0 ? nil : AccountID(random.next()),
                    group: number(2, &random) == 0 ? nil : GroupID(number(3, &random)), isApproved: number(2, &random) == 0,
                    reserved: Mebibytes(Int(number(99, &random))), changedAt: LogIndex(random.next()))
            )
            let steps: [StorageJobSubject] = [
                .prepare(RepositoryID(random.next())), .resize(VolumeID(index), Mebibytes(Int(number(99, &random)))),
                .delete(VolumeID(index)),
                .make(VolumeID(index), origins[Int(number(UInt64(origins.count), &random))]),
            ]
            parts.jobs.append(
                StorageJob(
                    id: TaskID(index), subject: steps[Int(number(4, &random))], nextSubjects: Array(steps.prefix(Int(number(4, &random)))),
                    server: number(2, &random) == 0 ? nil : ServerID(1 + number(9, &random)), attempt: Int(number(99, &random)),
                    isCancelled: number(2, &random) == 0, onlyServer: number(2, &random) == 0 ? nil : ServerID(3),
                    failure: number(2, &random) == 0 ? nil : .foreign("It failed.")))
        }
        let guest = DiskMove.Guest(machine: VirtualMachineID(random.next()), server: ServerID(2), epoch: PlacementEpoch(random.next()))
        let pair = VolumeMove(old: VolumeID(1), new: VolumeID(2))
        let moves: [DiskMoveStep] = [
            .copy(DiskMove(pair, guest: nil)), .settle(DiskMove(pair, guest: guest), isSwitched: false),
            .settle(DiskMove(pair, guest: guest), isSwitched: true), .remove(VolumeID(1)),
        ]
        parts.jobs[0].nextSubjects += moves.map { .move($0) }
        parts.volumes[0].state = .moving(TaskID(random.next()))
        parts.migrations = [DiskMigration(task: TaskID(7), guest: guest, epoch: PlacementEpoch(9), volumes: [pair], isCharged: true)]
        parts.templates = [
            Template(
                id: TemplateID(4), name: try #require(TemplateName("debian")), description: "ä", configuration: "name = 'debian'",
                requirements: WireSamples.requirements, volumes: [VolumeID(1), VolumeID(2)], owner: AccountID(2), group: nil,
                isApproved: number(2, &random) == 0, changedAt: LogIndex(random.next()), spec: "{}")
        ]
        for position in parts.repositories.indices.dropFirst() {
            var source = WireSamples.source(StorageProtocol.allCases[Int(number(4, &random))])
            source.hosts.removeLast(Int(number(3, &random)))
            source.secret = String(random.next())
            var lock = RepositoryLock(server: ServerID(1), takenAt: LogIndex(random.next()))
            lock.isGuarded = number(2, &random) == 0
            parts.repositories[position].source = source
            parts.repositories[position].lock = lock
        }
        parts.nextVolume = 21
        return parts
    }
}
