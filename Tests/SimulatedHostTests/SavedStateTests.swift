import AgentCore
import Foundation
import PoolModel
import Testing

@testable import SimulatedHost

@Suite("Images of a simulated host") struct SavedStateTests {
    private static let savedState = SavedStateLocation(root: "/OVS", pool: Scene.pool, stem: "machine-7-7", epoch: PlacementEpoch(1))
    private static let path = "/OVS/suspended/\(Scene.pool)/machine-7-7-1.state"

    private func specification(_ epoch: UInt64, savedState: SavedStateLocation? = SavedStateTests.savedState) throws -> DomainSpecification
    {
        let plain = try Scene.specification(7, epoch: epoch)
        return DomainSpecification(
            ownership: plain.ownership, name: plain.name, uuid: plain.uuid, configuration: "", requirements: plain.requirements,
            savedState: savedState)
    }

    @Test("a guest is paused while its saved state is written, and a new domain uses the saved state up when it runs")
    func comesAndGoes() throws {
        var scene = Scene()
        let domain = try scene.runningDomain(7)

        let suspend = scene.begin(.suspend(domain: domain, to: Self.savedState))
        let during = scene.state(of: domain)
        let before = scene.model.savedStates
        let told = scene.elapse(500)
        let written = scene.model.savedStates
        let again = scene.perform(.suspend(domain: domain, to: Self.savedState))
        _ = scene.perform(.destroy(domain: domain))
        let built = scene.perform(.createPaused(try specification(2)))
        let kept = scene.model.savedStates
        let run = scene.perform(.unpause(domain: 2))
        let second = scene.perform(.createPaused(try specification(3)))

        #expect(during == .suspended && before.isEmpty && written == [Self.path] && again == .done)
        #expect(
            told.contains(.completed(suspend, .done))
                && told.events.map { $0.split(separator: " ")[2] } == ["paused", "savedStateWritten(path:"])
        #expect(built == .done && kept == [Self.path] && run == .done && scene.model.savedStates.isEmpty)
        guard case .failed(let cause) = second else { return #expect(Bool(false), "\(String(describing: second))") }
        #expect(cause.contains("is already in use") || cause.contains("is missing"))
    }

    @Test("only one of two domains built from the same saved state can run")
    func isUsedOnce() throws {
        var scene = Scene()
        scene.model.setSavedState(Self.path, isThere: true)
        _ = scene.perform(.createPaused(try specification(2)))
        scene.model.setSavedState(Self.path, isThere: false)

        let outcome = scene.perform(.unpause(domain: 1))

        #expect(outcome == .failed(cause: SimulatedRefusal.noSuchSavedState(Self.path).message))
        #expect(scene.state(of: 1) == .paused)
    }

    @Test("resuming a suspended guest deletes its saved state, and a guest with an incomplete saved state is resumed")
    func goesOn() throws {
        var scene = Scene()
        let domain = try scene.runningDomain(7)
        _ = scene.perform(.suspend(domain: domain, to: Self.savedState))
        let goneOn = scene.perform(.unsuspend(domain: domain))
        let (state, savedStates) = (scene.state(of: domain), scene.model.savedStates)

        _ = scene.begin(.suspend(domain: domain, to: Self.savedState))
        let halved = scene.perform(.suspend(domain: domain, to: Self.savedState))

        #expect(goneOn == .done && state == .running && savedStates.isEmpty)
        #expect(halved == .failed(cause: SimulatedRefusal.suspendCutShort(domain).message))
        #expect(scene.state(of: domain) == .running)
        _ = scene.elapse(1_000)
        #expect(scene.model.savedStates.isEmpty)
    }

    @Test("building a domain for a later placement deletes the machine's outdated images")
    func forgets() throws {
        var scene = Scene()
        let other = "/OVS/suspended/\(Scene.pool)/machine-7-77-1.state"
        for path in [Self.path, other, "/save/\(Scene.pool)/machine-7-7-2.state", "/save/\(Scene.pool)/machine-7-7-9.state"] {
            scene.model.setSavedState(path, isThere: true)
        }

        _ = scene.perform(.createPaused(try specification(5)))

        #expect(scene.model.savedStates == [Self.path, other, "/save/\(Scene.pool)/machine-7-7-9.state"])
    }

    @Test("a saved state survives a power failure, and deleting a missing saved state succeeds")
    func isRemoved() throws {
        var scene = Scene()
        let domain = try scene.runningDomain(7)
        _ = scene.perform(.suspend(domain: domain, to: Self.savedState))
        _ = scene.model.powerCut(newBoot: UniqueIdentifier(high: 1, low: 1), now: scene.now)
        let kept = scene.model.savedStates

        let results = [scene.perform(.removeSavedState(Self.savedState)), scene.perform(.removeSavedState(Self.savedState))]

        #expect(kept == [Self.path] && results == [.done, .done] && scene.model.savedStates.isEmpty)
    }

    @Test("served hosts with shared storage see each other's saved states, but not those on local disks")
    func sharesFiles() async throws {
        try await withServedHost { (host, client) async throws in
            let own = SavedStateLocation(root: nil, pool: Scene.pool, stem: "machine-7-7", epoch: PlacementEpoch(1))
            for savedState in [Self.savedState, own] {
                #expect(await client.perform(.createPaused(try specification(1, savedState: nil))) == .done)
                let domain = try #require(try await client.listDomains().first).domain
                #expect(await client.perform(.unpause(domain: domain)) == .done)
                #expect(await client.perform(.suspend(domain: domain, to: savedState)) == .done)
                #expect(await client.perform(.destroy(domain: domain)) == .done)
                let place =
                    savedState.root == nil ? savedState.path(own: host.folder.savedStates) : host.folder.path + "/shared" + Self.path
                #expect(FileManager.default.fileExists(atPath: place))

                #expect(await client.perform(.createPaused(try specification(2, savedState: savedState))) == .done)
                #expect(await client.perform(.unpause(domain: domain + 1)) == .done)

                #expect(!FileManager.default.fileExists(atPath: place))
                #expect(await client.perform(.destroy(domain: domain + 1)) == .done)
                guard case .failed(let cause) = await client.perform(.createPaused(try specification(3, savedState: savedState))) else {
                    throw Missing()
                }
                #expect(cause.contains("is missing"))
            }
        }
    }
}
