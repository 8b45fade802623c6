import PoolModel

/// The width of texts in terminal columns (Unicode Standard Annex 11).
package enum TextWidth {
    /// Returns the number of columns. An emoji or ideograph has two, a combining mark none, and other characters one.
    package static func columns(of text: String) -> Int {
        let isPlain: Bool = text.utf8.allSatisfy { $0 >= 0x20 && $0 < 0x7F }
        return isPlain ? text.utf8.count : text.reduce(0) { $0 + columns(of: $1) }
    }

    /// Cuts a line to a number of columns. Our own colour sequences have no width, and the colour is reset at the cut.
    static func cut(_ line: String, to limit: Int) -> String {
        var kept = ""
        var width = 0
        var isEscape = false
        for character in line {
            if isEscape || character == "\u{1B}" {
                isEscape = character != "m"
                kept.append(character)
                continue
            }
            width += columns(of: character)
            if width > limit { return kept + (kept.contains("\u{1B}") ? "\u{1B}[0m" : "") }
            kept.append(character)
        }
        return kept
    }

    private static func columns(of character: Character) -> Int {
        guard let first = character.unicodeScalars.first else { return 0 }
        if first.isOutputControl || first.properties.generalCategory == .nonspacingMark { return 0 }
        // A variation selector turns the character into an emoji, which is wide.
        if character.unicodeScalars.contains(where: { $0.value == 0xFE0F }) { return 2 }
        return isWide(first) ? 2 : 1
    }

    private static func isWide(_ scalar: Unicode.Scalar) -> Bool {
        if scalar.properties.isEmojiPresentation { return true }
        switch scalar.value {
        case 0x1100...0x115F, 0x2E80...0x303E, 0x3041...0xA4CF, 0xAC00...0xD7A3, 0xF900...0xFAFF: return true
        case 0xFE30...0xFE6F, 0xFF00...0xFF60, 0xFFE0...0xFFE6, 0x20000...0x3FFFD: return true
        default: return false
        }
    }
}
