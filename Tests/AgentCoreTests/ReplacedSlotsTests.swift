import AgentCore
import Leases
import PoolModel
import PoolStateMachine
import Testing

@Suite("The slots of all servers become a copy, or lose their last writes (fencing: FENCED)")
struct ReplacedSlotsTests {
    @Test("a server is fenced that has failed together with the last writes of the storage", arguments: [false, true])
    func lostWrites(isMaster: Bool) throws {
        let scene = try LeaseScene()
        let server = try isMaster ? scene.master() : scene.followers()[0]
        try scene.start(on: server)
        scene.elapse(.seconds(2))
        let stored = scene.slots
        scene.elapse(.seconds(5))

        server.powerOff()
        scene.slots = stored

        try scene.elapse { scene in
            #expect(scene.leader?.agent?.state.activeServers.contains { $0.lease.renewal == .otherStorage } != true)
            return scene.servers.contains { $0.running == 1 }
        }
    }

    @Test(
        "older slots, and other files, fence no server that has not written to them", arguments: [(40, 1), (5, 2), (0, 2)], [false, true])
    func copyForAllOthers(copy: (age: Int, file: Int), wasCutOffBefore: Bool) throws {
        let scene = try LeaseScene()
        let server = scene.followers()[0]
        try scene.start(on: server)
        server.hasNetwork = !wasCutOffBefore
        scene.elapse(.seconds(4))
        let copied = scene.slots
        scene.elapse(.seconds(copy.age))

        // The others see the same if the server lives by the original.
        server.powerOff()
        scene.slots = copied
        scene.file = UInt64(copy.file)
        scene.elapse(.seconds(20))
        #expect(try scene.record(of: server).lease.renewal == .otherStorage)
        scene.step(.transferMastership(target: scene.followers()[0].id), on: try scene.master())
        scene.elapse(.seconds(15))

        #expect(scene.fences.isEmpty)
    }

    @Test("a server that has written to the copy is fenced as usual")
    func copyForAll() throws {
        let scene = try LeaseScene()
        let server = scene.followers()[0]
        try scene.start(on: server)
        server.writesSlots = false
        scene.file = 2
        scene.elapse(.seconds(10))
        server.writesSlots = true
        scene.elapse(.seconds(10))

        server.powerOff()

        try scene.elapse(atMost: .seconds(9)) { $0.fences[server.id] != nil }
    }

    @Test("two servers and a witness lose a server and the NAS: the machine runs on the replica, and is protected again")
    func replicaTakesOver() throws {
        let scene = try LeaseScene(hasWitness: true, format: 2)
        let lost = scene.servers[0]
        let survivor = scene.servers[1]
        let machine = try scene.start(on: lost, .on)
        let replica = scene.slots
        scene.elapse(.seconds(40))

        lost.powerOff()
        scene.slots = replica
        scene.file = 2
        scene.elapse(.seconds(20))
        try #require(scene.fences.isEmpty)
        try scene.submit(.declareDead(server: lost.id, session: try scene.record(of: lost).session))

        try scene.elapse { _ in survivor.running == 1 }
        try scene.elapse { try $0.state().protectedMachines(on: survivor.id) == [machine] }
    }
}
