import AgentPorts
import PoolModel
import PoolStateMachine
import Synchronization
import Testing

@testable import AgentRuntime

@Suite("A start on shared block storage")
struct DiskGuardTests {
    private func mayStart(_ domain: DomainSpecification, in scene: LUNScene) async -> Bool {
        let disks = DiskGuard(server: LUNScene.server, pool: scene, volumes: scene, retryPause: .zero)
        do throws(VolumeError) { try await disks.claimDisks(of: .createPaused(domain)) } catch { return false }
        return true
    }

    @Test("a start waits for busy storage, and fails at once for another fault", arguments: [true, false])
    func waits(isBusy: Bool) async throws {
        let scene = try LUNScene()
        let domain = try scene.startMachine()
        scene.facts.withLock { $0.failures = [VolumeError(isBusy ? .interrupted : .other, "")] }

        #expect(await mayStart(domain, in: scene) == isBusy)
        #expect(scene.uses.count == (isBusy ? 2 : 1))
    }

    @Test("a guest that reboots waits for busy storage too")
    func waitsAtReboot() async throws {
        let scene = try LUNScene()
        let domain = try scene.startMachine()
        let owner = domain.ownership
        scene.apply(
            .observed(owner.machine, server: LUNScene.server, session: SessionNumber(1), epoch: owner.epoch, .running),
            by: .server(LUNScene.server))
        scene.facts.withLock { $0.failures = [VolumeError(.interrupted, "")] }

        #expect(await mayStart(domain, in: scene))
        #expect(scene.uses == [VolumeUse.reboot, .reboot])
    }

    @Test("a stop ends the wait")
    func stops() async throws {
        let scene = try LUNScene()
        let domain = try scene.startMachine()
        scene.facts.withLock { $0.failures = [VolumeError(.interrupted, "")] }
        scene.apply(.stopMachine(domain.ownership.machine, force: true))

        #expect(await mayStart(domain, in: scene) == false)
        #expect(scene.uses.count == 1)
    }

    @Test("former writers are barred only after the master has confirmed the placement")
    func awaitsMaster() async throws {
        let scene = try LUNScene()
        let domain = try scene.startMachine()
        scene.facts.withLock { $0.lostReads = 2 }

        #expect(await mayStart(domain, in: scene))

        let left = scene.facts.withLock { $0.lostReads }
        #expect(left == 0)
        #expect(scene.uses == [VolumeUse.start])
    }

    @Test("a server bars nobody for a placement that the master does not have")
    func lagsBehind() async throws {
        let scene = try LUNScene()
        let withoutMachine = scene.state
        let domain = try scene.startMachine()
        scene.facts.withLock { facts in
            facts.staleState = facts.state
            facts.state = withoutMachine
        }

        #expect(await mayStart(domain, in: scene) == false)
        #expect(scene.uses.isEmpty)
    }
}
