import PoolModel
import PoolStateMachine
import Testing

@Suite("Snapshots of virtual machines")
struct MachineSnapshotTests {
    /// Sara's machine `web` with two disks of 1,000 MiB. Leo is in another group.
    private struct Scene {
        var pool: StorageScene
        let sara: Principal
        let leo: Principal
        let id: VirtualMachineID

        var state: PoolState { pool.scene.state }
        var machine: VirtualMachine { get throws { try #require(state.machines[id]) } }
        var snapshots: [MachineSnapshot] { state.snapshots.of(id) }

        init() throws {
            let groups = try TwoGroups()
            pool = try StorageScene(in: groups.scene)
            (sara, leo) = (groups.sara, groups.leo)
            let definition = try StorageScene.machine("snapped", new: [try StorageScene.volume("one"), try StorageScene.volume("two")])
            let outcome = pool.scene.apply(.createMachine(definition), by: sara)
            guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }
            self.id = id
            finishJobs()
        }

        mutating func finishJobs() {
            while let task = state.storageJobs.keys.min(), pool.scene.report(task, .done(StorageFindings())) == .done(.none) {}
        }

        mutating func run() throws {
            try pool.scene.start(id)
            pool.scene.observe(id, .running)
        }

        @discardableResult
        mutating func ask(_ request: MachineRequest, by principal: Principal? = nil) -> CommandOutcome {
            pool.scene.apply(.machine(.numbered(id), request), by: principal ?? sara)
        }

        mutating func begin(_ name: String, by principal: Principal? = nil, _ edit: (inout SnapshotDefinition) -> Void = { _ in }) throws
            -> CommandOutcome
        {
            var definition = SnapshotDefinition(name: try #require(SnapshotName(name)))
            edit(&definition)
            return ask(.snapshot(.create(definition)), by: principal)
        }

        @discardableResult
        mutating func take(_ name: String, _ edit: (inout SnapshotDefinition) -> Void = { _ in }) throws -> MachineSnapshot {
            let outcome = try begin(name, edit)
            let task = try pool.scene.task(outcome)
            finishJobs()
            return try #require(state.snapshots[SnapshotID(task.number)])
        }

        mutating func rollBack(to target: MachineSnapshot, hostSettings: [HostSetting] = []) throws -> CommandOutcome {
            let names = ["new1", "new2"].compactMap(VolumeName.init)
            var requirements = target.requirements
            requirements.disks = names.map { MachineDisk("/repo/disks/\($0).img") }
            let change = ConfigurationChange(
                basis: PoolState.digest(ofConfigurationOf: try machine), configuration: "rolled back", requirements: requirements,
                keepsDomain: target.memory != nil, hostSettings: hostSettings)
            let present = SnapshotDefinition(name: try #require(SnapshotName("before")))
            return ask(.snapshot(.rollBack(RollbackDefinition(target: target.id, present: present, volumes: names, change: change))))
        }

        /// Gives the master's commands that are due.
        mutating func advance() {
            for step in state.dueSnapshotSteps(at: PoolTime(milliseconds: pool.scene.clock)) {
                pool.scene.apply(step.command, by: .master(PoolScene.one))
            }
        }
    }

    @Test("an evacuation and a rolling reboot wait for the copy of a running machine", arguments: [true, false])
    func holdsUpMaintenance(isReboot: Bool) throws {
        var scene = try Scene()
        try scene.run()
        let server = try #require(scene.state.machines[scene.id]?.placement?.server)
        let wish = PoolReboot(servers: [.numbered(server)], mayShutDown: true)
        _ = try scene.begin("first")
        let begun = scene.pool.scene.apply(.maintain(isReboot ? .rebootPool(wish) : .evacuate(.numbered(server))))
        let task = try scene.pool.scene.task(begun)

        scene.pool.scene.apply(.maintain(.advance(task, step: 0, next: server)), by: .master(PoolScene.one))

        #expect(scene.state.machines[scene.id]?.status == .running && scene.state.tasks[task]?.state == .running)
        #expect(scene.state.waitForCopies(on: server) != nil)
        scene.finishJobs()
        #expect(scene.state.waitForCopies(on: server) == nil)
    }

    @Test("the rollback of an administrator gives no path in a repository that has no volume")
    func needsVolumes() throws {
        var scene = try Scene()
        let target = try scene.take("first")
        var requirements = target.requirements
        requirements.disks = ["new1", "new2", "gone"].map { MachineDisk("/repo/disks/\($0).img") }
        let change = ConfigurationChange(
            basis: PoolState.digest(ofConfigurationOf: try scene.machine), configuration: "rolled back", requirements: requirements,
            keepsDomain: false, hostSettings: [])
        let present = SnapshotDefinition(name: try #require(SnapshotName("before")))
        let names = ["new1", "new2"].compactMap(VolumeName.init)
        let rollback = RollbackDefinition(target: target.id, present: present, volumes: names, change: change)

        let outcome = scene.ask(.snapshot(.rollBack(rollback)), by: PoolScene.root)
        let task = try scene.pool.scene.task(outcome)
        scene.finishJobs()

        #expect(try scene.pool.task(task).state == .failed)
        #expect(try scene.machine.requirements.disks == target.requirements.disks)
    }

    @Test("nobody copies the first disk of a snapshot or a rollback that can still fail", arguments: [true, false])
    func refusesUnfinishedOriginal(isRollback: Bool) throws {
        var scene = try Scene()
        let target = try scene.take("first")
        let outcome = try isRollback ? scene.rollBack(to: target) : scene.begin("second")
        let task = try scene.pool.scene.task(outcome)
        let disk = try #require(scene.state.volumes.values.filter { $0.state == .making(task) }.map(\.id).min())
        let copy = try StorageScene.volume("copy", .copy(of: .numbered(disk), size: nil))
        _ = scene.pool.scene.report(task, .done(StorageFindings()))
        #expect(scene.state.volumes[disk]?.state == .ready)

        expectRefused(scene.pool.scene.apply(.createVolume(copy), by: PoolScene.root), .volumeStateForbids)

        scene.finishJobs()
        let later = scene.pool.scene.apply(.createVolume(copy), by: PoolScene.root)
        _ = try scene.pool.scene.task(later)
    }

    @Test("the first disk of a snapshot that has failed is no original, and nobody has to wait for it")
    func refusesFailedOriginal() throws {
        var scene = try Scene()
        let outcome = try scene.begin("first")
        let task = try scene.pool.scene.task(outcome)
        let disk = try #require(scene.snapshots.first?.disks.first?.volume)
        _ = scene.pool.scene.report(task, .done(StorageFindings()))
        _ = scene.pool.scene.report(task, .failed(cause: .foreign("The storage is full.")))
        #expect(scene.snapshots.first?.work?.stage == .failed)

        let copy = try StorageScene.volume("copy", .copy(of: .numbered(disk), size: nil))

        expectRefused(scene.pool.scene.apply(.createVolume(copy), by: PoolScene.root), .volumeNotFound)
    }

    @Test("a snapshot with memory suspends no guest that could not be resumed")
    func needsResume() throws {
        var scene = try Scene()
        try scene.run()
        for server in scene.state.activeServers { scene.pool.scene.apply(.maintenance(server: server.id, isOn: true)) }

        let outcome = try scene.begin("first") { $0.hasMemory = true }

        expectRefused(outcome, .noServerFits)
        #expect(scene.snapshots.isEmpty)
    }

    @Test("nobody blocks a snapshot by taking the name that its disk would get")
    func findsFreeName() throws {
        var scene = try Scene()
        let name = "snapped-s\(scene.state.appliedIndex.number + 2)-disk1"
        scene.pool.scene.apply(.createVolume(try StorageScene.volume(name)), by: scene.leo)

        let snapshot = try scene.take("first")

        #expect(scene.state.volumes[snapshot.disks[0].volume]?.name.text == "\(name)-2")
    }

    @Test("the server of a running machine takes its snapshot, also on storage that cannot clone, and the machine stays as it is meanwhile")
    func takesWhileRunning() throws {
        var scene = try Scene()
        for server in scene.state.activeServers { scene.pool.see(by: server.id, canClone: false) }
        try scene.run()

        let outcome = try scene.begin("first") { $0.freezes = true }
        let task = try scene.pool.scene.task(outcome)
        let job = try #require(scene.state.storageJobs[task])
        for request in [.suspend, .migrate(MigrationRequest(target: nil)), .change(MachineChange(virtualCPUs: 1))] as [MachineRequest] {
            expectRefused(scene.ask(request), .machineStateForbids)
        }
        scene.pool.scene.report(task, .done(StorageFindings(isFrozen: true)))
        scene.finishJobs()

        #expect(try job.isSnapshot && job.server == scene.machine.placement?.server)
        #expect(scene.snapshots.map(\.consistency) == [.frozen] && scene.snapshots.first?.disks.map(\.name.text) == ["one", "two"])
        #expect(scene.state.tasks[task]?.state == .done && scene.state.inconsistency == nil)
    }

    @Test("a restart of the guest ends the snapshot, although the server reports success, and the master deletes its volumes")
    func failsAfterRestart() throws {
        var scene = try Scene()
        try scene.run()
        let outcome = try scene.begin("first")
        let task = try scene.pool.scene.task(outcome)

        scene.pool.scene.observe(scene.id, .stopped(.rebootedItself, cause: .empty))
        scene.finishJobs()
        scene.advance()
        scene.finishJobs()

        #expect(scene.state.tasks[task]?.cause.includes(.snapshotInterrupted) == true && scene.state.tasks[task]?.state == .failed)
        #expect(scene.snapshots.isEmpty && scene.state.volumes.count == 2 && scene.state.inconsistency == nil)
    }

    @Test("a rollback swaps all disks at once, and the former disks become the snapshot of the present state")
    func rollsBack() throws {
        var scene = try Scene()
        let (target, former) = (try scene.take("first"), try scene.machine)
        let disks = scene.state.volumes(of: former).map(\.id)

        let outcome = try scene.rollBack(to: target)
        scene.pool.scene.report(try scene.pool.scene.task(outcome), .done(StorageFindings()))
        #expect(try scene.machine.requirements == former.requirements)
        expectRefused(scene.ask(.start), .machineStateForbids)
        expectRefused(scene.ask(.snapshot(.delete(target.name))), .volumeInUse)
        scene.finishJobs()

        let present = scene.state.volumes(of: try scene.machine)
        #expect(present.map(\.name.text) == ["one", "two"] && present.map(\.file) == ["disks/new1.img", "disks/new2.img"])
        #expect(present.allSatisfy { $0.kind == .disk && $0.madeWith == scene.id } && scene.state.inconsistency == nil)
        #expect(scene.snapshots.last?.volumes == disks && scene.snapshots.last?.configuration == former.configuration)
    }

    @Test("a rollback that fails or is cancelled changes nothing", arguments: [false, true])
    func keepsMachine(isCancelled: Bool) throws {
        var scene = try Scene()
        let (target, former) = (try scene.take("first"), try scene.machine)
        let outcome = try scene.rollBack(to: target)
        let task = try scene.pool.scene.task(outcome)

        scene.pool.scene.report(task, .done(StorageFindings()))
        if isCancelled { scene.pool.scene.apply(.cancelTask(task), by: scene.sara) }
        scene.pool.scene.report(task, isCancelled ? .done(StorageFindings()) : .failed(cause: .foreign("full")))
        scene.advance()
        scene.finishJobs()

        #expect(scene.state.tasks[task]?.state == (isCancelled ? .cancelled : .failed))
        #expect(try scene.machine.requirements == former.requirements && scene.snapshots == [target] && scene.state.volumes.count == 4)
    }

    @Test("a recovered pool deletes no file of a failed rollback, because the guest may have used it")
    func keepsFilesAfterRecovery() throws {
        var scene = try Scene()
        let target = try scene.take("first")
        let outcome = try scene.rollBack(to: target)
        let task = try scene.pool.scene.task(outcome)
        scene.pool.scene.report(task, .done(StorageFindings()))

        scene.pool.scene.apply(.recoverPool(without: [PoolScene.three]), by: .master(PoolScene.one))
        scene.pool.scene.report(task, .failed(cause: .foreign("full")))
        scene.advance()

        #expect(scene.state.tasks[task]?.state == .failed)
        #expect(scene.state.storageJobs.isEmpty)
        #expect(scene.state.volumes.count == 4)
    }

    @Test("a recovered pool starts no machine with a newer description, and no late report undoes the operator's decision")
    func awaitsOperator() throws {
        var scene = try Scene()
        let repository = try #require(scene.state.repositories.keys.min())
        let report = PoolCommand.repository(.numbered(repository), .compared(newer: [scene.id]))
        scene.pool.scene.apply(.recoverPool(without: [PoolScene.three]), by: .master(PoolScene.one))
        #expect(scene.state.repositories[repository]?.recoveredAt == scene.state.appliedIndex)
        #expect(scene.pool.scene.apply(report, by: scene.sara) != .done(.none))

        scene.pool.scene.apply(report, by: .server(PoolScene.one))

        guard case .refused(let refusal) = scene.ask(.start) else { throw SceneError(outcome: .done(.none)) }
        #expect(refusal.message.includes(.descriptionIsNewer))
        #expect(scene.ask(.resetStatus) == .done(.none))
        scene.pool.scene.apply(report, by: .server(PoolScene.one))
        try scene.run()
    }

    @Test("a command despite a lock leaves the lock, also after a refusal, and no other machine is reached")
    func keepsLock() throws {
        var scene = try Scene()
        let machine = MachineReference.numbered(scene.id)
        scene.pool.scene.apply(.lockMachine(scene.id, isOn: true))
        let change = PoolCommand.machine(machine, .change(MachineChange(protection: .off)))
        let events = scene.state.events.events.count

        #expect(scene.pool.scene.apply(.restore(.despiteLock(machine, .machine(machine, .delete(withDisks: true))))) != .done(.none))
        #expect(scene.pool.scene.apply(.restore(.despiteLock(machine, change)), by: scene.leo) != .done(.none))
        #expect(scene.state.events.events.count == events)
        #expect(scene.pool.scene.apply(.restore(.despiteLock(machine, change))) == .done(.none))
        #expect(try scene.machine.isLocked && scene.machine.protection == .off)
    }

    @Test("another group, a lock, the quota and the review of settings hold for snapshots too")
    func refuses() throws {
        var scene = try Scene()
        let target = try scene.take("first")
        let part = try #require(scene.state.volumes[target.disks[0].volume])

        expectRefused(try scene.begin("second", by: scene.leo), .machineNotFound)
        expectRefused(try scene.begin("first"), .snapshotNameTaken)
        expectRefused(try scene.begin("second") { $0.lifetimeSeconds = .max }, .invalidValue)
        expectRefused(scene.ask(.snapshot(.advance(target.id))), .notAllowed)
        expectRefused(try scene.rollBack(to: target, hostSettings: [.key("pci")]), .administratorNeeded)
        expectRefused(scene.pool.scene.apply(.volume(.numbered(part.id), .delete)), .volumeInUse)
        let reader = try StorageScene.machine("reader", disks: [MachineDisk(scene.state.path(of: part), .read)])
        expectRefused(scene.pool.scene.apply(.createMachine(reader)), .volumeStateForbids)
        expectRefused(scene.pool.scene.apply(.repository(.numbered(scene.pool.main), .remove)), .repositoryInUse)
        let group = try #require(try scene.machine.group)
        scene.pool.scene.apply(.group(.numbered(group), .setQuota(GroupQuota(disk: Mebibytes(5_999)))))
        expectRefused(try scene.begin("second"), .quotaExceeded)
        expectRefused(try scene.rollBack(to: target), .quotaExceeded)
        scene.ask(.lock(isOn: true))
        expectRefused(try scene.rollBack(to: target), .machineLocked)
        expectRefused(scene.ask(.snapshot(.delete(target.name))), .machineLocked)

        #expect(try PoolView(scene.state, seenBy: scene.state.visibility(of: scene.leo)).snapshots(of: scene.machine).isEmpty)
    }

    @Test("snapshots go with their machine: to another group, and into the bin")
    func followsMachine() throws {
        var scene = try Scene()
        try scene.take("first")
        let former = try scene.machine.group
        let other = try #require(scene.state.groups.keys.first { $0 != former })

        scene.ask(.assign(owner: nil, group: .numbered(other)), by: PoolScene.root)
        #expect(scene.state.volumes.size(of: other) == Mebibytes(4_000))
        expectRefused(scene.ask(.delete(withDisks: false), by: PoolScene.root), .machineStateForbids)
        scene.ask(.delete(withDisks: true), by: PoolScene.root)
        scene.finishJobs()

        #expect(scene.snapshots.isEmpty && scene.state.volumes.isEmpty && scene.state.inconsistency == nil)
    }

    @Test("the master deletes a snapshot when it has expired, and not before")
    func expires() throws {
        var scene = try Scene()
        let snapshot = try scene.take("short") { $0.lifetimeSeconds = 60 }
        try scene.take("kept")

        scene.ask(.snapshot(.advance(snapshot.id)), by: .master(PoolScene.one))
        #expect(scene.snapshots.count == 2)
        scene.pool.scene.clock += 60_000
        scene.advance()
        scene.finishJobs()

        #expect(scene.snapshots.map(\.name.text) == ["kept"] && scene.state.volumes.count == 4)
    }

    @Test("a rollback to a snapshot with memory brings the CPU features of that guest back")
    func keepsFeatures() throws {
        var scene = try Scene()
        for server in scene.state.activeServers { try scene.pool.scene.offer(7, on: server.id) }
        try scene.run()
        scene.pool.scene.apply(.suspendMachine(scene.id))
        scene.pool.scene.observe(scene.id, .suspended)
        scene.pool.scene.observe(scene.id, .stopped(.requested, cause: .empty))
        let snapshot = try scene.take("first") { $0.hasMemory = true }
        scene.ask(.resume)
        scene.pool.scene.observe(scene.id, .running)
        try scene.pool.scene.stop(scene.id, force: true)
        scene.pool.scene.observe(scene.id, .stopped(.requested, cause: .empty))
        for server in scene.state.activeServers { try scene.pool.scene.offer(3, on: server.id) }

        _ = try scene.rollBack(to: snapshot)
        scene.finishJobs()

        #expect(scene.pool.scene.features(of: scene.id) == [7])
        expectRefused(scene.ask(.resume), .noServerFits)
    }

    @Test("a machine resumes after a snapshot with memory, also if the copy fails", arguments: [false, true])
    func resumes(isFailing: Bool) throws {
        var scene = try Scene()
        try scene.run()
        let outcome = try scene.begin("first") { $0.hasMemory = true }
        let task = try scene.pool.scene.task(outcome)

        scene.advance()
        scene.pool.scene.observe(scene.id, .suspended)
        scene.pool.scene.observe(scene.id, .stopped(.requested, cause: .empty))
        expectRefused(scene.ask(.resume), .machineStateForbids)
        if isFailing { scene.pool.scene.report(task, .failed(cause: .foreign("full"))) }
        scene.finishJobs()
        scene.advance()
        #expect(scene.state.tasks[task]?.state == .running)
        scene.pool.scene.observe(scene.id, .running)

        #expect(try scene.machine.status == .running && scene.state.tasks[task]?.state == (isFailing ? .failed : .done))
        #expect(scene.snapshots.first?.memory?.origin != nil && scene.state.inconsistency == nil)
    }
}
