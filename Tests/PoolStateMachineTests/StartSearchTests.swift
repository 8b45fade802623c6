import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("The search for a server for each waiting machine")
struct StartSearchTests {
    @Test("a former result counts only until the next entry")
    func followsState() throws {
        var scene = try PoolScene(servers: 2)
        let id = try scene.runMachine(on: PoolScene.two)
        scene.open(PoolScene.two, boot: 2, facts: PoolScene.facts(total: 2_100))
        let first: StartSearch = StartSearch(scene.state)
        let again: StartSearch = StartSearch(scene.state, after: first)

        scene.open(PoolScene.two, boot: 2)

        #expect(first.impossible == [id] && again.impossible == [id])
        #expect(StartSearch(scene.state, after: again).impossible.isEmpty)
    }
}
