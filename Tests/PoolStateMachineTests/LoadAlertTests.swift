import PoolModel
import PoolStateMachine
import Testing

extension WatchedPool {
    /// Gives the master the same measurements in each minute.
    fileprivate mutating func pass(minutes: Int, _ loads: [VirtualMachineID: MachineLoad] = [:]) {
        for _ in 0..<minutes {
            loadWatch.add(loads, in: scene.state, at: PoolTime(milliseconds: scene.clock))
            pass(60, step: 20)
        }
    }

    fileprivate mutating func changeMaster() {
        watch = AlertWatch()
        loadWatch = LoadWatch()
    }

    fileprivate mutating func loseRepository() {
        for server in scene.state.activeServers { storage.see(by: server.id, isSeen: false) }
    }

    /// Lets a day pass, after which the repository has this use.
    fileprivate mutating func passDay(percent: Int) {
        use(percent: percent)
        scene.clock += 86_400_000
        #expect(scene.apply(.alerts(.noteSpace), by: .server(PoolScene.one)) == .done(.none))
        pass(900, step: 300)
    }

    fileprivate var machines: [[VirtualMachineID]] { scene.state.alerts.open.map(\.cause.machines) }
}

@Suite("Alerts about load and growth")
struct LoadAlertTests {
    private func load(waitsForProcessors: Bool = false, slow repository: RepositoryID? = nil, use: Int = 5) -> MachineLoad {
        var load = MachineLoad()
        load.waitsForProcessors = waitsForProcessors
        load.waitsForStorage = repository != nil
        load.slowRepository = repository
        load.figures[.processorUse] = use
        return load
    }

    private func threshold(_ figure: ThresholdFigure, above limit: Int, minutes: Int?, name: String = "busy") throws -> AlertThreshold {
        var threshold = AlertThreshold(name: try #require(ThresholdName(name)), figure: figure, limit: limit, minutes: minutes)
        threshold.isForAll = true
        return threshold
    }

    @Test("a wait opens an alert after ten minutes in a row, and a wait that comes and goes sends nothing more")
    func holds() throws {
        var pool = try WatchedPool()
        let web = try pool.scene.runMachine(on: PoolScene.one)
        let waiting = [web: load(waitsForProcessors: true)]

        pool.pass(minutes: 9, waiting)
        pool.pass(minutes: 1, [web: load()])
        pool.pass(minutes: 9, waiting)
        #expect(pool.codes == [])
        pool.pass(minutes: 1, waiting)
        #expect(pool.codes == [Message.alertProcessorsWait.code] && pool.machines == [[web]])
        let index = pool.scene.state.appliedIndex
        for _ in 0..<3 {
            pool.pass(minutes: 14, [web: load()])
            pool.pass(minutes: 1, waiting)
        }
        #expect(pool.scene.state.appliedIndex == index)
        pool.pass(minutes: 15, [web: load()])

        #expect(pool.codes == [] && pool.messages == 2)
    }

    @Test("a slow repository is one alert, and machines that join one by one cause at most one message in two minutes")
    func hasOneAlert() throws {
        var pool = try WatchedPool()
        var loads: [VirtualMachineID: MachineLoad] = [:]

        for number in 0..<20 {
            loads[try pool.scene.runMachine("web\(number)", memory: 100, on: PoolScene.one)] = load(slow: pool.storage.main)
            pool.pass(minutes: 1, loads)
        }
        pool.pass(minutes: 25, loads)

        #expect(pool.open.count == 1 && pool.open.allSatisfy { $0.includes(.alertStorageSlow(repository: "main")) })
        #expect(pool.machines == [loads.keys.sorted()] && pool.messages <= 11)
    }

    @Test("a further machine enters an open alert, and a deleted one leaves it, after two minutes")
    func followsMachines() throws {
        var pool = try WatchedPool()
        let web = try pool.scene.runMachine("web", memory: 100, on: PoolScene.one)
        let shop = try pool.scene.runMachine("shop", memory: 100, on: PoolScene.one)
        let waiting = load(waitsForProcessors: true)
        pool.pass(minutes: 10, [web: waiting])

        pool.pass(minutes: 13, [web: waiting, shop: waiting])
        #expect(pool.machines == [[web, shop]])
        try pool.scene.stop(web, force: true)
        pool.scene.observe(web, .stopped(.requested, cause: .empty))
        pool.scene.apply(.deleteMachine(web))
        pool.pass(minutes: 3, [shop: waiting])

        #expect(pool.machines == [[shop]])
    }

    @Test("an alert outlasts a new master and missing measurements, and ends with a stop of its machine")
    func survives() throws {
        var pool = try WatchedPool()
        let web = try pool.scene.runMachine(on: PoolScene.one)
        pool.pass(minutes: 10, [web: load(slow: pool.storage.main)])
        let index = pool.scene.state.appliedIndex

        pool.changeMaster()
        pool.pass(60)
        pool.pass(minutes: 20)
        pool.pass(minutes: 20, [web: MachineLoad()])
        #expect(pool.machines == [[web]] && pool.scene.state.appliedIndex == index)
        try pool.scene.stop(web, force: true)
        pool.scene.observe(web, .stopped(.requested, cause: .empty))
        pool.pass(minutes: 15)

        #expect(pool.codes == [])
    }

    @Test("the machines of a lost repository open no alert about slow storage")
    func yieldsToRoot() throws {
        var pool = try WatchedPool()
        let web = try pool.runWithDisk("web")
        pool.loseRepository()

        pool.pass(minutes: 12, [web: load(slow: pool.storage.main)])

        #expect(pool.codes.contains(Message.alertRepositoryLost.code) && !pool.codes.contains(Message.alertStorageSlow.code))
    }

    @Test("a pool that may have a master of 0.1.0 has no such alert, and takes no note")
    func needsFormat() throws {
        var pool = try WatchedPool(format: 1)
        let web = try pool.scene.runMachine(on: PoolScene.one)

        pool.pass(minutes: 12, [web: load(waitsForProcessors: true)])

        #expect(pool.codes == [] && !pool.scene.state.isSpaceNoteDue(at: PoolTime(milliseconds: pool.scene.clock)))
    }

    @Test("a threshold has the selected machines above its limit, and its alert ends with a change of it")
    func followsThreshold() throws {
        var pool = try WatchedPool()
        let ids = try ["hot", "cool", "other"].map { try pool.scene.runMachine($0, on: PoolScene.one) }
        for id in ids.prefix(2) { try pool.scene.tag(id, "env", "prod") }
        var busy = try threshold(.processorUse, above: 90, minutes: 3)
        busy.isForAll = false
        busy.tags = [try #require(TagSelector("env=prod"))]
        let loads = [ids[0]: load(use: 91), ids[1]: load(use: 90), ids[2]: load(use: 100)]
        #expect(pool.scene.apply(.alerts(.putThreshold(busy))) == .done(.none))

        pool.pass(minutes: 2, loads)
        #expect(pool.codes == [])
        pool.pass(minutes: 1, loads)
        pool.scene.apply(.alerts(.putThreshold(busy)))
        pool.pass(minutes: 1, loads)
        #expect(pool.codes == [Message.alertThresholdExceeded.code] && pool.machines == [[ids[0]]] && pool.messages == 1)
        busy.limit = 95
        pool.scene.apply(.alerts(.putThreshold(busy)))
        pool.pass(minutes: 1, loads)

        #expect(pool.codes == [])
    }

    @Test("an old snapshot of a machine that is off opens an alert without a measurement")
    func findsOldSnapshot() throws {
        var pool = try WatchedPool()
        let volume = try pool.storage.makeVolume("disk")
        let definition = try StorageScene.machine("web", disks: [MachineDisk(pool.scene.state.path(of: volume))])
        pool.scene.apply(.createMachine(definition))
        let web = try #require(pool.scene.state.machine(named: definition.name)).id
        let snapshot = SnapshotDefinition(name: try #require(SnapshotName("before")))
        _ = try pool.scene.task(pool.scene.apply(.machine(.numbered(web), .snapshot(.create(snapshot)))))
        let old = try threshold(.snapshotAge, above: 7, minutes: nil)
        pool.scene.apply(.alerts(.putThreshold(old)))

        pool.scene.clock += 7 * 86_400_000 - 60_000
        pool.pass(minutes: 1)
        #expect(pool.codes == [])
        pool.pass(minutes: 1)
        #expect(pool.machines == [[web]])
        #expect(pool.scene.apply(.alerts(.deleteThreshold(old.name))) == .done(.none))
        pool.pass(minutes: 1)

        #expect(pool.codes == [])
    }

    @Test("a user sets no threshold, and wrong values and too many thresholds are refused")
    func refuses() throws {
        var scene = try PoolScene()
        let user = try scene.createAccount("ulla").principal
        let manager = try scene.createAccount("max", .manager).principal
        let busy = try threshold(.processorUse, above: 90, minutes: 5)
        var mixed = busy
        mixed.groups = [GroupID(1)]
        let wrong = [
            mixed, try threshold(.processorUse, above: 100, minutes: 5), try threshold(.diskLatency, above: 5, minutes: 0),
            try threshold(.guestMemory, above: 5, minutes: nil), try threshold(.snapshotAge, above: 5, minutes: 5),
        ]

        expectRefused(scene.apply(.alerts(.putThreshold(busy)), by: user), .notAllowed)
        expectRefused(scene.apply(.alerts(.deleteThreshold(busy.name)), by: manager), .alertNotFound)
        for one in wrong { expectRefused(scene.apply(.alerts(.putThreshold(one))), .invalidValue) }
        for number in 0..<AlertThreshold.mostInPool {
            let next = try threshold(.processorUse, above: 90, minutes: 5, name: "t\(number)")
            #expect(scene.apply(.alerts(.putThreshold(next)), by: manager) == .done(.none))
        }
        expectRefused(scene.apply(.alerts(.putThreshold(busy))), .invalidValue)
    }

    @Test(
        "only a steady growth predicts a full repository",
        arguments: [
            ([40, 43, 46, 49, 52, 55, 58, 61], true), ([50, 54, 58, 58, 58, 62, 66, 70], true), ([40, 42, 44, 46, 48, 50, 52, 54], false),
            ([10, 10, 10, 10, 10, 10, 10, 85], false), ([10, 10, 45, 80, 80, 81, 81, 81], false), ([60, 65, 70, 75, 80, 85], false),
            ([60, 64, 68, 72, 60, 64, 68, 72], true), ([70, 74, 78, 82, 50, 54, 58, 62], true), ([60, 64, 60, 64, 60, 64, 60, 64], false),
        ] as [([Int], Bool)])
    func predicts(percents: [Int], fillsUp: Bool) throws {
        var pool = try WatchedPool()

        for percent in percents { pool.passDay(percent: percent) }

        #expect(pool.codes == (fillsUp ? [Message.alertRepositoryFillsUp.code] : []))
    }

    @Test("the prediction outlasts a new master, a lost repository and a little more room")
    func keepsPrediction() throws {
        var pool = try WatchedPool()
        for percent in stride(from: 40, through: 61, by: 3) { pool.passDay(percent: percent) }
        let alert = try #require(pool.scene.state.alerts.open.first)
        func isOpen() -> Bool { pool.scene.state.alerts.open.contains { $0.id == alert.id } }
        #expect(alert.cause.message == .alertRepositoryFillsUp(repository: "main", growth: Mebibytes(3_072), days: 13))

        pool.changeMaster()
        pool.loseRepository()
        pool.pass(900, step: 300)
        pool.use(percent: 45)
        pool.pass(900, step: 300)
        #expect(isOpen())
        pool.use(percent: 30)
        pool.pass(900, step: 300)

        #expect(!isOpen())
    }

    @Test("a note is due once a day, waits for a job in the repository, and replaces those of a clock that was ahead")
    func notesDaily() throws {
        var pool = try WatchedPool()
        func isDue(inDays days: Int64) -> Bool {
            pool.scene.state.isSpaceNoteDue(at: PoolTime(milliseconds: pool.scene.clock + days * 86_400_000))
        }
        pool.scene.clock = pool.scene.clock / 86_400_000 * 86_400_000 + 86_400_000
        for percent in [10, 20, 30] { pool.passDay(percent: percent) }
        #expect(!isDue(inDays: 0) && isDue(inDays: 1))

        pool.scene.clock -= 2 * 86_400_000
        pool.passDay(percent: 40)
        #expect(pool.scene.state.alerts.space.notes[pool.storage.main]?.map(\.mebibytes) == [10_000, 40_000])
        let upload = try StorageScene.volume("large", .upload(bytes: 1 << 30, nil), kind: .iso)
        _ = try pool.scene.task(pool.scene.apply(.createVolume(upload)))

        #expect(!isDue(inDays: 1))
    }

    @Test("a disk that reports its failure opens an alert")
    func findsFailingDisk() throws {
        var pool = try WatchedPool()

        try pool.fail(FailedChecks(codes: ["disk-failing"]), on: try #require(pool.scene.state.activeServers.first))
        pool.pass(minutes: 2)

        #expect(pool.open.count == 1 && pool.open.allSatisfy { $0.includes(.alertCheckFails(check: "disk-failing")) })
    }
}
