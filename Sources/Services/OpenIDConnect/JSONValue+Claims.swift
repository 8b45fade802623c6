import APIDocuments
import FoundationEssentials

// The claims of a provider have no fixed types: an audience, for example, is a text or a list.
extension JSONValue {
    /// Reads a JSON object. Returns nil for any other text.
    static func object(in bytes: [UInt8]) -> [String: JSONValue]? {
        do {
            return try APIJSON.decode([String: JSONValue].self, from: Data(bytes))
        } catch {
            return nil
        }
    }

    var text: String? { if case .text(let text) = self { text } else { nil } }

    var number: Double? {
        switch self {
        case .integer(let value): Double(value)
        case .natural(let value): Double(value)
        case .number(let value): value
        case .null, .boolean, .text, .list, .object: nil
        }
    }

    /// A whole number, also in a text.
    var wholeNumber: Int? { text.flatMap { Int($0) } ?? number.flatMap { Int(exactly: $0.rounded()) } }

    /// One text or a list of texts, as a list. Other values are left out.
    var texts: [String] {
        switch self {
        case .text(let text): [text]
        case .list(let values): values.compactMap(\.text)
        case .null, .boolean, .integer, .natural, .number, .object: []
        }
    }
}
