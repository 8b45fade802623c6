import PoolModel
import PoolStateMachine
import Testing

@Suite("FENCED frees the protected machines of one session, and no others")
struct FenceTests {
    private static let beta = PoolScene.two

    @Test("a protected machine starts elsewhere, also without autostart; an unprotected one stays bound")
    func freesProtected() throws {
        var scene = try PoolScene.protected()
        let (free, bound) = (try scene.runFreely("free", on: Self.beta), try scene.runFreely("bound", on: Self.beta))
        scene.protect(bound, .off)
        scene.apply(.changeMachine(free, MachineChange(autostart: AutostartChange(isOn: false))))

        #expect(scene.fence(Self.beta) == .done(.none))
        #expect(scene.state.machines[free]?.awaitedStart?.isFailover == true)
        scene.apply(.startMachine(free), by: .master(PoolScene.one))

        let placement = try #require(scene.state.machines[free]?.placement)
        #expect(placement.server != Self.beta && placement.epoch == PlacementEpoch(2) && placement.protection == .on)
        #expect(scene.state.machines[bound]?.placement?.server == Self.beta && scene.state.machines[bound]?.status == .unknown)
        #expect(scene.state.servers[Self.beta]?.lease.fence?.ended == [EndedPlacement(machine: free, epoch: PlacementEpoch(1))])
    }

    @Test("a machine that must be protected restarts unprotected if no server can protect it, and gets its protection back")
    func restartsUnprotected() throws {
        var scene = try PoolScene.protected()
        let machine = try scene.runFreely(on: Self.beta)
        scene.protect(machine, .on)
        scene.fence(Self.beta)
        for server in [PoolScene.one, PoolScene.three] { scene.confirm(server, .missing) }

        scene.apply(.startMachine(machine), by: .master(PoolScene.one))

        let placement = try #require(scene.state.machines[machine]?.placement)
        #expect(placement.protection == .off && scene.state.events.events.contains { $0.kind == "vm-unprotected" })
        for _ in 1...2 { scene.confirm(placement.server) }
        #expect(scene.protection(of: machine) == .on)
    }

    @Test("a failover avoids a server whose repository hangs", arguments: [PoolScene.one, PoolScene.three])
    func avoidsHangingStorage(hanging: ServerID) throws {
        var scene = try PoolScene.protected()
        let outcome = scene.apply(.createMachine(try StorageScene.machine("web", new: [try StorageScene.volume("data")])))
        guard case .done(.machine(let machine)) = outcome else { throw SceneError(outcome: outcome) }
        while let job = scene.state.storageJobs.keys.min() { scene.report(job, .done(StorageFindings())) }
        scene.apply(.changeMachine(machine, MachineChange(preferredServers: [.numbered(Self.beta)])))
        try scene.start(machine)
        scene.observe(machine, .running)
        scene.apply(.changeMachine(machine, MachineChange(preferredServers: [])))
        var facts = PoolScene.sharedFacts()
        facts.failedChecks = FailedChecks.none.adding(silent: [StorageScene.identity])
        scene.apply(.serverFacts(server: hanging, session: scene.session(of: hanging), facts), by: .server(hanging))

        scene.fence(Self.beta)
        scene.apply(.startMachine(machine), by: .master(PoolScene.one))

        let server = try #require(scene.state.machines[machine]?.placement?.server)
        #expect(server != hanging && server != Self.beta)
    }

    @Test("of FENCED and a HELLO that race, the second one is void; an agent that knows of FENCED returns in the same boot")
    func racesHello() throws {
        var scene = try PoolScene.protected()
        let first = scene.session(of: Self.beta)
        scene.open(Self.beta, facts: PoolScene.sharedFacts())
        expectRefused(scene.fence(Self.beta, session: first), .staleSession)

        let unaware = scene.session(of: Self.beta).next
        scene.fence(Self.beta)
        expectRefused(scene.open(Self.beta, session: unaware), .staleSession)
        expectRefused(scene.fence(Self.beta), .staleSession)

        #expect(scene.open(Self.beta) == .done(.none))
        #expect(scene.state.servers[Self.beta]?.lease.fence == nil && !scene.state.canProtect(on: Self.beta))
    }

    @Test("a machine that its user has stopped or paused stays off; one that the holder froze runs again")
    func respectsUsers() throws {
        var scene = try PoolScene.protected()
        let machines = try ["early", "late", "paused", "frozen"].map { try scene.runFreely($0, on: Self.beta) }
        scene.apply(.pauseMachine(machines[2]))
        for machine in machines[2...] + machines[2...] { scene.observe(machine, .paused) }
        scene.reach(Self.beta, false)

        let stop = try scene.stop(machines[0])
        scene.fence(Self.beta)
        try scene.stop(machines[1])

        #expect(machines.map { scene.state.machines[$0]?.waitsForStart } == [false, false, false, true])
        #expect(scene.state.tasks[stop]?.state == .done)
    }

    @Test("a migration counts as aborted, whichever side is fenced", arguments: [PoolScene.two, PoolScene.three])
    func abortsMigration(fenced: ServerID) throws {
        var scene = try PoolScene.protected()
        let machine = try scene.runFreely(on: Self.beta)
        let task = try scene.task(scene.apply(.migrateMachine(machine, MigrationRequest(target: PoolScene.three))))
        let migration = try #require(scene.state.machines[machine]?.migration)

        scene.fence(fenced)
        let late = scene.apply(
            .migrationReported(machine, server: PoolScene.three, session: migration.session, epoch: migration.epoch, .received),
            by: .server(PoolScene.three))

        #expect(late != .done(.none) && scene.state.tasks[task]?.state == .failed)
        #expect(scene.state.machines[machine]?.placement?.server == (fenced == Self.beta ? nil : Self.beta))
        #expect(scene.state.servers[fenced]?.lease.fence?.ended.map(\.epoch) == [PlacementEpoch(fenced == Self.beta ? 1 : 2)])
    }

    @Test("an operator only orders; only the master fences, and a server reports only its own holder")
    func orders() throws {
        var scene = try PoolScene.protected()
        let session = scene.session(of: Self.beta)
        let request = PoolCommand.server(.numbered(Self.beta), .fence(session))
        expectRefused(scene.apply(request), .protectionUnavailable)
        let machine = try scene.runFreely(on: Self.beta)

        for principal in [PoolScene.root, .root(PoolScene.one), .server(Self.beta), .server(PoolScene.one)] {
            expectRefused(scene.apply(.lease(server: Self.beta, session: session, .fenced(.requested)), by: principal), .notAllowed)
        }
        for principal in [Principal.server(PoolScene.one), .master(PoolScene.one)] {
            expectRefused(scene.apply(.lease(server: Self.beta, session: session, .holder(HolderReport())), by: principal), .notAllowed)
        }
        expectRefused(scene.apply(.server(.numbered(Self.beta), .fence(session.next))), .staleSession)
        scene.apply(request)

        #expect(scene.state.servers[Self.beta]?.lease.order == .requested && scene.protection(of: machine) == .on)
    }

    @Test("a recovered pool protects nothing, and FENCED frees no machine of a server that was left out")
    func sparesLeftOut() throws {
        var scene = try PoolScene.protected()
        let machine = try scene.runFreely(on: Self.beta)

        scene.apply(.recoverPool(without: [Self.beta, PoolScene.three]), by: .master(PoolScene.one))

        expectRefused(scene.fence(Self.beta), .staleSession)
        #expect(scene.state.protection.obstacleOfPool?.code == Message.protectionNeedsVoters.code)
        #expect(scene.state.machines[machine]?.placement?.server == Self.beta && scene.protection(of: machine) == .off)
    }
}
