import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

extension PoolState {
    /// The digest that agents send, over all objects.
    var digest: UInt64 { WirePoolCoding().digest(of: ComparedState(self)) }
}

@Suite("The digest and the size follow from the encoding")
struct PoolCodingTests {
    @Test("each process and each version computes the same digests (hazard B20)")
    func keepsDigests() throws {
        let states = [try WireRoundTripTests.busyState(), try WireRoundTripTests.ruledState()]

        try Golden.compare(states.map { String($0.digest, radix: 16) }, with: "digests-1.txt")
    }

    @Test("tags, events and idempotency keys count by their running digests, and are not encoded")
    func coversRunningDigests() throws {
        let state = try WireRoundTripTests.busyState()
        let key = try #require(TagKey("another"))
        let changes: [(inout PoolStateParts) -> Void] = [
            { $0.machines[0].tags[key] = "" }, { $0.eventDigest += 1 }, { $0.idempotencyKeys.removeLast() },
        ]

        for change in changes {
            var parts = state.parts
            change(&parts)
            #expect(try PoolState(restoring: parts).digest != state.digest)
        }
        _ = ComparedState(state).digest { parts in
            #expect(parts.events.isEmpty && parts.idempotencyKeys.isEmpty && parts.machines.allSatisfy(\.tags.isEmpty))
            return []
        }
    }

    @Test("the master logs a forwarded command with the bytes that its sender wrote")
    func encodesCommandOnce() throws {
        let plain = PoolEntry(command: .rotateAuthority, principal: .root(ServerID(3)), proposedAt: PoolTime(milliseconds: 1))
        // A message that is written twice has the same value. Our own encoding would be half as long.
        let bytes = WirePoolCoding().bytes(of: plain) + WirePoolCoding().bytes(of: plain)

        let frame = try PeerFrameCoding.decode(PeerFrameCoding.encode(.message(.forward(plain.keeping(bytes)))))
        guard case .message(.forward(let arrived)) = frame else { return #expect(Bool(false)) }
        let size = WirePoolCoding().size(of: arrived)
        let logged = WirePoolCoding().bytes(of: RaftEntry(index: LogIndex(9), term: Term(1), content: .command(arrived), size: size))

        #expect(arrived == plain && logged.suffix(bytes.count).elementsEqual(bytes))
        #expect(size == bytes.count + PoolLimits.entryEnvelopeBytes)
    }
}
