// Swift compares whole Characters. A combining sign after a slash or a quote, or a prepended sign before it, hides it from `contains`,
// `split` and `replacing`. Other programs still see it. So checks of foreign texts look at scalars or bytes.

extension Unicode.Scalar {
    /// Whether the scalar is invisible, and controls a terminal, the lines or the direction of writing.
    ///
    /// The answer depends on the version of Unicode, so it must not decide what the pool stores.
    package var isOutputControl: Bool {
        guard !isASCII else { return value < 0x20 || value == 0x7F }
        switch properties.generalCategory {
        // The joiner of emoji and the non-joiner of Persian are also format characters, but they are harmless.
        case .format: return value != 0x200C && value != 0x200D
        case .control, .lineSeparator, .paragraphSeparator, .surrogate: return true
        default: return false
        }
    }
}

extension String {
    /// The text with a replacement for each scalar that `isOutputControl`.
    ///
    /// - Parameter kept: sequences that stay. Each begins with a control character.
    package func replacingControls(keeping kept: [String] = [], by replacement: (Unicode.Scalar) -> String) -> String {
        var result: String = ""
        var copied: Index = startIndex
        var place: Index = startIndex
        // A long output has few bytes beside printable ASCII.
        while let found: Index = utf8[place...].firstIndex(where: { $0 < 0x20 || $0 >= 0x7F }) {
            let scalar: Unicode.Scalar = unicodeScalars[found]
            place = unicodeScalars.index(after: found)
            guard scalar.isOutputControl else { continue }
            if let sequence: String = kept.first(where: { utf8[found...].starts(with: $0.utf8) }) {
                place = utf8.index(found, offsetBy: sequence.utf8.count)
            } else {
                result.unicodeScalars.append(contentsOf: unicodeScalars[copied..<found])
                result += replacement(scalar)
                copied = place
            }
        }
        guard copied != startIndex else { return self }
        result.unicodeScalars.append(contentsOf: unicodeScalars[copied...])
        return result
    }

    /// The text as one line of the journal. A second line could pass for a record of the audit log.
    package var journalLine: String { replacingControls { $0 == "\n" ? "\\n" : "\\u{\(String($0.value, radix: 16))}" } }

    /// The parts between the occurrences of an ASCII sign, as the kernel and C programs find them. Parts can be empty.
    package func parts(between sign: Unicode.Scalar) -> [String] {
        utf8.split(separator: UInt8(ascii: sign), omittingEmptySubsequences: false).map { String(decoding: $0, as: UTF8.self) }
    }
}
