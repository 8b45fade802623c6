import PoolModel
import PoolStateMachine
import Testing

@testable import SimulationKit

@Suite("Ceph pauses when it loses a server together with the pool") struct CephPauseTests {
    private static let cephSeeds: [UInt64] = [2, 3]

    private func scene(seed: UInt64) throws -> ProtectedScene {
        let scene = try ProtectedScene(seed: seed, variesStorage: true)
        try #require(scene.pool.settings.storageProtocol == .ceph)
        return scene
    }

    @Test("the restart waits for the pause, but no further minute", arguments: [10, 28], [false, true])
    func restarts(seconds: Int, isMaster: Bool) throws {
        for seed in Self.cephSeeds {
            let scene = try scene(seed: seed)
            let server = try scene.server(isMaster: isMaster)
            let machine = try scene.machine(on: server)

            scene.leases.powerOff(server.id)
            scene.leases.cut(.storage, of: scene.everybody, milliseconds: seconds * 1_000)
            scene.pool.advance(milliseconds: 120_000)

            // The master may find the last beat only after the pause, and then waits T.
            let time = try scene.time(of: .started(machine))
            #expect(time <= (seconds + 20) * 1_000)
            #expect(scene.pool.report.violations == [])
        }
    }

    @Test("a server that had lost the master before the pause gets the further minute")
    func sparesLateServer() throws {
        let scene = try scene(seed: Self.cephSeeds[0])
        let server = try scene.server(isMaster: false)

        scene.leases.cut(.management, of: [server.id], milliseconds: 70_000)
        scene.pool.advance(milliseconds: 5_000)
        scene.leases.cut(.storage, of: scene.everybody, milliseconds: 20_000)
        scene.leases.cut(.storage, of: [server.id], milliseconds: 60_000)
        scene.pool.advance(milliseconds: 80_000)

        scene.expectAllRunning()
        #expect(!scene.hasLosses, "\(scene.events)")
    }
}
