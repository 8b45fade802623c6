import AgentCore
import Leases
import PoolModel
import PoolStateMachine
import Testing

@Suite("The effects of leases that an operator sees")
struct LeaseStatusTests {
    @Test("a server without a master shows its frozen machine, and reports the freeze later")
    func showsFreeze() throws {
        let scene = try LeaseScene(withSlots: false)
        let server = scene.followers()[0]
        let machines = [try scene.start(on: server), try scene.start(on: server, .off)]

        for member in scene.servers { member.hasNetwork = false }
        scene.elapse(.seconds(8))
        let shown = server.agent?.lookStale { state in machines.compactMap { state.machines[$0]?.status } }
        #expect(shown == [.frozen, .running])

        for member in scene.servers { member.hasNetwork = true }
        scene.elapse(.seconds(8))
        #expect(try scene.record(of: server).lease.holder.freezeCount == 1)
        #expect(try scene.state().machines[machines[0]]?.status == .running)
    }

    @Test("a storage job needs no lease on a server without protected machines")
    func leavesJobUnguarded() throws {
        let scene = try LeaseScene()
        // A job that needs a lease waits for the holder's answer.
        for server in scene.servers { server.reportsToAgent = false }
        let name = try #require(VolumeName("data"))
        let repository = try #require(RepositoryName("main"))

        try scene.submit(
            .createVolume(
                VolumeDefinition(name: name, kind: .disk, repository: .named(repository), origin: .empty(Mebibytes(1)), group: nil)))
        scene.elapse(.seconds(2))

        #expect(try scene.state().storageJobs.isEmpty)
        #expect(scene.servers.allSatisfy { $0.status?.isArmed == false })
    }

    @Test("the pool names a dead server whose slot was deleted")
    func namesDeletedSlot() throws {
        let scene = try LeaseScene()
        let server = scene.followers()[0]
        try scene.start(on: server)

        server.powerOff()
        scene.slots[try #require(try scene.record(of: server).lease.slot)] = .empty
        scene.elapse(.seconds(12))

        #expect(try scene.state().protection.obstacleToRestart(from: scene.record(of: server))?.code == Message.restartNeedsBeat.code)
    }
}
