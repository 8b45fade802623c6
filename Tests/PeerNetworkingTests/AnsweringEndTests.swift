import AgentCore
import PeerNetworking
import PoolModel
import Testing
import WireFormat

/// The reaction of an agent to the answers of its peers.
@Suite("Answers of peers") struct AnsweringEndTests {
    @Test("another server at the address of a peer gets no frames")
    func anotherServer() async throws {
        let pool = try LaboratoryPool()
        let third = try await StandIn.start(pool.context(pool.server(3))) { _, _ in }
        let agent = try await TestAgent.start(1, of: pool)

        agent.network.setPeers([try third.description(as: 2), try unreachablePeer(3)])

        try await eventually("nothing logged") {
            agent.log.text.contains("no connection to server server2. The wrong server (server3) answered")
        }
        #expect(third.ends.allSatisfy { $0.frames == [] })
        #expect(agent.events.events == [])
        await agent.network.close()
        await third.close()
    }

    /// Answers that are not the HELLO of server 2 on the requested channel.
    enum WrongAnswer: CaseIterable {
        case anotherServer, anotherPool, anotherChannel, message, goodbye

        func frame(to hello: PeerHello) -> PeerFrame {
            switch self {
            case .anotherServer: .hello(PeerHello(pool: hello.pool, server: ServerID(3), channel: hello.channel))
            case .anotherPool: .hello(PeerHello(pool: LaboratoryPool.second, server: ServerID(2), channel: hello.channel))
            case .anotherChannel:
                .hello(PeerHello(pool: hello.pool, server: ServerID(2), channel: hello.channel == .urgent ? .bulk : .urgent))
            case .message: .message(urgent(1))
            case .goodbye: .goodbye
            }
        }
    }

    @Test("an answer that contradicts the certificate ends the attempt", arguments: WrongAnswer.allCases)
    func wrongAnswer(_ wrong: WrongAnswer) async throws {
        let pool = try LaboratoryPool()
        let second = try await StandIn.start(pool.context(pool.server(2))) { end, frame in
            guard case .hello(let hello) = frame else { return }
            try? end.send(wrong.frame(to: hello))
        }
        let agent = try await TestAgent.start(1, of: pool)

        agent.network.setPeers([try second.description(as: 2)])

        // Four attempts on two channels show that the agent keeps trying. It logs a permanent cause once for each channel.
        try await eventually("no further attempts") { second.ends.count >= 4 && second.ends.prefix(2).allSatisfy(\.isClosed) }
        #expect(agent.events.events == [])
        #expect(agent.log.lines.count <= 2 && agent.log.text.contains("gave a false identity"))
        await agent.network.close()
        await second.close()
    }

    @Test("a peer that never answers is disconnected after the time limit, and tried again")
    func silentAnswer() async throws {
        let pool = try LaboratoryPool()
        let second = try await StandIn.start(pool.context(pool.server(2))) { _, _ in }
        var limits = PeerLimits.patient
        limits.introduction = .milliseconds(200)
        let agent = try await TestAgent.start(1, of: pool, limits: limits)

        agent.network.setPeers([try second.description(as: 2)])

        try await eventually("no further attempts: \(agent.log.text)") {
            second.ends.count >= 4 && agent.log.text.contains("The other side did not complete the handshake in time")
        }
        #expect(agent.events.events == [])
        await agent.network.close()
        await second.close()
    }

    @Test("a message from the accepting end is refused: agents send messages only on connections that they opened")
    func answersMore() async throws {
        let pool = try LaboratoryPool()
        let second = try await StandIn.start(pool.context(pool.server(2))) { end, frame in
            guard case .hello(let hello) = frame else { return }
            try? end.send(.hello(PeerHello(pool: hello.pool, server: ServerID(2), channel: hello.channel)))
            try? end.send(.message(urgent(1)))
        }
        let agent = try await TestAgent.start(1, of: pool)

        agent.network.setPeers([try second.description(as: 2)])

        try await eventually("not refused") { agent.events.count(.unreachable(ServerID(2))) >= 2 }
        #expect(agent.events.messages(from: ServerID(2)) == [])
        await agent.network.close()
        await second.close()
    }
}
