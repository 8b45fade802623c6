import AgentCore
import Leases
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@Suite("An agent beside its lease holder (fencing: freeze)")
struct FreezeTests {
    @Test("a protected domain stays paused until the holder has answered a check")
    func checksBeforeUnpause() throws {
        let scene = try LeaseScene()
        let server = scene.followers()[0]
        try scene.start(on: server)
        server.reportsToAgent = false
        try scene.start(on: server, waiting: false)
        scene.elapse(.seconds(1))
        #expect(server.guests.map(\.pauses) == [0, 1])

        server.reportsToAgent = true
        try scene.elapse { _ in server.running == 2 }
    }

    @Test("an agent that has not heard of a freeze does not undo it")
    func unheardFreeze() throws {
        let scene = try LeaseScene()
        let server = scene.followers()[0]
        let machine = try scene.start(on: server)
        server.reportsToAgent = false
        scene.hold(.command(HolderCommand(number: 0, .end(try scene.record(of: server).session))), on: server)
        server.writesSlots = false
        scene.elapse(.milliseconds(1_500))
        try scene.submit(.stopMachine(machine, force: false))
        scene.elapse(.seconds(2))

        #expect(server.operations == [.create, .unpause] && server.running == 0)
    }

    @Test("a fault of all networks and the storage freezes only protected machines, and the pool never sees them paused")
    func freezesAndThaws() throws {
        let scene = try LeaseScene()
        let server = scene.followers()[0]
        let machine = try scene.start(on: server)
        try scene.start(on: server, .off)
        let changed = try scene.state().machines[machine]?.changedAt
        for each in scene.servers {
            each.hasNetwork = false
            each.writesSlots = false
            each.readsSlots = false
        }
        scene.elapse(.seconds(10))
        #expect(server.guests.map { $0.pauses > 0 } == [true, false])

        for each in scene.servers {
            each.hasNetwork = true
            each.writesSlots = true
            each.readsSlots = true
        }
        scene.elapse(.seconds(9))
        #expect(server.running == 2 && scene.fences.isEmpty)
        #expect(try scene.state().machines[machine]?.changedAt == changed)
    }

    @Test("a server that returns after FENCED destroys the frozen domains, or reboots if writes are left", arguments: [true, false])
    func afterFenced(hasWrites: Bool) throws {
        let scene = try LeaseScene()
        let server = scene.followers()[0]
        try scene.start(on: server)
        let unprotected = try scene.start(on: server, .off)
        server.hasNetwork = false
        server.writesSlots = false
        server.writes = hasWrites ? .barrable : .none
        try scene.elapse { $0.followers().contains { $0 !== server && $0.running == 1 } || $0.leader?.running == 1 }
        (server.hasNetwork, server.writesSlots) = (true, true)
        try scene.elapse { scene in
            #expect(server.running <= 1)
            return try server.hasRebooted || scene.record(of: server).isSessionOpen && server.status?.isFrozen == false
        }

        #expect(server.hasRebooted == hasWrites && server.operations.contains(.destroy) != hasWrites)
        guard !hasWrites else { return }
        #expect(server.guests.map(\.specification.ownership.machine) == [unprotected])
        try scene.elapse { try $0.state().canProtect(on: server.id) }
        let next = try scene.start(on: server)
        #expect(try scene.state().protectedMachines(on: server.id) == [next])
    }

    @Test("protection of a running machine counts only after the holder has confirmed it")
    func confirms() throws {
        let scene = try LeaseScene()
        let server = scene.followers()[0]
        let machine = try scene.start(on: server, .off)
        server.reportsToAgent = false
        try scene.submit(.machine(.numbered(machine), .change(MachineChange(protection: .on))))
        scene.elapse(.seconds(1))
        #expect(try scene.state().protectedMachines(on: server.id).isEmpty)

        server.reportsToAgent = true
        try scene.elapse { try $0.state().protectedMachines(on: server.id) == [machine] }
        #expect(server.status?.isArmed == true)
    }

    @Test("another length of the lease freezes nothing, and the machines are protected again")
    func newTerms() throws {
        let scene = try LeaseScene()
        let server = scene.followers()[0]
        let machine = try scene.start(on: server)
        for length in [LeaseProfile.patient, .fast] {
            try scene.submit(.changeSettings(PoolSettingsChange(availability: AvailabilityChange(leaseMilliseconds: length.milliseconds))))
            scene.elapse(.seconds(4))
            #expect(try scene.state().protectedMachines(on: server.id) == [machine])
        }
        #expect(server.status?.freezeCount == 0)
    }

    @Test("nothing happens to the machines of an agent that has stopped", arguments: [true, false])
    func stoppedAgent(withSlots: Bool) throws {
        let scene = try LeaseScene(withSlots: withSlots)
        let server = scene.followers()[0]
        try scene.start(on: server)
        scene.step(.stop, on: server)
        scene.elapse(.seconds(10))
        #expect(server.hasStopped && server.status?.freezeCount == 0 && scene.fences.isEmpty)

        server.powerOff()
        scene.elapse(.seconds(9))
        #expect(scene.fences.isEmpty != withSlots)
    }

    @Test("an agent does not start with a log that is shorter than its slot says (hazard B15)")
    func shortLog() throws {
        let identity = LeaseServer(1).identity
        let disk = try AgentScene().disk
        let stored = StoredPool(disk, decoder: AgentScene.Coding(), entriesInMemory: 100)
        let last = try #require(disk.entries.last).index
        func refusal(_ index: LogIndex, _ generation: PoolGeneration = .first) -> String? {
            let owner = SlotOwner(pool: identity.pool, generation: generation, server: identity.server)
            let beat = Beat(owner: owner, session: SessionNumber(1), boot: identity.boot, counter: 1, terms: 0, logIndex: index)
            return stored.refusal(bySlots: [.empty, .beat(beat)], of: identity)?.code
        }

        #expect(refusal(last) == nil && refusal(last.next, PoolGeneration.first.following(1)) == nil)
        #expect(refusal(last.next) == Message.logBehindSlot.code)
    }
}
