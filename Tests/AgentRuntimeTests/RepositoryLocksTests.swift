import AgentPorts
import PoolModel
import PoolStateMachine
import Synchronization
import Testing

@testable import AgentRuntime

@Suite("A server's locks of repositories")
struct RepositoryLocksTests {
    private let location = LUNScene.place.location

    private func agent(in scene: LUNScene) async -> RepositoryLocks {
        let locks = RepositoryLocks(server: LUNScene.server)
        await locks.connect(to: scene)
        return locks
    }

    @Test("a new agent finds the lock of the former one, and releases it")
    func findsFormerLock() async throws {
        let scene = try LUNScene()
        try await agent(in: scene).acquire(location)
        let locks = await agent(in: scene)
        #expect(await locks.held() == [location])

        await locks.release(location)

        #expect(scene.lock == nil)
        #expect(await locks.held() == [])
    }

    @Test("a lock whose release is on the way counts only after a new request has an answer", arguments: [1, 2])
    func outlivesLateRelease(lostWrites: Int) async throws {
        let scene = try LUNScene()
        let locks = await agent(in: scene)
        try await locks.acquire(location)
        let repository = try #require(scene.state.repositories.values.first)
        let former = try #require(repository.lock)
        scene.facts.withLock { $0.lostWrites = lostWrites }
        await locks.release(location)
        #expect(await locks.held() == [location])

        try await locks.acquire(location)
        scene.apply(.repository(.numbered(repository.id), .unlock(former.server, takenAt: former.takenAt)), by: .server(former.server))

        #expect(scene.lock?.server == LUNScene.server)
    }

    @Test("the lock of another server is neither listed nor released")
    func leavesOtherLock() async throws {
        let scene = try LUNScene()
        try await agent(in: scene).acquire(location)
        let other = RepositoryLocks(server: ServerID(2))
        await other.connect(to: scene)

        await other.release(location)

        #expect(await other.held() == [])
        #expect(scene.lock?.server == LUNScene.server)
    }
}
