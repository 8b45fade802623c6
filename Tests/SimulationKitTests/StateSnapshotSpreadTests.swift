import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@testable import SimulationKit

@Suite("The snapshots of a pool")
struct StateSnapshotSpreadTests {
    @Test("the voters take their snapshots at different log indexes, so that not all disks are busy at once")
    func areSpread() throws {
        let scene = PoolSimulation.scene(servers: 3)
        try scene.create("vm0")
        let id = try scene.machine("vm0").id
        var taken: [ServerID: Set<LogIndex>] = [:]

        for number in 1...300 {
            let key = try #require(TagKey("k/\(number)"))
            scene.submit(.putTag(id, key: key, value: "v\(number)"), to: try scene.theMaster())
            scene.expect { $0.state.machines[id]?.tags.count == number }
            for server in scene.serversInOrder {
                if let stateSnapshot = server.disk.stateSnapshot { taken[server.id, default: []].insert(stateSnapshot.index) }
            }
        }

        #expect(taken.count == 3 && taken.values.allSatisfy { $0.count >= 2 })
        #expect(Set(taken.values.joined()).count == taken.values.reduce(0) { $0 + $1.count }, "\(taken)")
    }
}
