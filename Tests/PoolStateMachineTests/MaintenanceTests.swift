import PoolModel
import PoolStateMachine
import Testing

@Suite("The steps of maintenance jobs")
struct MaintenanceTests {
    /// Three servers, and machines on `beta` that may run on each.
    private struct Pool {
        var scene: PoolScene
        var ids: [VirtualMachineID] = []

        init(memories: [Int]) throws {
            scene = try PoolScene(servers: 3)
            for (number, memory) in memories.enumerated() {
                ids.append(try scene.runMachine("vm\(number)", memory: memory, on: PoolScene.two))
                scene.apply(.changeMachine(ids[number], MachineChange(preferredServers: [])))
            }
        }

        var job: MaintenanceJob { get throws { try #require(scene.state.maintenanceJobs.first) } }

        mutating func advance(next: ServerID? = nil) throws {
            scene.apply(.maintain(.advance(try job.task, step: try job.step, next: next)), by: .master(PoolScene.one))
        }

        mutating func report(_ report: PowerReport, of server: ServerID = PoolScene.two) {
            scene.apply(.maintain(.report(server, scene.state.servers[server]?.session ?? .none, report)), by: .server(server))
        }

        mutating func degradeMirror(of server: ServerID) {
            var facts = PoolScene.facts()
            facts.failedChecks = FailedChecks(codes: [FailedChecks.degradedMirror])
            scene.open(server, facts: facts)
        }

        /// Orders the reboot of the empty server `gamma`.
        mutating func orderReboot() throws -> TaskID {
            let task = try scene.task(scene.apply(.maintain(.rebootPool(PoolReboot(servers: [.numbered(PoolScene.three)])))))
            try advance(next: PoolScene.three)
            try advance()
            try #require(scene.state.servers[PoolScene.three]?.maintenance.isRebootOrdered == true)
            return task
        }
    }

    @Test("the forecast gives the same room to no two machines")
    func plansTogether() throws {
        var pool = try Pool(memories: [3_000, 4_000])
        pool.scene.apply(.maintenance(server: PoolScene.one, isOn: true))
        _ = try pool.scene.runMachine("other", memory: 3_000, on: PoolScene.three)

        let plan = PoolView(pool.scene.state, seenBy: .everything).evacuationPlan(of: try #require(pool.scene.state.servers[PoolScene.two]))

        #expect(plan?.leaving.map(\.machine.text) == ["vm1"] && plan?.staying.map(\.machine.text) == ["vm0"])
    }

    @Test("a rolling reboot shuts down no machine that could not start again")
    func keepsUnstartable() throws {
        var scene = try PoolScene(servers: 3)
        for name in ["a", "b"] { _ = try scene.runMachine(name, on: PoolScene.two) }
        let server = try #require(scene.state.servers[PoolScene.two])
        let before = PoolView(scene.state, seenBy: .everything).evacuationPlan(of: server)

        _ = try scene.createRule(try PoolScene.rule(machines: ["a", "b"]))

        let after = PoolView(scene.state, seenBy: .everything).evacuationPlan(of: server)
        #expect(before?.staying.map(\.canRestart) == [true, true])
        #expect(after?.staying.map(\.canRestart) == [false, false])
    }

    @Test("a repeated step is void, and only the master takes steps")
    func countsSteps() throws {
        var pool = try Pool(memories: [1_000, 1_000])
        let task = try pool.scene.task(pool.scene.apply(.maintain(.evacuate(.numbered(PoolScene.two)))))
        let step = PoolCommand.maintain(.advance(task, step: 0, next: nil))

        expectRefused(pool.scene.apply(step), .notAllowed)
        for _ in 0..<2 { pool.scene.apply(step, by: .master(PoolScene.one)) }

        #expect(try pool.job.running.count == 1)
    }

    @Test("the evacuation of a silent server is done if the server has no machines, and waits otherwise", arguments: [true, false])
    func evacuatesSilentServer(isEmpty: Bool) throws {
        var pool = try Pool(memories: isEmpty ? [] : [1_000])
        let task = try pool.scene.task(pool.scene.apply(.maintain(.evacuate(.numbered(PoolScene.two)))))
        pool.scene.reach(PoolScene.two, false)

        for _ in 0..<4 where !pool.scene.state.maintenanceJobs.isEmpty { try pool.advance() }

        #expect(pool.scene.state.tasks[task]?.state == (isEmpty ? .done : .running))
    }

    @Test("a target that goes down loses its migration, and the machine goes to another server")
    func avoidsServerGoingDown() throws {
        var pool = try Pool(memories: [1_000])
        pool.report(.goingDown(mayMigrate: true))
        try pool.advance()
        let first = try #require(pool.scene.state.machines[pool.ids[0]]?.migration?.target)

        pool.report(.goingDown(mayMigrate: true), of: first)
        pool.scene.observe(pool.ids[0], .running)
        try pool.advance()

        #expect(try #require(pool.scene.state.machines[pool.ids[0]]?.migration?.target) != first)
    }

    @Test("a shutdown stops only the protected machine, which starts again unless an operator has stopped it", arguments: [true, false])
    func stopsProtected(isStoppedByOperator: Bool) throws {
        var pool = try Pool(memories: [1_000, 1_000])
        var parts = pool.scene.state.parts
        parts.machines[0].placement?.protection = .on
        pool.scene.state = try PoolState(restoring: parts)

        pool.report(.goingDown(mayMigrate: false))
        try pool.advance()
        if isStoppedByOperator { pool.scene.apply(.stopMachine(pool.ids[0], force: false, timeout: PoolLimits.restartTimeout)) }
        pool.scene.observe(pool.ids[0], .stopped(.requested, cause: .empty))
        try pool.advance()

        #expect(pool.scene.state.machines[pool.ids[0]]?.waitsForStart == !isStoppedByOperator)
        #expect(pool.scene.state.machines[pool.ids[1]]?.status == .running && pool.scene.state.maintenanceJobs.isEmpty)
    }

    @Test("an agent that comes back without a reboot has used up its order")
    func rebootsOnce() throws {
        var pool = try Pool(memories: [])
        let task = try pool.orderReboot()

        pool.scene.open(PoolScene.three)
        #expect(pool.scene.state.servers[PoolScene.three]?.maintenance.isRebootOrdered == false)
        try pool.advance()

        #expect(pool.scene.state.tasks[task]?.cause.includes(.agentRestartedWithoutReboot) == true)
    }

    @Test("a rebooted server is not healthy before its shared storage is back")
    func waitsForStorage() throws {
        var pool = try Pool(memories: [])
        _ = try pool.orderReboot()

        pool.scene.open(PoolScene.three, boot: 2, facts: PoolScene.facts(root: false))
        let early = pool.scene.state.nextAction(of: try pool.job)
        pool.scene.open(PoolScene.three, boot: 2)

        #expect(early == .wait(.missingAfterReboot(server: "gamma", names: ["/OVS"]), limit: .seconds(PoolReboot.standardTimeout)))
        #expect(pool.scene.state.nextAction(of: try pool.job) == .endStage)
        expectRefused(pool.scene.apply(.maintenance(server: PoolScene.three, isOn: false)), .maintenanceRefused)
    }

    @Test("a server whose mirror lacks a disk gets its updates, but no reboot")
    func sparesDegradedMirror() throws {
        var pool = try Pool(memories: [])
        pool.degradeMirror(of: PoolScene.two)

        let view = PoolView(pool.scene.state, seenBy: .everything)
        let plan = try view.rebootPlan(of: PoolReboot(), voters: [PoolScene.one, PoolScene.two, PoolScene.three], master: nil)
        #expect(plan?.obstacles == [.rebootMeetsDegradedMirror(server: "beta")])
        expectRefused(pool.scene.apply(.maintain(.rebootPool(PoolReboot()))), .maintenanceRefused)

        let check = try pool.scene.task(pool.scene.apply(.maintain(.checkUpdates([.numbered(PoolScene.two)]))))
        pool.report(.updateEnded(check, .listed([try #require(PackageUpdate(name: "xen", version: "2", installedVersion: "1"))])))
        expectRefused(pool.scene.apply(.maintain(.updatePool(PoolUpdate(check: check, mayReboot: true)))), .maintenanceRefused)
        _ = try pool.scene.task(pool.scene.apply(.maintain(.updatePool(PoolUpdate(check: check, mayReboot: false)))))
    }

    @Test("the other servers reboot, and format 1 ignores the mirror")
    func rebootsBesideDegradedMirror() throws {
        var pool = try Pool(memories: [])
        pool.degradeMirror(of: PoolScene.two)
        _ = try pool.orderReboot()

        pool.scene = try PoolScene(servers: 3, format: 1)
        pool.degradeMirror(of: PoolScene.three)
        _ = try pool.orderReboot()
    }

    @Test("a disk that fails during the task stops it before the reboot", arguments: [false, true])
    func stopsAtDegradedMirror(isEmptied: Bool) throws {
        var pool = try Pool(memories: [])
        let task = try pool.scene.task(pool.scene.apply(.maintain(.rebootPool(PoolReboot(servers: [.numbered(PoolScene.three)])))))
        if isEmptied { try pool.advance(next: PoolScene.three) }

        pool.degradeMirror(of: PoolScene.three)
        try pool.advance(next: PoolScene.three)

        #expect(pool.scene.state.tasks[task]?.cause.includes(.rebootMeetsDegradedMirror) == true)
        #expect(pool.scene.state.servers[PoolScene.three]?.maintenance.isRebootOrdered == false)
    }

    @Test("an update installs the list of the newest check, and a late report does not change that list")
    func installsWhatWasListed() throws {
        var pool = try Pool(memories: [])
        let shown = try #require(PackageUpdate(name: "xen", version: "2", installedVersion: "1"))
        let later = try #require(PackageUpdate(name: "xen", version: "3", installedVersion: "1"))
        let former = try pool.scene.task(pool.scene.apply(.maintain(.checkUpdates([.numbered(PoolScene.three)]))))
        pool.report(.updateEnded(former, .listed([later])), of: PoolScene.three)
        let check = try pool.scene.task(pool.scene.apply(.maintain(.checkUpdates([.numbered(PoolScene.two)]))))
        pool.report(.updateEnded(check, .listed([shown])))
        pool.report(.updateEnded(check, .listed([later])))

        expectRefused(pool.scene.apply(.maintain(.updatePool(PoolUpdate(check: former)))), .maintenanceRefused)
        let task = try pool.scene.task(pool.scene.apply(.maintain(.updatePool(PoolUpdate(check: check)))))
        try pool.advance(next: PoolScene.two)
        expectRefused(pool.scene.apply(.maintain(.checkUpdates([]))), .maintenanceRefused)
        expectRefused(pool.scene.apply(.maintain(.rebootPool(PoolReboot()))), .maintenanceRefused)

        #expect(pool.scene.state.updateOrder(for: PoolScene.two) == .install(task, [shown]))
        #expect(pool.scene.state.updateOrder(for: PoolScene.three) == nil)
        pool.scene.apply(.cancelTask(task))
        #expect(pool.scene.state.updateOrder(for: PoolScene.two) == nil && pool.scene.state.updateCheck == nil)
    }

    @Test("no installation begins during a migration")
    func waitsForMigrations() throws {
        var pool = try Pool(memories: [1_000])
        let update = try #require(PackageUpdate(name: "ovm", version: "2", installedVersion: "1"))
        let check = try pool.scene.task(pool.scene.apply(.maintain(.checkUpdates([.numbered(PoolScene.two)]))))
        pool.report(.updateEnded(check, .listed([update])))
        let task = try pool.scene.task(pool.scene.apply(.maintain(.updatePool(PoolUpdate(check: check)))))
        pool.scene.apply(.machine(.numbered(pool.ids[0]), .migrate(MigrationRequest(target: PoolScene.three))))

        try pool.advance(next: PoolScene.two)

        #expect(pool.scene.state.updateOrder(for: PoolScene.two) == nil)
        #expect(pool.scene.state.tasks[task]?.cause.includes(.machinesAreBusy) == true)
    }

    @Test("a check that fails on one server leaves no list")
    func discardsFailedCheck() throws {
        var pool = try Pool(memories: [])
        let check = try pool.scene.task(pool.scene.apply(.maintain(.checkUpdates([]))))

        pool.report(.updateEnded(check, .listed([])))
        pool.report(.updateEnded(check, .failed(.foreign("No."))), of: PoolScene.three)

        #expect(pool.scene.state.tasks[check]?.state == .failed && pool.scene.state.updateCheck == nil)
    }

    @Test("no option, path or pattern passes as a package", arguments: ["", "-o", "./a.deb", "a/b", "a*", "~i", "a b", "a\nb", "ä"])
    func checksPackages(text: String) {
        #expect(PackageUpdate(name: text, version: "1", installedVersion: nil) == nil)
        #expect(PackageUpdate(name: "xen", version: text, installedVersion: nil) == nil)
    }
}
