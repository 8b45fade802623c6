import APIDocuments
import PoolRequests

/// The words of a text search. A word also matches a part of a longer word, in upper or lower case.
struct SearchWords: Sendable {
    private let words: [[UInt8]]

    /// Nil if the text has no word.
    init?(_ text: String) throws(APIRefusal) {
        guard text.utf8.count <= APILimits.searchBytes else {
            throw APIRefusal(
                .badRequest, cause: "The search text is too long: \(text.utf8.count) bytes, limit \(APILimits.searchBytes).",
                remedy: "Search for fewer words.")
        }
        // Browsers and many libraries write a space in a query as `+`.
        words = text.split { $0.isWhitespace || $0 == "+" }.map { Self.folded(String($0)) }
        if words.isEmpty { return nil }
    }

    /// Whether each word is in one of the texts.
    func areAll(in texts: [String]) -> Bool {
        // No word has a space, so none can match across two texts.
        let bytes = Self.folded(texts.joined(separator: " "))
        return words.allSatisfy { word in
            bytes.indices.dropLast(word.count - 1).contains { bytes[$0] == word[0] && bytes[$0...].starts(with: word) }
        }
    }

    /// A search reads thousands of texts, and `lowercased()` is slow. Nearly all of them are ASCII.
    private static func folded(_ text: String) -> [UInt8] {
        guard text.utf8.allSatisfy({ $0 < 0x80 }) else { return Array(text.lowercased().utf8) }
        return text.utf8.map { $0 >= UInt8(ascii: "A") && $0 <= UInt8(ascii: "Z") ? $0 | 0x20 : $0 }
    }
}
