import PoolModel
import PoolStateMachine
import Testing

@Suite("A snapshot expires only if the master has seen its life pass")
struct SnapshotLifeTests {
    @Test("long lives outlast a jump of the clocks, and do not hold up the short ones")
    func outlastsJump() throws {
        var pool: StorageScene = try StorageScene()
        let outcome: CommandOutcome = pool.scene.apply(
            .createMachine(try StorageScene.machine("web", new: [try StorageScene.volume("one")])))
        guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }
        func finishJobs() {
            while let task = pool.scene.state.storageJobs.keys.min(), pool.scene.report(task, .done(StorageFindings())) == .done(.none) {}
        }
        func take(_ name: String, seconds: Int) throws -> SnapshotID {
            var definition: SnapshotDefinition = SnapshotDefinition(name: try #require(SnapshotName(name)))
            definition.lifetimeSeconds = .init(seconds)
            finishJobs()
            let begun: CommandOutcome = pool.scene.apply(.machine(.numbered(id), .snapshot(.create(definition))))
            finishJobs()
            return SnapshotID(try pool.scene.task(begun).number)
        }
        for number in 0..<5 { _ = try take("long\(number)", seconds: 86_400) }
        let before: PoolTime = pool.scene.state.poolTime
        pool.scene.clock += 400 * 86_400_000
        let short: SnapshotID = try take("short", seconds: 60)
        let state: PoolState = pool.scene.state
        let now: PoolTime = state.poolTime + .seconds(120)

        #expect(state.dueSnapshotSteps(at: now) { $0 > .seconds(120) ? before + .seconds(120) : now }.map(\.snapshot) == [short])
        #expect(state.dueSnapshotSteps(at: now) { _ in nil }.isEmpty)
        #expect(state.dueSnapshotSteps(at: now) { _ in now }.count == 4)
    }
}
