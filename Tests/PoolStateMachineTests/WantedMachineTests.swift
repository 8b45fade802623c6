import PoolMessages
import PoolModel
import Testing

@testable import PoolStateMachine

/// Each test with a format also shows the former decision.
@Suite("The pool shows and keeps what the operator wants of a machine")
struct WantedMachineTests {
    private static func alerts(_ state: PoolState) -> [String] {
        MisplacedMachines(roots: AlertRoots(state, at: state.poolTime)).findings.map(\.cause.message.code)
    }

    private static func view(_ pool: TaskScene) -> PoolView { PoolView(pool.state, seenBy: .everything) }

    @Test("a machine whose server has shut down is not Running, has an alert, and starts after the boot", arguments: [1, 2])
    func followsPowerOff(format: Int) throws {
        var pool = try TaskScene(format: format)
        pool.scene.protect(pool.id, .off)
        let session = pool.scene.session(of: TaskScene.home)

        pool.scene.apply(.maintain(.report(TaskScene.home, session, .goingDown(mayMigrate: false))), by: .server(TaskScene.home))
        pool.scene.apply(.released(server: TaskScene.home, session: session), by: .server(TaskScene.home))

        #expect(try pool.machine.status == (format == 1 ? .running : .unknown))
        #expect(Self.alerts(pool.state) == [Message.alertMachinesOffWithServer.code])
        pool.reboot(TaskScene.home)
        pool.settle()
        #expect(try pool.machine.status == .running && Self.alerts(pool.state).isEmpty)
    }

    @Test("the stop of an agent alone leaves its machines Running")
    func ignoresAgentStop() throws {
        var pool = try TaskScene()

        pool.scene.apply(.released(server: TaskScene.home, session: pool.scene.session(of: TaskScene.home)), by: .server(TaskScene.home))

        #expect(try pool.machine.status == .running && Self.alerts(pool.state).isEmpty)
    }

    // MARK: Preferred servers

    @Test("a machine outside its preferred servers has an event and an alert, and a reboot moves it", arguments: [1, 2], [true, false])
    func rebootsOnPreferredServer(format: Int, isByGuest: Bool) throws {
        var pool = try TaskScene(format: format)
        pool.prefer([PoolScene.three])
        #expect(pool.events(.runsOutsidePreferredServers).count == format - 1)
        #expect(Self.alerts(pool.state) == [Message.alertOutsidePreferredServers.code])

        if isByGuest {
            pool.scene.observe(pool.id, .stopped(.rebootedItself, cause: .empty))
        } else {
            pool.scene.apply(.rebootMachine(pool.id, force: false))
        }
        pool.settle()

        #expect(try pool.machine.placement?.server == (format == 1 ? TaskScene.home : PoolScene.three))
        #expect(try pool.machine.status == .running && pool.machine.isProtected && pool.state.inconsistency == nil)
        #expect(pool.state.tasks.values.allSatisfy { $0.state == .done } && Self.alerts(pool.state).isEmpty == (format == 2))
    }

    @Test("a reboot leaves the machine where it is if no preferred server can take it")
    func rebootsInPlace() throws {
        var pool = try TaskScene()
        pool.prefer([PoolScene.three])
        pool.cutPower(of: PoolScene.three)

        pool.scene.apply(.rebootMachine(pool.id, force: false))
        pool.settle()

        #expect(try pool.machine.status == .running && pool.machine.placement?.server == TaskScene.home)
    }

    @Test("a pin that ends the protection is an event", arguments: [1, 2])
    func notesPin(format: Int) throws {
        var pool = try TaskScene(format: format)

        pool.prefer([TaskScene.home, PoolScene.one])
        #expect(pool.events(.protectionEnded).isEmpty)
        pool.prefer([TaskScene.home])

        #expect(pool.events(.protectionEnded).count == format - 1)
    }

    @Test("the removal of a preferred server is an event of each machine", arguments: [1, 2])
    func notesRemoval(format: Int) throws {
        var pool = try TaskScene(format: format)
        try pool.scene.join(4)
        pool.prefer([TaskScene.home, PoolScene.three])

        #expect(pool.scene.apply(.server(.numbered(PoolScene.three), .remove)) == .done(.none))

        let events = pool.events(.preferredServersShrank)
        #expect(events.map(\.kind) == (format == 1 ? [] : [PoolEventKind.machineUnprotected.rawValue]))
        #expect(events.allSatisfy { $0.message.words.contains("may now run only on beta. No other server") })
        #expect(try pool.machine.preferredServers == [TaskScene.home])
    }

    // MARK: The status Protected

    enum Lack: CaseIterable { case memory, rule, silence, maintenance }

    @Test("a machine is not shown as protected while its only spare could not take it", arguments: Lack.allCases)
    func needsReadySpare(lack: Lack) throws {
        var pool = try TaskScene()
        pool.prefer([TaskScene.home, PoolScene.three])
        #expect(!Self.view(pool).awaitsSpare(try pool.machine))

        switch lack {
        case .memory: _ = try pool.scene.runMachine("large", memory: 7_500, on: PoolScene.three)
        case .rule:
            _ = try pool.scene.runMachine("secret", on: PoolScene.three)
            try pool.scene.createRule(try PoolScene.rule("hidden", machines: ["web", "secret"]))
        case .silence: pool.scene.reach(PoolScene.three, false)
        case .maintenance: pool.scene.apply(.maintenance(server: PoolScene.three, isOn: true))
        }

        let reason = try #require(Self.view(pool).obstacleToProtection(of: try pool.machine))
        #expect(Self.view(pool).awaitsSpare(try pool.machine) && reason.includes(.spareServerUnready))
        #expect(!reason.words.contains("secret") && !reason.words.contains("hidden"))
    }

    @Test("machines that must stay together are protected only if all of them restart")
    func followsAffinity() throws {
        var pool = try TaskScene()
        let partner = try pool.scene.runFreely("partner", on: TaskScene.home)
        try pool.scene.createRule(try PoolScene.rule("pair", .affinity, machines: ["web", "partner"]))
        #expect(!Self.view(pool).awaitsSpare(try pool.machine))

        pool.scene.protect(partner, .off)

        #expect(Self.view(pool).awaitsSpare(try pool.machine))
    }

    // MARK: Lost storage

    @Test("a machine that boots from its disk restarts without a lost ISO file", arguments: [1, 2], ["cd", "dc"])
    func ejectsLostMedium(format: Int, boot: String) throws {
        var pool = try TaskScene(format: format, boot: boot)
        let isEjected = format == 2 && boot == "cd"
        for server in pool.servers { pool.report(pool.facts(seeing: [StorageScene.identity]), of: server) }
        #expect(Self.view(pool).awaitsSpare(try pool.machine) != isEjected)

        pool.cutPower(of: TaskScene.home)
        pool.settle()

        let machine = try pool.machine
        #expect((machine.status == .running) == isEjected && pool.events(.mediumEjectedForRestart).count == (isEjected ? 1 : 0))
        #expect(machine.configuration.contains("'file:,hdc:cdrom,r'") == isEjected && machine.configuration.contains("# Our disks"))
        #expect(machine.requirements.disks.count == (isEjected ? 2 : 3) && pool.state.inconsistency == nil)
    }

    @Test("a restart keeps an ISO file that a server reaches")
    func keepsMedium() throws {
        var pool = try TaskScene(boot: "cd")
        pool.report(pool.facts(seeing: [StorageScene.identity]), of: PoolScene.one)

        pool.cutPower(of: TaskScene.home)
        pool.settle()

        #expect(try pool.machine.placement?.server == PoolScene.three && pool.machine.requirements.disks.count == 3)
    }

    @Test("a job leaves a server whose repository hangs, and only for one that reaches it", arguments: [1, 2])
    func leavesSilentStorage(format: Int) throws {
        var pool = try TaskScene(format: format)
        var hanging = pool.facts()
        hanging.failedChecks = FailedChecks(silent: [StorageScene.identity])
        let task = try pool.scene.task(pool.scene.apply(.createVolume(try StorageScene.volume("new"))))
        try #require(pool.state.storageJobs[task]?.server == PoolScene.one)
        func isStranded() throws -> Bool { pool.state.isStranded(try #require(pool.state.storageJobs[task])) }

        for server in pool.servers { pool.report(hanging, of: server) }
        #expect(try !isStranded())
        pool.report(pool.facts(), of: PoolScene.three)
        #expect(try isStranded() == (format == 2))
        pool.scene.report(task, .cancelled)

        #expect((pool.state.storageJobs[task]?.server == PoolScene.three) == (format == 2))
    }

    // MARK: Rolling reboots

    @Test("no user prevents a rolling reboot that may shut machines down", arguments: [1, 2], [true, false])
    func rebootsDespiteUser(format: Int, isPaused: Bool) throws {
        var pool = try TaskScene(format: format)
        if isPaused {
            pool.scene.apply(.machine(.numbered(pool.id), .pause))
            pool.scene.observe(pool.id, .paused)
        } else {
            pool.prefer([TaskScene.home])
        }
        let wish = PoolReboot(servers: [.numbered(TaskScene.home)], mayShutDown: true)
        let task = try pool.scene.task(pool.scene.apply(.maintain(.rebootPool(wish))))

        for _ in 0..<20 {
            guard let job = pool.state.maintenanceJobs.first else { break }
            pool.scene.apply(.maintain(.advance(task, step: job.step, next: TaskScene.home)), by: .master(PoolScene.one))
            if pool.state.servers[TaskScene.home]?.maintenance.isRebootOrdered == true { pool.reboot(TaskScene.home) }
            pool.settle()
        }

        let isBlocked = isPaused && format == 1
        #expect(pool.state.tasks[task]?.state == (isBlocked ? .failed : .done))
        #expect(try pool.machine.status == (isBlocked ? .paused : isPaused ? .poweredOff : .running))
    }

    // MARK: Voters

    @Test("each server that gets or loses a vote has an event", arguments: [1, 2])
    func notesVotes(format: Int) throws {
        var state = try PoolScene(servers: 4, format: format).state

        state.changeVoters(from: [1, 2, 3].map { ServerID($0) }, to: [1, 2, 4].map { ServerID($0) }, at: state.appliedIndex.next)

        let expected = [
            "Server gamma no longer votes. The voters are now alpha, beta and delta.",
            "Server delta has got a vote. The voters are now alpha, beta and delta.",
        ]
        let events = state.events.events.filter { $0.kind == PoolEventKind.serverVote.rawValue }
        #expect(events.map(\.message.words) == (format == 1 ? [] : expected) && state.inconsistency == nil)
    }
}
