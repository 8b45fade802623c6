import Leases
import PoolModel
import Testing

@Suite("A frozen server without a master (fencing: appeal)")
struct AppealTests {
    private static let intent = SlotOrder(owner: HeldServer.owner, session: SessionNumber(1), isIntent: true)

    private func frozenServer(writes: UnfinishedWrites = .barrable) throws -> HeldServer {
        var server = HeldServer.leased(hasStorage: true)
        server.writes = writes
        server.elapse(3_000)
        server.hasStorage = false
        server.elapse(12_000)
        try #require(server.pauses[1] == 2)
        return server
    }

    @Test("it thaws when the storage is back, also with a new holder, with beats that hang, and with an agent that sees no storage")
    func thaws() throws {
        var server = try frozenServer()
        server.configuration.slot = nil
        server.configure()
        server.restart()
        server.beatsHang = true

        server.hasStorage = true
        server.elapse(1_000)
        #expect(server.pauses[1] == 0 && !server.isBarred)
        server.configuration.slot = 0
        server.configure()
        server.elapse(60_000)

        #expect(server.status.mayRun && server.status.freezeCount == 1)
    }

    @Test("if an appeal cannot pass the bar, it thaws only without unfinished writes", arguments: [UnfinishedWrites.none, .barrable])
    func keepsBar(writes: UnfinishedWrites) throws {
        var server = try frozenServer(writes: writes)
        server.appealsPassBar = false

        server.hasStorage = true
        server.elapse(5_000)

        #expect(server.status.isFrozen == (writes == .barrable) && server.isBarred == (writes == .barrable))
    }

    enum Change: CaseIterable { case intent, lateOrder, copy, rollback }

    @Test("after any change of its blocks it stays frozen and barred, and appeals no more", arguments: Change.allCases)
    func staysFrozen(change: Change) throws {
        var server = try frozenServer()
        switch change {
        case .intent: server.order = Self.intent
        case .lateOrder: server.order = SlotOrder(owner: HeldServer.owner, session: .none)
        case .copy: server.file = 2
        case .rollback: server.beats.removeLast()
        }

        server.hasStorage = true
        server.elapse(30_000)
        #expect(server.pauses[1] == 2 && server.isBarred && server.appeals.count == 1)
        server.answer()

        #expect(server.pauses[1] == 0)
    }

    @Test("beats on a copy renew the lease only after a check of that copy, and not after the master's answer", arguments: [false, true])
    func distrustsCopy(isChecked: Bool) {
        var server = HeldServer.leased(hasStorage: true)
        server.elapse(3_000)
        let before = server.status.stamp

        server.file = 2
        server.elapse(2_000)
        server.answer()
        server.tell(.trustSlots(stamp: isChecked ? server.status.stamp : before))
        server.elapse(30_000)

        #expect(server.status.isFrozen == !isChecked)
    }

    @Test("root thaws it, until the storage shows a fence; then root is refused")
    func thawsByHand() throws {
        var server = try frozenServer()

        server.give(.thawByHand)
        server.elapse(60_000)
        #expect(server.pauses[1] == 0 && !server.isBarred && !server.isReset)
        server.order = Self.intent
        server.hasStorage = true
        server.elapse(1_000)
        server.give(.thawByHand)

        #expect(server.pauses[1] == 2 && server.status.hasSeenFence)
    }
}
