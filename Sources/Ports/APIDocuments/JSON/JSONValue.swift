/// Any JSON value, for documents whose fields are not known.
package enum JSONValue: Hashable, Sendable {
    case null
    case boolean(Bool)
    case integer(Int64)
    /// An integer above the range of `integer`.
    case natural(UInt64)
    case number(Double)
    case text(String)
    case list([JSONValue])
    case object([String: JSONValue])
}

extension JSONValue: Decodable {
    package init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        // The most frequent types come first, because each failed attempt is slow.
        if let value = Self.attempt(String.self, container) {
            self = .text(value)
        } else if let value = Self.attempt(Int64.self, container) {
            self = .integer(value)
        } else if let value = Self.attempt(Bool.self, container) {
            self = .boolean(value)
        } else if container.decodeNil() {
            self = .null
        } else if let value = Self.attempt(UInt64.self, container) {
            self = .natural(value)
        } else if let value = Self.attempt(Double.self, container) {
            self = .number(value)
        } else if let value = Self.attempt([JSONValue].self, container) {
            self = .list(value)
        } else {
            self = .object(try container.decode([String: JSONValue].self))
        }
    }

    /// Decodes a value if it has this type. The decoder does not tell the type, so each one is tried.
    private static func attempt<Value: Decodable>(_ type: Value.Type, _ container: any SingleValueDecodingContainer) -> Value? {
        do {
            return try container.decode(type)
        } catch {
            return nil
        }
    }
}

extension JSONValue: Encodable {
    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .null: try container.encodeNil()
        case .boolean(let value): try container.encode(value)
        case .integer(let value): try container.encode(value)
        case .natural(let value): try container.encode(value)
        case .number(let value): try container.encode(value)
        case .text(let value): try container.encode(value)
        case .list(let elements): try container.encode(elements)
        case .object(let members): try container.encode(members)
        }
    }
}
