import AgentCore
import AgentPorts
import OpenSSLTransport
import PeerNetworking
import PoolModel
import Testing
import WireFormat

/// Access to the network: only members of this pool are accepted, with their own key and number.
@Suite("Membership") struct MembershipTests {
    @Test("a server that is not a member is refused, even with a valid certificate")
    func notAMember() async throws {
        let pool = try LaboratoryPool()
        try await withAgents(1...2, of: pool) { agents in
            let removed = try await TestAgent.start(3, of: pool)

            try removed.knows([agents[0]])

            try await eventually("nothing was refused") { !agents[0].log.endings.isEmpty }
            #expect(agents[0].log.endings.allSatisfy { $0.contains("ID 3, but its TLS key is unknown here") })
            #expect(removed.events.events.allSatisfy { $0 == .unreachable(ServerID(1)) })
            await removed.network.close()
            try await agents[1].reaches(agents[0])
        }
    }

    @Test("an agent that has just started warns of no member, and accepts it as soon as it knows its peers")
    func earlyMember() async throws {
        let pool: LaboratoryPool = try LaboratoryPool()
        let starting: TestAgent = try await TestAgent.start(1, of: pool, hasReadLog: false)
        let member: TestAgent = try await TestAgent.start(2, of: pool)
        try member.knows([starting])
        try await eventually("no attempt failed") { member.log.text.contains("There is no connection to server") }

        try starting.knows([member])

        try await member.connects(to: starting)
        try await member.reaches(starting)
        #expect(starting.log.endings.isEmpty, "\(starting.log.text)")
        await starting.network.close()
        await member.network.close()
    }

    @Test("a server with another key than the member gets no messages, consoles or transfers")
    func forgedAnswer() async throws {
        let pool = try LaboratoryPool()
        let agent = try await TestAgent.start(1, of: pool)
        let forger = try await StandIn.start(pool.context(pool.server(2, key: PrivateKey.generate()))) { _, _ in }
        agent.network.setPeers([try forger.description(as: 2)])
        let request = ConsoleRequest(
            .text, of: VirtualMachineID(7), name: try #require(VirtualMachineName("web01")), epoch: PlacementEpoch(3),
            principal: "operator admin")

        await #expect(throws: ConsoleFailure.self) { _ = try await agent.network.open(request, on: ServerID(2)) }
        await #expect(throws: TransferFailure.self) {
            _ = try await agent.network.openTransfer(
                DomainTransfer(
                    machine: VirtualMachineID(7), name: request.name, epoch: PlacementEpoch(3), peer: ServerID(2), isLive: false,
                    bandwidth: nil, memory: Mebibytes(16)))
        }
        try await eventually("no attempt failed") { agent.log.text.contains("ID 2, but its TLS key is unknown here") }

        #expect(forger.ends.count >= 3 && forger.ends.allSatisfy { $0.frames == [] })
        #expect(agent.events.count(.connected(ServerID(2))) == 0)
        await agent.network.close()
        await forger.close()
    }

    @Test("a member whose key changes is disconnected, and accepted again with the right key")
    func anotherKey() async throws {
        let pool = try LaboratoryPool()
        try await withAgents(1...2, of: pool) { agents in
            let address = try agents[1].description().address
            let digest = SHA256Digest(bytes: Array(repeating: 7, count: 32))
            let other = try #require(digest)
            let name = try #require(ServerName("server2"))

            agents[0].network.setPeers([PeerDescription(server: ServerID(2), name: name, address: address, key: other)])
            try await eventually("not disconnected") { agents[1].events.count(.unreachable(agents[0].server)) >= 2 }
            try agents[0].knows(agents)

            try await eventually("not accepted") { agents[1].events.count(.connected(agents[0].server)) == 4 }
            try await agents[1].reaches(agents[0])
        }
    }

    @Test("a removed member is disconnected at once, and this is not reported as its death")
    func removed() async throws {
        try await withAgents(1...3, of: LaboratoryPool()) { agents in
            agents[2].network.send(urgent(1), to: agents[0].server)
            try await eventually("no message") { agents[0].events.messages(from: agents[2].server).count == 1 }

            try agents[0].knows([agents[1]])

            try await eventually("not disconnected") { agents[2].events.count(.unreachable(agents[0].server)) >= 2 }
            for number in 2...50 as ClosedRange<UInt64> { agents[2].network.send(urgent(number), to: agents[0].server) }
            try await agents[1].reaches(agents[0])
            #expect(agents[0].events.messages(from: agents[2].server).count == 1)
            #expect(agents[0].events.count(.connectionClosed(agents[2].server)) == 0)
            #expect(agents[2].events.count(.connected(agents[0].server)) == 2)
        }
    }

    @Test("a member that is removed and added again is accepted again")
    func addedAgain() async throws {
        try await withAgents(1...2, of: LaboratoryPool()) { agents in
            try agents[0].knows([])
            try await eventually("not disconnected") { agents[1].events.count(.unreachable(agents[0].server)) >= 2 }

            try agents[0].knows(agents)

            try await eventually("not accepted") { agents[1].events.count(.connected(agents[0].server)) == 4 }
            try await agents[1].reaches(agents[0])
        }
    }

    /// Certificates that do not belong to a member.
    enum WrongCredential: CaseIterable {
        case anotherPool, anotherKey, anotherPoolOfThisAuthority, operatorOfThisPool

        func context(for pool: LaboratoryPool) throws -> TLSContext {
            switch self {
            case .anotherPool:
                let other = try LaboratoryPool(LaboratoryPool.second)
                return try other.context(other.server(2))
            // A removed server can forge this certificate with the authority's key.
            case .anotherKey: return try pool.context(pool.server(2, key: PrivateKey.generate()))
            case .anotherPoolOfThisAuthority:
                return try pool.context(pool.issuing(for: LaboratoryPool.second).server(2))
            case .operatorOfThisPool: return try pool.context(pool.operator("alice"))
            }
        }
    }

    @Test("a certificate that does not belong to a member is refused with one log line", arguments: WrongCredential.allCases)
    func wrongCredential(_ wrong: WrongCredential) async throws {
        let scene = try await MemberScene.start()
        let stranger = try await FrameChannel.connect(to: scene.agent, wrong.context(for: scene.pool))
        try stranger.send(.hello(PeerHello(pool: scene.pool.id, server: ServerID(2), channel: .urgent)))

        try await eventually("not refused") { stranger.isClosed && scene.agent.log.endings.count == 1 }
        #expect(stranger.frames == [])
        try await scene.provesAgentServes()
        #expect(scene.agent.log.endings.count == 1, "\(scene.agent.log.text)")
        await scene.close()
    }

    /// First frames that are not the HELLO of server 2.
    enum WrongStart: CaseIterable {
        case anotherServer, anotherPool, message, goodbye

        func frame(in pool: PoolID) -> PeerFrame {
            switch self {
            case .anotherServer: .hello(PeerHello(pool: pool, server: ServerID(3), channel: .urgent))
            case .anotherPool: .hello(PeerHello(pool: LaboratoryPool.second, server: ServerID(2), channel: .urgent))
            case .message: .message(urgent(1))
            case .goodbye: .goodbye
            }
        }
    }

    @Test("a connection must start with a HELLO that matches the certificate", arguments: WrongStart.allCases)
    func wrongStart(_ wrong: WrongStart) async throws {
        let scene = try await MemberScene.start()
        let end = try await scene.approach()

        try end.send(wrong.frame(in: scene.pool.id))

        try await eventually("not refused") { end.isClosed && scene.agent.log.endings.count == 1 }
        #expect(scene.agent.log.endings[0].contains("the other side sent an unexpected message, or gave a false identity"))
        #expect(end.frames == [] && scene.agent.events.events == [])
        try await scene.provesAgentServes()
        await scene.close()
    }

    @Test("a peer with a frame version that is too old is refused, with the versions and the advice")
    func oldVersion() async throws {
        let scene = try await MemberScene.start()
        let end = try await scene.approach()

        try end.send(.hello(PeerHello(pool: scene.pool.id, server: ServerID(2), channel: .urgent, wireVersion: 0)))

        try await eventually("not refused") { end.isClosed && scene.agent.log.endings.count == 1 }
        #expect(scene.agent.log.endings[0].contains("version 0") && scene.agent.log.endings[0].contains("Update the other agent"))
        try await scene.provesAgentServes()
        await scene.close()
    }

    @Test(
        "an agent of another generation of the pool is refused, and a later generation ends this agent (hazard B21)",
        arguments: [(UInt64(1) << 32, true), (UInt64(7), false)])
    func otherGeneration(number: UInt64, isLater: Bool) async throws {
        let scene = try await MemberScene.start()
        let end = try await scene.approach()

        try end.send(
            .hello(PeerHello(pool: scene.pool.id, server: ServerID(2), channel: .urgent, generation: PoolGeneration(number))))

        try await eventually("not refused") { end.isClosed && scene.agent.log.endings.count == 1 }
        // The other end learns the generation of this agent too.
        #expect(end.frames == [.hello(PeerHello(pool: scene.pool.id, server: ServerID(1), channel: .urgent))])
        #expect(scene.agent.events.events == (isLater ? [.superseded(by: ServerID(2))] : []))
        try await scene.provesAgentServes()
        await scene.close()
    }

    @Test("a second HELLO is refused")
    func secondHello() async throws {
        let scene = try await MemberScene.start()
        try await scene.connect(.urgent)

        try scene.end(.urgent).send(.hello(PeerHello(pool: scene.pool.id, server: ServerID(2), channel: .bulk)))

        try await eventually("not refused") { scene.agent.log.endings.count == 1 }
        try await scene.provesAgentServes()
        await scene.close()
    }
}
