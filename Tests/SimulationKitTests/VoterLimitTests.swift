import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@testable import SimulationKit

@Suite("The number of voters") struct VoterLimitTests {
    private static func settled(servers: Int) -> PoolSimulation {
        var settings = SimulationSettings(seed: 1, servers: servers, seconds: 1, faults: .none)
        settings.workload.requestMilliseconds = 0
        return PoolSimulation(settings)
    }

    private static func has(_ scene: PoolSimulation, voters: Int, learners: Int) -> Bool {
        guard scene.unsettled == nil, let configuration = scene.master?.core?.raft.committedConfiguration else { return false }
        return !configuration.isJoint && configuration.voters.count == voters && configuration.learners.count == learners
    }

    @Test(
        "one or two servers all vote; of more, the largest odd number up to the limit (5 by default)",
        arguments: [(1, 1), (2, 2), (3, 3), (4, 3), (5, 5), (6, 5), (7, 5)])
    func votersOfServers(servers: Int, voters: Int) {
        let scene = Self.settled(servers: servers)

        scene.expect { Self.has($0, voters: voters, learners: servers - voters) }
    }

    @Test("of seven servers the limit decides how many vote; the master always votes, the others are learners")
    func followsLimit() throws {
        let scene = Self.settled(servers: 7)
        scene.expect { Self.has($0, voters: 5, learners: 2) }

        for limit in [3, 7, 1, 5] {
            let master = try scene.theMaster().id
            scene.submit(.changeSettings(PoolSettingsChange(voterLimit: limit)), to: try scene.theMaster())

            scene.expect { Self.has($0, voters: limit, learners: 7 - limit) }
            #expect(try scene.theMaster().id == master)
        }
    }

    @Test("a lower limit first demotes voters that are down, so the remaining voters keep a majority")
    func keepsTheLiving() throws {
        let scene = Self.settled(servers: 5)
        scene.expect { Self.has($0, voters: 5, learners: 0) }
        let master = try scene.theMaster()
        // The servers with the lowest numbers, which would remain voters if only numbers counted.
        let down = scene.serversInOrder.filter { $0.id != master.id }.prefix(2)
        for server in down { scene.cutPower(server) }
        scene.expect { scene in down.allSatisfy { scene.state.servers[$0.id]?.isReachable == false } }

        scene.submit(.changeSettings(PoolSettingsChange(voterLimit: 3)), to: master)

        scene.expect { $0.checks.configuration.voters.count == 3 && !$0.checks.configuration.isJoint }
        let voters = scene.checks.configuration.voters
        #expect(voters.contains(master.id) && down.allSatisfy { !voters.contains($0.id) }, "\(voters)")
        let write = scene.submit(.createMachine(scene.definition("vm0")), to: try scene.theMaster())
        scene.expect { $0.isDone(write) }
        for server in down { scene.restart(server.id) }
        scene.expect { Self.has($0, voters: 3, learners: 2) }
    }

    @Test("the number of voters follows the limit after the pool has recovered from random faults")
    func holdsAmidFaults() throws {
        for seed in chosenSeeds(1...8) {
            let scene = PoolSimulation(SimulationSettings(seed: seed, servers: 7, seconds: 6))

            let report = scene.run()

            let limit = scene.state.settings.voterLimit
            let isReached = scene.advance(until: { Self.votersFollow($0) }, milliseconds: 20_000)
            #expect(report.violations == [], "seed \(seed)")
            #expect(isReached, "seed \(seed): \(scene.checks.configuration) with a limit of \(limit)")
        }
    }

    private static func votersFollow(_ scene: PoolSimulation) -> Bool {
        let active = scene.state.activeServers.count
        let chosen = scene.state.settings.voters
        guard chosen.isEmpty else { return scene.checks.configuration.voters == chosen.sorted() }
        let limit = min(scene.state.settings.voterLimit, active)
        let wanted = limit <= 2 ? limit : (limit - 1) / 2 * 2 + 1
        return !scene.checks.configuration.isJoint && scene.checks.configuration.voters.count == wanted
    }

    @Test("a lost voter is replaced after the time in the pool's settings, not earlier")
    func replacesAfterSetTime() throws {
        let scene = Self.settled(servers: 4)
        scene.expect { Self.has($0, voters: 3, learners: 1) }
        let learner = try #require(scene.checks.configuration.learners.first)
        let change = scene.submit(.changeSettings(PoolSettingsChange(voterReplacement: .seconds(20))), to: try scene.theMaster())
        scene.expect { $0.isDone(change) }
        let voters = scene.checks.configuration.voters
        let lost = try #require(scene.serversInOrder.first { voters.contains($0.id) && $0.id != scene.master?.id })

        scene.cutPower(lost)
        scene.advance(milliseconds: 19_000)
        let before = scene.checks.configuration.voters
        scene.advance(milliseconds: 3_000)
        let after = scene.checks.configuration.voters

        #expect(before.contains(lost.id) && !before.contains(learner))
        #expect(!after.contains(lost.id) && after.contains(learner) && after.count == 3)
        let events = scene.state.events.events.filter { $0.kind == PoolEventKind.serverVote.rawValue }.suffix(2)
        let loss = try #require(scene.state.events.events.last { $0.kind == PoolEventKind.serverLost.rawValue })
        #expect(Set(events.map(\.object)) == Set([lost.id, learner].compactMap { scene.state.servers[$0]?.name.text }))
        #expect(events.allSatisfy { $0.time > loss.time + .seconds(15) })
        scene.restart(lost.id)
        scene.expect { Self.has($0, voters: 3, learners: 1) }
    }
}
