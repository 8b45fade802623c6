import AgentCore
import PeerNetworking
import PoolModel
import Testing
import WireFormat

/// Invalid connections. Each one is closed with at most one log line, and the network continues to work.
@Suite("Connections from unknown clients") struct StrangerTests {
    @Test("bytes that are not TLS end the connection with one log line")
    func garbage() async throws {
        let scene = try await MemberScene.start()
        let stranger = try await FrameChannel.connect(to: scene.agent, nil)

        stranger.send(bytes: Array("GET / HTTP/1.1\r\nHost: pool\r\n\r\n".utf8))

        try await eventually("not refused") { stranger.isClosed && scene.agent.log.endings.count == 1 }
        try await scene.provesAgentServes()
        await scene.close()
    }

    @Test("a silent client is disconnected after the time limit")
    func silence() async throws {
        var limits = PeerLimits.patient
        limits.introduction = .milliseconds(300)
        let scene = try await MemberScene.start(limits: limits)
        let stranger = try await FrameChannel.connect(to: scene.agent, nil)

        try await eventually("not disconnected") { stranger.isClosed && scene.agent.log.endings.count == 1 }
        #expect(scene.agent.log.endings[0].contains("the other side did not complete the handshake in time"))
        await scene.close()
    }

    @Test("a member that sends only half a frame after the handshake is disconnected after the time limit")
    func halfAFrame() async throws {
        var limits = PeerLimits.patient
        limits.introduction = .seconds(3)
        let scene = try await MemberScene.start(limits: limits)
        let end = try await scene.approach()

        end.send(length: 40, [1, 2, 3])

        try await eventually("not disconnected") { end.isClosed && scene.agent.log.endings.count == 1 }
        #expect(scene.agent.log.endings[0].contains("the other side did not complete the handshake in time"))
        await scene.close()
    }

    @Test("if a connection breaks within a frame, there is one log line and no message")
    func cutWithinAFrame() async throws {
        let scene = try await MemberScene.start()
        try await scene.connect(.urgent)
        let bytes = try PeerFrameCoding.encode(.message(urgent(1)))

        try scene.end(.urgent).send(length: UInt32(bytes.count), Array(bytes.dropLast()))
        try await scene.end(.urgent).cut()

        try await eventually("not noticed") { scene.agent.log.endings.count == 1 }
        #expect(scene.received == 0)
        try await scene.provesAgentServes()
        await scene.close()
    }

    @Test(
        "before the HELLO, a length over 64 KiB ends the connection, and nothing is buffered",
        arguments: [64 * 1024 + 1, 1 << 30, UInt32.max] as [UInt32])
    func longBeforeIntroduction(_ length: UInt32) async throws {
        let scene = try await MemberScene.start()
        let end = try await scene.approach()

        end.send(length: length, [])

        try await eventually("not refused") { end.isClosed && scene.agent.log.endings.count == 1 }
        #expect(scene.agent.log.endings[0].contains("\(length) bytes, but the limit is 65536"))
        try await scene.provesAgentServes()
        await scene.close()
    }

    @Test("a frame of a member over 1 MiB ends the connection", arguments: [1024 * 1024 + 1, 1 << 30] as [UInt32])
    func longFromMember(_ length: UInt32) async throws {
        let scene = try await MemberScene.start()
        try await scene.connect(.bulk)

        try scene.end(.bulk).send(length: length, [])

        try await eventually("not refused") { scene.agent.log.endings.count == 1 }
        #expect(scene.agent.log.endings[0].contains("\(length) bytes, but the limit is 1048576"))
        try await scene.provesAgentServes()
        await scene.close()
    }

    @Test("an invalid frame ends a member's connection", arguments: [[], [0xFF], Array(repeating: 0x0A, count: 65_000)] as [[UInt8]])
    func unreadable(_ bytes: [UInt8]) async throws {
        let scene = try await MemberScene.start()
        try await scene.connect(.urgent)

        try scene.end(.urgent).send(length: UInt32(bytes.count), bytes)

        try await eventually("not refused") { scene.agent.log.endings.count == 1 }
        #expect(scene.received == 0)
        try await scene.provesAgentServes()
        await scene.close()
    }

    @Test("over the limit of unfinished handshakes, the oldest connection is closed, so that members can still connect")
    func tooMany() async throws {
        var limits = PeerLimits.patient
        limits.strangers = 4
        let scene = try await MemberScene.start(limits: limits)
        var strangers: [FrameChannel] = []

        for _ in 0..<10 { strangers.append(try await FrameChannel.connect(to: scene.agent, nil)) }

        try await eventually("too many are open") { strangers.count { $0.isClosed } == 6 }
        #expect(strangers.prefix(6).allSatisfy { $0.isClosed })
        #expect(await scene.agent.acceptedConnections == 4)
        #expect(scene.agent.log.endings.count == 6)
        #expect(scene.agent.log.endings.allSatisfy { $0.contains("too many connections were waiting for their handshake") })
        try await scene.provesAgentServes()
        for stranger in strangers { await stranger.close() }
        await scene.close()
    }

    @Test("the log lines about unknown clients are limited")
    func floodOfLines() async throws {
        var limits = PeerLimits.patient
        limits.logLinesPerMinute = 3
        let scene = try await MemberScene.start(limits: limits)

        for _ in 0..<8 {
            let stranger = try await FrameChannel.connect(to: scene.agent, nil)
            stranger.send(bytes: [0, 1, 2, 3, 4, 5, 6, 7])
            try await eventually("not refused") { stranger.isClosed }
        }

        try await scene.provesAgentServes()
        #expect(scene.agent.log.endings.count == 3)
        await scene.close()
    }
}
