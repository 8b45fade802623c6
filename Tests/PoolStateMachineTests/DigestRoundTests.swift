import PoolModel
import PoolStateMachine
import Testing

@Suite("The digests that agents compare (hazard B20)")
struct DigestRoundTests {
    @Test("each machine of a large pool is in one of the rounds, and each round of a small pool has all", arguments: [(10, 3), (501, 1)])
    func coversEachMachine(count: Int, expected: Int) throws {
        var scene = try PoolScene(servers: 1)
        for number in 1...count { scene.apply(.createMachine(try PoolScene.definition("m\(number)"))) }
        try #require(scene.state.machines.count == count)

        for position in 0..<3 {
            var parts = scene.state.parts
            parts.machines[position].isLocked = true
            let wrong = try PoolState(restoring: parts)

            let differences = (UInt64(7)...9).count {
                ComparedState(wrong, round: $0).digestInProcess != ComparedState(scene.state, round: $0).digestInProcess
            }
            #expect(differences == expected)
        }
    }
}
