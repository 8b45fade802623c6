import AgentPorts
import PoolModel
import PoolStateMachine
import Synchronization
import Testing

@testable import AgentRuntime

/// Its cipher text is a tag of zeros, and the plain text backwards.
private struct MirrorKey: SecretPort {
    var canSeal: Bool { true }

    func seal(_ plain: [UInt8], as kind: SecretKind) -> SealedSecret? {
        SealedSecret(kind: kind, body: [UInt8](repeating: 0, count: SealedSecret.tagBytes) + plain.reversed())
    }

    func open(_ secret: SealedSecret) -> [UInt8]? { Array(secret.body.dropFirst(SealedSecret.tagBytes).reversed()) }
    func envelope(for request: [UInt8]) -> [UInt8]? { nil }
}

@Suite("The first connection to new storage")
struct FirstConnectionTests {
    @Test("the storage gets the plain secret, and never the cipher text", arguments: [true, false])
    func opensSecret(hasKey: Bool) async throws {
        let scene = try LUNScene()
        if hasKey { scene.facts.withLock { $0.secrets = MirrorKey() } }
        let place = RepositoryPlace(kind: .san, location: "36b", identity: UniqueIdentifier(high: 7, low: 7))
        let source = try #require(StorageSource(address: "san:36b", portals: ["array"], user: "ovm", secret: "twelve-signs"))
        var definition = RepositoryDefinition(name: try #require(RepositoryName("second")), place: place)
        definition.source = MirrorKey().sealed(source)
        guard case .done(.task(let job)) = scene.apply(.addRepository(definition)) else { throw FakePast.Unexpected() }
        let disks = DiskGuard(server: LUNScene.server, pool: scene, volumes: scene)
        let call = OutsideCall.store(StorageAttempt(job: job, number: 1), .prepare(place), cancellation: AsyncStream { $0.finish() })

        let isRefused = await disks.refusal(of: call) != nil

        let sources = scene.facts.withLock { $0.connections.map(\.source) }
        #expect(definition.source != source)
        #expect(isRefused != hasKey)
        #expect(sources == (hasKey ? [source] : []))
    }
}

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
