import PoolModel
import RaftCore
import Testing

@testable import AgentCore

@Suite("A witness exists to vote")
struct WitnessVoteTests {
    @Test("a witness takes the vote of a server, and the pool keeps five voters")
    func getsVote() throws {
        let scene = try LeaseScene(servers: 7, hasWitness: true)
        let witness = scene.servers[6].id

        try scene.elapse { scene in
            guard let configuration = scene.leader?.agent?.raft.configuration else { return false }
            return configuration.voters.contains(witness) && !configuration.isJoint
        }

        #expect(try scene.master().agent?.raft.configuration.voters.count == 5)
    }
}
