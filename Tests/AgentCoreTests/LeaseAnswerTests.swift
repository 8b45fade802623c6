import AgentCore
import Leases
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@Suite("The master's answers to requests for a lease (fencing: answers)")
struct LeaseAnswerTests {
    private static let number: UInt64 = 7

    /// Sends one request in the name of a server, and returns whether the master answers it within `time`.
    private static func isAnswered(
        _ server: LeaseServer, in scene: LeaseScene, by master: LeaseServer, within time: Duration = .milliseconds(100),
        session: SessionNumber? = nil, boot: UniqueIdentifier? = nil, terms: UInt64? = nil
    ) throws -> Bool {
        let status = try #require(server.status)
        let digest = try #require(status.terms).digest
        let request = LeaseRequest(number: number, session: session ?? status.session, boot: boot ?? server.boot, terms: terms ?? digest)
        let passes = scene.passes
        var isAnswered = false
        scene.passes = { message, from, to in
            if message == .lease(.answer(number: number)) { isAnswered = true }
            return passes(message, from, to)
        }
        defer { scene.passes = passes }
        scene.step(.received(.lease(.request(request)), from: server.id), on: master)
        scene.elapse(time)
        return isAnswered
    }

    private static func isHeartbeatAnswer(_ message: PeerMessage) -> Bool {
        if case .raft(let raft) = message, case .heartbeatAnswer = raft.body { true } else { false }
    }

    private static func isAcknowledgement(_ message: PeerMessage) -> Bool {
        if case .raft(let raft) = message, case .appendAccepted = raft.body { true } else { false }
    }

    @Test("only the master answers, and only for the present boot, the present terms and no future session")
    func checksRequests() throws {
        let scene = try LeaseScene()
        let master = try scene.master()
        let server = scene.followers()[0]
        let other = scene.followers()[1]
        let session = try scene.record(of: server).session

        #expect(try Self.isAnswered(server, in: scene, by: master))
        #expect(try Self.isAnswered(server, in: scene, by: master, session: SessionNumber(1)))
        #expect(try !Self.isAnswered(server, in: scene, by: other))
        #expect(try !Self.isAnswered(server, in: scene, by: master, session: session.next))
        #expect(try !Self.isAnswered(server, in: scene, by: master, boot: other.boot))
        #expect(try !Self.isAnswered(server, in: scene, by: master, terms: 1))
    }

    @Test("an answer needs a majority after the request, although the last round was confirmed just before")
    func needsMajority() throws {
        let scene = try LeaseScene()
        let master = try scene.master()
        scene.passes = { message, _, _ in !Self.isHeartbeatAnswer(message) }

        #expect(try !Self.isAnswered(scene.followers()[0], in: scene, by: master))
        #expect(master.agent?.mastershipStatus.isMaster == true)
    }

    @Test("a new leader answers nobody before it has applied its first entry")
    func needsFirstEntry() throws {
        let scene = try LeaseScene()
        let (next, server) = (scene.followers()[0], scene.followers()[1])
        scene.passes = { message, _, to in to != next.id || !Self.isAcknowledgement(message) }
        scene.step(.transferMastership(target: next.id), on: try scene.master())
        try scene.elapse { _ in next.agent?.raft.status.role == .leader }

        #expect(try !Self.isAnswered(server, in: scene, by: next))
    }

    @Test("FENCED blocks the answers from the step that appends it, and is appended once")
    func noAnswerAfterFenced() throws {
        let scene = try LeaseScene(withSlots: false)
        let (master, server) = (try scene.master(), scene.followers()[0])
        try scene.start(on: server)
        server.hasNetwork = false
        scene.elapse(.seconds(5))
        let last = try #require(master.agent?.raft.lastIndex)
        scene.passes = { message, _, _ in !Self.isAcknowledgement(message) }
        try scene.elapse { _ in master.agent?.raft.lastIndex != last }
        server.hasNetwork = true

        #expect(try !Self.isAnswered(server, in: scene, by: master, within: .milliseconds(600)))
        let raft = try #require(master.agent?.raft)
        let fences = (last.next.number...raft.lastIndex.number).count { index in
            guard case .command(let entry)? = raft.entry(at: LogIndex(index))?.content, case .lease(_, _, .fenced) = entry.command else {
                return false
            }
            return true
        }
        #expect(fences == 1 && scene.fences.isEmpty && server.running == 0)
    }

    @Test("a late answer gives a lease that counts from the request")
    func datesByRequest() throws {
        let scene = try LeaseScene(withSlots: false)
        let (master, server) = (try scene.master(), scene.followers()[0])
        try scene.start(on: server)
        var late: (message: PeerMessage, at: MonotonicInstant)?
        scene.passes = { message, _, to in
            guard to == server.id, case .lease(.answer) = message else { return true }
            late = late ?? (message, scene.now)
            return false
        }
        try scene.elapse { _ in late != nil }
        let answer = try #require(late)
        scene.elapse(.milliseconds(1_500))
        scene.step(.received(answer.message, from: master.id), on: server)
        try scene.elapse { _ in server.running == 0 }

        #expect(scene.now - answer.at == LeaseScene.timing.lease)
    }

    @Test("an answer counts only if it comes from the server that was asked", arguments: [true, false])
    func checksSender(isAsked: Bool) throws {
        let scene = try LeaseScene(withSlots: false)
        let master = try scene.master()
        let server = scene.followers()[0]
        let other = scene.followers()[1]
        try scene.start(on: server)
        var answer: PeerMessage?
        scene.passes = { message, _, to in
            guard to == server.id, case .lease(.answer) = message else { return true }
            answer = message
            return false
        }
        try scene.elapse { _ in server.running == 0 }

        scene.step(.received(try #require(answer), from: isAsked ? master.id : other.id), on: server)
        scene.elapse(.milliseconds(100))

        #expect(server.running == (isAsked ? 1 : 0))
    }

    @Test("requests and answers go through a third server")
    func isRelayed() throws {
        let scene = try LeaseScene(withSlots: false)
        let (master, server) = (try scene.master(), scene.followers()[0])
        try scene.start(on: server)
        scene.passes = { _, from, to in Set([from, to]) != [master.id, server.id] }
        scene.step(.peerUnreachable(master.id), on: server)
        scene.step(.peerUnreachable(server.id), on: master)
        scene.elapse(.seconds(10))

        #expect(server.status?.freezeCount == 0 && scene.fences.isEmpty)
    }

    @Test("a halted agent keeps its lease under a new master, and counts as unreachable")
    func haltedAgent() throws {
        let scene = try LeaseScene(servers: 5, withSlots: false)
        let server = scene.followers()[0]
        try scene.start(on: server)
        try scene.halt(server)
        scene.elapse(.seconds(4))
        scene.step(.transferMastership(target: nil), on: try scene.master())
        scene.elapse(.seconds(8))

        #expect(server.running == 1 && server.status?.freezeCount == 0 && scene.fences.isEmpty)
        #expect(try !scene.record(of: server).isReachable)
    }

    @Test("an election, its first commit and the answers to 64 servers take less than half of the shortest lease, in few rounds")
    func scale() throws {
        let scene = try LeaseScene(servers: PoolLimits.servers, withSlots: false, raft: RaftSettings())
        scene.latency = .milliseconds(5)
        let start = scene.now
        try scene.master().powerOff()
        scene.elapse(.milliseconds(50))
        let cut = scene.now
        try scene.elapse { $0.servers.allSatisfy { $0.agent == nil || $0.renewedAt > cut } }

        #expect(scene.now - start < LeaseScene.timing.lease / 2)
        #expect(try #require(scene.leader?.agent?.raft.currentRound) < 16)
    }
}
