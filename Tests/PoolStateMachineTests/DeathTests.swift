import Placement
import PoolModel
import PoolStateMachine
import Testing

@Suite("A server that is off can be declared dead (fencing: declare-dead)")
struct DeathTests {
    /// A pool of three servers that has lost `beta`, with a running machine there.
    private struct Lost {
        var scene: PoolScene
        let id: VirtualMachineID

        init() throws {
            scene = try PoolScene(servers: 3)
            id = try scene.runMachine(on: PoolScene.two)
            scene.apply(.changeMachine(id, MachineChange(preferredServers: [])))
            scene.reach(PoolScene.two, false)
        }

        var machine: VirtualMachine { get throws { try #require(scene.state.machines[id]) } }
        var beta: Server { get throws { try #require(scene.state.servers[PoolScene.two]) } }

        @discardableResult
        mutating func declare(session: UInt64? = nil) throws -> CommandOutcome {
            let last = try beta.session
            return scene.apply(.declareDead(server: PoolScene.two, session: session.map { SessionNumber($0) } ?? last))
        }
    }

    @Test("after a rename, the advice to declare it dead has its new name, because another server may get the former one")
    func advisesByNewName() throws {
        var pool = try Lost()
        let (former, name) = (try pool.beta.name, try #require(ServerName("broken")))
        pool.scene.apply(.stopMachine(pool.id, force: false))

        #expect(pool.scene.apply(.server(.named(former), .rename(name))) == .done(.server(PoolScene.two)))
        pool.scene.apply(.server(.numbered(PoolScene.one), .rename(former)))

        let task = try #require(pool.machine.task.flatMap { pool.scene.state.tasks[$0] })
        for cause in [try pool.machine.cause, task.cause] {
            #expect(cause.description.contains("server: broken") && !cause.description.contains(former.text), "\(cause.description)")
        }
        expectRefused(pool.scene.apply(.server(.named(name), .rename(former))), .serverNameTaken)
    }

    @Test("a master that was removed just after the loss still reports it, but does nothing else")
    func isReportedByRemovedMaster() throws {
        var scene = try PoolScene(servers: 3)
        let session = try #require(scene.state.servers[PoolScene.two]).session
        scene.apply(.removeServer(PoolScene.one))

        scene.apply(.reachability(server: PoolScene.two, session: session, isReachable: false), by: .master(PoolScene.one))

        #expect(scene.state.servers[PoolScene.one]?.isRemoved == true)
        #expect(scene.apply(.declareDead(server: PoolScene.two, session: session)) == .done(.none))
        expectRefused(scene.apply(.raiseFormat(version: 1), by: .master(PoolScene.one)), .notAllowed)
    }

    @Test("its machines are off, with the reason, and start on other servers under the next epoch; the server can be removed at once")
    func freesMachines() throws {
        var pool = try Lost()
        let starting = try pool.scene.createMachine("db")
        pool.scene.apply(.maintenance(server: PoolScene.two, isOn: true))

        let outcome = try pool.declare()
        let freed = try pool.machine
        let beta = try pool.beta
        try pool.scene.start(pool.id)
        try pool.scene.start(starting)

        #expect(outcome == .done(.none))
        #expect(freed.placement == nil && freed.status == .poweredOff)
        #expect(freed.cause == .serverWasOff(server: "beta", event: Message.wasDeclaredDead))
        #expect(!beta.isSessionOpen && beta.death?.boot == beta.boot)
        #expect(beta.death?.ended == [EndedPlacement(machine: pool.id, epoch: PlacementEpoch(1))])
        let placement = try #require(try pool.machine.placement)
        #expect(placement.server != PoolScene.two && placement.epoch == PlacementEpoch(2))
        #expect(pool.scene.state.events.events.contains { $0.kind == "server-declared-dead" && $0.principal == PoolScene.root })
        #expect(pool.scene.apply(.removeServer(PoolScene.two)) == .done(.none))
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("a server that reports to the pool is not declared dead; the refusal names the way to stop it")
    func refusesTheLiving() throws {
        var pool = try Lost()
        pool.scene.reach(PoolScene.two, true)
        let before = pool.scene.state.servers

        let outcome = try pool.declare()

        expectRefused(outcome, .serverAlive)
        guard case .refused(let refusal) = outcome else { return }
        #expect(refusal.message == .serverWasJustReachable(server: "beta"))
        #expect(pool.scene.state.servers == before)
    }

    @Test("a declaration of a former session is refused: the server was on later than the operator knew")
    func refusesTheOutdated() throws {
        var pool = try Lost()
        let known = try pool.beta.session.number
        pool.scene.open(PoolScene.two, boot: 2)
        pool.scene.reach(PoolScene.two, false)

        expectRefused(try pool.declare(session: known), .staleSession)
        expectRefused(try pool.declare(session: known + 2), .staleSession)
        #expect(try pool.beta.death == nil)
    }

    @Test("a server whose agent was stopped can be declared dead too; a blocked one only when it is silent", arguments: [true, false])
    func takesClosedSessions(isReleased: Bool) throws {
        var pool = try Lost()
        let session = try pool.beta.session
        pool.scene.reach(PoolScene.two, true)
        pool.scene.apply(
            isReleased
                ? .released(server: PoolScene.two, session: session)
                : .sessionBlocked(server: PoolScene.two, session: session, blockedReason: .foreign("A service is on.")),
            by: .server(PoolScene.two))
        if !isReleased {
            expectRefused(try pool.declare(), .serverAlive)
            pool.scene.reach(PoolScene.two, false)
        }

        let outcome = try pool.declare()

        let (machine, beta) = (try pool.machine, try pool.beta)
        #expect(outcome == .done(.none))
        #expect(machine.status == .poweredOff && beta.blockedReason == nil)
    }

    @Test("a repeated declaration changes nothing")
    func repeats() throws {
        var pool = try Lost()
        try pool.declare()
        let (server, events) = (try pool.beta, pool.scene.state.events.events.count)

        let outcome = try pool.declare()

        #expect(outcome == .done(.none))
        #expect(try pool.beta == server)
        #expect(pool.scene.state.events.events.count == events)
    }

    @Test("the server returns only after a reboot, which clears the mark")
    func returnsAfterReboot() throws {
        var pool = try Lost()
        try pool.declare()

        let same = pool.scene.open(PoolScene.two)
        let shown = try pool.scene.state.decidePlacement(for: pool.machine).verdicts.first { $0.server == PoolScene.two }
        let other = pool.scene.open(PoolScene.two, boot: 2)

        expectRefused(same, .serverDeclaredDead)
        guard case .refused(let refusal) = same else { return }
        #expect(refusal.message.includes(.declaredDeadWhileRunning(server: "beta")))
        #expect(shown?.finding == .refused(.dead))
        #expect(other == .done(.none))
        let beta = try pool.beta
        #expect(beta.death == nil && beta.isSessionOpen)
        #expect(pool.scene.state.death(ofBoot: UniqueIdentifier(high: 2, low: 1)) == nil)
    }

    @Test("a server that was removed and joined again needs the reboot too")
    func staysOutUnderAnotherNumber() throws {
        var pool = try Lost()
        try pool.declare()
        pool.scene.apply(.removeServer(PoolScene.two))
        let token = try pool.scene.createToken()
        let request = JoinRequest(token: token, secret: PoolScene.digest(9), server: try PoolScene.newServer(4, name: "beta"))
        try #require(pool.scene.apply(.join(request), by: .joiner(token)) == .done(.server(ServerID(4))))
        func hello(boot: UInt64) -> PoolCommand {
            .hello(
                ServerHello(
                    server: ServerID(4), session: SessionNumber(1), boot: UniqueIdentifier(high: 2, low: boot),
                    run: UniqueIdentifier(high: 4, low: boot), storage: UniqueIdentifier(high: 100, low: 4),
                    formatVersion: PoolCommand.newestFormat,
                    agentVersion: "1.0", facts: PoolScene.facts()))
        }

        expectRefused(pool.scene.apply(hello(boot: 1), by: .server(ServerID(4))), .serverDeclaredDead)
        #expect(pool.scene.apply(hello(boot: 2), by: .server(ServerID(4))) == .done(.none))
    }

    @Test("migrations from and to the server end as after a reboot, and nothing waits for what they left there")
    func endsMigrations() throws {
        var scene = try PoolScene(servers: 3)
        let leaving = try scene.runMachine("web", on: PoolScene.two)
        let coming = try scene.runMachine("db", on: PoolScene.one)
        for (id, target) in [(leaving, PoolScene.three), (coming, PoolScene.two)] {
            scene.apply(.changeMachine(id, MachineChange(preferredServers: [])))
            guard case .done(.task) = scene.apply(.migrateMachine(id, MigrationRequest(target: target))) else {
                return #expect(Bool(false), "the migration was refused")
            }
        }
        let attempt = try #require(scene.state.machines[coming]?.migration?.epoch)

        scene.reach(PoolScene.two, false)
        scene.apply(.declareDead(server: PoolScene.two, session: SessionNumber(1)))

        let stays = try #require(scene.state.machines[coming])
        let freed = try #require(scene.state.machines[leaving])
        #expect(stays.placement?.server == PoolScene.one && stays.migration == nil && stays.leftovers.isEmpty)
        #expect(freed.status == .poweredOff && freed.leftovers.map(\.server) == [PoolScene.three])
        let ended = try #require(scene.state.servers[PoolScene.two]?.death?.ended)
        #expect(ended.contains(EndedPlacement(machine: leaving, epoch: PlacementEpoch(1))))
        #expect(ended.contains(EndedPlacement(machine: coming, epoch: attempt)))
        #expect(scene.state.reservations(on: PoolScene.two).machines == 0 && scene.state.inconsistency == nil)
    }

    @Test("memory on the server's own disk stays bound to it, and the removal names the command that discards it")
    func keepsOwnSavedStates() throws {
        var scene = try PoolScene(servers: 3)
        scene.open(PoolScene.two, facts: PoolScene.facts(root: false))
        let id = try scene.runMachine(on: PoolScene.two)
        scene.apply(.suspendMachine(id))
        scene.observe(id, .suspended)
        scene.reach(PoolScene.two, false)

        scene.apply(.declareDead(server: PoolScene.two, session: SessionNumber(2)))
        let suspended = try #require(scene.state.machines[id])
        let removal = scene.apply(.removeServer(PoolScene.two))
        try scene.stop(id, force: true)

        #expect(suspended.status == .suspended && suspended.savedState?.server == PoolScene.two && suspended.savedState?.root == nil)
        expectRefused(removal, .serverInUse)
        guard case .refused(let refusal) = removal else { return }
        #expect(refusal.message.includes(.serverHoldsSavedStates(vm: "web")))
        #expect(scene.apply(.removeServer(PoolScene.two)) == .done(.none))
    }

    @Test("the pool does not wait for the server to delete a saved state, nor for its unmanaged domains to go")
    func waitsForNothing() throws {
        var scene = try PoolScene(servers: 3)
        let discarded = try scene.runMachine("web", on: PoolScene.two)
        scene.apply(.suspendMachine(discarded))
        scene.observe(discarded, .suspended)
        scene.observe(discarded, .stopped(.requested, cause: .foreign("Its memory is in its saved state.")))
        let task = try scene.stop(discarded, force: true)
        let seen = try scene.createMachine("db")
        scene.see([UnmanagedDomain(machine: seen, domain: 7)], by: PoolScene.two)
        scene.reach(PoolScene.two, false)

        scene.apply(.declareDead(server: PoolScene.two, session: SessionNumber(1)))

        #expect(scene.state.machines[discarded]?.status == .poweredOff && scene.state.tasks[task]?.state == .done)
        #expect(scene.state.sightings(of: seen).isEmpty)
        try scene.start(seen)
        #expect(scene.apply(.removeServer(PoolScene.two)) == .done(.none))
        #expect(scene.state.inconsistency == nil)
    }

    @Test("the mark is part of the digest and of snapshots")
    func countsInDigest() throws {
        var pool = try Lost()
        try pool.declare()

        let restored = try PoolState(restoring: pool.scene.state.parts)
        var parts = pool.scene.state.parts
        parts.servers[1].death = DeathDeclaration(boot: UniqueIdentifier(high: 2, low: 1), ended: [])
        let other = try PoolState(restoring: parts)

        #expect(restored.digest == pool.scene.state.digest && restored.servers == pool.scene.state.servers)
        #expect(other.digest != restored.digest)
    }

    @Test("every refusal because of a silent server names the command")
    func isNamed() throws {
        var pool = try Lost()
        let seen = try pool.scene.createMachine("db")
        let advice = Message.startAgentOrDeclareDead(server: "beta")
        func message(_ outcome: CommandOutcome) -> Message { if case .refused(let refusal) = outcome { refusal.message } else { .empty } }

        let refusals = [
            pool.scene.apply(.startMachine(pool.id)), pool.scene.apply(.deleteMachine(pool.id)),
            pool.scene.apply(.removeServer(PoolScene.two)),
        ]
        let stop = try pool.scene.stop(pool.id)
        let waiting = pool.scene.state.tasks[stop]?.cause
        pool.scene.reach(PoolScene.two, true)
        pool.scene.see([UnmanagedDomain(machine: seen, domain: 7)], by: PoolScene.two)
        pool.scene.reach(PoolScene.two, false)

        for refusal in refusals { #expect(message(refusal).includes(advice), "\(refusal)") }
        #expect(message(pool.scene.apply(.startMachine(seen))).includes(advice))
        #expect(try pool.machine.cause.includes(advice))
        #expect(waiting?.includes(advice) == true)
    }

    @Test("a dead server is no chosen voter any more")
    func endsChoice() throws {
        var scene = try PoolScene(servers: 3)
        try #require(scene.apply(.changeSettings(PoolSettingsChange(voters: [.numbered(PoolScene.two)]))) == .done(.none))
        scene.reach(PoolScene.two, false)

        scene.apply(.declareDead(server: PoolScene.two, session: SessionNumber(1)))

        #expect(scene.state.settings.voters.isEmpty)
    }
}
