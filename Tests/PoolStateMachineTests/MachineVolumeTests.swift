import Placement
import PoolModel
import PoolStateMachine
import Testing

@Suite("Virtual machines and their volumes")
struct MachineVolumeTests {
    private static func message(_ outcome: CommandOutcome) -> Message {
        if case .refused(let refusal) = outcome { refusal.message } else { .empty }
    }

    private static func create(_ definition: MachineDefinition, in pool: inout StorageScene) throws -> VirtualMachine {
        let outcome = pool.scene.apply(.createMachine(definition))
        guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }
        return try #require(pool.scene.state.machines[id])
    }

    /// The task that makes the disks of a new machine has the number of the command that created it.
    private static func task(of machine: VirtualMachine) -> TaskID { TaskID(machine.createdAt.number) }

    // MARK: Creation

    @Test("a machine is created with its disks, which one task makes one after the other")
    func createsWithDisks() throws {
        var pool = try StorageScene()
        let boot = try StorageScene.volume("web-boot")
        let definition = try StorageScene.machine("web", new: [try StorageScene.volume("web-1"), try StorageScene.volume("web-2"), boot])

        let machine = try Self.create(definition, in: &pool)
        let task = Self.task(of: machine)
        var attempts: [Int?] = []
        for _ in 0..<3 {
            attempts.append(pool.scene.state.storageJobs[task]?.attempt)
            pool.scene.report(task, .done(StorageFindings(size: Mebibytes(1_000))))
        }

        #expect(attempts == [1, 2, 3])
        #expect(try pool.task(task).state == .done && pool.task(task).subject == .machine(machine.id))
        #expect(pool.scene.state.volumes(of: machine).map(\.name.text) == ["web-1", "web-2", "web-boot"])
        #expect(pool.scene.state.volumes(of: machine).allSatisfy { $0.state == .ready } && pool.scene.state.inconsistency == nil)
    }

    @Test("a machine is created with all of its disks or not at all")
    func createsAllOrNone() throws {
        var pool = try StorageScene(free: 1_500)
        try pool.makeVolume("taken", .empty(Mebibytes(1)), size: 1)
        let before = pool.scene.state
        let first = try StorageScene.volume("first", .empty(Mebibytes(120_000)))
        let refused: [(VolumeDefinition, PoolRefusalType)] = [
            (try StorageScene.volume("second", .empty(Mebibytes(120_000))), .storageFull),
            (try StorageScene.volume("taken"), .volumeNameTaken),
            (try StorageScene.volume("first"), .volumeNameTaken), (try StorageScene.volume("second", in: "other"), .repositoryNotFound),
            (try StorageScene.volume("second", .copy(of: try StorageScene.reference("none"), size: nil)), .volumeNotFound),
        ]

        for (second, type) in refused {
            expectRefused(pool.scene.apply(.createMachine(try StorageScene.machine("web", new: [first, second]))), type)
        }
        let elsewhere = try StorageScene.machine("web", disks: [MachineDisk("/repo/disks/other.img")])
        let unnamed = MachineDefinition(
            name: elsewhere.name, uuid: elsewhere.uuid, configuration: "", requirements: elsewhere.requirements, preferredServers: [],
            hostSettings: [], volumes: [first])
        expectRefused(pool.scene.apply(.createMachine(unnamed)), .invalidValue)

        #expect(pool.scene.state.machines.isEmpty && pool.scene.state.volumes.count == before.volumes.count)
        #expect(pool.scene.state.storageJobs.isEmpty && pool.scene.state.tasks == before.tasks)
    }

    @Test("if one disk fails, the others are left out, and the machine shows why it cannot start")
    func stopsAtFailures() throws {
        var pool = try StorageScene()
        let volumes = try ["a", "b", "c"].map { try StorageScene.volume($0) }
        let machine = try Self.create(try StorageScene.machine("web", new: volumes), in: &pool)
        let task = Self.task(of: machine)

        pool.scene.report(task, .done(StorageFindings()))
        pool.scene.report(task, .failed(cause: .foreign("The disk is full. Delete something.")))

        #expect(try pool.task(task).state == .failed && pool.task(task).cause == .foreign("The disk is full. Delete something."))
        #expect(try pool.volume("a").state == .ready)
        guard case .failed(let cause) = try pool.volume("c").state else { return #expect(Bool(false)) }
        #expect(cause.includes(.earlierStepFailed(task: task)))
        let start = pool.scene.apply(.startMachine(machine.id))
        expectRefused(start, .noServerFits)
        #expect(Self.message(start).includes(.volumeIsDefective(volume: "b", defect: Message.isInErrorState)))
        #expect(pool.scene.state.inconsistency == nil)
    }

    // MARK: Starts

    @Test("a machine does not start before its disks are complete, and the refusal names the task")
    func waitsForDisks() throws {
        var pool = try StorageScene(servers: 2)
        let machine = try Self.create(try StorageScene.machine("web", new: [try StorageScene.volume("web")]), in: &pool)
        let task = Self.task(of: machine)

        let early = pool.scene.apply(.startMachine(machine.id))
        pool.scene.report(task, .done(StorageFindings(size: Mebibytes(1_000))))

        expectRefused(early, .noServerFits)
        #expect(Self.message(early).includes(.volumeIsDefective(volume: "web", defect: Message.isUnfinished)))
        #expect(Self.message(early).includes(.waitForDisk(task: task)))
        try pool.scene.start(machine.id)
    }

    @Test("a machine that should start when it is ready waits for its disks, and the master can start it then")
    func startsWhenReady() throws {
        var pool = try StorageScene()
        let definition = try StorageScene.machine("web", new: [try StorageScene.volume("web")], starts: true)
        let machine = try Self.create(definition, in: &pool)
        let start = PoolCommand.startMachine(machine.id)

        let outlook = pool.scene.state.outlook(ofStarting: machine)
        let blockedReason = pool.scene.state.blockedReason(toStarting: machine)
        let early = pool.scene.apply(start, by: .master(PoolScene.one))
        pool.scene.report(Self.task(of: machine), .done(StorageFindings(size: Mebibytes(1_000))))

        #expect(machine.waitsForStart && pool.scene.state.awaitedStarts == [AwaitedStart.orderOfNew: [machine.id]])
        #expect(outlook == .impossible && blockedReason?.includes(.startsWhenVolumeReady(kind: VolumeKind.disk, volume: "web")) == true)
        expectRefused(early, .noServerFits)
        #expect(pool.scene.state.outlook(ofStarting: machine) == .ready(on: PoolScene.one))
        _ = try pool.scene.task(pool.scene.apply(start, by: .master(PoolScene.one)))
        pool.scene.observe(machine.id, .running)
        #expect(pool.scene.state.awaitedStarts.isEmpty && pool.scene.state.inconsistency == nil)
    }

    @Test("a machine that is larger than every server does not wait for one: the refusal says what to change")
    func refusesGiants() throws {
        var pool = try StorageScene(servers: 2)
        func giant(_ name: String, starts: Bool) throws -> MachineDefinition {
            let plain = try StorageScene.machine(name, new: [try StorageScene.volume(name)], starts: starts)
            var requirements = plain.requirements
            requirements.memory = Mebibytes(9_000)
            return MachineDefinition(
                name: plain.name, uuid: plain.uuid, configuration: plain.configuration, requirements: requirements, preferredServers: [],
                hostSettings: [], volumes: plain.volumes, startsWhenReady: starts)
        }

        let refused = pool.scene.apply(.createMachine(try giant("now", starts: true)))
        let machine = try Self.create(try giant("later", starts: false), in: &pool)
        pool.scene.report(Self.task(of: machine), .done(StorageFindings(size: Mebibytes(1_000))))
        let start = pool.scene.apply(.startMachine(machine.id))

        expectRefused(refused, .noServerFits)
        let cause = Message.tooMuchMemoryForServers(memory: Mebibytes(9_000), capacity: Mebibytes(8_000))
        #expect(Self.message(refused) == .tooLargeToStart(cause: cause, mebibytes: 8_000, vm: "now"))
        #expect(Self.message(start).includes(.makeSmaller(vm: "later", mebibytes: 8_000)))
    }

    @Test("the advised size fits on a preferred server")
    func advisesSizeOfPreferred() throws {
        var pool = try StorageScene(servers: 2)
        func machine(_ name: String, _ number: UInt64, memory: Int) throws -> VirtualMachine {
            let definition = MachineDefinition(
                name: try #require(VirtualMachineName(name)), uuid: UniqueIdentifier(high: 9, low: number), configuration: "name='x'",
                requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(memory), virtualCPUs: 1),
                preferredServers: [.numbered(PoolScene.one)])
            return try Self.create(definition, in: &pool)
        }
        let (small, giant) = (try machine("small", 1, memory: 3_000), try machine("giant", 2, memory: 9_000))
        pool.scene.apply(.startMachine(small.id))

        let message = Self.message(pool.scene.apply(.startMachine(giant.id)))

        #expect(message.includes(.makeSmaller(vm: "giant", mebibytes: 5_000)))
    }

    @Test("a machine with too much memory and too many CPUs gets one command for both")
    func refusesTwoExcesses() throws {
        var pool = try StorageScene(servers: 2)
        let definition = MachineDefinition(
            name: try #require(VirtualMachineName("giant")), uuid: UniqueIdentifier(high: 9, low: 9), configuration: "name='giant'",
            requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(9_000), virtualCPUs: 128), preferredServers: [])
        let machine = try Self.create(definition, in: &pool)

        let message = Self.message(pool.scene.apply(.startMachine(machine.id)))

        #expect(message.includes(.makeSmaller(vm: "giant", mebibytes: 8_000, virtualCPUs: 64)))
    }

    @Test("a machine with volumes runs on exactly the servers that see their repository, also if their folder is not shared")
    func followsRepository() throws {
        var pool = try StorageScene(servers: 3, seenBy: [PoolScene.one, PoolScene.two])
        try pool.makeVolume("data")
        let machine = try Self.create(try StorageScene.machine("web", disks: [MachineDisk("/repo/disks/data.img")]), in: &pool)

        let verdicts = pool.scene.state.decidePlacement(for: machine).verdicts.sorted { $0.server < $1.server }
        try pool.scene.start(machine.id)
        pool.scene.observe(machine.id, .running)
        let source = pool.scene.state.machines[machine.id]?.placement?.server
        let migration = pool.scene.apply(.migrateMachine(machine.id, MigrationRequest()))

        let refusals: [Message] = verdicts.map { if case .refused(let refusal) = $0.finding { refusal.message } else { .empty } }
        #expect(refusals == [.empty, .empty, .lacksRepository(repository: "main", path: "/repo/disks/data.img")])
        _ = try pool.scene.task(migration)
        let target = pool.scene.state.machines[machine.id]?.migration?.target
        #expect(Set([source, target]) == [PoolScene.one, PoolScene.two])
    }

    @Test("a disk in use is copied at one moment and only within its repository, and a machine does not start while its disk is copied")
    func copiesDisksAtRest() throws {
        var pool = try StorageScene()
        try pool.makeVolume("data")
        let machine = try Self.create(try StorageScene.machine("web", disks: [MachineDisk("/repo/disks/data.img")]), in: &pool)
        func copy(_ name: String) throws -> PoolCommand {
            .createVolume(try StorageScene.volume(name, .copy(of: try StorageScene.reference("data"), size: nil)))
        }
        try pool.scene.start(machine.id)
        pool.scene.observe(machine.id, .running)
        let other = try Self.create(try StorageScene.machine("other"), in: &pool)
        try pool.scene.start(other.id)
        pool.scene.observe(other.id, .running)
        let attachment = DeviceChange(
            DeviceOperation(.attachDisk, device: "xvdb", element: "vdev=xvdb", isForced: false),
            basis: PoolState.digest(ofConfiguration: other.configuration), configuration: "disk", interfaces: other.requirements.interfaces,
            disks: [MachineDisk("/repo/disks/data.img")])

        let clone = try pool.scene.task(pool.scene.apply(try copy("clone")))
        pool.scene.report(clone, .done(StorageFindings(size: Mebibytes(1_000))))
        pool.see(by: PoolScene.one, canClone: false)
        let slow = try pool.scene.task(pool.scene.apply(try copy("slow")))
        #expect(pool.scene.state.storageJobs[slow]?.isSnapshot == true)
        pool.scene.report(slow, .done(StorageFindings(size: Mebibytes(1_000))))
        let added = try pool.scene.task(pool.scene.apply(.addRepository(try StorageScene.repository("far", at: "/far", identity: 2))))
        pool.scene.report(added, .done(StorageFindings(identity: UniqueIdentifier(high: 400, low: 2))))
        let far = try StorageScene.volume("spoiled", .copy(of: try StorageScene.reference("data"), size: nil), in: "far")
        let spoiled = pool.scene.apply(.createVolume(far))
        pool.scene.observe(machine.id, .stopped(.poweredOffItself, cause: .foreign("It ended.")))
        let task = try pool.scene.task(pool.scene.apply(try copy("copy")))
        let early = pool.scene.apply(.startMachine(machine.id))
        let attached = pool.scene.apply(.changeDevice(other.id, attachment))
        pool.scene.report(task, .done(StorageFindings(size: Mebibytes(1_000))))

        expectRefused(spoiled, .volumeInUse)
        #expect(Self.message(spoiled).includes(.originalInUse(vm: "web")))
        expectRefused(early, .noServerFits)
        expectRefused(attached, .noServerFits)
        #expect(Self.message(early).includes(.waitForCopy(task: task)))
        try pool.scene.start(machine.id)
    }

    @Test("a volume has one writer, unless both share it")
    func hasOneWriter() throws {
        var pool = try StorageScene(servers: 2)
        try pool.makeVolume("data")
        func machine(_ name: String, _ access: DiskAccess, _ pool: inout StorageScene) throws -> VirtualMachineID {
            try Self.create(try StorageScene.machine(name, disks: [MachineDisk("/repo/disks/data.img", access)]), in: &pool).id
        }
        let (one, two) = (try machine("one", .write, &pool), try machine("two", .write, &pool))
        let (three, four) = (try machine("three", .sharedWrite, &pool), try machine("four", .sharedWrite, &pool))

        try pool.scene.start(one)
        expectRefused(pool.scene.apply(.startMachine(two)), .noServerFits)
        expectRefused(pool.scene.apply(.startMachine(three)), .noServerFits)
        pool.scene.observe(one, .stopped(.startFailed, cause: .foreign("It failed.")))
        try pool.scene.start(three)
        try pool.scene.start(four)
    }

    // MARK: Deletion and owners

    @Test("a disk goes to the bin only after an earlier task has emptied it")
    func waitsForBin() throws {
        var pool = try StorageScene()
        let disk = try pool.makeVolume("data")
        let emptying = try pool.scene.task(pool.scene.apply(.repository(.numbered(pool.main), .emptyBin)))
        let deletion = try pool.scene.task(pool.scene.apply(.volume(.numbered(disk.id), .delete)))
        #expect(pool.scene.state.tasks[deletion]?.state == .waiting)

        pool.scene.report(emptying, .done(StorageFindings()))

        #expect(pool.scene.state.storageJobs[deletion]?.server == PoolScene.one)
    }

    @Test("a machine is deleted with its own disks; ISO files and attached disks stay")
    func deletesWithDisks() throws {
        var pool = try StorageScene()
        for name in ["lent", "shared"] { try pool.makeVolume(name) }
        try pool.makeVolume("debian", .upload(bytes: 9, nil), kind: .iso, size: 1)
        let boot = try StorageScene.volume("boot")
        let shared = MachineDisk("/repo/disks/shared.img", .sharedWrite)
        let disks = [MachineDisk("/repo/disks/lent.img"), shared, MachineDisk("/repo/iso/debian.iso", .read)]
        let web = try Self.create(try StorageScene.machine("web", new: [boot, try StorageScene.volume("own")], disks: disks), in: &pool)
        _ = try Self.create(try StorageScene.machine("other", disks: [shared]), in: &pool)

        let early = pool.scene.apply(.deleteMachine(web.id, withDisks: true))
        for _ in 1...2 { pool.scene.report(Self.task(of: web), .done(StorageFindings(size: Mebibytes(1)))) }
        let task = try pool.scene.task(pool.scene.apply(.deleteMachine(web.id, withDisks: true)))
        let deleting = pool.scene.state.volumes.values.filter { $0.state == .deleting(task) }.map(\.name.text).sorted()
        pool.scene.report(task, .failed(cause: .foreign("It failed. Try again.")))
        pool.scene.report(task, .done(StorageFindings()))

        expectRefused(early, .volumeInUse)
        #expect(pool.scene.state.machines[web.id] == nil && deleting == ["boot", "own"])
        // Each disk is tried, and the task has the first cause.
        #expect(pool.scene.state.volumes.values.map(\.name.text).sorted() == ["boot", "debian", "lent", "shared"])
        #expect(try pool.task(task).state == .failed && pool.task(task).cause == .foreign("It failed. Try again."))
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("the disks of a machine get its new owner and group, within the group's quota")
    func assignsDisks() throws {
        var pool = try StorageScene()
        let (shop, lab) = (try pool.scene.createGroup("shop"), try pool.scene.createGroup("lab", quota: GroupQuota(disk: Mebibytes(900))))
        let anna = try pool.scene.createAccount("anna", groups: [shop]).id
        let web = try Self.create(try StorageScene.machine("web", new: [try StorageScene.volume("web")]), in: &pool)
        func assign(to group: GroupID) -> PoolCommand {
            .machine(.numbered(web.id), .assign(owner: .numbered(anna), group: .numbered(group)))
        }

        expectRefused(pool.scene.apply(assign(to: lab)), .quotaExceeded)
        #expect(pool.scene.apply(assign(to: shop)) == .done(.none))

        #expect(try pool.volume("web").owner == anna && pool.volume("web").group == shop)
        #expect(pool.scene.state.volumes.size(of: shop) == Mebibytes(1_000) && pool.scene.state.inconsistency == nil)
    }

    @Test("a disk remembers the machine that could write to it, and not one that only read it")
    func remembersFormerUse() throws {
        var pool = try StorageScene()
        try pool.makeVolume("records")
        let path = "/repo/disks/records.img"

        for (name, disk) in [("ward", MachineDisk(path)), ("reader", MachineDisk(path, .read))] {
            let machine = try Self.create(try StorageScene.machine(name, disks: [disk]), in: &pool)
            pool.scene.apply(.deleteMachine(machine.id, withDisks: false))
        }

        #expect(pool.scene.state.volumes.at(path)?.formerUse?.name.text == "ward")
        #expect(pool.scene.state.inconsistency == nil)
    }
}
