import AgentCore

import PoolModel
import Testing
import WireFormat

@testable import PeerNetworking

@Suite("Reconnecting") struct ReconnectionTests {
    @Test("an agent reconnects after a restart of the peer")
    func restarted() async throws {
        let pool = try LaboratoryPool()
        let port = try HeldPort()
        let first = try await TestAgent.start(1, of: pool)
        let former = try await TestAgent.start(2, of: pool, port: port.number)
        for (agent, other) in [(first, former), (former, first)] { try agent.knows([other]) }
        try await first.connects(to: former)
        try await former.connects(to: first)
        await former.network.close()
        try await eventually("not unreachable") { first.events.count(.unreachable(ServerID(2))) == 2 }

        let second = try await TestAgent.start(2, of: pool, port: port.number)
        try second.knows([first])

        try await eventually("not connected: \(first.log.text)") { first.events.count(.connected(ServerID(2))) == 4 }
        try await second.connects(to: first)
        try await first.reaches(second)
        try await second.reaches(first)
        for agent in [first, second] { await agent.network.close() }
        withExtendedLifetime(port) {}
    }

    @Test("the pause before the next attempt ends when the peer connects to this agent (hazard L9)")
    func pauseEnds() async throws {
        let pool = try LaboratoryPool()
        let port = try HeldPort()
        var limits = PeerLimits.patient
        limits.shortestPause = .seconds(3_600)
        limits.longestPause = .seconds(3_600)
        let first = try await TestAgent.start(1, of: pool, limits: limits)
        first.network.setPeers([try peer(2, at: "127.0.0.1:\(port.number)")])
        try await eventually("no attempt failed") { first.log.lines.count == 2 }

        let second = try await TestAgent.start(2, of: pool, port: port.number)
        try second.knows([first])

        try await first.connects(to: second)
        try await second.connects(to: first)
        for agent in [first, second] { await agent.network.close() }
        withExtendedLifetime(port) {}
    }

    @Test("an agent keeps trying to reach a dead peer, and logs this once for each channel")
    func goesOnTrying() async throws {
        let pool = try LaboratoryPool()
        let port = try HeldPort()
        var limits = PeerLimits.patient
        limits.shortestPause = .milliseconds(1)
        limits.longestPause = .milliseconds(4)
        let first = try await TestAgent.start(1, of: pool, limits: limits)
        first.network.setPeers([try peer(2, at: "127.0.0.1:\(port.number)")])
        try await eventually("no attempts") { await first.network.lastNumber > 40 }
        #expect(first.log.lines.count == 2, "\(first.log.text)")
        #expect(await first.connectionCount <= 2)

        // The second agent does not know the address of server 1, so only server 1 can connect.
        let second = try await TestAgent.start(2, of: pool, port: port.number)
        second.network.setPeers([try unreachablePeer(1)])

        try await first.connects(to: second)
        try await first.reaches(second)
        for agent in [first, second] { await agent.network.close() }
        withExtendedLifetime(port) {}
    }

    @Test("a peer that never answers in the TLS handshake delays no messages to others (hazard L5)")
    func silentPeer() async throws {
        let pool = try LaboratoryPool()
        // The system accepts connections for a listening socket, but nobody reads from them.
        let silent = try HeldPort()
        try silent.listen()
        let first = try await TestAgent.start(1, of: pool)
        let second = try await TestAgent.start(2, of: pool)
        try second.knows([first])
        first.network.setPeers([try peer(3, at: "127.0.0.1:\(silent.number)"), try second.description()])
        try await eventually("no attempt hangs") { await first.connectionCount >= 4 }

        for number in 1...100 as ClosedRange<UInt64> { first.network.send(urgent(number), to: ServerID(3)) }
        try await first.connects(to: second)
        try await first.reaches(second)

        #expect(first.events.count(.connected(ServerID(3))) == 0)
        for agent in [first, second] { await agent.network.close() }
        withExtendedLifetime(silent) {}
    }

    @Test("a peer on a dead host, which answers no SYN, delays no messages to others (hazard L5)")
    func deadHost() async throws {
        let pool = try LaboratoryPool()
        let dead = try HeldPort()
        try dead.swallow()
        let first = try await TestAgent.start(1, of: pool)
        let second = try await TestAgent.start(2, of: pool)
        try second.knows([first])
        // The second peer is added when the agent is connecting to the dead one on both channels, and has many messages for it.
        first.network.setPeers([try peer(3, at: "127.0.0.1:\(dead.number)")])
        try await eventually("no attempt") { await first.network.isConnecting(to: ServerID(3)) }
        for number in 1...1_000 as ClosedRange<UInt64> { first.network.send(urgent(number), to: ServerID(3)) }

        first.network.setPeers([try peer(3, at: "127.0.0.1:\(dead.number)"), try second.description()])

        try await first.connects(to: second)
        try await first.reaches(second)
        // The time limit for connecting is one minute here, so the attempts were not over in the meantime.
        #expect(await first.network.isConnecting(to: ServerID(3)))
        // The second peer may have refused the first one for a moment.
        #expect(!first.log.text.contains("did not answer"), "\(first.log.text)")
        for agent in [first, second] { await agent.network.close() }
        withExtendedLifetime(dead) {}
    }

    @Test("attempts to reach a host that answers no SYN have a time limit, and are repeated until it is back (hazard L5)")
    func deadHostComesBack() async throws {
        let pool = try LaboratoryPool()
        var dead: HeldPort? = try HeldPort()
        try dead?.swallow()
        let port = try #require(dead?.number)
        var limits = PeerLimits.patient
        limits.connecting = .milliseconds(100)
        limits.shortestPause = .milliseconds(1)
        limits.longestPause = .milliseconds(4)
        let first = try await TestAgent.start(1, of: pool, limits: limits)
        first.network.setPeers([try peer(2, at: "127.0.0.1:\(port)")])

        try await eventually("no attempts: \(first.log.text)") { await first.network.lastNumber > 40 }
        #expect(first.log.lines.count == 2 && first.log.text.contains("The server did not answer in time"), "\(first.log.text)")
        #expect(await first.connectionCount <= 2)
        dead = nil
        // The second agent does not know the address of server 1, so only server 1 can connect.
        let second = try await TestAgent.start(2, of: pool, port: port, limits: limits)
        second.network.setPeers([try unreachablePeer(1)])

        try await first.connects(to: second)
        try await first.reaches(second)
        for agent in [first, second] { await agent.network.close() }
    }

    @Test("an invalid address is logged, and the next list of peers replaces it")
    func addressCorrected() async throws {
        let pool = try LaboratoryPool()
        let second = try await TestAgent.start(2, of: pool)
        second.network.setPeers([try unreachablePeer(1)])
        let first = try await TestAgent.start(1, of: pool)
        first.network.setPeers([try unreachablePeer(2)])
        try await eventually("nothing logged") { first.log.text.contains("Its address \"nowhere\" does not have the form HOST:PORT") }

        try first.knows([second])

        try await first.connects(to: second)
        for agent in [first, second] { await agent.network.close() }
    }

    @Test("a peer keeps its connections if a new list has the same address")
    func listedAgain() async throws {
        try await withAgents(1...2, of: LaboratoryPool()) { agents in
            for _ in 1...20 { try agents[0].knows(agents) }

            try await agents[0].reaches(agents[1])
            #expect(agents[0].events.events == [.connected(ServerID(2)), .connected(ServerID(2))])
        }
    }

    @Test("a peer that is removed and added many times in one turn has one connection for each channel")
    func comeAndGo() async throws {
        let pool = try LaboratoryPool()
        let first = try await TestAgent.start(1, of: pool)
        let second = try await TestAgent.start(2, of: pool)
        second.network.setPeers([try unreachablePeer(1)])

        await first.network.removeAndAdd(try second.description(), times: 20)

        try await eventually("not connected") { first.events.count(.connected(ServerID(2))) == 2 }
        try await eventually("there are too many connections") { await first.connectionCount == 2 }
        try await eventually("there are too many connections") { await second.acceptedConnections == 2 }
        try await first.reaches(second)
        for agent in [first, second] { await agent.network.close() }
    }

    @Test("an agent ignores itself in the list of peers")
    func itself() async throws {
        let pool = try LaboratoryPool()
        try await withAgents(1...2, of: pool) { agents in
            agents[0].network.setPeers(try agents.map { try $0.description() })

            try await agents[0].reaches(agents[1])
            #expect(agents[0].events.count(.connected(ServerID(1))) == 0)
            #expect(agents[0].log.endings == [])
        }
    }
}

extension PeerNetwork {
    /// Runs in one turn of the event loop. From another thread, a connection could be opened between two of the changes.
    fileprivate func removeAndAdd(_ peer: PeerDescription, times: Int) {
        for _ in 1...times {
            setPeersNow([])
            setPeersNow([peer])
        }
    }

    /// Whether the agent is connecting to the peer on both channels.
    fileprivate func isConnecting(to server: ServerID) -> Bool {
        let links = outgoing.filter { $0.key.server == server }.values
        return links.count == 2 && links.allSatisfy { if case .connecting = $0.state { true } else { false } }
    }
}
