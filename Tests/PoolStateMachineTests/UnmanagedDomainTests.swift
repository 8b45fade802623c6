import Placement
import PoolModel
import PoolStateMachine
import Testing

@Suite("Unmanaged domains of the pool's machines")
struct UnmanagedDomainTests {
    private static func kinds(_ scene: PoolScene) -> [String] {
        scene.state.events.events.map(\.kind).filter { $0.hasPrefix("vm-unmanaged") || $0.hasPrefix("vm-duplicate") }
    }

    @Test("a machine with an unmanaged domain is not started; the refusal names the server, the domain and the remedy")
    func refusesStart() throws {
        var scene = try PoolScene(servers: 2)
        let machine = try scene.createMachine()

        scene.see([UnmanagedDomain(machine: machine, domain: 7)], by: PoolScene.two)
        let refused = scene.apply(.startMachine(machine))
        let sightings = scene.state.sightings(of: machine)
        scene.see([], by: PoolScene.two)

        expectRefused(refused, .machineRunsUnmanaged)
        guard case .refused(let refusal) = refused else { return }
        #expect(refusal.message.includes(.unmanagedInstance(domain: 7, server: "beta")))
        #expect(refusal.message.includes(.shutDownInstanceOnServer(domain: 7, server: "beta")))
        #expect(sightings.map(\.domain) == [7])
        #expect(Self.kinds(scene) == ["vm-unmanaged-found", "vm-unmanaged-gone"])
        #expect(scene.state.sightings(of: machine).isEmpty)
        try scene.start(machine)
    }

    @Test("every server refuses a machine with an unmanaged domain, unless the server with that domain is left out")
    func explains() throws {
        var scene = try PoolScene(servers: 2)
        let id = try scene.createMachine()
        scene.see([UnmanagedDomain(machine: id, domain: 7)], by: PoolScene.two)
        let machine = try #require(scene.state.machines[id])

        let decision = scene.state.decidePlacement(for: machine)
        let without = scene.state.decidePlacement(for: machine, without: [PoolScene.two])

        #expect(decision.chosen == nil)
        for verdict in decision.verdicts {
            guard case .refused(.runsUnmanaged(let sighting)) = verdict.finding else { return #expect(Bool(false), "\(verdict)") }
            #expect(sighting.name.text == "beta")
        }
        #expect(without.chosen == PoolScene.one)
    }

    @Test("a machine with an unmanaged domain is not deleted, unpaused or rebooted")
    func refusesOthers() throws {
        var scene = try PoolScene(servers: 2)
        let stopped = try scene.createMachine("db")
        let running = try scene.runMachine("web", on: PoolScene.one)
        let paused = try scene.runMachine("mail", on: PoolScene.one)
        scene.apply(.pauseMachine(paused))
        scene.observe(paused, .paused)
        let unmanagedDomains = [stopped, running, paused].sorted().enumerated().map { UnmanagedDomain(machine: $1, domain: UInt32($0) + 1) }

        scene.see(unmanagedDomains, by: PoolScene.two)

        expectRefused(scene.apply(.deleteMachine(stopped)), .machineRunsUnmanaged)
        expectRefused(scene.apply(.rebootMachine(running, force: false)), .machineRunsUnmanaged)
        expectRefused(scene.apply(.unpauseMachine(paused)), .machineRunsUnmanaged)
        try scene.stop(running)
    }

    @Test("an unmanaged domain beside a placed machine has its own event, and ends no placement")
    func notesSecondInstance() throws {
        var scene = try PoolScene(servers: 2)
        let machine = try scene.runMachine(on: PoolScene.one)

        scene.see([UnmanagedDomain(machine: machine, domain: 7)], by: PoolScene.two)

        #expect(Self.kinds(scene) == ["vm-duplicate-found"])
        #expect(scene.state.machines[machine]?.status == .running)
        #expect(scene.state.machines[machine]?.placement?.server == PoolScene.one)
    }

    @Test("a guest that reboots itself is not restarted while an unmanaged domain exists")
    func doesNotRestart() throws {
        var scene = try PoolScene(servers: 2)
        let machine = try scene.runMachine(on: PoolScene.one)
        scene.see([UnmanagedDomain(machine: machine, domain: 7)], by: PoolScene.two)

        scene.observe(machine, .ended(.rebootedItself, isTooSoon: false))
        scene.observe(machine, .stopped(.rebootedItself, cause: .foreign("The guest asked for a reboot.")))

        let ended = try #require(scene.state.machines[machine])
        #expect(ended.placement == nil)
        #expect(ended.status == .error)
        #expect(ended.cause.includes(.notRestarted) && ended.cause.includes(.unmanagedInstance(server: "beta")))
    }

    @Test("an unmanaged domain stays listed while its server is lost or its agent restarts, until a new report or a new boot")
    func keepsWhatIsUnknown() throws {
        var scene = try PoolScene(servers: 2)
        let machine = try scene.createMachine()
        let unmanagedDomain = UnmanagedDomain(machine: machine, domain: 7)
        scene.see([unmanagedDomain], by: PoolScene.two)

        scene.reach(PoolScene.two, false)
        expectRefused(scene.apply(.startMachine(machine)), .machineRunsUnmanaged)
        scene.apply(.released(server: PoolScene.two, session: SessionNumber(1)), by: .server(PoolScene.two))
        expectRefused(scene.apply(.startMachine(machine)), .machineRunsUnmanaged)
        scene.open(PoolScene.two)
        #expect(scene.state.servers[PoolScene.two]?.unmanagedDomains == [unmanagedDomain])
        scene.open(PoolScene.two, boot: 2)

        #expect(scene.state.servers[PoolScene.two]?.unmanagedDomains == [])
        #expect(scene.state.inconsistency == nil)
        try scene.start(machine)
    }

    @Test("HELLO lists unmanaged domains, so that no start comes before the first report; domains of placements are left out")
    func helloBringsUnmanagedDomains() throws {
        var scene = try PoolScene(servers: 2)
        let foreign = try scene.createMachine("db")
        let placed = try scene.runMachine("web", on: PoolScene.two)
        let former = try scene.createMachine("mail")
        let unmanagedDomains = [
            UnmanagedDomain(machine: foreign, domain: 7), UnmanagedDomain(machine: placed, domain: 8, epoch: PlacementEpoch(1)),
            UnmanagedDomain(machine: former, domain: 9, epoch: PlacementEpoch(4)),
            UnmanagedDomain(machine: VirtualMachineID(99), domain: 10),
        ]

        scene.open(PoolScene.two, unmanagedDomains: unmanagedDomains)

        #expect(scene.state.servers[PoolScene.two]?.unmanagedDomains == [unmanagedDomains[0], unmanagedDomains[2]])
        expectRefused(scene.apply(.startMachine(foreign)), .machineRunsUnmanaged)
    }

    @Test("only the server itself reports its unmanaged domains, in its session, each machine once and in order")
    func refusesOtherWords() throws {
        var scene = try PoolScene(servers: 2)
        let one = UnmanagedDomain(machine: try scene.createMachine("web"), domain: 7)
        let two = UnmanagedDomain(machine: try scene.createMachine("db"), domain: 8)
        let word = PoolCommand.unmanagedDomains(server: PoolScene.two, session: SessionNumber(1), [one])

        expectRefused(scene.apply(word), .notAllowed)
        expectRefused(scene.apply(word, by: .server(PoolScene.one)), .notAllowed)
        expectRefused(scene.apply(word, by: .master(PoolScene.one)), .notAllowed)
        expectRefused(scene.see([one], by: PoolScene.two, session: SessionNumber(2)), .staleSession)
        expectRefused(scene.see([two, one], by: PoolScene.two), .invalidValue)
        expectRefused(scene.see([one, one], by: PoolScene.two), .invalidValue)
        #expect(scene.state.servers[PoolScene.two]?.unmanagedDomains == [])
    }

    @Test("unmanaged domains are part of the digest and of snapshots")
    func countsInDigest() throws {
        var scene = try PoolScene(servers: 2)
        let machine = try scene.createMachine()
        var other = scene

        scene.see([UnmanagedDomain(machine: machine, domain: 7)], by: PoolScene.two)
        other.see([UnmanagedDomain(machine: machine, domain: 7, epoch: PlacementEpoch(1))], by: PoolScene.two)
        let restored = try PoolState(restoring: scene.state.parts)

        #expect(scene.state.digest != other.state.digest)
        #expect(restored.digest == scene.state.digest)
        #expect(restored.sightings(of: machine) == scene.state.sightings(of: machine))
        #expect(scene.state.inconsistency == nil)
    }

    @Test("a server with an unmanaged domain is not removed, because nobody would watch that domain")
    func keepsTheServer() throws {
        var scene = try PoolScene(servers: 2)
        let machine = try scene.createMachine()
        scene.see([UnmanagedDomain(machine: machine, domain: 7)], by: PoolScene.two)

        let refused = scene.apply(.removeServer(PoolScene.two))

        expectRefused(refused, .serverInUse)
    }
}
