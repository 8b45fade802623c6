import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("A power cut at each step of each task")
struct PowerCutTests {
    enum Work: CaseIterable {
        case snapshot, memorySnapshot, memorySnapshotOnOwnDisk, clone, quickClone, template, export, diskMove, migration, backup, restore
    }

    enum Cut: CaseIterable {
        case homeStaysOff, homeBoots, homeIsDeclaredDead, allBoot
        /// The machine's server boots again, and the server of the job stays off.
        case workerStaysOff
    }

    private static func copies(_ names: [String], _ kind: VolumeKind = .disk) throws -> [VolumeDefinition] {
        try names.map { try StorageScene.volume("\($0)-copy", .copy(of: try StorageScene.reference($0), size: nil), kind: kind) }
    }

    private static func command(for work: Work, in pool: TaskScene) throws -> PoolCommand {
        let machine = try pool.machine
        let reference = MachineReference.numbered(machine.id)
        switch work {
        case .snapshot, .memorySnapshot, .memorySnapshotOnOwnDisk:
            var definition = SnapshotDefinition(name: try #require(SnapshotName("first")))
            definition.hasMemory = work != .snapshot
            return .machine(reference, .snapshot(.create(definition)))
        case .clone: return .createMachine(try StorageScene.machine("twin", new: try copies(["one", "two"])))
        case .quickClone: return .createVolume(try copies(["one"])[0])
        case .template:
            let plain = try PoolScene.definition("template")
            let volumes = try copies(["one", "two"], .templateDisk)
            return .createTemplate(
                TemplateDefinition(
                    name: plain.name, configuration: "", requirements: plain.requirements, volumes: volumes, hostSettings: []))
        case .export:
            let volumes = pool.state.volumes(of: machine)
            let disks = zip(["xvda", "xvdb"], volumes).map { ExportedDisk(device: $0, volume: $1.id) }
            return .machine(reference, .export(ExportRequest(.ova, disks: disks, to: .numbered(volumes[0].repository))))
        case .diskMove: return .volume(try StorageScene.reference("one"), .move(to: .named(try #require(RepositoryName("other")))))
        case .migration: return .migrateMachine(machine.id, MigrationRequest(target: PoolScene.three))
        case .backup: return .backup(.backUp(reference, target: BackupName("nas"), freezes: false))
        case .restore: return try attachment(to: machine)
        }
    }

    private static func attachment(to machine: VirtualMachine) throws -> PoolCommand {
        let backup = String(repeating: "b", count: 64)
        let source = BackupSource(target: try #require(BackupName("nas")), backup: backup, disk: "xvda", bytes: 1_000 << 20)
        let change = DeviceChange(
            DeviceOperation(.attachDisk, device: "xvdc", element: "copy"),
            basis: PoolState.digest(ofConfiguration: machine.configuration), configuration: "attached", interfaces: [],
            disks: machine.requirements.disks + [MachineDisk("/repo/disks/copy.img", .read)], hostSettings: [])
        return .restore(.attach(.numbered(machine.id), change, try StorageScene.volume("copy", .backup(source))))
    }

    private static func begin(_ work: Work, format: Int = PoolCommand.newestFormat) throws -> TaskScene {
        var pool = try TaskScene(format: format, canClone: work == .quickClone, sharesMemory: work != .memorySnapshotOnOwnDisk)
        let outcome = pool.scene.apply(try command(for: work, in: pool))
        guard case .done = outcome else { throw SceneError(outcome: outcome) }
        return pool
    }

    private static func strike(_ cut: Cut, _ pool: inout TaskScene) throws {
        let home = try pool.machine.placement?.server ?? TaskScene.home
        let worker = pool.state.storageJobs.values.compactMap(\.server).min()
        switch cut {
        case .homeStaysOff: pool.cutPower(of: home)
        case .homeBoots: pool.reboot(home)
        case .homeIsDeclaredDead:
            pool.cutPower(of: home)
            pool.scene.apply(.server(.numbered(home), .declareDead(pool.scene.session(of: home))))
        case .allBoot: for server in pool.servers { pool.reboot(server) }
        case .workerStaysOff:
            if let worker { pool.cutPower(of: worker) }
            if worker != home { pool.reboot(home) }
        }
    }

    /// The cuts after which the machine does not run, although no copy is waited for.
    private static func findings(during work: Work, format: Int) throws -> [String] {
        var found: [String] = []
        var before = try begin(work, format: format)
        for step in 0..<30 {
            for cut in Cut.allCases {
                var pool = before
                try strike(cut, &pool)
                pool.settle(copies: false)
                let status = try pool.machine.status
                if status != .running { found.append("\(cut) after step \(step): \(status)") }
                pool.settle()
                #expect(pool.state.inconsistency == nil, "\(cut) after step \(step)")
            }
            guard before.step() else { return found }
        }
        return ["The task does not end."]
    }

    @Test("the machine runs again, and waits for no copy", arguments: Work.allCases)
    func runsAgain(work: Work) throws {
        #expect(try Self.findings(during: work, format: PoolCommand.newestFormat) == [])
    }

    @Test(
        "format 1 leaves the machine down",
        arguments: [Work.memorySnapshot, .memorySnapshotOnOwnDisk, .clone, .quickClone, .template, .export])
    func keepsFormerDecision(work: Work) throws {
        #expect(try Self.findings(during: work, format: 1) != [])
    }

    @Test("a machine that is off for its rollback stays off, and can start afterwards", arguments: Cut.allCases, 0...1)
    func staysOff(cut: Cut, steps: Int) throws {
        var pool = try Self.begin(.snapshot)
        pool.settle()
        try pool.scene.stop(pool.id)
        pool.settle()
        let target = try #require(pool.state.snapshots.of(pool.id).first)
        let names = ["new1", "new2"].compactMap(VolumeName.init)
        var requirements = target.requirements
        requirements.disks = names.map { MachineDisk("/repo/disks/\($0).img") }
        let change = ConfigurationChange(
            basis: PoolState.digest(ofConfigurationOf: try pool.machine), configuration: "rolled back", requirements: requirements,
            keepsDomain: false, hostSettings: [])
        let present = SnapshotDefinition(name: try #require(SnapshotName("before")))
        let rollback = RollbackDefinition(target: target.id, present: present, volumes: names, change: change)
        let task = try pool.scene.task(pool.scene.apply(.machine(.numbered(pool.id), .snapshot(.rollBack(rollback)))))
        for _ in 0..<steps { _ = pool.step() }

        try Self.strike(cut, &pool)
        for server in pool.dark.sorted() { pool.reboot(server) }
        pool.settle()

        #expect(try pool.machine.intent == .stopped && pool.state.tasks[task]?.state == .done)
        try pool.scene.start(pool.id)
    }

    // MARK: The memory of the guest

    /// The guest is suspended, and a server copies its disks.
    private static func suspended(_ work: Work = .memorySnapshot) throws -> TaskScene {
        var pool = try begin(work)
        while try pool.machine.status != .suspended { try #require(pool.step() == true) }
        return pool
    }

    @Test("the guest keeps its memory if another server can resume it", arguments: [Work.memorySnapshot, .memorySnapshotOnOwnDisk])
    func keepsMemory(work: Work) throws {
        var pool = try Self.suspended(work)

        pool.cutPower(of: TaskScene.home)
        pool.settle()

        #expect(try pool.machine.status == .running)
        #expect(pool.events(.savedMemoryGivenUp).count == (work == .memorySnapshot ? 0 : 1))
    }

    @Test("a silence that is shorter than the lease, or a machine without protection, costs no memory", arguments: [true, false])
    func waitsForOwnDisk(isProtected: Bool) throws {
        var pool = try TaskScene(sharesMemory: false)
        if !isProtected { pool.scene.protect(pool.id, .off) }
        pool.scene.apply(try Self.command(for: .memorySnapshot, in: pool))
        while try pool.machine.status != .suspended { try #require(pool.step() == true) }

        if isProtected { pool.scene.reach(TaskScene.home, false) } else { pool.cutPower(of: TaskScene.home) }
        pool.settle()
        #expect(try pool.machine.status == .suspended)
        pool.reboot(TaskScene.home)
        pool.settle()

        #expect(try pool.machine.status == .running && pool.events(.savedMemoryGivenUp).isEmpty)
    }

    @Test("a resume that finds no server is repeated, unless an operator stops the machine", arguments: [false, true])
    func repeatsResume(isStopped: Bool) throws {
        var pool = try Self.suspended()
        for server in pool.servers { pool.scene.apply(.maintenance(server: server, isOn: true)) }
        pool.scene.report(try #require(pool.state.storageJobs.keys.first), .failed(cause: .foreign("It is full.")))
        pool.settle()
        #expect(try pool.machine.status == .suspended && pool.machine.intent == .running)

        if isStopped { try pool.scene.stop(pool.id, force: true) }
        pool.scene.apply(.maintenance(server: PoolScene.one, isOn: false))
        pool.settle()

        #expect(try pool.machine.intent == (isStopped ? .stopped : .running))
        #expect(try (pool.machine.status == .running) != isStopped)
    }

    @Test("a guest boots if its resume fails on each server again and again")
    func bootsInTheEnd() throws {
        var pool = try Self.suspended()
        var resumes = 0

        while try pool.machine.status != .running, resumes < 20 {
            if try pool.machine.status == .resuming {
                resumes += 1
                pool.scene.observe(pool.id, .stopped(.startFailed, cause: .foreign("The file is missing.")))
            } else {
                try #require(pool.step() == true)
            }
        }

        #expect(resumes == 9 && pool.events(.savedMemoryGivenUp).count == 1)
    }

    @Test("an operator's own suspend, and a stop during the snapshot, are not undone", arguments: [true, false])
    func obeysOperator(isSuspend: Bool) throws {
        var pool = isSuspend ? try TaskScene() : try Self.begin(.memorySnapshot)
        _ = pool.step()
        _ = try pool.scene.task(pool.scene.apply(isSuspend ? .suspendMachine(pool.id) : .stopMachine(pool.id, force: true)))

        pool.reboot(TaskScene.home)
        pool.settle()

        #expect(try pool.machine.intent == .stopped)
    }

    @Test("a copy that ends after the restart of its original is not used")
    func distrustsLateCopy() throws {
        var pool = try Self.begin(.quickClone)
        let job = try #require(pool.state.storageJobs.values.first)
        try #require(job.server != TaskScene.home)

        pool.cutPower(of: TaskScene.home)
        pool.scene.apply(.startMachine(pool.id), by: .master(PoolScene.one))
        pool.scene.observe(pool.id, .running)
        pool.scene.report(job.id, .done(StorageFindings()))

        let cause = Message.copyGaveWayToRestart(vm: try pool.machine.name)
        #expect(pool.state.volume(try StorageScene.reference("one-copy"))?.state == .failed(cause: cause))
    }
}
