/// A YAML value, written as one line of ASCII. Every string is quoted, so no text can add a key or change its type.
///
/// JSON would not do: it leaves characters unescaped that cloud-init's parser refuses or reads as line breaks.
enum YAML {
    case string(String)
    case number(Int)
    case flag(Bool)
    case list([YAML])
    /// A key whose value is nil is left out.
    case map([String: YAML?])

    static func strings(_ texts: [String]) -> YAML { .list(texts.map(string)) }

    var text: String {
        switch self {
        case .string(let text): "\"\(text.unicodeScalars.map(Self.escape).joined())\""
        case .number(let number): "\(number)"
        case .flag(let flag): "\(flag)"
        case .list(let items): "[\(items.map(\.text).joined(separator: ", "))]"
        case .map(let entries): "{\(entries.compactMap(Self.entry).sorted().joined(separator: ", "))}"
        }
    }

    static func hex(_ number: UInt64, digits: Int) -> String {
        String((String(repeating: "0", count: digits) + String(number, radix: 16)).suffix(digits))
    }

    private static func entry(key: String, value: YAML?) -> String? { value.map { "\(string(key).text): \($0.text)" } }

    private static func escape(_ scalar: Unicode.Scalar) -> String {
        switch scalar {
        case "\"", "\\": "\\\(scalar)"
        case "\n": "\\n"
        case " "..."~": String(scalar)
        default: "\\U\(hex(UInt64(scalar.value), digits: 8))"
        }
    }
}
