import PoolModel
import PoolStateMachine
import Testing

@Suite("Founding a pool, and its format")
struct FoundingTests {
    @Test("the founder becomes server 1, and the first account is an administrator")
    func founds() throws {
        let scene = try PoolScene(format: 1)

        #expect(scene.state.pool?.name == "test")
        #expect(scene.state.activeServers.map(\.id) == [PoolScene.one])
        #expect(scene.state.account(withToken: PoolScene.digest(2))?.account.name == "root")
        #expect(scene.state.settings == PoolSettings())
        #expect(scene.state.formatVersion == 1)
    }

    @Test("every command is refused before the founding")
    func refusesBeforeFounding() throws {
        var scene = PoolScene(unfounded: ())

        let outcome = scene.apply(.createMachine(try PoolScene.definition()))

        expectRefused(outcome, .noPool)
        #expect(scene.state.machines.isEmpty)
    }

    @Test("a pool can be founded only once")
    func foundsOnce() throws {
        var scene = try PoolScene()
        let again = PoolFoundation(
            pool: UniqueIdentifier(high: 8, low: 8), name: "other", authority: PoolScene.digest(1),
            founder: try PoolScene.newServer(2), account: AccountDefinition(name: "eve", role: .viewer, token: PoolScene.digest(3)))

        let outcome = scene.apply(.createPool(again))

        expectRefused(outcome, .notAllowed)
        #expect(scene.state.pool?.name == "test")
    }

    @Test("the format is raised only after every server has announced it, and is never lowered")
    func raisesFormat() throws {
        var scene = try PoolScene(servers: 2, format: 1)
        scene.open(PoolScene.one, format: 2)

        let early = scene.apply(.raiseFormat(version: 2), by: .master(PoolScene.one))
        scene.open(PoolScene.two, format: 2)
        let ready = scene.apply(.raiseFormat(version: 2), by: .master(PoolScene.one))
        let again = scene.apply(.raiseFormat(version: 1), by: .master(PoolScene.one))

        expectRefused(early, .formatNotRaised)
        #expect(ready == .done(.none))
        expectRefused(again, .formatNotRaised)
        #expect(scene.state.formatVersion == 2)
    }

    @Test("an agent that is older than the pool's format opens no session")
    func refusesOlderAgent() throws {
        var scene = try PoolScene(servers: 1, format: 1)
        scene.open(PoolScene.one, format: 2)
        scene.apply(.raiseFormat(version: 2), by: .master(PoolScene.one))

        expectRefused(scene.open(PoolScene.one, format: 1), .formatNotRaised)
        #expect(scene.state.servers[PoolScene.one]?.formatVersion == 2)
    }

    @Test("if the pool is started again on one server, the others are unreachable, and their machines stay Unknown (hazard B21)")
    func recovers() throws {
        var scene = try PoolScene(servers: 3)
        let machine = try scene.runMachine(on: PoolScene.two)

        let outcome = scene.apply(.recoverPool(without: [PoolScene.two, PoolScene.three]), by: .master(PoolScene.one), reason: "fire")

        let event = scene.state.events.events.first { $0.kind == "pool-recovered" }
        #expect(outcome == .done(.none))
        #expect(scene.state.activeServers.map(\.isReachable) == [true, false, false])
        #expect(scene.state.machines[machine]?.placement?.server == PoolScene.two)
        #expect(event?.message.includes(.poolWasRecovered(server: "alpha", lost: ["beta", "gamma"])) == true)
        #expect(event?.reason == "fire")
        #expect(scene.apply(.declareDead(server: PoolScene.two, session: SessionNumber(1))) == .done(.none))
        #expect(scene.state.inconsistency == nil)
    }

    @Test("a recovered pool starts nothing by itself until all servers that were left out are declared dead (hazard B21)")
    func holdsStartsAfterRecovery() throws {
        var scene = try PoolScene(servers: 3)
        let id = try scene.runMachine(on: PoolScene.one)
        scene.apply(.recoverPool(without: [PoolScene.two, PoolScene.three]), by: .master(PoolScene.one))
        scene.open(PoolScene.one, boot: 2)
        let machine = try #require(scene.state.machines[id])

        for (server, name) in [(PoolScene.two, "beta"), (PoolScene.three, "gamma")] {
            #expect(scene.state.outlook(ofStarting: machine) == .impossible)
            #expect(scene.state.blockedReason(toStarting: machine)?.includes(.waitingAfterRecovery(server: name)) == true)
            expectRefused(scene.apply(.startMachine(id), by: .master(PoolScene.one)), .noServerFits)
            expectRefused(scene.apply(.removeServer(server)), .serverInUse)
            scene.apply(.declareDead(server: server, session: SessionNumber(1)))
        }

        #expect(scene.state.outlook(ofStarting: machine) == .ready(on: PoolScene.one))
    }

    @Test("a server that was left out cannot return with its data, and no text proposes to start its agent, however it was lost")
    func leavesOut() throws {
        var scene = try PoolScene(servers: 3)
        let machines = [try scene.runMachine("web", on: PoolScene.two), try scene.runMachine("db", on: PoolScene.three)]
        scene.reach(PoolScene.two, false)
        scene.apply(.released(server: PoolScene.three, session: SessionNumber(1)), by: .server(PoolScene.three))

        scene.apply(.recoverPool(without: [PoolScene.two, PoolScene.three]), by: .master(PoolScene.one))

        let removal = scene.apply(.removeServer(PoolScene.two))
        expectRefused(removal, .serverInUse)
        guard case .refused(let refusal) = removal else { return }
        let shown = try machines.map { try #require(scene.state.machines[$0]) }
        #expect(shown.allSatisfy { $0.status == .unknown })
        for message in shown.map(\.cause) + [refusal.message] {
            #expect(!message.includes(.startAgentOrDeclareDead) && message.includes(.serverLeftOut))
        }
        expectRefused(scene.open(PoolScene.two, boot: 2), .serverStorageChanged)
        #expect(scene.state.inconsistency == nil)
    }

    @Test("pool time never goes backwards, whatever a proposer's clock says")
    func keepsTimeMonotonic() throws {
        var scene = try PoolScene()
        let before = scene.state.poolTime

        scene.clock = 5
        scene.apply(.maintenance(server: PoolScene.one, isOn: true))

        #expect(scene.state.poolTime == before)
    }
}
