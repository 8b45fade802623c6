import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("Disks move between repositories, alone or with their machine")
struct DiskMoveTests {
    /// Three servers. All see `main` and `other`, `alpha` sees `near`, and `beta` sees `far`. The machine `web` has the disk `data`.
    private struct Pool {
        var scene: PoolScene
        var id = VirtualMachineID(0)

        /// - Parameter size: that of the disk in MiB. Unless it is a multiple of 4, `far` is a thin pool.
        /// - Parameter spelling: turns the disk's path into its text in the vm.cfg.
        init(in home: String = "near", isRunning: Bool = true, quota: Int? = nil, size: Int = 1_000, spelling: (String) -> String = { $0 })
            throws
        {
            scene = try PoolScene.protected()
            for (number, name) in ["other", "near", "far"].enumerated() {
                let isThin = name == "far" && size % 4 != 0
                let repository = try StorageScene.repository(
                    name, at: isThin ? "vg0/thin" : "/\(name)", kind: isThin ? .thinPool : .folder, identity: 20 + UInt64(number),
                    server: isThin ? PoolScene.two : nil)
                let task = try scene.task(scene.apply(.addRepository(repository)))
                scene.report(task, .done(StorageFindings()))
            }
            for (server, own) in [(PoolScene.one, [20, 21]), (PoolScene.two, [20, 22]), (PoolScene.three, [20 as UInt64])] {
                var facts = PoolScene.sharedFacts()
                facts.repositories += own.map {
                    RepositorySighting(
                        identity: UniqueIdentifier(high: 400, low: $0), capacity: Mebibytes(9_000), free: Mebibytes(9_000), canClone: false)
                }
                scene.apply(.serverFacts(server: server, session: scene.session(of: server), facts), by: .server(server))
            }
            let group = try scene.createGroup("shop", quota: GroupQuota(disk: quota.map { Mebibytes($0) }))
            let path = "/\(home == "main" ? "repo" : home)/disks/data.img"
            let plain = try PoolScene.definition(disks: [MachineDisk(path)])
            let definition = MachineDefinition(
                name: plain.name, uuid: plain.uuid, configuration: "name = 'web'\n# Our disk\ndisk = ['file:\(spelling(path)),xvda,w']\n",
                requirements: plain.requirements, preferredServers: [], group: .numbered(group), hostSettings: [],
                volumes: [try StorageScene.volume("data", .empty(Mebibytes(size)), in: home)])
            guard case .done(.machine(let created)) = scene.apply(.createMachine(definition)) else { throw CancellationError() }
            id = created
            finishJobs()
            guard isRunning else { return }
            try scene.start(id)
            scene.observe(id, .running)
        }

        var machine: VirtualMachine { get throws { try #require(scene.state.machines[id]) } }
        var disk: Volume { get throws { try #require(scene.state.volume(try StorageScene.reference("data"))) } }
        var step: DiskMoveStep? { scene.state.storageJobs.values.first?.moveStep }

        static func repository(_ name: String) throws -> RepositoryReference { .named(try #require(RepositoryName(name))) }

        mutating func move(to name: String, by principal: Principal = PoolScene.root) throws -> CommandOutcome {
            scene.apply(.volume(try StorageScene.reference("data"), .move(to: try Self.repository(name))), by: principal)
        }

        mutating func migrate(to server: ServerID? = nil, into name: String? = nil, by principal: Principal = PoolScene.root) throws
            -> CommandOutcome
        {
            let wish = MigrationRequest(to: server.map { .numbered($0) }, bandwidth: nil, repository: try name.map(Self.repository))
            return scene.apply(.migrateMachine(id, wish), by: principal)
        }

        mutating func report(_ word: MigrationReport) throws {
            let migration = try #require(try machine.migration)
            scene.apply(
                .migrationReported(id, server: migration.target, session: migration.session, epoch: migration.epoch, word),
                by: .server(migration.target))
        }

        mutating func clearLeftovers() throws {
            for left in try machine.leftovers {
                scene.apply(
                    .leftoverGone(id, server: left.server, session: scene.session(of: left.server), epoch: left.epoch),
                    by: .server(left.server))
            }
        }

        mutating func finishJobs() {
            while let job = scene.state.storageJobs.values.first(where: { $0.server != nil }) {
                scene.report(job.id, .done(StorageFindings()))
            }
        }

        mutating func takeSnapshot() throws -> MachineSnapshot {
            let definition = SnapshotDefinition(name: try #require(SnapshotName("first")))
            scene.apply(.machine(.numbered(id), .snapshot(.create(definition))))
            finishJobs()
            let taken = scene.state.snapshots.of(id)
            return try #require(taken.first)
        }

        func expectAtRest(_ path: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
            #expect(try machine.requirements.diskPaths == [path], sourceLocation: sourceLocation)
            #expect(try machine.configuration.contains("# Our disk\ndisk = ['file:\(path),xvda,w']"), sourceLocation: sourceLocation)
            #expect(try scene.state.path(of: disk) == path && disk.state == .ready && disk.madeWith == id, sourceLocation: sourceLocation)
            #expect(scene.state.volumes.count == 1 && scene.state.storage.migrations.isEmpty, sourceLocation: sourceLocation)
        }
    }

    private static func code(_ outcome: CommandOutcome) -> String? {
        if case .refused(let refusal) = outcome { refusal.message.code } else { nil }
    }

    @Test("the disk of a stopped machine is copied, and the machine cannot start meanwhile")
    func movesStopped() throws {
        var pool = try Pool(isRunning: false)

        let task = try pool.scene.task(try pool.move(to: "other"))
        expectRefused(pool.scene.apply(.startMachine(pool.id)), .noServerFits)
        pool.finishJobs()

        try pool.expectAtRest("/other/disks/data.img")
        #expect(pool.scene.state.tasks[task]?.state == .done)
    }

    @Test("no machine gets the path of an unfinished copy", arguments: [true, false])
    func keepsCopyPrivate(isRunning: Bool) throws {
        var pool = try Pool(isRunning: isRunning)
        let user = try pool.scene.createAccount("ulla", groups: [try #require(try pool.machine.group)]).principal
        _ = try pool.scene.task(try pool.move(to: "other", by: user))

        let thief = try PoolScene.definition("thief", disks: [MachineDisk("/other/disks/data.img")])

        expectRefused(pool.scene.apply(.createMachine(thief), by: user), .volumeStateForbids)
    }

    @Test("a volume whose path a machine has stays as a failed one when its move fails, so the machine cannot open the path")
    func keepsUsedPath() throws {
        var pool = try Pool(isRunning: false)
        let task = try pool.scene.task(try pool.move(to: "other"))
        let copy = try #require(pool.scene.state.volumes.at("/other/disks/data.img"))
        // No command gives a machine this path, so the test stores it.
        var thief = try pool.machine
        thief.requirements.disks.append(MachineDisk("/other/disks/data.img"))
        pool.scene.state.machines.store(thief, at: pool.scene.state.appliedIndex)

        pool.scene.report(task, .failed(cause: .foreign("The file exists.")))
        pool.finishJobs()

        guard case .failed? = pool.scene.state.volumes[copy.id]?.state else { throw CancellationError() }
        guard case .refused = pool.scene.apply(.startMachine(pool.id)) else { throw CancellationError() }
    }

    @Test("a disk keeps its size in a thin pool, and only format 1 rounds it up", arguments: [1, 2])
    func roundsSize(format: Int) throws {
        var pool = try Pool(in: "main", isRunning: false, size: 1_001)
        pool.scene.state.context.formatVersion = format

        let outcome = try pool.move(to: "far")
        _ = try pool.scene.task(outcome)
        pool.finishJobs()

        #expect(try pool.disk.size == Mebibytes(format == 1 ? 1_004 : 1_001))
    }

    @Test("one entry switches the disk and the vm.cfg of a running machine; the old disk is deleted only after the mirror has ended")
    func movesRunning() throws {
        var pool = try Pool()
        let old = try pool.disk.id
        let task = try pool.scene.task(try pool.move(to: "main"))
        #expect(pool.scene.state.storageJobs[task]?.server == PoolScene.one && pool.scene.protection(of: pool.id) == .off)

        pool.scene.report(task, .done(StorageFindings()))
        #expect(try pool.machine.requirements.diskPaths == ["/repo/disks/data.img"] && pool.disk.state == .moving(task))
        #expect(pool.scene.protection(of: pool.id) != .off)
        expectRefused(pool.scene.apply(.cancelTask(task)), .taskNotCancellable)
        pool.scene.report(task, .failed(cause: .foreign("dmsetup failed.")))
        guard case .settle(_, isSwitched: true)? = pool.step else { throw CancellationError() }
        pool.scene.report(task, .done(StorageFindings()))
        #expect(pool.step == .remove(old))
        pool.finishJobs()

        try pool.expectAtRest("/repo/disks/data.img")
    }

    @Test("a complete copy does not count after a cancellation, or after the guest was started again", arguments: [true, false])
    func givesUp(isCancelled: Bool) throws {
        var pool = try Pool()
        let task = try pool.scene.task(try pool.move(to: "other"))

        if isCancelled {
            pool.scene.apply(.cancelTask(task))
        } else {
            try pool.scene.stop(pool.id, force: true)
            pool.scene.observe(pool.id, .stopped(.requested, cause: .empty))
            try pool.scene.start(pool.id)
        }
        pool.finishJobs()

        try pool.expectAtRest("/near/disks/data.img")
        #expect(pool.scene.state.tasks[task]?.state == (isCancelled ? .cancelled : .failed))
    }

    @Test("a fenced server's move does not keep its machine from starting elsewhere, and its late report is void")
    func failsOver() throws {
        var pool = try Pool(in: "main")
        let server = try #require(try pool.machine.placement?.server)
        let task = try pool.scene.task(try pool.move(to: "other"))

        pool.scene.reach(server, false)
        #expect(pool.scene.fence(server) == .done(.none))
        try pool.scene.start(pool.id)
        #expect(pool.scene.report(task, .done(StorageFindings()), by: server, attempt: 1) != .done(.none))
        pool.finishJobs()

        try pool.expectAtRest("/repo/disks/data.img")
    }

    @Test("a recovered pool keeps the copy of a move, because the lost entries may have switched to it", arguments: [true, false])
    func keepsCopyAfterRecovery(isMigration: Bool) throws {
        var pool = try Pool()
        let outcome = try isMigration ? pool.migrate(to: PoolScene.two, into: "other") : pool.move(to: "other")
        _ = try pool.scene.task(outcome)
        let lost = [PoolScene.one, PoolScene.two]

        pool.scene.apply(.recoverPool(without: lost), by: .master(PoolScene.three))
        for server in lost {
            let session = pool.scene.session(of: server)
            let death = pool.scene.apply(.declareDead(server: server, session: session))
            #expect(Self.code(death) == nil)
        }
        pool.finishJobs()

        let found = pool.scene.state.volumes.at("/other/disks/data.img")
        guard case .failed(let cause)? = found?.state else { throw CancellationError() }
        #expect(cause.code == Message.diskMayHaveMoved.code)
        #expect(try pool.disk.state == .ready)
        #expect(pool.scene.state.storageJobs.isEmpty)
    }

    @Test("a disk stays where it is while an unmanaged domain of its machine may write to it")
    func staysWithUnmanagedDomain() throws {
        var pool = try Pool(isRunning: false)
        let domain = UnmanagedDomain(machine: pool.id, domain: 7)
        _ = try pool.move(to: "other")

        pool.scene.see([domain], by: PoolScene.one)
        pool.finishJobs()

        try pool.expectAtRest("/near/disks/data.img")
        expectRefused(try pool.move(to: "other"), .machineRunsUnmanaged)
    }

    @Test("a move fails after an unmanaged domain that has ended again, and can be repeated")
    func remembersUnmanagedDomain() throws {
        var pool = try Pool(isRunning: false)
        let domain = UnmanagedDomain(machine: pool.id, domain: 7)
        let outcome = try pool.move(to: "other")
        let task = try pool.scene.task(outcome)

        pool.scene.see([domain], by: PoolScene.one)
        pool.scene.see([], by: PoolScene.one)
        pool.finishJobs()

        try pool.expectAtRest("/near/disks/data.img")
        #expect(pool.scene.state.tasks[task]?.state == .failed)
        _ = try pool.move(to: "other")
        pool.finishJobs()
        try pool.expectAtRest("/other/disks/data.img")
    }

    @Test("a moving disk cannot grow or move again, its machine cannot migrate, and its new repository stays")
    func excludesOthers() throws {
        var pool = try Pool(in: "main")
        _ = try pool.scene.task(try pool.move(to: "other"))

        expectRefused(pool.scene.apply(.volume(try StorageScene.reference("data"), .resize(Mebibytes(2_000)))), .volumeStateForbids)
        expectRefused(try pool.move(to: "other"), .volumeStateForbids)
        #expect(Self.code(try pool.migrate()) == Message.diskMoveUnderWay.code)
        expectRefused(pool.scene.apply(.repository(try Pool.repository("other"), .remove)), .repositoryInUse)
    }

    @Test("impossible moves are refused before anything changes")
    func refuses() throws {
        var (running, stopped) = (try Pool(), try Pool(isRunning: false))
        var hidden = try Pool { $0.replacing("data", with: "d\\x61ta") }

        #expect(Self.code(try running.move(to: "near")) == Message.diskAlreadyThere.code)
        #expect(Self.code(try running.move(to: "far")) == Message.diskNeedsMigration.code)
        #expect(Self.code(try running.migrate(to: PoolScene.three, into: "far")) == Message.targetLacksRepository.code)
        #expect(Self.code(try running.migrate(to: PoolScene.three)) == Message.targetRefuses.code)
        #expect(Self.code(try stopped.move(to: "far")) == Message.diskNeedsCommonServer.code)
        #expect(Self.code(try hidden.move(to: "other")) == Message.diskPathNotReplaceable.code)
        #expect(Self.code(try hidden.migrate()) == Message.diskPathNotReplaceable.code)
        #expect([running, stopped, hidden].allSatisfy { $0.scene.state.volumes.count == 1 })
    }

    @Test("a member of the group may move within the quota; a stranger and a viewer may not; no quota holds up an evacuation")
    func permissions() throws {
        var (roomy, full) = (try Pool(quota: 2_000), try Pool(quota: 1_999))
        let member = try roomy.scene.createAccount("sara", groups: [try #require(try roomy.machine.group)]).principal
        let (stranger, viewer) = (try roomy.scene.createAccount("leo").principal, try roomy.scene.createAccount("vic", .monitor).principal)

        expectRefused(try roomy.move(to: "other", by: stranger), .volumeNotFound)
        expectRefused(try roomy.move(to: "other", by: viewer), .notAllowed)
        _ = try roomy.scene.task(try roomy.move(to: "other", by: member))
        expectRefused(try full.move(to: "other"), .quotaExceeded)
        expectRefused(try full.migrate(), .quotaExceeded)
        full.scene.apply(.maintain(.evacuate(.numbered(PoolScene.one))))
        for job in full.scene.state.maintenanceJobs where job.running.isEmpty {
            full.scene.apply(.maintain(.advance(job.task, step: job.step, next: nil)), by: .master(PoolScene.one))
        }

        #expect(try full.machine.migration?.target == PoolScene.two)
    }

    @Test("the handover commits the disk too; the other volume is deleted after the leftover", arguments: [true, false])
    func migrates(isReceived: Bool) throws {
        var pool = try Pool()
        _ = try pool.scene.task(try pool.migrate())
        #expect(try pool.machine.migration?.target == PoolScene.two && pool.machine.requirements.diskPaths == ["/near/disks/data.img"])
        #expect(try pool.scene.state.withMigratedDisks(pool.machine)?.requirements.diskPaths == ["/far/disks/data.img"])

        try pool.report(isReceived ? .received : .failed(cause: .foreign("The disk is full.")))
        #expect(try pool.disk.state == .ready && pool.scene.state.volumes.count == 2 && pool.scene.state.storageJobs.isEmpty)
        try pool.clearLeftovers()
        pool.finishJobs()

        try pool.expectAtRest(isReceived ? "/far/disks/data.img" : "/near/disks/data.img")
    }

    @Test("a disk stays on network storage that only its own server sees")
    func staysOnSharedStorage() throws {
        var pool = try Pool()
        let usual = try #require(pool.scene.state.servers[PoolScene.one]?.facts)
        let facts = ServerFacts(
            totalMemory: usual.totalMemory, reservedMemory: usual.reservedMemory, processors: usual.processors, cards: usual.cards,
            bridges: usual.bridges, storageRoots: [StorageRoot(path: "/near", isShared: true, capacity: .zero)],
            domainTypes: usual.domainTypes, hypervisor: usual.hypervisor, repositories: usual.repositories)
        let session = pool.scene.session(of: PoolScene.one)
        pool.scene.apply(.serverFacts(server: PoolScene.one, session: session, facts), by: .server(PoolScene.one))

        expectRefused(try pool.migrate(), .noServerFits)

        try pool.expectAtRest("/near/disks/data.img")
    }

    @Test("a snapshot follows a moved disk only if it has no copy of it", arguments: [true, false])
    func relocatesSnapshot(hasCopy: Bool) throws {
        var pool = try Pool(isRunning: false)
        var snapshot = try pool.takeSnapshot()
        if !hasCopy { snapshot.disks = snapshot.disks.map { SnapshotDisk(volume: $0.volume, name: $0.name, path: "/near/disks/root.img") } }
        pool.scene.state.storage.store(snapshot)

        _ = try pool.move(to: "other")
        pool.finishJobs()

        let path = hasCopy ? "/near/disks/data.img" : "/other/disks/data.img"
        let later = try #require(pool.scene.state.snapshots[snapshot.id])
        #expect(later.requirements.diskPaths == [path] && later.configuration.contains(path) && later.disks == snapshot.disks)
    }

    @Test("a repository stays while a snapshot has only the path of a writable disk there")
    func keepsRepositoryOfPath() throws {
        var pool = try Pool(isRunning: false)
        let taken = try pool.takeSnapshot()
        var requirements = taken.requirements
        requirements.disks.append(MachineDisk("/other/disks/gone.img", .write))
        var snapshot = MachineSnapshot(
            id: taken.id, machine: taken.machine, name: taken.name, configuration: taken.configuration, requirements: requirements,
            createdAt: taken.createdAt)
        snapshot.disks = taken.disks
        pool.scene.state.storage.store(snapshot)
        let name = try #require(RepositoryName("other"))

        let outcome = pool.scene.apply(.repository(.named(name), .remove))

        #expect(Self.code(outcome) == Message.repositoryUsedBySnapshot.code)
    }

    @Test("a rollback to a local disk notes the end of the protection")
    func rollsBackToLocalDisk() throws {
        var pool = try Pool(isRunning: false)
        let target = try pool.takeSnapshot()
        _ = try pool.move(to: "other")
        pool.finishJobs()
        var requirements = target.requirements
        requirements.disks = [MachineDisk("/near/disks/new.img")]
        let change = ConfigurationChange(
            basis: PoolState.digest(ofConfigurationOf: try pool.machine), configuration: "rolled back", requirements: requirements,
            keepsDomain: false, hostSettings: [])
        let present = SnapshotDefinition(name: try #require(SnapshotName("before")))
        let rollback = RollbackDefinition(target: target.id, present: present, volumes: [try #require(VolumeName("new"))], change: change)

        pool.scene.apply(.machine(.numbered(pool.id), .snapshot(.rollBack(rollback))))
        pool.finishJobs()

        #expect(try pool.machine.requirements.diskPaths == ["/near/disks/new.img"])
        #expect(pool.scene.state.events.events.contains { $0.kind == PoolEventKind.machineUnprotected.rawValue })
    }

    @Test("a rollback warns of a disk that goes back, and of the end of the protection", arguments: ["near", "main"])
    func warnsOfRollback(home: String) throws {
        var pool = try Pool(in: home, isRunning: false)
        let target = try pool.takeSnapshot()
        let before = PoolView(pool.scene.state, seenBy: .everything).warningsOfDisks(rollingBackTo: target)

        _ = try pool.move(to: "other")
        pool.finishJobs()

        let after = PoolView(pool.scene.state, seenBy: .everything).warningsOfDisks(rollingBackTo: target)
        let isLocal = home == "near"
        let expected = Message.rollbackMovesDisk(vm: "web", volume: "data", repository: home, present: "other", unprotected: isLocal)
        #expect(before.isEmpty)
        #expect(after == [expected])
    }

    @Test("saved devices follow a moved disk, unless they were out of date", arguments: [true, false], [true, false])
    func keepsSavedDevices(isMigration: Bool, isOutdated: Bool) throws {
        var pool = try Pool()
        var needs = try pool.machine.requirements
        needs.disks.append(MachineDisk("/OVS/more.img"))
        let text = "name = 'web'\ndisk = ['file:/near/disks/data.img,xvda,w', 'file:/OVS/more.img,xvdb,w']\n"
        let basis = PoolState.digest(ofConfigurationOf: try pool.machine)
        var change = MachineChange()
        change.nextStart = .saveWithDevices(
            ConfigurationChange(basis: basis, configuration: text, requirements: needs, keepsDomain: false, hostSettings: []))
        pool.scene.apply(.machine(.numbered(pool.id), .change(change)))
        if isOutdated {
            var outdated = try pool.machine
            outdated.nextStart?.devices = SavedDevices(of: needs, requester: PoolScene.root, basis: 0)
            pool.scene.state.machines.store(outdated, at: pool.scene.state.appliedIndex)
        }

        if isMigration {
            _ = try pool.migrate(to: PoolScene.three, into: "other")
            try pool.report(.received)
        } else {
            _ = try pool.move(to: "other")
            pool.finishJobs()
        }

        let moved = try pool.machine
        let later = try #require(moved.withSavedDevices)
        let path = isOutdated ? "/near/disks/data.img" : "/other/disks/data.img"
        let isUpToDate = SavedDeviceReview(of: moved, pool.scene.state).isUpToDate
        #expect(isUpToDate != isOutdated)
        #expect(later.requirements.diskPaths == [path, "/OVS/more.img"])
        #expect(later.configuration.contains(path))
    }

    @Test("the refusal of a rolling reboot names the task that copies a disk", arguments: [true, false])
    func namesCopy(mayShutDown: Bool) throws {
        var pool = try Pool()
        let outcome = try pool.move(to: "other")
        let task = try pool.scene.task(outcome)
        let server = try #require(pool.scene.state.servers[PoolScene.one])

        let obstacle = EvacuationReview(pool.scene.state).plan(of: server).obstacle(mayShutDown: mayShutDown)

        let expected = Message.rebootMeetsCopy(vm: "web", server: server.name, task: task)
        #expect(obstacle == expected)
    }

    @Test("in maintenance, a snapshot with memory advises one without memory, and that works")
    func advisesPlainSnapshot() throws {
        var pool = try Pool()
        pool.scene.apply(.maintenance(server: PoolScene.one, isOn: true))
        var definition = SnapshotDefinition(name: try #require(SnapshotName("warm")))
        definition.hasMemory = true

        let outcome = pool.scene.apply(.machine(.numbered(pool.id), .snapshot(.create(definition))))
        let plain = try pool.takeSnapshot()

        #expect(Self.code(outcome) == Message.snapshotNeedsResume.code)
        #expect(plain.work == nil)
    }

    @Test("a start and a storage task name the maintenance of the server with the local disk")
    func namesMaintenance() throws {
        var pool = try Pool(isRunning: false)
        pool.scene.apply(.maintenance(server: PoolScene.one, isOn: true))

        guard case .refused(let refusal) = pool.scene.apply(.startMachine(pool.id)) else { throw CancellationError() }
        let waiting = try pool.takeSnapshot()

        #expect(refusal.message.includes(Message.endMaintenance))
        #expect(pool.scene.state.tasks[waiting.id.task]?.cause.code == Message.storageServerInMaintenance.code)
    }

    @Test("a disk returns to its repository if it fits there, although another one has more room", arguments: [1_000, 999])
    func returnsHome(free: Int) throws {
        var pool = try Pool()
        _ = try pool.migrate()
        try pool.report(.received)
        try pool.clearLeftovers()
        pool.finishJobs()
        // From now on only `alpha` sees `other`.
        let spaces: [(ServerID, [(UInt64, Int)])] = [
            (PoolScene.one, [(20, 9_000), (21, free)]), (PoolScene.two, [(22, 9_000)]), (PoolScene.three, []),
        ]
        for (server, own) in spaces {
            var facts = PoolScene.sharedFacts()
            for (number, room) in own {
                let identity = UniqueIdentifier(high: 400, low: number)
                facts.repositories.append(
                    RepositorySighting(identity: identity, capacity: Mebibytes(9_000), free: Mebibytes(room), canClone: false))
            }
            let session = pool.scene.session(of: server)
            pool.scene.apply(.serverFacts(server: server, session: session, facts), by: .server(server))
        }
        let home = try #require(pool.scene.state.servers[PoolScene.one])
        let away = try pool.machine

        let plan = try DiskMoveReview(pool.scene.state).plan(for: away, on: home, .ifNeeded)

        let expected = free == 1_000 ? "near" : "other"
        #expect(plan?.repository.name.text == expected)
    }

    @Test("a rollback to a local disk is refused with `on`, and works with `auto`")
    func refusesUnprotectedRollback() throws {
        var pool = try Pool(isRunning: false)
        let id = pool.id
        let target = try pool.takeSnapshot()
        _ = try pool.move(to: "other")
        pool.finishJobs()
        pool.scene.protect(id, .on)
        var requirements = target.requirements
        requirements.disks = [MachineDisk("/near/disks/new.img")]
        let change = ConfigurationChange(
            basis: PoolState.digest(ofConfigurationOf: try pool.machine), configuration: "rolled back", requirements: requirements,
            keepsDomain: false, hostSettings: [])
        let present = SnapshotDefinition(name: try #require(SnapshotName("before")))
        let name = try #require(VolumeName("new"))
        let rollback = RollbackDefinition(target: target.id, present: present, volumes: [name], change: change)

        let refused = pool.scene.apply(.machine(.numbered(id), .snapshot(.rollBack(rollback))))
        pool.scene.protect(id, .auto)
        let accepted = pool.scene.apply(.machine(.numbered(id), .snapshot(.rollBack(rollback))))

        let expected = PoolRefusal(.protectionUnavailable, Message.protectionRefused(vm: "web"))
        expectRefused(refused, .protectionUnavailable)
        #expect(refused == .refused(expected))
        #expect(Self.code(accepted) == nil)
    }

    @Test("saved devices follow a disk that is not attached yet")
    func followsSavedDisk() throws {
        var pool = try Pool()
        pool.scene.apply(.createVolume(try StorageScene.volume("more", .empty(Mebibytes(100)), in: "main")))
        pool.finishJobs()
        var needs = try pool.machine.requirements
        needs.disks.append(MachineDisk("/repo/disks/more.img"))
        let text = "name = 'web'\ndisk = ['file:/near/disks/data.img,xvda,w', 'file:/repo/disks/more.img,xvdb,w']\n"
        let basis = PoolState.digest(ofConfigurationOf: try pool.machine)
        var change = MachineChange()
        change.nextStart = .saveWithDevices(
            ConfigurationChange(basis: basis, configuration: text, requirements: needs, keepsDomain: false, hostSettings: []))
        pool.scene.apply(.machine(.numbered(pool.id), .change(change)))

        pool.scene.apply(.volume(try StorageScene.reference("more"), .move(to: try Pool.repository("other"))))
        pool.finishJobs()

        let machine = try pool.machine
        let later = try #require(machine.withSavedDevices)
        let isUpToDate = SavedDeviceReview(of: machine, pool.scene.state).isUpToDate
        #expect(isUpToDate)
        #expect(later.requirements.diskPaths == ["/near/disks/data.img", "/other/disks/more.img"])
        #expect(later.configuration.contains("/other/disks/more.img"))
    }

    @Test("a named repository gets the disk, and is refused if no disk would move")
    func namedRepository() throws {
        var (local, shared) = (try Pool(), try Pool(in: "main"))

        _ = try local.scene.task(try local.migrate(to: PoolScene.three, into: "other"))
        try local.report(.received)

        #expect(try local.machine.requirements.diskPaths == ["/other/disks/data.img"])
        #expect(Self.code(try shared.migrate(into: "other")) == Message.noDiskToTakeAlong.code)
    }
}
