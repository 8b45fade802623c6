import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("Restores from backups")
struct RestoreTests {
    /// The user `sara` has the machine `web` with the disk `old`, in the group `shop`. `leo` is in another group.
    private struct Scene {
        var pool: StorageScene
        let web: VirtualMachineID
        let sara: Principal
        let leo: Principal
        let target: BackupName
        static let backup = String(repeating: "b", count: 64)

        var state: PoolState { pool.scene.state }
        var paths: [String] { state.machines[web]?.requirements.diskPaths ?? [] }
        var volumes: [String] { state.volumes.values.map(\.name.text).sorted() }

        init(quota: Int? = nil) throws {
            pool = try StorageScene(servers: 2)
            target = try #require(BackupName("vault"))
            let definition = BackupTargetDefinition(
                name: target, access: BackupAccess(address: "/backups", key: "a long key"), identity: Self.backup)
            pool.scene.apply(.backup(.putTarget(definition, isNew: true)))
            try #require(pool.scene.state.backups.targets[target] != nil)
            let shop = try pool.scene.createGroup("shop", quota: GroupQuota(disk: quota.map { Mebibytes($0) }))
            sara = try pool.scene.createAccount("sara", groups: [shop]).principal
            leo = try pool.scene.createAccount("leo", groups: [try pool.scene.createGroup("lab")]).principal
            let outcome = pool.scene.apply(.createMachine(try StorageScene.machine("web", new: [try StorageScene.volume("old")])), by: sara)
            guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }
            web = id
            finishStorage()
        }

        mutating func finishStorage() {
            while let job = state.storageJobs.keys.min() { pool.scene.report(job, .done(StorageFindings())) }
        }

        func disk(_ name: String) throws -> VolumeDefinition {
            var source = BackupSource(target: target, backup: Self.backup, disk: "xvda", bytes: 1_000 << 20)
            source.space = Mebibytes(600)
            return try StorageScene.volume(name, .backup(source))
        }

        func replace(keepsDisks: Bool = false, hostSettings: [HostSetting] = [], alsoOpening path: String? = nil) throws -> PoolCommand {
            let machine = try #require(state.machines[web])
            var needs = machine.requirements
            needs.disks = (["/repo/disks/new1.img", "/repo/disks/new2.img"] + [path].compactMap(\.self)).map { MachineDisk($0, .write) }
            let change = ConfigurationChange(
                basis: PoolState.digest(ofConfigurationOf: machine), configuration: "restored", requirements: needs, keepsDomain: false,
                hostSettings: hostSettings)
            return .restore(.replace(.numbered(web), change, [try disk("new1"), try disk("new2")], keepsDisks: keepsDisks))
        }

        func attach() throws -> PoolCommand {
            let machine = try #require(state.machines[web])
            let change = DeviceChange(
                DeviceOperation(.attachDisk, device: "xvdb", element: "copy"),
                basis: PoolState.digest(ofConfiguration: machine.configuration),
                configuration: "attached", interfaces: machine.requirements.interfaces,
                disks: machine.requirements.disks + [MachineDisk("/repo/disks/copy.img", .read)], hostSettings: [])
            return .restore(.attach(.numbered(web), change, try disk("copy")))
        }

        func test(interfaces: [InterfaceRequirement] = []) throws -> PoolCommand {
            let plain = try StorageScene.machine("trial", new: [try disk("trial")])
            var needs = plain.requirements
            needs.interfaces = interfaces
            let copy = MachineDefinition(
                name: plain.name, uuid: plain.uuid, configuration: "", requirements: needs, preferredServers: [],
                autostart: AutostartSettings().changed(by: AutostartChange(isOn: false)), hostSettings: [], volumes: plain.volumes,
                protection: .off)
            return .restore(.test(.numbered(web), copy, RestoreProbe()))
        }

        mutating func begin(_ command: PoolCommand) throws -> TaskID { try pool.scene.task(pool.scene.apply(command, by: sara)) }
    }

    // MARK: In place

    @Test("a restore in place begins only if the data of all disks fits beside the present ones")
    func checksSpace() throws {
        var scene = try Scene()
        let command = try scene.replace()

        scene.pool.see(by: PoolScene.one, free: 1_199)
        expectRefused(scene.pool.scene.apply(command, by: scene.sara), .storageFull)
        scene.pool.see(by: PoolScene.one, free: 1_200)
        _ = try scene.begin(command)
    }

    @Test("a machine changes only when all restored disks are complete", arguments: [true, false])
    func replacesAtOnce(keepsDisks: Bool) throws {
        var scene = try Scene()
        let task = try scene.begin(try scene.replace(keepsDisks: keepsDisks))
        scene.pool.scene.report(task, .done(StorageFindings()))

        #expect(scene.paths == ["/repo/disks/old.img"] && scene.state.inconsistency == nil)
        expectRefused(scene.pool.scene.apply(.startMachine(scene.web)), .machineStateForbids)
        expectRefused(scene.pool.scene.apply(.deleteMachine(scene.web)), .machineStateForbids)
        expectRefused(scene.pool.scene.apply(try scene.attach()), .machineStateForbids)
        scene.finishStorage()

        #expect(scene.paths == ["/repo/disks/new1.img", "/repo/disks/new2.img"])
        #expect(scene.volumes == ["new1", "new2"] + (keepsDisks ? ["old"] : []))
        #expect(try scene.pool.task(task).state == .done && scene.state.restores.jobs.isEmpty && scene.state.inconsistency == nil)
    }

    @Test("a failed or cancelled restore leaves the machine as it was, and no disk", arguments: [true, false])
    func keepsMachine(isCancelled: Bool) throws {
        var scene = try Scene()
        let task = try scene.begin(try scene.replace())
        scene.pool.scene.report(task, .done(StorageFindings()))

        // The server may complete the last disk before it learns of the cancellation.
        if isCancelled { scene.pool.scene.apply(.cancelTask(task), by: scene.sara) }
        scene.pool.scene.report(task, isCancelled ? .done(StorageFindings()) : .failed(cause: .foreign("A piece is damaged.")))
        scene.finishStorage()

        #expect(scene.paths == ["/repo/disks/old.img"] && scene.volumes == ["old"])
        #expect(try scene.pool.task(task).state == (isCancelled ? .cancelled : .failed) && scene.state.restores.jobs.isEmpty)
    }

    @Test("after a recovery, an unfinished restore changes no machine and deletes no disk", arguments: [true, false], [true, false])
    func keepsAllAfterRecovery(isCancelled: Bool, fails: Bool) throws {
        var scene = try Scene()
        let task = try scene.begin(try scene.replace())

        scene.pool.scene.apply(.recoverPool(without: [PoolScene.two]), by: .master(PoolScene.one))
        scene.pool.scene.apply(.declareDead(server: PoolScene.two, session: scene.pool.scene.session(of: PoolScene.two)))
        if isCancelled { scene.pool.scene.apply(.cancelTask(task), by: scene.sara) }
        if fails { scene.pool.scene.report(task, .failed(cause: .foreign("The target is away."))) }
        scene.finishStorage()

        #expect(scene.paths == ["/repo/disks/old.img"] && scene.volumes == ["new1", "new2", "old"])
        #expect(try scene.pool.task(task).state == .failed && scene.state.restores.jobs.isEmpty && scene.state.inconsistency == nil)
    }

    @Test("a machine does not get restored disks of which one was deleted meanwhile")
    func needsAllDisks() throws {
        var scene = try Scene()
        let task = try scene.pool.scene.task(scene.pool.scene.apply(try scene.replace()))
        scene.pool.scene.report(task, .done(StorageFindings()))

        scene.pool.scene.report(try scene.begin(.volume(try StorageScene.reference("new1"), .delete)), .done(StorageFindings()))
        scene.finishStorage()

        #expect(try scene.pool.task(task).state == .failed && scene.paths == ["/repo/disks/old.img"] && scene.volumes == ["old"])
    }

    @Test("the restore of an administrator gives no path whose volume was deleted meanwhile", arguments: [true, false])
    func needsReviewedVolumes(isTaken: Bool) throws {
        var scene = try Scene()
        let leo = scene.leo
        let sara = scene.sara
        try scene.pool.makeVolume("bait", by: sara)
        let command = try scene.replace(alsoOpening: "/repo/disks/bait.img")
        let outcome = scene.pool.scene.apply(command)
        let task = try scene.pool.scene.task(outcome)

        let deletion = try scene.begin(.volume(try StorageScene.reference("bait"), .delete))
        scene.pool.scene.report(deletion, .done(StorageFindings()))
        if isTaken { try scene.pool.makeVolume("bait", by: leo) }
        scene.finishStorage()

        #expect(try scene.pool.task(task).state == .failed)
        #expect(scene.paths == ["/repo/disks/old.img"])
    }

    @Test("the restore of a user deletes no disk that another group has got")
    func keepsForeignDisk() throws {
        var scene = try Scene()
        var old = try scene.pool.volume("old")
        old.owner = nil
        old.group = try scene.pool.scene.createGroup("archive")
        let index = scene.state.appliedIndex
        scene.pool.scene.state.storage.store(old, at: index)

        let task = try scene.begin(try scene.replace())
        scene.finishStorage()

        #expect(try scene.pool.task(task).state == .done)
        #expect(scene.volumes == ["new1", "new2", "old"])
    }

    @Test("a restore needs the rights, the quota and the checks of the change that it makes")
    func checksFirst() throws {
        var scene = try Scene(quota: 2_500)
        let viewer = try scene.pool.scene.createAccount("vera", .viewer, seesWholePool: true).principal

        for command in [try scene.replace(), try scene.attach(), try scene.test()] {
            expectRefused(scene.pool.scene.apply(command, by: scene.leo), .machineNotFound)
            expectRefused(scene.pool.scene.apply(command, by: viewer), .notAllowed)
        }
        expectRefused(scene.pool.scene.apply(try scene.replace(), by: scene.sara), .quotaExceeded)
        scene = try Scene()
        expectRefused(scene.pool.scene.apply(try scene.replace(hostSettings: [.key("pci")]), by: scene.sara), .administratorNeeded)
        expectRefused(scene.pool.scene.apply(try scene.replace(alsoOpening: "/etc/shadow"), by: scene.sara), .administratorNeeded)
        scene.pool.scene.apply(.lockMachine(scene.web, isOn: true))
        expectRefused(scene.pool.scene.apply(try scene.replace()), .machineLocked)
        scene.pool.scene.apply(.lockMachine(scene.web, isOn: false))
        _ = try scene.pool.scene.start(scene.web)
        expectRefused(scene.pool.scene.apply(try scene.replace()), .machineStateForbids)

        #expect(scene.volumes == ["old"] && scene.state.restores.jobs.isEmpty)
    }

    @Test("an account that has lost its rights meanwhile changes no machine")
    func checksAgain() throws {
        var scene = try Scene()
        let task = try scene.begin(try scene.replace())

        scene.pool.scene.apply(.account(.named("sara"), .setLocked(true)))
        scene.finishStorage()

        #expect(try scene.pool.task(task).state == .failed && scene.paths == ["/repo/disks/old.img"])
    }

    // MARK: Attaching

    @Test("the task of an attachment ends when the running guest has the disk")
    func attaches() throws {
        var scene = try Scene()
        _ = try scene.pool.scene.start(scene.web)
        scene.pool.scene.observe(scene.web, .running)
        let task = try scene.begin(try scene.attach())

        scene.finishStorage()
        #expect(try scene.pool.task(task).state == .running && scene.state.inconsistency == nil)
        scene.pool.scene.observe(scene.web, .deviceChanged(try #require(scene.state.machines[scene.web]?.task)))

        #expect(try scene.pool.task(task).state == .done)
        #expect(scene.state.machines[scene.web]?.requirements.disks.last == MachineDisk("/repo/disks/copy.img", .read))
    }

    // MARK: Tests

    enum Ending: CaseIterable { case passed, timedOut, crashed, cancelled }

    @Test("a test records its result, and removes its copy", arguments: Ending.allCases)
    func tests(ending: Ending) throws {
        var scene = try Scene()
        let task = try scene.begin(try scene.test())
        scene.finishStorage()
        let copy = try #require(scene.state.restores[task]?.machine)
        let server = try #require(scene.state.machines[copy]?.placement?.server)
        let other = server == PoolScene.one ? PoolScene.two : PoolScene.one
        scene.pool.scene.observe(copy, .running)
        expectRefused(scene.pool.scene.apply(try scene.test(), by: scene.sara), .machineStateForbids)
        expectRefused(scene.pool.scene.apply(.lockMachine(copy, isOn: true)), .machineStateForbids)
        expectRefused(scene.pool.scene.apply(.restore(.reportTest(task, server: server, failure: nil))), .notAllowed)
        #expect(scene.pool.scene.apply(.restore(.reportTest(task, server: other, failure: nil)), by: .server(other)) != .done(.none))

        switch ending {
        case .passed, .timedOut:
            let failure: Message? = ending == .passed ? nil : .foreign("It hangs.")
            scene.pool.scene.apply(.restore(.reportTest(task, server: server, failure: failure)), by: .server(server))
        case .crashed: scene.pool.scene.observe(copy, .stopped(.crashed, cause: .empty))
        case .cancelled: scene.pool.scene.apply(.cancelTask(task), by: scene.sara)
        }
        scene.pool.scene.observe(copy, .stopped(.requested, cause: .empty))
        scene.finishStorage()

        let result = scene.state.restores.tests[scene.web]
        #expect(try scene.pool.task(task).state == (ending == .passed ? .done : ending == .cancelled ? .cancelled : .failed))
        #expect(result.map { $0.failure == nil } == (ending == .cancelled ? nil : ending == .passed))
        #expect(scene.state.machines.count == 1 && scene.volumes == ["old"] && scene.state.inconsistency == nil)
    }

    @Test("the copy of a test cannot have a network")
    func refusesNetwork() throws {
        var scene = try Scene()

        let command = try scene.test(interfaces: [InterfaceRequirement(bridge: "xenbr0", rate: InterfaceRequirement.defaultRate)])

        expectRefused(scene.pool.scene.apply(command), .invalidValue)
    }

    @Test("a failed test opens an alert while a plan tests the machine")
    func alerts() throws {
        var scene = try Scene()
        func isAlerted() -> Bool {
            AlertCauses(scene.state, at: scene.state.poolTime).ofPool(lackOfRoom: nil, authorityEnd: .zero).contains {
                $0.cause.message.includes(.alertRestoreTestFailed)
            }
        }
        scene.pool.scene.apply(.restore(.failTest(scene.web, cause: .foreign("The target is gone."))), by: .server(PoolScene.one))
        #expect(!isAlerted())

        var plan = BackupPlanDefinition(
            name: scene.target, tags: [], schedule: BackupSchedule(minuteOfDay: 0), targets: [scene.target],
            retention: BackupRetention(last: 1))
        plan.restoreTest = BackupTestSettings()
        scene.pool.scene.apply(.backup(.putPlan(plan, isNew: true)))
        #expect(isAlerted())

        scene.pool.scene.apply(.deleteMachine(scene.web))
        #expect(!isAlerted() && scene.state.restores.tests.isEmpty)
    }

    // MARK: New objects

    @Test("a machine comes back with its tags in one entry, and the entry can carry nothing else")
    func createsWhole() throws {
        var scene = try Scene()
        let (machine, key) = (try StorageScene.machine("back", new: [try scene.disk("back")]), try PoolScene.tag("env"))
        let account = PoolCommand.createAccount(AccountDefinition(name: "mallory", role: .administrator))

        expectRefused(scene.pool.scene.apply(.restore(.create(account, then: [])), by: scene.sara), .notAllowed)
        expectRefused(scene.pool.scene.apply(.restore(.create(.createMachine(machine), then: [.startMachine(scene.web)]))), .invalidValue)
        scene.pool.scene.apply(.restore(.create(.createMachine(machine), then: [.machine(.named(machine.name), .putTag(key, "prod"))])))

        #expect(scene.state.machine(named: machine.name)?.tags == [key: "prod"])
        #expect(scene.state.tasks[TaskID(scene.state.appliedIndex.number)]?.kind == .restoreBackup)
    }
}
