/// A document for which the encoder is too slow.
protocol HandwrittenJSON {
    func writeMembers(to object: inout JSONObjectText) throws
}

/// Writes a JSON object without an encoder, for documents that are sent by the thousand.
///
/// Add the members in the order of their keys. The bytes are then the same as those of `APIJSON.encode`. Nil values are left out.
struct JSONObjectText: ~Copyable {
    private var json: [UInt8]
    private var isEmpty = true

    /// Adds an object to the end of `json`.
    static func append(to json: inout [UInt8], _ members: (inout JSONObjectText) throws -> Void) rethrows {
        var object = JSONObjectText(json: [])
        swap(&object.json, &json)
        defer { swap(&object.json, &json) }
        object.json.append(UInt8(ascii: "{"))
        try members(&object)
        object.json.append(UInt8(ascii: "}"))
    }

    mutating func add(_ key: StaticString, _ text: String?) {
        guard let text else { return }
        begin(key)
        APIJSON.appendQuoted(text, to: &json)
    }

    mutating func add(_ key: StaticString, _ texts: [String]?) {
        if let texts { add(key, each: texts) { APIJSON.appendQuoted($0, to: &$1) } }
    }

    mutating func add(_ key: StaticString, _ number: Int) { add(key, literal: String(number)) }

    mutating func add(_ key: StaticString, _ number: UInt64?) {
        if let number { add(key, literal: String(number)) }
    }

    mutating func add(_ key: StaticString, _ flag: Bool) { add(key, literal: flag ? "true" : "false") }

    /// Adds a value with the encoder, which is slow.
    mutating func add(_ key: StaticString, encoding value: (some Encodable)?) throws {
        guard let value else { return }
        begin(key)
        json.append(contentsOf: try APIJSON.encode(value))
    }

    mutating func add(_ key: StaticString, object members: (inout JSONObjectText) -> Void) {
        begin(key)
        Self.append(to: &json, members)
    }

    mutating func add<Element>(_ key: StaticString, each elements: [Element], _ append: (Element, inout [UInt8]) throws -> Void) rethrows {
        begin(key)
        json.append(UInt8(ascii: "["))
        for place in elements.indices {
            if place > 0 { json.append(UInt8(ascii: ",")) }
            try append(elements[place], &json)
        }
        json.append(UInt8(ascii: "]"))
    }

    private mutating func add(_ key: StaticString, literal: String) {
        begin(key)
        json.append(contentsOf: literal.utf8)
    }

    private mutating func begin(_ key: StaticString) {
        if !isEmpty { json.append(UInt8(ascii: ",")) }
        isEmpty = false
        json.append(UInt8(ascii: "\""))
        json.append(contentsOf: UnsafeBufferPointer(start: key.utf8Start, count: key.utf8CodeUnitCount))
        json.append(UInt8(ascii: "\""))
        json.append(UInt8(ascii: ":"))
    }
}
