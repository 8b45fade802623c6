/// The `Decoder` of one value in a tree of JSON.
struct JSONTreeDecoder: Decoder, SingleValueDecodingContainer {
    /// The keys whose values a document has read.
    final class ReadKeys {
        /// By key or by position. Nil if the document has not looked into the value.
        private var inner: [String: ReadKeys]?

        func open() { inner = inner ?? [:] }

        /// Records a key, and returns the record of its value.
        func enter(_ key: String) -> ReadKeys {
            let keys = inner?[key] ?? ReadKeys()
            inner?[key] = keys
            return keys
        }

        /// The paths of the keys that were not read.
        func unread(in value: JSONValue) -> [String] {
            guard let inner else { return [] }
            let members: [(key: String, value: JSONValue)] =
                switch value {
                case .object(let members): Array(members)
                case .list(let elements): elements.enumerated().map { (String($0.offset), $0.element) }
                default: []
                }
            return members.flatMap { key, value in inner[key]?.unread(in: value).map { "\(key).\($0)" } ?? [key] }
        }
    }

    private let value: JSONValue
    /// The path of the container, and the key in it. They are joined only for containers and errors.
    private let parentPath: [any CodingKey]
    private let key: (any CodingKey)?
    private let read: ReadKeys?

    init(_ value: JSONValue, at key: (any CodingKey)? = nil, in parentPath: [any CodingKey] = [], recording read: ReadKeys? = nil) {
        self.value = value
        self.parentPath = parentPath
        self.key = key
        self.read = read
    }

    var codingPath: [any CodingKey] { key.map { parentPath + [$0] } ?? parentPath }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        guard case .object(let members) = value else { throw mismatch([String: JSONValue].self) }
        read?.open()
        return KeyedDecodingContainer(ObjectDecoding<Key>(members: members, codingPath: codingPath, read: read))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
        guard case .list(let elements) = value else { throw mismatch([JSONValue].self) }
        read?.open()
        return ListDecoding(elements: elements, codingPath: codingPath, read: read)
    }

    func singleValueContainer() -> any SingleValueDecodingContainer { self }

    func decodeNil() -> Bool { value == .null }

    func decode(_ type: Bool.Type) throws -> Bool {
        guard case .boolean(let flag) = value else { throw mismatch(type) }
        return flag
    }

    func decode(_ type: String.Type) throws -> String {
        guard case .text(let text) = value else { throw mismatch(type) }
        return text
    }

    func decode(_ type: Double.Type) throws -> Double {
        switch value {
        case .integer(let number): Double(number)
        case .natural(let number): Double(number)
        case .number(let number): number
        default: throw mismatch(type)
        }
    }

    func decode(_ type: Float.Type) throws -> Float { Float(try decode(Double.self)) }
    func decode(_ type: Int.Type) throws -> Int { try integer() }
    func decode(_ type: Int8.Type) throws -> Int8 { try integer() }
    func decode(_ type: Int16.Type) throws -> Int16 { try integer() }
    func decode(_ type: Int32.Type) throws -> Int32 { try integer() }
    func decode(_ type: Int64.Type) throws -> Int64 { try integer() }
    func decode(_ type: UInt.Type) throws -> UInt { try integer() }
    func decode(_ type: UInt8.Type) throws -> UInt8 { try integer() }
    func decode(_ type: UInt16.Type) throws -> UInt16 { try integer() }
    func decode(_ type: UInt32.Type) throws -> UInt32 { try integer() }
    func decode(_ type: UInt64.Type) throws -> UInt64 { try integer() }

    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        if type == JSONValue.self, let tree = value as? Value { return tree }
        return try Value(from: self)
    }

    private func integer<Number: FixedWidthInteger>() throws -> Number {
        let number: Number? =
            switch value {
            case .integer(let number): Number(exactly: number)
            case .natural(let number): Number(exactly: number)
            case .number: nil
            default: throw mismatch(Number.self)
            }
        guard let number else { throw DecodingError.dataCorruptedError(in: self, debugDescription: "the number is no \(Number.self)") }
        return number
    }

    private func mismatch(_ type: Any.Type) -> DecodingError {
        let context = DecodingError.Context(codingPath: codingPath, debugDescription: "the value is no \(type)")
        return value == .null ? .valueNotFound(type, context) : .typeMismatch(type, context)
    }
}

private struct ObjectDecoding<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let members: [String: JSONValue]
    let codingPath: [any CodingKey]
    let read: JSONTreeDecoder.ReadKeys?

    var allKeys: [Key] { members.keys.compactMap { Key(stringValue: $0) } }

    private func member(_ key: Key) throws -> JSONTreeDecoder {
        let name = key.stringValue
        guard let value = members[name] else {
            throw DecodingError.keyNotFound(key, DecodingError.Context(codingPath: codingPath, debugDescription: "the key is missing"))
        }
        return JSONTreeDecoder(value, at: key, in: codingPath, recording: read?.enter(name))
    }

    func contains(_ key: Key) -> Bool { members[key.stringValue] != nil }
    func decodeNil(forKey key: Key) throws -> Bool { try member(key).decodeNil() }
    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value { try member(key).decode(type) }

    // The general way costs several allocations for each value, and a list of machines has tens of thousands of these.
    func decode(_ type: String.Type, forKey key: Key) throws -> String { try member(key).decode(type) }
    func decode(_ type: Bool.Type, forKey key: Key) throws -> Bool { try member(key).decode(type) }
    func decode(_ type: Int.Type, forKey key: Key) throws -> Int { try member(key).decode(type) }
    func decode(_ type: UInt64.Type, forKey key: Key) throws -> UInt64 { try member(key).decode(type) }

    func nestedContainer<Inner: CodingKey>(keyedBy type: Inner.Type, forKey key: Key) throws -> KeyedDecodingContainer<Inner> {
        try member(key).container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer { try member(key).unkeyedContainer() }
    func superDecoder(forKey key: Key) throws -> any Decoder { try member(key) }
    func superDecoder() -> any Decoder { JSONTreeDecoder(members["super"] ?? .null, in: codingPath) }
}

private struct ListDecoding: UnkeyedDecodingContainer {
    private struct Index: CodingKey {
        let intValue: Int?
        var stringValue: String { "Index \(intValue ?? 0)" }

        init(intValue: Int) { self.intValue = intValue }
        init?(stringValue: String) { nil }
    }

    let elements: [JSONValue]
    let codingPath: [any CodingKey]
    let read: JSONTreeDecoder.ReadKeys?
    var currentIndex = 0

    var count: Int? { elements.count }
    var isAtEnd: Bool { currentIndex == elements.count }

    /// Moves on only if `body` succeeds.
    private mutating func next<Value>(_ body: (JSONTreeDecoder) throws -> Value) throws -> Value {
        guard !isAtEnd else {
            throw DecodingError.valueNotFound(Value.self, DecodingError.Context(codingPath: codingPath, debugDescription: "the list ends"))
        }
        let (index, read) = (Index(intValue: currentIndex), read?.enter(String(currentIndex)))
        let value = try body(JSONTreeDecoder(elements[currentIndex], at: index, in: codingPath, recording: read))
        currentIndex += 1
        return value
    }

    mutating func decodeNil() throws -> Bool {
        let isNull = try next { $0.decodeNil() }
        if !isNull { currentIndex -= 1 }
        return isNull
    }

    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try next { try $0.decode(type) } }

    mutating func nestedContainer<Inner: CodingKey>(keyedBy type: Inner.Type) throws -> KeyedDecodingContainer<Inner> {
        try next { try $0.container(keyedBy: type) }
    }

    mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer { try next { try $0.unkeyedContainer() } }
    mutating func superDecoder() throws -> any Decoder { try next { $0 } }
}
