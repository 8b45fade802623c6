/// The `Encoder` of one value. It records no paths, because only a bug in our own documents can cause an error.
struct JSONEncoding: Encoder, SingleValueEncodingContainer {
    let writer: JSONWriter
    /// The number of containers around the value.
    let depth: Int

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
        KeyedEncodingContainer(ObjectEncoding<Key>(writer: writer, container: writer.open(at: depth, isObject: true)))
    }

    func unkeyedContainer() -> any UnkeyedEncodingContainer {
        ListEncoding(writer: writer, container: writer.open(at: depth, isObject: false))
    }

    func singleValueContainer() -> any SingleValueEncodingContainer { self }

    func encodeNil() { writer.write(word: "null") }
    func encode(_ value: Bool) { writer.write(word: value ? "true" : "false") }
    func encode(_ value: String) { writer.write(text: value) }
    func encode(_ value: Double) throws { try writer.write(number: value) }
    func encode(_ value: Float) throws { try writer.write(number: value) }
    func encode(_ value: Int) { writer.write(integer: value) }
    func encode(_ value: Int8) { writer.write(integer: value) }
    func encode(_ value: Int16) { writer.write(integer: value) }
    func encode(_ value: Int32) { writer.write(integer: value) }
    func encode(_ value: Int64) { writer.write(integer: value) }
    func encode(_ value: UInt) { writer.write(integer: value) }
    func encode(_ value: UInt8) { writer.write(integer: value) }
    func encode(_ value: UInt16) { writer.write(integer: value) }
    func encode(_ value: UInt32) { writer.write(integer: value) }
    func encode(_ value: UInt64) { writer.write(integer: value) }
    func encode(_ value: some Encodable) throws { try writer.write(value) }
}

private struct ObjectEncoding<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let writer: JSONWriter
    let container: JSONWriter.Container

    var codingPath: [any CodingKey] { [] }

    private func member(_ key: Key) -> JSONWriter {
        writer.beginMember(key.stringValue, of: container)
        return writer
    }

    func encodeNil(forKey key: Key) { member(key).write(word: "null") }
    func encode(_ value: Bool, forKey key: Key) { member(key).write(word: value ? "true" : "false") }
    func encode(_ value: String, forKey key: Key) { member(key).write(text: value) }
    func encode(_ value: Double, forKey key: Key) throws { try member(key).write(number: value) }
    func encode(_ value: Float, forKey key: Key) throws { try member(key).write(number: value) }
    func encode(_ value: Int, forKey key: Key) { member(key).write(integer: value) }
    func encode(_ value: Int8, forKey key: Key) { member(key).write(integer: value) }
    func encode(_ value: Int16, forKey key: Key) { member(key).write(integer: value) }
    func encode(_ value: Int32, forKey key: Key) { member(key).write(integer: value) }
    func encode(_ value: Int64, forKey key: Key) { member(key).write(integer: value) }
    func encode(_ value: UInt, forKey key: Key) { member(key).write(integer: value) }
    func encode(_ value: UInt8, forKey key: Key) { member(key).write(integer: value) }
    func encode(_ value: UInt16, forKey key: Key) { member(key).write(integer: value) }
    func encode(_ value: UInt32, forKey key: Key) { member(key).write(integer: value) }
    func encode(_ value: UInt64, forKey key: Key) { member(key).write(integer: value) }
    func encode(_ value: some Encodable, forKey key: Key) throws { try member(key).write(value) }

    func nestedContainer<Inner: CodingKey>(keyedBy type: Inner.Type, forKey key: Key) -> KeyedEncodingContainer<Inner> {
        superEncoder(forKey: key).container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer { superEncoder(forKey: key).unkeyedContainer() }
    func superEncoder(forKey key: Key) -> any Encoder { JSONEncoding(writer: member(key), depth: container.depth + 1) }

    func superEncoder() -> any Encoder {
        writer.beginMember("super", of: container)
        return JSONEncoding(writer: writer, depth: container.depth + 1)
    }
}

private struct ListEncoding: UnkeyedEncodingContainer {
    let writer: JSONWriter
    let container: JSONWriter.Container
    var count = 0

    var codingPath: [any CodingKey] { [] }

    private mutating func element() -> JSONWriter {
        writer.beginElement(of: container)
        count += 1
        return writer
    }

    mutating func encodeNil() { element().write(word: "null") }
    mutating func encode(_ value: some Encodable) throws { try element().write(value) }

    mutating func nestedContainer<Inner: CodingKey>(keyedBy type: Inner.Type) -> KeyedEncodingContainer<Inner> {
        superEncoder().container(keyedBy: type)
    }

    mutating func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { superEncoder().unkeyedContainer() }
    mutating func superEncoder() -> any Encoder { JSONEncoding(writer: element(), depth: container.depth + 1) }
}
