import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("The encryption of private networks") struct TunnelTests {
    @Test("it begins with format 2, whose new networks leave room for it", arguments: [1, 2])
    func beginsWithFormat(format: Int) throws {
        var pool = try TwoGroups(format: format)
        let name = try #require(NetworkName("inner"))

        pool.scene.apply(.network(.create(name, .private, NetworkChange())))

        let state = pool.scene.state
        let expected: Int = format == 2 ? 1_390 : 1_450
        #expect(state.encryptsTunnels == (format == 2))
        #expect(state.networks["inner"]?.mtu == expected)
    }

    @Test("facts with a key need format 2")
    func keyNeedsFormat() throws {
        let pool = try TwoGroups(format: 1)
        let server = try #require(pool.scene.state.activeServers.first)
        var facts = try #require(server.facts)
        facts.tunnelKey = [UInt8](1...32)

        let command = PoolCommand.serverFacts(server: server.id, session: server.session, facts)

        #expect(command.minimumFormat == 2)
    }
}
