import PoolModel
import SimulatedHost
import Testing

@testable import SimulationKit

@Suite("A protected guest reboots without a master only under a lease")
struct LocalRebootTests {
    @Test("the guest runs again while the storage renews the lease")
    func comesBack() throws {
        let scene = try ProtectedScene()
        let server = try scene.server(isMaster: false)
        let former = try #require(server.runningDomains.first)
        scene.leases.cut(.management, of: scene.everybody, milliseconds: 20_000)
        scene.pool.advance(milliseconds: 12_000)

        scene.pool.endGuest(of: former.domain, on: server, .reboot)
        scene.pool.advance(milliseconds: 7_000)

        #expect(server.runningDomains.map(\.ownership) == [former.ownership])
        scene.expectAllRunning()
    }

    @Test("a reboot at the end of the lease does not make the guest run twice", arguments: [7_000, 8_500, 8_800])
    func obeysLease(milliseconds: Int) throws {
        let scene = try ProtectedScene()
        let server = try scene.server(isMaster: false)
        let former = try #require(server.runningDomains.first)
        scene.leases.cut(.all, of: [server.id], milliseconds: 25_000)
        scene.pool.advance(milliseconds: milliseconds)

        scene.pool.endGuest(of: former.domain, on: server, .reboot)
        scene.pool.advance(milliseconds: 15_000)

        #expect(server.runningDomains.isEmpty)
        scene.expectAllRunning()
    }
}
