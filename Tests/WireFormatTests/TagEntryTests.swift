import AgentCore
import PoolModel
import RaftCore
import Testing

@testable import WireFormat

@Suite("Entries that write tags are converted by hand as by the generated code")
struct TagEntryTests {
    private static let request = RequestIdentity(member: ServerID(3), session: SessionNumber(9), sequence: 300, firstOutstanding: 299)

    private static func entry(
        _ value: String, on machine: MachineReference = .numbered(VirtualMachineID(7)), token: LogIndex? = nil, reason: String = "",
        request: RequestIdentity? = nil, idempotency: IdempotencyKey? = nil
    ) throws -> RaftEntry {
        let command = PoolCommand.machine(machine, .putTag(try #require(TagKey("load/one")), value))
        let entry = PoolEntry(
            command: command, principal: .operator(name: "anna", account: AccountID(200), token: token),
            proposedAt: PoolTime(milliseconds: 1_766_000_000_000), reason: reason, request: request, idempotency: idempotency)
        return RaftEntry(index: LogIndex(1 << 40), term: Term(2), content: .command(entry), size: entry.approximateSize)
    }

    private static func entries() throws -> [RaftEntry] {
        let name = try #require(VirtualMachineName("web01"))
        return [
            try entry("up"), try entry("", request: request),
            try entry(String(repeating: "ä", count: 400), on: .named(name), request: request),
            try entry("up", token: .zero, reason: "test", request: request), try entry("up", token: LogIndex(300), request: request),
        ]
    }

    private static func damage(_ bytes: [UInt8], _ random: inout SplitMix64) -> [UInt8] {
        var damaged = bytes
        for _ in 0...Int(random.next() % 3) {
            damaged[Int(random.next() % UInt64(bytes.count))] = UInt8(truncatingIfNeeded: random.next())
        }
        if random.next() % 4 == 0 { damaged.removeLast(Int(random.next() % UInt64(bytes.count))) }
        return damaged
    }

    @Test("a forwarded write has the same bytes, and damaged ones are read in the same way")
    func forwardedWrites() throws {
        let seed = UInt64.random(in: .min ... .max)
        var random = SplitMix64(seed: seed)
        for case .command(let entry) in try Self.entries().map(\.content) {
            let frame = PeerFrame.message(.forward(entry))
            let bytes = try #require(frame.tagWriteBytes)
            #expect(bytes == WireEntryCoding().serialized(WirePeerFrame(frame)))
            #expect(try PeerFrameCoding.decode(bytes) == frame)
            for _ in 0..<2_000 {
                let damaged = Self.damage(bytes, &random)
                guard let read = PeerFrame(tagWriteBytes: damaged) else { continue }
                #expect(try read == PeerFrameCoding.decode(messageBytes: damaged), "seed \(seed)")
            }
        }
    }

    @Test("the bytes are the same")
    func sameBytes() throws {
        for entry in try Self.entries() {
            let bytes = try #require(entry.tagWriteBytes)
            #expect(bytes == WireEntryCoding().serialized(WireEntry(entry)))
            #expect(try RaftEntry(wireBytes: bytes) == entry)
        }
        #expect(RaftEntry(tagWriteBytes: try #require(try Self.entry("up", request: Self.request).tagWriteBytes)) != nil)
    }

    @Test("an entry with more fields is left to the generated code")
    func leavesOthers() throws {
        let digest = try #require(SHA256Digest(bytes: Array(repeating: 1, count: 32)))
        let entry = try Self.entry("up", idempotency: IdempotencyKey(key: UniqueIdentifier(high: 1, low: 2), request: digest))
        let bytes = WireEntryCoding().encode(entry)

        #expect(entry.tagWriteBytes == nil && RaftEntry(tagWriteBytes: bytes) == nil)
        #expect(try RaftEntry(wireBytes: bytes) == entry)
    }

    @Test("damaged bytes are read as by the generated code, or left to it")
    func damagedBytes() throws {
        let seed = UInt64.random(in: .min ... .max)
        var random = SplitMix64(seed: seed)
        for entry in try Self.entries() {
            let bytes = try #require(entry.tagWriteBytes)
            for _ in 0..<5_000 {
                let damaged = Self.damage(bytes, &random)
                guard let read = RaftEntry(tagWriteBytes: damaged) else { continue }
                let expected = try RaftEntry(messageBytes: damaged)
                #expect(read == expected, "seed \(seed)")
            }
        }
    }
}
