/// Writes the JSON of one document into one buffer, without a tree. `JSONEncoding` is its `Encoder`.
///
/// A container is open until its parent gets the next value. The members of an object are sorted when it closes.
final class JSONWriter {
    /// A list or an object. Its number differs from that of all other containers of the document.
    struct Container {
        let depth: Int
        let number: Int
    }

    private struct Frame {
        let number: Int
        let isObject: Bool
        /// The position after the opening bracket.
        let start: Int
        let firstMember: Int
    }

    /// The text `"key":value,` in the buffer.
    private struct Member {
        /// The first eight bytes of the key. They decide nearly all comparisons.
        let prefix: UInt64
        let key: String
        let start: Int
        var end = 0

        func precedes(_ other: Member) -> Bool {
            prefix == other.prefix ? key.utf8.lexicographicallyPrecedes(other.key.utf8) : prefix < other.prefix
        }
    }

    // The checks for overlapping access would take longer than the writing. No function here calls other code during an access.
    @exclusivity(unchecked) private var text = JSONBuffer()
    @exclusivity(unchecked) private var frames: [Frame] = []
    @exclusivity(unchecked) private var members: [Member] = []
    @exclusivity(unchecked) private var order: [Int] = []
    @exclusivity(unchecked) private var containers = 0

    var bytes: [UInt8] { text.bytes }

    // MARK: Values

    /// Writes a whole value at the present position.
    func write<Value: Encodable>(_ value: Value) throws {
        // The general way costs several allocations for each text.
        if Value.self == String.self { return text.append(quoting: unsafeBitCast(value, to: String.self)) }
        if Value.self == [String].self { return write(texts: unsafeBitCast(value, to: [String].self)) }
        let (depth, start) = (frames.count, text.count)
        try value.encode(to: JSONEncoding(writer: self, depth: depth))
        guard depth < APIJSON.depthLimit || frames.count == depth else { throw Self.failure(value, "the value is too deep") }
        close(downTo: depth)
        if text.count == start { text.append("{}") }
    }

    func write(text value: String) { text.append(quoting: value) }
    func write(word: StaticString) { text.append(word) }

    func write(integer: some FixedWidthInteger) {
        if integer < 0 { text.append(sign: "-") }
        text.append(digitsOf: UInt64(integer.magnitude))
    }

    func write(number: some BinaryFloatingPoint & CustomStringConvertible) throws {
        guard number.isFinite else { throw Self.failure(number, "the number is not finite") }
        let digits = number.description
        text.append(plain: digits.hasSuffix(".0") ? String(digits.dropLast(2)) : digits)
    }

    /// Writes a list whose elements are JSON already.
    func write(encoded elements: [[UInt8]]) {
        text.append(sign: "[")
        for element in elements {
            text.append(encoded: element)
            text.append(sign: ",")
        }
        if !elements.isEmpty { text.removeLast() }
        text.append(sign: "]")
    }

    private func write(texts: [String]) {
        text.append(sign: "[")
        for element in texts {
            text.append(quoting: element)
            text.append(sign: ",")
        }
        if !texts.isEmpty { text.removeLast() }
        text.append(sign: "]")
    }

    // MARK: Containers

    /// Returns the container of the value at this depth. A value may ask for its container several times.
    func open(at depth: Int, isObject: Bool) -> Container {
        if frames.count == depth {
            text.append(sign: isObject ? "{" : "[")
            containers += 1
            frames.append(Frame(number: containers, isObject: isObject, start: text.count, firstMember: members.count))
        }
        precondition(frames[depth].isObject == isObject, "a value was encoded as a list and as an object")
        return Container(depth: depth, number: frames[depth].number)
    }

    /// Prepares the next value of a list.
    func beginElement(of container: Container) {
        let depth = container.depth
        precondition(depth < frames.count && frames[depth].number == container.number, "a container was used after its parent")
        close(downTo: depth + 1)
        if text.count > frames[depth].start { text.append(sign: ",") }
    }

    /// Prepares the next value of an object.
    func beginMember(_ key: String, of container: Container) {
        beginElement(of: container)
        var key = key
        let prefix = key.withUTF8 { bytes in (0..<8).reduce(UInt64(0)) { $0 << 8 | UInt64($1 < bytes.count ? bytes[$1] : 0) } }
        members.append(Member(prefix: prefix, key: key, start: text.count))
        text.append(quoting: key)
        text.append(sign: ":")
    }

    private func close(downTo depth: Int) {
        while frames.count > depth {
            let frame = frames.removeLast()
            if frame.isObject { sortMembers(of: frame) }
            text.append(sign: frame.isObject ? "}" : "]")
        }
    }

    private func sortMembers(of frame: Frame) {
        let range = frame.firstMember..<members.count
        defer { members.removeLast(range.count) }
        guard range.count > 1 else { return }
        text.append(sign: ",")
        for place in range { members[place].end = place + 1 < range.upperBound ? members[place + 1].start : text.count }
        order.removeAll(keepingCapacity: true)
        order.append(contentsOf: range)
        members.withUnsafeBufferPointer { members in
            order.sort { members[$0].precedes(members[$1]) }
            let unsortedEnd = text.count
            for (rank, place) in order.enumerated() {
                // Of two values for one key, the later one counts.
                let isReplaced = rank + 1 < order.count && !members[place].precedes(members[order[rank + 1]])
                if !isReplaced { text.append(copyOf: members[place].start..<members[place].end) }
            }
            text.remove(frame.start..<unsortedEnd)
        }
        text.removeLast()
    }

    private static func failure(_ value: Any, _ cause: String) -> EncodingError {
        .invalidValue(value, EncodingError.Context(codingPath: [], debugDescription: cause))
    }
}
