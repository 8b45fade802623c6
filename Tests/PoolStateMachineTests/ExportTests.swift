import PoolModel
import PoolStateMachine
import Testing

@Suite("Exports of machines")
struct ExportTests {
    private var pool: StorageScene
    private let shop: GroupID
    private let sara: Principal

    init() throws {
        pool = try StorageScene(servers: 2)
        shop = try pool.scene.createGroup("shop", quota: GroupQuota(disk: Mebibytes(2_500)))
        sara = try pool.scene.createAccount("sara", groups: [shop]).principal
    }

    /// A machine of sara with two disks of 1,000 MiB.
    private mutating func makeMachine(_ name: String = "web", size: Int = 1_000) throws -> VirtualMachineID {
        let disks = try ["a", "b"].map { try StorageScene.volume("\(name)-\($0)", .empty(Mebibytes(size))) }
        let outcome = pool.scene.apply(.createMachine(try StorageScene.machine(name, new: disks)), by: sara)
        guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }
        finish(TaskID(pool.scene.state.appliedIndex.number))
        return id
    }

    private mutating func export(
        _ format: ExportFormat = .ova, of name: String = "web", disks: [String]? = nil, by principal: Principal? = nil
    ) throws -> CommandOutcome {
        let volumes = try (disks ?? ["\(name)-a", "\(name)-b"]).map { try pool.volume($0).id }
        let request = ExportRequest(format, disks: zip(["xvda", "xvdb"], volumes).map(ExportedDisk.init), to: .numbered(pool.main))
        return pool.scene.apply(.machine(.named(try #require(VirtualMachineName(name))), .export(request)), by: principal ?? sara)
    }

    private mutating func finish(_ task: TaskID, size: Int? = nil) {
        while pool.scene.state.storageJobs[task] != nil { pool.scene.report(task, .done(StorageFindings(size: size.map(Mebibytes.init)))) }
    }

    private mutating func finishAll() { for task in pool.scene.state.storageJobs.keys.sorted() { finish(task) } }

    private var exports: [String] { pool.scene.state.volumes.values.filter { $0.kind == .export }.map(\.name.text).sorted() }

    @Test("the server of a running machine copies its disks, and only the files stay", arguments: ExportFormat.allCases)
    mutating func makesFiles(_ format: ExportFormat) throws {
        let machine = try makeMachine()
        try pool.scene.start(machine)
        let host = pool.scene.state.machines[machine]?.placement?.server

        let outcome = try export(format)
        let task = try pool.scene.task(outcome)
        let job = try #require(pool.scene.state.storageJobs[task])
        finish(task, size: 100)
        finishAll()

        #expect(job.isSnapshot && job.server == host && host != nil)
        #expect(try pool.task(task).state == .done)
        #expect(exports == (format == .ova ? [".ova"] : ["-xvda.\(format.suffix)", "-xvdb.\(format.suffix)"]).map { "web-\(task)\($0)" })
        #expect(pool.scene.state.volumes.size(of: shop) == Mebibytes(format == .ova ? 2_100 : 2_200))
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("a failure or a cancellation at any step leaves no volume", arguments: 0..<3, [true, false])
    mutating func cleansUp(after steps: Int, isCancelled: Bool) throws {
        _ = try makeMachine()
        let outcome = try export()
        let task = try pool.scene.task(outcome)
        for _ in 0..<steps { pool.scene.report(task, .done(StorageFindings())) }

        if isCancelled { pool.scene.apply(.cancelTask(task), by: sara) }
        pool.scene.report(task, isCancelled ? .cancelled : .failed(cause: .foreign("The storage is full.")))
        finishAll()

        #expect(try pool.task(task).state == (isCancelled ? .cancelled : .failed))
        #expect(exports == [])
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("the machine can start when its disks are copied, and nobody can delete a copy that is still needed")
    mutating func holdsOnlyCopies() throws {
        let machine = try makeMachine()
        let outcome = try export()
        let task = try pool.scene.task(outcome)

        let early = pool.scene.apply(.startMachine(machine))
        for _ in 0..<2 { pool.scene.report(task, .done(StorageFindings())) }
        let copy = try StorageScene.reference("web-\(task)-xvda.copy")

        expectRefused(early, .noServerFits)
        try pool.scene.start(machine)
        expectRefused(pool.scene.apply(.volume(copy, .delete)), .volumeInUse)
        expectRefused(pool.scene.apply(.volume(copy, .delete), by: sara), .volumeNotFound)
    }

    @Test(
        "only a qcow2 export of resting disks that cannot be cloned makes no copies", arguments: ExportFormat.allCases,
        ["runs", "can clone", "rests"])
    mutating func choosesSources(_ format: ExportFormat, fact: String) throws {
        let machine = try makeMachine()
        for server in pool.scene.state.activeServers { pool.see(by: server.id, canClone: fact == "can clone") }
        if fact == "runs" { try pool.scene.start(machine) }

        let outcome = try export(format)

        let task = try pool.scene.task(outcome)
        let isDirect = format == .qcow2 && fact == "rests"
        let copies = exports.filter { $0.hasSuffix(".copy") }
        #expect(copies.count == (isDirect ? 0 : 2))
        #expect(pool.scene.state.storageJobs[task]?.isSnapshot == !isDirect)
    }

    @Test("disks that an export reads stay as they are until its last file, and no failure deletes them", arguments: [true, false])
    mutating func holdsOriginals(fails: Bool) throws {
        let machine = try makeMachine()
        for server in pool.scene.state.activeServers { pool.see(by: server.id, canClone: false) }
        let outcome = try export(.qcow2)
        let task = try pool.scene.task(outcome)

        for last in [false, true] {
            expectRefused(pool.scene.apply(.startMachine(machine)), .noServerFits)
            expectRefused(pool.scene.apply(.volume(try StorageScene.reference("web-b"), .resize(Mebibytes(1_100)))), .volumeInUse)
            pool.scene.report(task, last && fails ? .failed(cause: .foreign("It has changed.")) : .done(StorageFindings()))
        }
        finishAll()

        try pool.scene.start(machine)
        #expect(try pool.task(task).state == (fails ? .failed : .done))
        #expect(exports == (fails ? ["xvda"] : ["xvda", "xvdb"]).map { "web-\(task)-\($0).qcow2" })
        #expect(try ["web-a", "web-b"].map { try pool.volume($0).state } == [.ready, .ready])
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("an export does not keep the machine of a lost server from starting elsewhere")
    mutating func givesWay() throws {
        let machine = try makeMachine()
        pool.scene.apply(.machine(.numbered(machine), .change(MachineChange(autostart: AutostartChange(isOn: true)))))
        try pool.scene.start(machine)
        pool.scene.observe(machine, .running)
        let host = try #require(pool.scene.state.machines[machine]?.placement?.server)
        let outcome = try export()
        let task = try pool.scene.task(outcome)

        pool.scene.reach(host, false)
        pool.scene.apply(.declareDead(server: host, session: try #require(pool.scene.state.servers[host]).session))
        let job = try #require(pool.scene.state.storageJobs[task])
        pool.scene.report(task, .cancelled)

        #expect(job.isCancelled && job.server != host)
        #expect(try pool.task(task).state == .failed && pool.task(task).cause.includes(.exportLostServer))
    }

    @Test("other groups, foreign disks, a second export and a used quota are refused")
    mutating func refuses() throws {
        _ = try makeMachine()
        try pool.makeVolume("secret")
        let stranger = try pool.scene.createAccount("otto", groups: []).principal

        expectRefused(try export(by: stranger), .machineNotFound)
        expectRefused(try export(disks: ["secret"]), .invalidValue)
        expectRefused(try export(disks: []), .invalidValue)
        expectRefused(pool.scene.apply(.createVolume(try StorageScene.volume("x", kind: .export))), .invalidValue)
        let outcome = try export()
        let task = try pool.scene.task(outcome)
        expectRefused(try export(), .volumeInUse)
        finish(task, size: 500)
        expectRefused(try export(), .quotaExceeded)
        expectRefused(pool.scene.apply(.volume(try StorageScene.reference("web-\(task).ova"), .approve(true))), .volumeStateForbids)
        let managed = try export(by: PoolScene.root)
        #expect(try pool.volume("web-\(try pool.scene.task(managed)).ova").group == nil)
    }

    @Test("a group with a quota runs one export at a time, and cannot hold up those of a manager")
    mutating func limits() throws {
        for number in 0...1 { _ = try makeMachine("web\(number)", size: 10) }
        let first = try export(of: "web1")
        _ = try pool.scene.task(first)

        expectRefused(try export(of: "web0"), .tooManyRequests)
        let managed = try export(of: "web0", by: PoolScene.root)
        _ = try pool.scene.task(managed)
    }

    @Test("the master deletes an export and a package after a week, but not the export of a deleted machine")
    mutating func expires() throws {
        let machine = try makeMachine()
        _ = try export()
        for _ in 0..<2 { finishAll() }
        let upload = try pool.makeVolume("left", .upload(bytes: 3, nil), kind: .package, size: 1, by: sara)
        let deletion = PoolCommand.volume(.numbered(upload.id), .delete)
        let later = upload.createdAt + .seconds(7 * 86_400)

        expectRefused(pool.scene.apply(deletion, by: .master(PoolScene.one)), .notAllowed)
        #expect(FileExpiry(pool.scene.state, at: later).commands.count == 2)
        pool.scene.apply(.deleteMachine(machine))
        #expect(FileExpiry(pool.scene.state, at: later).commands == [deletion])
        let outcome = pool.scene.apply(PoolEntry(command: deletion, principal: .master(PoolScene.one), proposedAt: later))
        _ = try pool.scene.task(outcome)
    }
}
