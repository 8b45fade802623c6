import AgentCore
import Glibc
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

/// Tests frames, entries and snapshots with changed, deleted, doubled and inserted bytes. They are refused or decoded, and never cause a
/// crash.
///
/// `OVM_HOSTILE_INPUTS` in the environment multiplies the number of attempts.
@Suite("Hostile bytes") struct HostileBytesTests {
    @Test("a changed frame is refused, or is the same after another encoding")
    func frames() throws {
        let command = try #require(
            try WireSamples.entries().compactMap { if case .command(let command) = $0.content { command } else { nil } }.first)
        let request = RequestIdentity(member: ServerID(1), session: SessionNumber(1), sequence: 1, firstOutstanding: 1)
        var frames: [PeerFrame] = try WireSamples.messages().map { .message(.raft($0)) }
        frames += [
            .hello(PeerHello(pool: WireSamples.uuid, server: ServerID(2), channel: .bulk)), .goodbye, .message(.forward(command)),
            .message(.forwardRefused(request, leader: ServerID(2))), .message(.stateDigest(index: LogIndex(1_000), digest: .max)),
            .message(.members([try WireSamples.member(2), try WireSamples.member(3)], index: LogIndex(7))),
            .message(.membersWanted(lastIndex: LogIndex(5), lastTerm: Term(2))), .message(.progressWanted),
            .message(.progress(session: SessionNumber(3), WireSamples.progress)), .message(.progressTold(WireSamples.progress)),
            .message(.clock(PoolTime(milliseconds: 1_700_000_000_000))), .message(.relay(.forward(command), to: ServerID(3))),
        ]
        frames += try WireSamples.consoleFrames() + WireSamples.transferFrames + WireSamples.leaseFrames
        let encoded = try frames.map { try PeerFrameCoding.encode($0) }
        var random = Alterations()
        var refused = 0

        for round in 0..<(50_000 * Alterations.factor) {
            do {
                let frame = try PeerFrameCoding.decode(random.altered(encoded[round % encoded.count]))
                #expect(try PeerFrameCoding.decode(PeerFrameCoding.encode(frame)) == frame, "seed \(random.seed), round \(round)")
            } catch { refused += 1 }
        }

        #expect(refused > 1_000, "seed \(random.seed)")
        print("frames: \(50_000 * Alterations.factor) altered, \(refused) refused, seed \(random.seed)")
    }

    @Test("a relayed message has no relayed message inside, however deep")
    func nestedRelays() throws {
        let once = relayed(try PeerFrameCoding.encode(.message(.progressWanted)))
        #expect(once == (try PeerFrameCoding.encode(.message(.relay(.progressWanted, to: ServerID(2))))))
        // The encoder calls itself for each level, and would use up the stack of the test.
        let deep = (0..<1_000).reduce(once) { frame, _ in relayed(frame) }

        for bytes in [relayed(once), deep] {
            #expect(throws: WireError.self) { try PeerFrameCoding.decode(bytes) }
        }
    }

    /// The bytes of a frame that asks to relay this frame to server 2: `PeerFrame.relay` in pool.proto.
    private func relayed(_ frame: [UInt8]) -> [UInt8] {
        func varint(_ value: Int) -> [UInt8] { value < 0x80 ? [UInt8(value)] : [UInt8(value & 0x7f | 0x80)] + varint(value >> 7) }
        func field(_ number: Int, _ bytes: [UInt8]) -> [UInt8] { varint(number << 3 | 2) + varint(bytes.count) + bytes }
        return field(85, [0x08, 2] + field(2, frame))
    }

    @Test("a changed entry never causes a crash")
    func entries() throws {
        let coding = WireEntryCoding()
        let encoded = try WireSamples.entries().map { coding.encode($0) }
        var random = Alterations()
        var refused = 0

        for round in 0..<(50_000 * Alterations.factor) {
            if let entry = decoded(random.altered(encoded[round % encoded.count]), coding) {
                #expect(decoded(coding.encode(entry), coding) == entry, "seed \(random.seed), round \(round)")
            } else {
                refused += 1
            }
        }

        #expect(refused > 1_000, "seed \(random.seed)")
        print("entries: \(50_000 * Alterations.factor) altered, \(refused) refused, seed \(random.seed)")
    }

    @Test("a changed snapshot is refused, or still has the original state")
    func stateSnapshots() throws {
        let state = try WireRoundTripTests.busyState()
        let bytes = WireStateSnapshotCoding().encode(state)
        var random = Alterations()
        var refused = 0

        for _ in 0..<(1_500 * Alterations.factor) {
            do {
                #expect(try WireStateSnapshotCoding().decode(random.altered(bytes)).parts == state.parts, "seed \(random.seed)")
            } catch { refused += 1 }
        }

        #expect(refused > 1_000, "seed \(random.seed)")
        print("snapshots: \(1_500 * Alterations.factor) altered, \(refused) refused, seed \(random.seed)")
    }

    private func decoded(_ bytes: [UInt8], _ coding: WireEntryCoding) -> RaftEntry? {
        do { return try coding.decode(bytes) } catch { return nil }
    }
}

/// Changes random bytes. The seed repeats a run.
struct Alterations {
    let seed: UInt64
    private var random: SplitMix64

    /// The value of `OVM_HOSTILE_INPUTS`, or 1 if it is not set.
    static var factor: Int { max(1, getenv("OVM_HOSTILE_INPUTS").flatMap { Int(String(cString: $0)) } ?? 1) }

    init(seed: UInt64 = .random(in: .min ... .max)) {
        self.seed = seed
        random = SplitMix64(seed: seed)
    }

    mutating func altered(_ bytes: [UInt8]) -> [UInt8] {
        var bytes = bytes
        for _ in 0...Int.random(in: 0...3, using: &random) where !bytes.isEmpty {
            let position = Int.random(in: bytes.indices, using: &random)
            switch Int.random(in: 0..<6, using: &random) {
            case 0: bytes.remove(at: position)
            case 1: bytes.insert(UInt8.random(in: 0...255, using: &random), at: position)
            case 2: bytes.removeSubrange(position...)
            case 3: bytes.insert(contentsOf: bytes[position...].prefix(Int.random(in: 1...32, using: &random)), at: position)
            case 4: bytes[position] ^= 1 << UInt8.random(in: 0..<8, using: &random)
            default: bytes[position] = UInt8.random(in: 0...255, using: &random)
            }
        }
        return bytes
    }
}
