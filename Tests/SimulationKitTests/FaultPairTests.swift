import PoolModel
import PoolStateMachine
import Testing

@testable import SimulationKit

@Suite("Two faults at once") struct FaultPairTests {
    @Test("a pair of harmless faults ends no guest, and the protection holds afterwards", arguments: 0..<UInt64(FaultPair.count))
    func doesNoHarm(seed: UInt64) {
        var settings = SimulationSettings(seed: seed, servers: 3, seconds: 1)
        settings.protection = .pairs

        #expect(PoolSimulation(settings).run().violations == [])
    }

    @Test("the frozen machine of a stopped agent is not shown as running")
    func showsNoFalseStatus() throws {
        let scene = try ProtectedScene(.fast)
        let server = try scene.server(isMaster: false)
        let machine = try scene.machine(on: server)
        scene.pool.stop(server)
        scene.pool.expect { _ in !server.isRunning }
        server.hasHalted = true

        scene.leases.cut(.storage, of: scene.everybody, milliseconds: 8_000)
        scene.pool.advance(milliseconds: 6_000)

        #expect(server.runningDomains.isEmpty && scene.pool.state.machines[machine]?.status == .unknown)
    }

    @Test("a fenced server that gets only its storage back stays frozen (fencing: appeal)")
    func staysFenced() throws {
        let scene = try ProtectedScene(.fast)
        let server = try scene.server(isMaster: false)

        scene.leases.cut(.management, of: [server.id], milliseconds: 20_000)
        scene.leases.cut(.storage, of: [server.id], milliseconds: 10_000)
        scene.pool.advance(milliseconds: 19_000)

        #expect(try scene.time(of: .fenced(.leaseEnded)) < 10_000 && server.runningDomains.isEmpty)
        scene.expectAllRunning()
    }

    @Test("a server with a copy of the slots is not fenced by time, also not by a later master", arguments: [false, true])
    func copiedSlots(isMaster: Bool) throws {
        let scene = try ProtectedScene(.fast)
        let server = try scene.server(isMaster: isMaster)

        scene.leases.slots.mountCopy(of: try #require(scene.pool.state.leaseTerms?.slots), on: server)
        scene.pool.advance(milliseconds: 6_000)
        scene.leases.cut(.management, of: [server.id], milliseconds: 20_000)
        for other in scene.pool.serversInOrder where other.id != server.id {
            scene.pool.crash(other)
            scene.pool.restart(other.id)
        }
        scene.pool.advance(milliseconds: 15_000)
        #expect(server.runningDomains.isEmpty)
        scene.pool.advance(milliseconds: 7_000)
        #expect(scene.pool.state.servers[server.id]?.lease.renewal == .otherStorage)
        scene.leases.slots.mountOriginal(on: server)
        scene.pool.advance(milliseconds: 5_000)

        #expect(scene.pool.state.servers[server.id]?.lease.renewal == .both)
        #expect(!scene.hasLosses && !server.runningDomains.isEmpty && scene.pool.report.violations == [])
    }

    @Test("a copy that comes while the others lack the storage renews no lease", arguments: [false, true])
    func copyInOutage(isMaster: Bool) throws {
        let scene = try ProtectedScene(.fast)
        let server = try scene.server(isMaster: isMaster)
        let others = scene.pool.serversInOrder.map(\.id).filter { $0 != server.id }

        scene.leases.cut(.storage, of: others, milliseconds: 10_000)
        scene.pool.advance(milliseconds: 4_000)
        scene.leases.slots.mountCopy(of: try #require(scene.pool.state.leaseTerms?.slots), on: server)
        scene.pool.advance(milliseconds: 5_900)
        for each in scene.pool.serversInOrder { scene.pool.crash(each) }
        for other in others { scene.pool.restart(other) }
        scene.pool.advance(milliseconds: 80_000)

        #expect(scene.pool.report.violations == [])
    }

    @Test("a server that gets a copy while its agent is down freezes, so its machine runs only elsewhere")
    func copyWithoutAgent() throws {
        let scene = try ProtectedScene(.fast)
        let server = try scene.server(isMaster: false)
        let machine = try scene.machine(on: server)

        scene.pool.crash(server)
        scene.leases.slots.mountCopy(of: try #require(scene.pool.state.leaseTerms?.slots), on: server)
        scene.pool.advance(milliseconds: 12_000)

        #expect(try scene.time(of: .frozen) < scene.time(of: .started(machine)) && scene.pool.report.violations == [])
    }

    @Test("storage that pauses again and again delays a restart only once")
    func neverGivesUp() throws {
        let scene = try ProtectedScene(.fast)
        let server = try scene.server(isMaster: false)
        let machine = try scene.machine(on: server)

        scene.leases.powerOff(server.id)
        for _ in 0..<6 {
            scene.leases.cut(.storage, of: scene.everybody, milliseconds: 4_000)
            scene.pool.advance(milliseconds: 15_000)
        }

        #expect(try scene.time(of: .started(machine)) < 85_000)
    }
}
