import AgentCore
import PoolModel
import RaftCore

// Programs write tags by the thousand, and the generated code first builds a tree of messages for each entry. So the entries of such writes
// are converted here, directly. The bytes are those of the schema. A test compares both ways.

extension RaftEntry {
    /// The encoding of an operator's write of a tag. Nil for all other entries.
    var tagWriteBytes: [UInt8]? {
        guard case .command(let entry) = content else { return nil }
        var writer = FieldWriter()
        writer.add(1, index.number)
        writer.add(2, term.number)
        writer.add(3, UInt64(bitPattern: Int64(size)))
        // The log keeps these bytes, so they get an array without spare room.
        return writer.add(6, tagWrite: entry) ? writer.bytes.withUnsafeBytes { Array($0) } : nil
    }

    /// Reads an operator's write of a tag. Nil for all other entries, and for any unusual or invalid encoding. The generated code then
    /// decides.
    init?(tagWriteBytes bytes: [UInt8]) {
        let read = bytes.withUnsafeBytes { buffer -> RaftEntry? in
            var reader = FieldReader(buffer)
            guard let index = reader.number(1), let term = reader.number(2), let size = reader.number(3), size <= 16 * 1024 * 1024,
                var whole = reader.message(6), reader.isAtEnd, let entry = PoolEntry(tagWrite: &whole)
            else { return nil }
            return RaftEntry(index: LogIndex(index), term: Term(term), content: .command(entry), size: Int(size), bytes: bytes)
        }
        guard let read else { return nil }
        self = read
    }
}

extension PeerFrame {
    /// The encoding of a frame that forwards an operator's write of a tag. Nil for all other frames.
    var tagWriteBytes: [UInt8]? {
        guard case .message(.forward(let entry)) = self else { return nil }
        var writer = FieldWriter()
        return writer.add(3, tagWrite: entry) ? writer.bytes : nil
    }

    /// Reads such a frame. Nil for all other frames, and for any unusual or invalid encoding.
    init?(tagWriteBytes bytes: [UInt8]) {
        let entry = bytes.withUnsafeBytes { buffer -> PoolEntry? in
            var reader = FieldReader(buffer)
            guard var whole = reader.message(3), reader.isAtEnd else { return nil }
            return PoolEntry(tagWrite: &whole)
        }
        guard let entry else { return nil }
        self = .message(.forward(entry))
    }
}

extension FieldWriter {
    /// - Returns: false if the entry is no operator's write of a tag.
    fileprivate mutating func add(_ field: UInt8, tagWrite entry: PoolEntry) -> Bool {
        guard case .machine(let machine, .putTag(let key, let value)) = entry.command,
            case .operator(let name, let account, let token) = entry.principal, entry.idempotency == nil, entry.expected == nil
        else { return false }
        add(field) { whole in
            whole.add(1) { command in
                command.add(5) { request in
                    request.add(1, WireField.text(machine))
                    request.add(12) { tag in
                        tag.add(1, key.text)
                        tag.add(2, value)
                    }
                }
            }
            whole.add(2) { principal in
                principal.add(1) { author in
                    author.add(1, name)
                    author.add(2, account.number)
                    if let token { author.add(3, token.number, isOptional: true) }
                }
            }
            whole.add(3, UInt64(bitPattern: entry.proposedAt.milliseconds))
            whole.add(4, entry.reason)
            guard let identity = entry.request else { return }
            whole.add(5) { request in
                request.add(1, identity.member.number)
                request.add(2, identity.session.number)
                request.add(3, identity.sequence)
                request.add(4, identity.firstOutstanding)
            }
        }
        return true
    }
}

extension PoolEntry {
    fileprivate convenience init?(tagWrite reader: inout FieldReader) {
        guard var command = reader.message(1), var machine = command.message(5), command.isAtEnd, let name = machine.text(1),
            var tag = machine.message(12), machine.isAtEnd, let key = tag.text(1).flatMap({ TagKey($0) }), let value = tag.text(2),
            tag.isAtEnd, var principal = reader.message(2), var author = principal.message(1), principal.isAtEnd,
            let operatorName = author.text(1), NameRule.accepts(operatorName, longest: 64), let account = author.number(2)
        else { return nil }
        let token = author.number(3)
        guard author.isAtEnd, let proposed = reader.number(3), proposed < 1 << 48 else { return nil }
        let reason = reader.text(4) ?? ""
        var request: RequestIdentity?
        if var identity = reader.message(5) {
            guard let member = identity.number(1), member > 0, let session = identity.number(2), let sequence = identity.number(3),
                let first = identity.number(4), identity.isAtEnd
            else { return nil }
            request = RequestIdentity(
                member: ServerID(member), session: SessionNumber(session), sequence: sequence, firstOutstanding: first)
        }
        guard reader.isAtEnd, reason.utf8.count <= 256 else { return nil }
        let target: MachineReference
        do throws(WireError) { target = try WireField.machine(name) } catch { return nil }
        self.init(
            command: .machine(target, .putTag(key, value)),
            principal: .operator(name: operatorName, account: AccountID(account), token: token.map { LogIndex($0) }),
            proposedAt: PoolTime(milliseconds: Int64(proposed)), reason: reason, request: request, idempotency: nil, expected: nil)
    }
}

/// Writes the fields of one message of Protocol Buffers, in ascending order.
private struct FieldWriter {
    private(set) var bytes: [UInt8] = []

    init() { bytes.reserveCapacity(512) }

    /// - Parameter isOptional: whether the schema has `optional`. Otherwise a zero is left out.
    mutating func add(_ field: UInt8, _ number: UInt64, isOptional: Bool = false) {
        guard number != 0 || isOptional else { return }
        bytes.append(field << 3)
        add(number)
    }

    mutating func add(_ field: UInt8, _ text: String) {
        guard !text.isEmpty else { return }
        bytes.append(field << 3 | 2)
        add(UInt64(text.utf8.count))
        bytes.append(contentsOf: text.utf8)
    }

    /// Adds a message with the fields that `content` writes.
    mutating func add(_ field: UInt8, content: (inout FieldWriter) -> Void) {
        bytes.append(field << 3 | 2)
        let start = bytes.count
        content(&self)
        // The length is known only now. It is written behind the message, and then moved before it.
        let end = bytes.count
        add(UInt64(end - start))
        for _ in end..<bytes.count { bytes.insert(bytes.removeLast(), at: start) }
    }

    private mutating func add(_ number: UInt64) {
        var rest = number
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
    }
}

/// Reads the fields of one message of Protocol Buffers in ascending order.
///
/// Each function returns nil if its field does not come next, or is invalid. It then stays before the field, so that an invalid field never
/// counts as a missing one: the reader does not reach its end.
private struct FieldReader {
    private let bytes: UnsafeRawBufferPointer
    private var position = 0

    init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

    var isAtEnd: Bool { position == bytes.count }

    mutating func number(_ field: UInt8) -> UInt64? { read(field << 3) { $0.number() } }

    mutating func text(_ field: UInt8) -> String? {
        read(field << 3 | 2) { reader in
            reader.content().flatMap { String(validating: $0.assumingMemoryBound(to: UInt8.self), as: UTF8.self) }
        }
    }

    mutating func message(_ field: UInt8) -> FieldReader? { read(field << 3 | 2) { $0.content() }.map { FieldReader($0) } }

    private mutating func read<Value>(_ key: UInt8, _ value: (inout FieldReader) -> Value?) -> Value? {
        guard position < bytes.count, bytes[position] == key else { return nil }
        let start = position
        position += 1
        let value = value(&self)
        if value == nil { position = start }
        return value
    }

    private mutating func content() -> UnsafeRawBufferPointer? {
        guard let count = number(), count <= bytes.count - position else { return nil }
        defer { position += Int(count) }
        return UnsafeRawBufferPointer(rebasing: bytes[position..<(position + Int(count))])
    }

    private mutating func number() -> UInt64? {
        var (result, shift) = (UInt64(0), UInt64(0))
        while position < bytes.count, shift < 63 {
            let byte = bytes[position]
            position += 1
            result |= UInt64(byte & 0x7F) << shift
            if byte < 0x80 { return result }
            shift += 7
        }
        return nil
    }
}
