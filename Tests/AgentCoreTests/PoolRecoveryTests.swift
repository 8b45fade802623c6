import AgentCore
import Leases
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@Suite("A pool is started again on one server")
struct PoolRecoveryTests {
    private static let two = ServerID(2)
    private static let three = ServerID(3)

    /// The disk of server 1 in a pool of three voters. The last entry, an account, is not committed.
    private static func disk() throws -> RaftStoredState {
        var alone = try ReconciliationTests.serving()
        for number in UInt64(2)...3 {
            let token = JoinToken(secret: try AgentScene.digest(9), roles: .all, lifetimeMilliseconds: 3_600_000)
            guard case .done(.token(let id)) = try alone.submit(.createToken(token)) else { throw AgentScene.NoAnswer() }
            let joiner = NewServer(
                name: try #require(ServerName("server\(number)")), peerAddress: "127.0.0.\(number):1", apiAddress: "127.0.0.\(number):2",
                roles: .all, key: try AgentScene.digest(UInt8(number) + 10), storage: UniqueIdentifier(high: 7, low: number))
            let join = JoinRequest(token: id, secret: try AgentScene.digest(9), server: joiner)
            let entry = PoolEntry(command: .join(join), principal: .joiner(id), proposedAt: PoolTime(milliseconds: 1_000))
            alone = try AgentScene(disk: append(.command(entry), to: alone.disk), run: number)
            alone.elapse(.seconds(2))
        }
        let voters = RaftConfiguration(voters: [ServerID(1), two, three])
        let account = PoolEntry(
            command: .createAccount(AccountDefinition(name: "anna", role: .viewer, token: try AgentScene.digest(7))),
            principal: AgentScene.admin, proposedAt: PoolTime(milliseconds: 5_000))
        return append(.command(account), to: append(.configuration(voters), to: alone.disk))
    }

    private static func append(_ content: RaftEntryContent, to disk: RaftStoredState) -> RaftStoredState {
        let last = disk.entries[disk.entries.count - 1]
        let entry = RaftEntry(index: last.index.next, term: last.term, content: content, size: 100)
        return RaftStoredState(hardState: disk.hardState, stateSnapshot: disk.stateSnapshot, entries: disk.entries + [entry])
    }

    @Test("the server leads alone, with all that its disk has, and an event says which servers were left out")
    func leadsAlone() throws {
        let disk = try Self.disk()
        let recovery = try PoolRecovery(of: disk, on: ServerID(1), coder: AgentScene.Coding())
        let write = recovery.write(at: PoolTime(milliseconds: 6_000), reason: "fire")

        var before = try AgentScene(disk: disk, run: 8)
        before.elapse(.seconds(5))
        var after = try AgentScene(
            disk: RaftStoredState(hardState: write.hardState ?? disk.hardState, stateSnapshot: nil, entries: disk.entries + write.entries),
            run: 9)
        after.elapse(.seconds(5))
        let event = after.core.state.events.since(.zero, most: 10_000)?.last { $0.kind == "pool-recovered" }

        #expect(recovery.lostVoters.map(\.id) == [Self.two, Self.three] && recovery.lastIndex == disk.entries.last?.index)
        #expect(!before.core.mastershipStatus.isMaster)
        #expect(after.core.mastershipStatus.isMaster)
        #expect(after.core.raft.configuration.voters == [ServerID(1)])
        #expect(after.core.state.accounts.values.contains { $0.name == "anna" })
        #expect(event?.message.includes(.poolWasRecovered(lost: ["server2", "server3"])) == true && event?.reason == "fire")
    }

    private static func slots(
        _ server: UInt64, counter: UInt64 = 1, index: LogIndex = .zero, generation: PoolGeneration = .first
    ) -> [SlotContent] {
        let owner = SlotOwner(pool: AgentScene.pool, generation: generation, server: ServerID(server))
        return [.beat(Beat(owner: owner, session: SessionNumber(1), boot: AgentScene.boot, counter: counter, terms: 1, logIndex: index))]
    }

    @Test("a new beat of another server forbids the recovery, also without a signature or from an unknown server (hazard B21)")
    func refusesBesideBeats() throws {
        let recovery = try PoolRecovery(of: try Self.disk(), on: ServerID(1), coder: AgentScene.Coding())

        try recovery.requireNoBeats(between: Self.slots(2), and: Self.slots(2))
        try recovery.requireNoBeats(between: Self.slots(1), and: Self.slots(1, counter: 2))

        #expect(throws: PoolRecoveryRefusal.stillBeating(server: "server2")) {
            try recovery.requireNoBeats(between: Self.slots(2), and: Self.slots(2, counter: 2))
        }
        #expect(throws: PoolRecoveryRefusal.stillBeating(server: "\(ServerID(9))")) {
            try recovery.requireNoBeats(between: Self.slots(1), and: Self.slots(9))
        }
    }

    @Test("a signed beat with a later index or generation shows that the data is old")
    func findsNewerData() throws {
        let recovery = try PoolRecovery(of: try Self.disk(), on: ServerID(1), coder: AgentScene.Coding())
        let later = PoolGeneration.first.following(1)

        try recovery.requireNewestData(by: Self.slots(2, index: recovery.lastIndex) + Self.slots(3, generation: later), generation: .first)

        for slots in [Self.slots(2, index: recovery.lastIndex.next), Self.slots(2, index: LogIndex(1), generation: later)] {
            #expect(throws: PoolRecoveryRefusal.outdated(server: "server2")) {
                try recovery.requireNewestData(by: slots, generation: .first)
            }
        }
    }

    @Test("a server that needs no other one, or that the pool does not know, is refused")
    func refuses() throws {
        let alone = try ReconciliationTests.serving().disk

        #expect(throws: PoolRecoveryRefusal.onlyVoter) {
            try PoolRecovery(of: alone, on: ServerID(1), coder: AgentScene.Coding())
        }
        #expect(throws: PoolRecoveryRefusal.notAMember) {
            try PoolRecovery(of: alone, on: Self.two, coder: AgentScene.Coding())
        }
        #expect(throws: PoolRecoveryRefusal.notAMember) {
            try PoolRecovery(of: .empty, on: ServerID(1), coder: AgentScene.Coding())
        }
    }
}
