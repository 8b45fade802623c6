import APIDocuments

/// A named object in the components of the OpenAPI document.
struct OpenAPIObject: Sendable {
    /// One member of the object.
    struct Property: Sendable {
        let name: String
        let schema: OpenAPISchema
        let isRequired: Bool
        /// Nil if the notes of the type have no field for this key.
        let description: String?
    }

    let notes: SchemaNotes
    let properties: [Property]

    /// Reads the keys and their types off a type, by decoding a value from nothing.
    init(_ type: any APIObject.Type) {
        let recorder = KeyRecorder()
        do { _ = try type.init(from: recorder) } catch { preconditionFailure("the keys of \(type) cannot be recorded: \(error)") }
        let notes = type.schema
        self.notes = notes
        properties = recorder.keys.map { key in
            let field = notes.fields.first { $0.key == key.name }
            return Property(
                name: key.name, schema: OpenAPISchema(key.type, form: field?.form, count: field?.count),
                isRequired: !recorder.optionalKeys.contains(key.name), description: field?.description)
        }
    }

    /// - Parameters:
    ///   - isRequest: whether clients send the object, also as a part of another one. `null` then means absent.
    ///   - isAnswer: whether servers send it. A later version may then add keys. Otherwise the schema refuses unknown keys.
    func json(isRequest: Bool, isAnswer: Bool) -> JSONValue {
        var described: [String: JSONValue] = [:]
        for property in properties {
            var keywords = property.schema.keywords(isNullable: isRequest && !property.isRequired)
            keywords["description"] = property.description.map { .text($0) }
            described[property.name] = .object(keywords)
        }
        var members: [String: JSONValue] = [
            "type": "object", "description": .text(notes.summary),
            "required": .list(properties.filter(\.isRequired).map { .text($0.name) }),
            "properties": .object(described), "example": .object(OpenAPIExample.members(of: self)),
        ]
        if !isAnswer { members["additionalProperties"] = .boolean(false) }
        if !notes.leastElements.isEmpty { members["anyOf"] = .list(notes.leastElements.map(Self.requirement)) }
        return .object(members)
    }

    private static func requirement(_ key: String, _ count: Int) -> JSONValue {
        var list: [String: JSONValue] = ["type": "array", "minItems": JSONValue(count)]
        // Duplicates count only once. A single element cannot be a duplicate, so `uniqueItems` matters only from two elements.
        if count > 1 { list["uniqueItems"] = .boolean(true) }
        return ["required": [.text(key)], "properties": [key: .object(list)]]
    }
}

/// A decoder that records the keys that a type asks for. Each key gets an empty value, so that the type goes on to the next one.
private final class KeyRecorder: Decoder {
    private(set) var keys: [(name: String, type: Any.Type)] = []
    private(set) var optionalKeys: Set<String> = []

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    /// The error for a type that decodes something else than keys with values.
    private struct NoObject: Error {}

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
        KeyedDecodingContainer(Members(recorder: self))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer { throw NoObject() }
    func singleValueContainer() throws -> any SingleValueDecodingContainer { throw NoObject() }

    private struct Members<Key: CodingKey>: KeyedDecodingContainerProtocol {
        let recorder: KeyRecorder

        var codingPath: [any CodingKey] { [] }
        var allKeys: [Key] { [] }

        func contains(_ key: Key) -> Bool { true }

        /// Only `decodeIfPresent` asks this.
        func decodeNil(forKey key: Key) -> Bool {
            recorder.optionalKeys.insert(key.stringValue)
            return false
        }

        func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
            recorder.keys.append((key.stringValue, type))
            return try (type as? any PlainValue.Type)?.empty as? Value ?? Value(from: KeyRecorder())
        }

        func nestedContainer<Inner: CodingKey>(keyedBy type: Inner.Type, forKey key: Key) throws -> KeyedDecodingContainer<Inner> {
            throw NoObject()
        }

        func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer { throw NoObject() }
        func superDecoder() throws -> any Decoder { throw NoObject() }
        func superDecoder(forKey key: Key) throws -> any Decoder { throw NoObject() }
    }
}

extension OpenAPISchema {
    /// Creates the schema of a Swift type.
    ///
    /// - Precondition: the type is an `APIObject` or a `PlainValue`.
    init(_ type: Any.Type, form: ValueForm? = nil, count: ClosedRange<Int>? = nil) {
        switch type {
        case let object as any APIObject.Type: self = .named(object)
        case let plain as any PlainValue.Type: self = plain.schema(form: form, count: count)
        default: preconditionFailure("the type \(type) has no schema")
        }
    }
}

/// A type whose values are no named objects.
private protocol PlainValue {
    static var empty: Self { get }

    static func schema(form: ValueForm?, count: ClosedRange<Int>?) -> OpenAPISchema
}

extension PlainValue where Self: BinaryInteger {
    static var empty: Self { 0 }
    static func schema(form: ValueForm?, count: ClosedRange<Int>?) -> OpenAPISchema { form?.schema ?? .integer }
}

extension Int: PlainValue {}
extension Int64: PlainValue {}
extension UInt32: PlainValue {}
extension UInt64: PlainValue {}

extension Double: PlainValue {
    fileprivate static var empty: Double { 0 }
    fileprivate static func schema(form: ValueForm?, count: ClosedRange<Int>?) -> OpenAPISchema { .number }
}

extension Bool: PlainValue {
    fileprivate static var empty: Bool { false }
    fileprivate static func schema(form: ValueForm?, count: ClosedRange<Int>?) -> OpenAPISchema { .boolean }
}

extension String: PlainValue {
    fileprivate static var empty: String { "" }
    fileprivate static func schema(form: ValueForm?, count: ClosedRange<Int>?) -> OpenAPISchema { form?.schema ?? .text }
}

extension APITime: PlainValue {
    fileprivate static var empty: APITime { APITime(milliseconds: 0) }
    fileprivate static func schema(form: ValueForm?, count: ClosedRange<Int>?) -> OpenAPISchema { form?.schema ?? .time }
}

extension JSONValue: PlainValue {
    fileprivate static var empty: JSONValue { .null }
    fileprivate static func schema(form: ValueForm?, count: ClosedRange<Int>?) -> OpenAPISchema { .any }
}

extension Optional: PlainValue {
    fileprivate static var empty: Wrapped? { nil }

    fileprivate static func schema(form: ValueForm?, count: ClosedRange<Int>?) -> OpenAPISchema {
        .nullable(OpenAPISchema(Wrapped.self, form: form, count: count))
    }
}

extension Array: PlainValue {
    fileprivate static var empty: [Element] { [] }

    fileprivate static func schema(form: ValueForm?, count: ClosedRange<Int>?) -> OpenAPISchema {
        .list(OpenAPISchema(Element.self, form: form), count: count)
    }
}

extension Dictionary: PlainValue {
    fileprivate static var empty: [Key: Value] { [:] }

    /// The form applies to the keys.
    fileprivate static func schema(form: ValueForm?, count: ClosedRange<Int>?) -> OpenAPISchema {
        .map(keys: OpenAPISchema(Key.self, form: form), values: OpenAPISchema(Value.self))
    }
}
