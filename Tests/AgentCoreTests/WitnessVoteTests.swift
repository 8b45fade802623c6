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

    @Test("a witness that was replaced during its absence gets its vote back")
    func regainsVote() throws {
        let scene = try LeaseScene(servers: 7, hasWitness: true)
        let witness = scene.servers[6]
        func votes(_ scene: LeaseScene) -> Bool? {
            guard let configuration = scene.leader?.agent?.raft.committedConfiguration, !configuration.isJoint else { return nil }
            return configuration.voters.contains(witness.id)
        }
        try scene.submit(.changeSettings(PoolSettingsChange(voterReplacement: .seconds(20))))
        try scene.elapse { votes($0) == true }

        witness.hasNetwork = false
        try scene.elapse(atMost: .seconds(30)) { votes($0) == false }
        witness.hasNetwork = true
        try scene.elapse { votes($0) == true }

        #expect(try scene.master().agent?.raft.configuration.voters.count == 5)
    }
}
