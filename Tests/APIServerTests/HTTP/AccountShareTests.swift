import AgentCore
import APIDocuments
import PoolModel
import PoolRequests
import Synchronization
import Testing

@testable import APIServer

@Suite("An account gets only its share of a server")
struct AccountShareTests {
    private let greedy = Caller.Payer.account(AccountID(1))
    private let later = Caller.Payer.account(AccountID(2))

    @Test("event streams, consoles and uploads", arguments: [APILimits.eventStreams, APILimits.consoles, APILimits.uploads])
    func seats(most: Int) async {
        let limit = ConcurrencyLimit(most: most, mostOfPrincipal: most)
        var kept = 0
        while case .kept = await limit.keep(for: greedy, hasShare: true, at: .zero) { kept += 1 }

        #expect((1..<most / 2).contains(kept))
        let answer = await limit.keep(for: later, hasShare: true, at: .zero)
        if case .kept = answer {} else { Issue.record("\(answer)") }
    }

    @Test("two managers leave a reserved seat to an administrator")
    func reservedSeat() async {
        let limit = ConcurrencyLimit(most: 4, mostOfPrincipal: 2, reserved: 1)
        for payer in [greedy, greedy, later] { _ = await limit.keep(for: payer, at: .zero) }

        let refused = await limit.keep(for: later, at: .zero)
        let answer = await limit.keep(for: .account(AccountID(3)), isAdministrator: true, at: .zero)

        #expect(refused == .shareUsed)
        if case .kept = answer {} else { Issue.record("\(answer)") }
    }

    @Test("connections")
    func connections() throws {
        var limit = ConnectionLimit()
        func connects(_ payer: Caller.Payer, from address: Int) throws -> Bool {
            let seat = limit.take(for: ClientAddress("client \(address)"), at: .zero) {}
            return limit.recognise(try #require(seat).number, limiting: payer)
        }
        var kept = 0
        while try connects(greedy, from: kept) { kept += 1 }

        #expect((1..<APILimits.connections / 2).contains(kept))
        #expect(try connects(later, from: 0))
    }

    @Test("the requests of one account never compute at the same time")
    func oneThread() async throws {
        let lanes = AccountLanes()
        let busy = BusyCount()
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<200 {
                group.addTask { [greedy] in try await lanes.run(for: greedy) { () throws(APIRefusal) in busy.compute() } }
            }
        }

        #expect(busy.most == 1)
    }
}

/// Counts the threads that compute at the same time.
private final class BusyCount: Sendable {
    private let now = Atomic(0)
    private let highest = Atomic(0)

    var most: Int { highest.load(ordering: .relaxed) }

    func compute() {
        now.add(1, ordering: .relaxed)
        for _ in 0..<2_000 { highest.max(now.load(ordering: .relaxed), ordering: .relaxed) }
        now.subtract(1, ordering: .relaxed)
    }
}
