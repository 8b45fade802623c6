import PoolModel
import PoolStateMachine
import Testing

@Suite("The balance of the load")
struct BalanceTests {
    private let one = PoolScene.one
    private let two = PoolScene.two
    private let three = PoolScene.three

    /// Three servers. The first one has all machines.
    private func pool(machines count: Int, memory: Int = 500, virtualCPUs: Int = 1) throws -> (PoolScene, [VirtualMachineID]) {
        var scene = try PoolScene(protecting: Array(repeating: PoolScene.capacity(), count: 3))
        let machines = try (0..<count).map { try scene.runFreely("vm\($0)", memory: memory, virtualCPUs: virtualCPUs, on: one) }
        return (scene, machines)
    }

    private func plan(_ scene: PoolScene, _ measured: [VirtualMachineID: Int] = [:], after time: Duration = .zero) -> BalancePlan {
        scene.state.balancePlan(measured: measured, at: scene.state.poolTime + time)
    }

    /// Lets the servers finish the migration of a machine.
    private func finishMigration(of machine: VirtualMachineID, _ scene: inout PoolScene) throws {
        let migration = try #require(scene.state.machines[machine]?.migration)
        scene.apply(
            .migrationReported(machine, server: migration.target, session: migration.session, epoch: migration.epoch, .received),
            by: .server(migration.target))
        scene.observe(machine, .running)
        for leftover in scene.state.machines[machine]?.leftovers ?? [] {
            let session = try #require(scene.state.servers[leftover.server]?.session)
            scene.apply(
                .leftoverGone(machine, server: leftover.server, session: session, epoch: leftover.epoch), by: .server(leftover.server))
        }
    }

    @Test("a plan has at most five moves, each with its gain")
    func limitsMoves() throws {
        let found = plan(try pool(machines: 16).0)

        #expect(found.moves.map(\.target) == [two, three, two, three, two])
        #expect(found.moves.map(\.gain) == [63, 62, 63, 62, 63])
        #expect(found.servers.map(\.before.level) == [1_000, 0, 0] && found.servers.map(\.after.level) == [687, 187, 125])
    }

    @Test("the measured load moves a busy machine that the reservations would leave")
    func usesMeasurements() throws {
        let (scene, machines) = try pool(machines: 3, memory: 100, virtualCPUs: 8)

        #expect(plan(scene, [machines[0]: 10, machines[1]: 10, machines[2]: 10]).moves.isEmpty)
        #expect(plan(scene, [machines[0]: 10, machines[1]: 8_000, machines[2]: .max]).moves.map(\.machine) == [machines[1]])
    }

    @Test("locked machines stay, and no move breaks a rule or leaves the preferred servers")
    func honoursRules() throws {
        var (scene, machines) = try pool(machines: 7, memory: 1_000)
        scene.apply(.lockMachine(machines[0], isOn: true))
        try scene.keep(.affinity, .hard, [machines[1], machines[2]])
        try scene.keep(.affinity, .soft, [machines[3], machines[4]])
        scene.apply(.changeMachine(machines[5], MachineChange(preferredServers: [.numbered(one)])))
        scene.apply(.maintenance(server: two, isOn: true))

        let moves = plan(scene).moves

        #expect(moves.map(\.machine) == [machines[6]] && moves.map(\.target) == [three])
    }

    @Test("no move takes the free memory that a large machine needs after a failure")
    func keepsRoom() throws {
        var (scene, _) = try pool(machines: 4, memory: 1_000)
        scene.apply(.lockMachine(try scene.runFreely("large", memory: 7_500, on: two), isOn: true))

        #expect(scene.state.roomForOneFailure().hasRoom && plan(scene).moves.isEmpty)
    }

    @Test("no move only turns the imbalance around")
    func avoidsOvershoot() throws {
        var scene = try PoolScene(protecting: [PoolScene.capacity(), PoolScene.capacity(), nil])
        try scene.runFreely("large", memory: 1_000, on: one)
        scene.apply(.lockMachine(try scene.runFreely("small", memory: 200, on: one), isOn: true))

        #expect(plan(scene).moves.isEmpty)
    }

    @Test("a machine rests for an hour after a migration")
    func restsMachines() throws {
        var (scene, machines) = try pool(machines: 2, memory: 2_000)
        scene.apply(.lockMachine(machines[0], isOn: true))
        for target in [two, one] {
            scene.apply(.migrateMachine(machines[1], MigrationRequest(target: target)))
            try finishMigration(of: machines[1], &scene)
        }

        #expect(plan(scene, after: .seconds(3_590)).moves.isEmpty && plan(scene, after: .seconds(3_600)).moves.count == 1)
    }

    @Test("only a migration of the balance limits the pause by itself, and a machine rests after it has given up")
    func limitsPause() throws {
        var (scene, machines) = try pool(machines: 2, memory: 2_000)
        scene.apply(.lockMachine(machines[0], isOn: true))
        let outcome: CommandOutcome = scene.apply(plan(scene).command)
        guard case .done(.task(let task)) = outcome else { throw SceneError(outcome: outcome) }
        while scene.state.machines[machines[1]]?.migration == nil, let job = scene.state.maintenanceJobs.first {
            try #require(scene.apply(.maintain(.advance(task, step: job.step, next: nil)), by: .master(one)) == .done(.none))
        }
        let migration: MachineMigration = try #require(scene.state.machines[machines[1]]?.migration)
        let attempt: TaskID = try #require(scene.state.machines[machines[1]]?.task)

        scene.observe(machines[1], .failed(attempt, cause: .foreign("The guest would have paused for too long.")))
        scene.observe(machines[1], .running)
        scene.apply(
            .leftoverGone(machines[1], server: migration.target, session: migration.session, epoch: migration.epoch),
            by: .server(migration.target))

        #expect(migration.pauseLimit == .automatic && scene.state.machines[machines[1]]?.placement?.server == one)
        #expect(plan(scene, after: .seconds(3_590)).moves.isEmpty && plan(scene, after: .seconds(3_600)).moves.count == 1)
        scene.apply(.migrateMachine(machines[1], MigrationRequest(target: two)))
        #expect(try #require(scene.state.machines[machines[1]]?.migration).pauseLimit == nil)
    }

    @Test("the pool migrates one machine at a time, and its plans come to an end")
    func converges() throws {
        var (scene, machines) = try pool(machines: 15)
        var moved: [VirtualMachineID] = []
        for _ in 0..<4 {
            let found = plan(scene, after: .seconds(7_200))
            guard case .done(.task(let task)) = scene.apply(found.command) else { break }
            #expect(scene.state.reasonAgainstBalance == .balanceWaitsForTask(task: task))
            for move in found.moves {
                while scene.state.machines[move.machine]?.migration == nil, let job = scene.state.maintenanceJobs.first {
                    try #require(scene.apply(.maintain(.advance(task, step: job.step, next: nil)), by: .master(one)) == .done(.none))
                }
                #expect(machines.filter { scene.state.machines[$0]?.migration != nil } == [move.machine])
                try finishMigration(of: move.machine, &scene)
                moved.append(move.machine)
            }
            if let job = scene.state.maintenanceJobs.first {
                scene.apply(.maintain(.advance(task, step: job.step, next: nil)), by: .master(one))
            }
            #expect(scene.state.tasks[task]?.state == .done)
        }

        #expect([one, two, three].map { scene.state.machines(on: $0).count } == [5, 5, 5] && Set(moved).count == 10 && moved.count == 10)
    }

    @Test("the master's task needs the setting, and leaves out its moves after a lock or a failure", arguments: [true, false])
    func followsChanges(isLocking: Bool) throws {
        var (scene, machines) = try pool(machines: 2, memory: 2_000)
        let found = plan(scene)
        expectRefused(scene.apply(found.command, by: .master(one)), .notAllowed)
        var change = PoolSettingsChange()
        change.capacity = CapacityChange(isBalanceAutomatic: true)
        scene.apply(.changeSettings(change))
        let task = try scene.task(scene.apply(found.command, by: .master(one)))

        if isLocking { scene.apply(.lockMachine(found.moves[0].machine, isOn: true)) } else { scene.reach(three, false) }
        scene.apply(.maintain(.advance(task, step: 0, next: nil)), by: .master(one))

        #expect(scene.state.tasks[task]?.state == .done && machines.allSatisfy { scene.state.machines[$0]?.migration == nil })
    }

    @Test("the automatic balance rests during maintenance and failures")
    func rests() throws {
        var (scene, _) = try pool(machines: 2)
        #expect(scene.state.reasonAgainstBalance == nil)
        scene.reach(three, false)
        #expect(scene.state.reasonAgainstBalance == .balanceWaitsForServer(server: "gamma"))
        scene.apply(.maintenance(server: two, isOn: true))
        #expect(scene.state.reasonAgainstBalance == .balanceWaitsForMaintenance(server: "beta"))
    }

    @Test("the master applies a plan only if that is switched on, above the threshold, and after a whole quiet time")
    func waitsForQuietTime() throws {
        let (large, small) = (plan(try pool(machines: 8).0), plan(try pool(machines: 3).0))
        var (timer, settings) = (BalanceTimer(), CapacitySettings())
        func isDue(_ plan: BalancePlan?, at seconds: Int, migration: Int64 = 0) -> Bool {
            timer.isDue(plan, settings, lastMigration: PoolTime(milliseconds: migration), at: .zero + .seconds(seconds))
        }

        #expect([isDue(large, at: 0), isDue(large, at: 1_000)] == [false, false])
        settings.isBalanceAutomatic = true
        #expect(!small.moves.isEmpty && [isDue(small, at: 1_000), isDue(small, at: 2_000)] == [false, false])
        #expect([isDue(large, at: 2_000), isDue(nil, at: 2_500), isDue(large, at: 2_900)] == [false, false, false])
        #expect([isDue(large, at: 3_800, migration: 1), isDue(large, at: 4_699, migration: 1)] == [false, false])
        #expect([isDue(large, at: 4_700, migration: 1), isDue(large, at: 4_701, migration: 1)] == [true, false])
    }
}
