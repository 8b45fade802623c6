import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@Suite("Data of a newer agent")
struct NewerBytesTests {
    /// Field 1,000 with the number 1. No current agent writes it.
    private static let newField: [UInt8] = [0xC0, 0x3E, 0x01]

    private static func message(_ field: UInt8, _ content: [UInt8]) -> [UInt8] {
        precondition(content.count < 128, "a length of one byte")
        return [field << 3 | 2, UInt8(content.count)] + content
    }

    /// Returns an entry (index 1, term 1) with these bytes as its command.
    private static func entry(command: [UInt8]) -> [UInt8] { [0x08, 1, 0x10, 1] + message(6, message(1, command)) }

    /// Returns a frame with one append of term 7 and these entries.
    private static func append(_ entry: [UInt8]) -> [UInt8] { message(2, [0x08, 7] + message(6, message(3, entry))) }

    private static let unknownKind = entry(command: newField)

    private static func nestedField() throws -> [UInt8] {
        // This is reset_machine_status = 1 and an unknown field. The principal is the master.
        [0x08, 1, 0x10, 1] + message(6, message(1, [0x98, 0x01, 1]) + message(2, [0x20, 1]) + newField)
    }

    private func isNewer(_ bytes: [UInt8]) -> Bool {
        do {
            _ = try WireEntryCoding().decode(bytes)
            return false
        } catch {
            guard case .newer(let cause) = error else { return false }
            return cause.contains("this version of ovm does not know")
        }
    }

    @Test("a stored entry with an unknown kind or field is reported as newer, and a torn one as damaged")
    func tellsNewerEntries() throws {
        let known = [UInt8]([0x08, 1, 0x10, 1, 0x20, 1])

        #expect(try WireEntryCoding().decode(known).content == .noOperation)
        #expect(isNewer(known + Self.newField))
        #expect(isNewer(Self.unknownKind))
        #expect(isNewer(try Self.nestedField()))
        #expect(throws: EntryCodingError.damaged) { try WireEntryCoding().decode([0x08]) }
    }

    @Test("an append with newer entries is recognized, with the term of its sender")
    func tellsNewerAppends() throws {
        for entry in [Self.unknownKind, try Self.nestedField()] {
            let readable = RaftMessage(
                term: Term(7), body: .append(previousIndex: .zero, previousTerm: .zero, entries: [], commit: .zero))
            guard case .message(.newerEntries(readable, let cause)) = try PeerFrameCoding.decode(Self.append(entry)) else {
                return #expect(Bool(false))
            }
            #expect(cause.contains("this version of ovm does not know"))
        }
    }

    @Test("entries before the newer one are kept, and a newer committed entry keeps its index")
    func keepsReadableEntries() throws {
        let known = [UInt8]([0x08, 1, 0x10, 1, 0x20, 1])
        let frame = Self.message(2, [0x08, 7] + Self.message(6, Self.message(3, known) + Self.message(3, Self.unknownKind)))
        // Field 111 of a frame.
        let committed = [0xFA, 0x06, UInt8(Self.unknownKind.count)] + Self.unknownKind

        guard case .message(.newerEntries(let readable, _)) = try PeerFrameCoding.decode(frame),
            case .append(_, _, let entries, _) = readable.body
        else { return #expect(Bool(false)) }

        #expect(entries.map(\.content) == [.noOperation])
        #expect(try PeerFrameCoding.decode(committed) == .message(.newerCommittedEntry(LogIndex(1))))
    }

    @Test("an unknown field in any other frame is refused, and also a forwarded command that is unknown")
    func refusesOtherFrames() throws {
        let frames = [
            Self.message(5, [0x08, 1] + Self.newField), Self.message(2, [0x08, 7] + Self.message(9, Self.newField)),
            Self.message(3, Self.message(1, Self.newField)),
        ]

        for frame in frames {
            do {
                _ = try PeerFrameCoding.decode(frame)
                #expect(Bool(false), "\(frame)")
            } catch {
                #expect(error.isNewer)
            }
        }
    }

    @Test("a snapshot with an unknown field or version is refused, and the error asks for a newer agent")
    func refusesNewerStateSnapshot() throws {
        let coding = WireStateSnapshotCoding()
        let bytes = coding.encode(try WireRoundTripTests.busyState())

        do {
            _ = try coding.decode(bytes + Self.newField)
            #expect(Bool(false))
        } catch {
            #expect(error.message.contains("was written by a newer agent"))
            #expect(!error.message.contains("join"))
        }
    }
}
