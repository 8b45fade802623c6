import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@testable import AgentRuntime

@Suite("Replaying the history")
struct PoolReplayTests {
    private func replay(_ past: FakePast, most: UInt64 = 100) async -> PoolReplay {
        PoolReplay(past: past, decoder: FakeDecoder(states: await past.states), mostEntries: most)
    }

    private func refusal(
        _ replay: PoolReplay, from first: UInt64, through last: UInt64
    ) async -> ArchiveRefusal? {
        do throws(ArchiveRefusal) {
            _ = try await replay.span(from: LogIndex(first), through: LogIndex(last))
            return nil
        } catch {
            return error
        }
    }

    @Test("each stored state is restored correctly, from a snapshot or from the start of the log", arguments: [[], [4], [4, 8]])
    func restoresStates(stateSnapshots: [UInt64]) async throws {
        let past = try FakePast(stateSnapshots: stateSnapshots)
        let replay = await replay(past)
        let states = await past.states
        try #require(states.count > Int(stateSnapshots.first ?? 1))

        for first in Int(stateSnapshots.first ?? 1)..<states.count {
            for last in first..<states.count {
                let span = try await replay.span(from: LogIndex(UInt64(first)), through: LogIndex(UInt64(last)))
                #expect(span.before.parts == states[first].parts, "\(first)..\(last)")
                #expect(span.after.parts == states[last].parts, "\(first)..\(last)")
            }
        }
    }

    @Test("a replay continues from the state of a former one")
    func continues() async throws {
        let past = try FakePast()
        let replay = await replay(past)

        for index: UInt64 in [5, 5, 8, 6] { #expect(await refusal(replay, from: index, through: index) == nil) }

        #expect(await past.beginnings == 1)
    }

    @Test("a restored state is not used after a new master has replaced its entry")
    func discardsReplacedState() async throws {
        let past = try FakePast()
        let replay = await replay(past)
        var expected = await past.states[10]
        expected.skip(to: LogIndex(11))
        _ = try await replay.span(from: LogIndex(11), through: LogIndex(11))

        await past.replaceLastEntry()

        #expect(try await replay.span(from: LogIndex(11), through: LogIndex(11)).after.parts == expected.parts)
    }

    @Test("a step back begins at the nearest checkpoint, and a long jump at a snapshot")
    func findsCheckpoints() throws {
        var parts = PoolState().parts
        var restored = RestoredStates()
        restored.add(
            try [904, 3_976, 4_744, 5_000].map { (index: UInt64) in
                parts.appliedIndex = LogIndex(index)
                return RestoredState(state: try PoolState(restoring: parts), term: Term(1), firstKept: LogIndex(1))
            })

        let found = [5_020, 4_980, 4_000, 903, 20_000].map { restored.nearest(to: LogIndex($0))?.index.number }

        #expect(found == [5_000, 4_744, 3_976, nil, nil])
    }

    @Test("steps have the principal, time, reason and events, without refused commands and entries outside the range")
    func tellsSteps() async throws {
        let past = try FakePast(stateSnapshots: [2])

        let span = try await replay(past).span(from: LogIndex(2), through: LogIndex(5))
        let fromAfar = try await replay(FakePast()).span(from: LogIndex(3), through: LogIndex(6))

        #expect(span.firstKept == LogIndex(2))
        #expect(span.steps.map(\.index.number) == [3, 5])
        #expect(fromAfar.steps.map(\.index.number) == [5, 6])
        let step = try #require(span.steps.last)
        #expect(step.time == PoolTime(milliseconds: 4_000))
        #expect(step.principal == .operator(name: "root", account: AccountID(2), token: nil))
        #expect(step.reason == "reason 3")
        #expect(step.events.map(\.kind) == ["tag-set"])
    }

    @Test("a history that is deleted, not stored yet or damaged has its own error")
    func refuses() async throws {
        let past = try FakePast(stateSnapshots: [4])
        let replay = await replay(past, most: 6)
        let damage = LogStoreError.damaged(path: "p", row: "log[5]")

        #expect(await refusal(replay, from: 3, through: 5) == .notKept(first: LogIndex(4)))
        #expect(await refusal(replay, from: 4, through: 11) == .tooLong(entries: 7, most: 6))
        #expect(await refusal(replay, from: 4, through: 10) == nil)
        await past.fail(.notStored(last: LogIndex(9)))
        #expect(await refusal(replay, from: 4, through: 10) == .busy)
        await past.fail(.failed(damage))
        #expect(await refusal(replay, from: 4, through: 10) == .unreadable(message: damage.message))
        await past.fail(nil)
        #expect(await refusal(replay, from: 4, through: 10) == nil)
    }

    @Test("a snapshot that is unreadable or has another index is refused")
    func refusesForeignStateSnapshot() async throws {
        let past = try FakePast(stateSnapshots: [4])
        let damaged = PoolReplay(past: past, decoder: FakeDecoder(states: []))
        let foreign = PoolReplay(past: past, decoder: FakeDecoder(states: await past.states.map { _ in PoolState() }))

        let message = "The stored history is damaged, or was written by a newer agent."
        #expect(await refusal(damaged, from: 5, through: 6) == .unreadable(message: message))
        guard case .unreadable = await refusal(foreign, from: 5, through: 6) else {
            Issue.record("a state with another index was accepted")
            return
        }
    }

    @Test("a second replay at the same time is refused as busy", .timeLimit(.minutes(1)))
    func isOneAtATime() async throws {
        let past = try FakePast()
        let replay = await replay(past)
        await past.holdUp()

        async let first = replay.span(from: LogIndex(1), through: LogIndex(5))
        while await !past.isAnyoneHeldUp { await Task.yield() }
        let second = await refusal(replay, from: 1, through: 5)
        await past.letGo()

        #expect(try await first.after.appliedIndex == LogIndex(5))
        #expect(second == .busy)
        #expect(await refusal(replay, from: 1, through: 5) == nil)
    }
}
