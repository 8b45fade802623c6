/// The features of a server's CPUs, as Xen stores them: words of bits (`cpufeatureset.h`). `xl info` prints the first eight words as
/// `hw_caps`.
package struct ProcessorFeatures: Hashable, Sendable {
    /// The words in Xen's order. Empty if the server reports none, as an ARM server does.
    package let words: [UInt32]

    /// The maximum number of words. Xen 4.20 has 19.
    package static let mostWords = 32

    package static let unknown = ProcessorFeatures()

    private init() { words = [] }

    /// Nil for too many words. If no bit is set in any word, the features are unknown.
    package init?(words: [UInt32]) {
        guard words.count <= Self.mostWords else { return nil }
        self.words = words.contains { $0 != 0 } ? words : []
    }

    /// Reads `xxxxxxxx:xxxxxxxx` in lower-case hexadecimal digits, as `xl info` prints it. An empty text means that the features are
    /// unknown.
    package init?(_ text: String) {
        guard !text.utf8.isEmpty else {
            self = .unknown
            return
        }
        guard text.utf8.count < Self.mostWords * 9 else { return nil }
        var words: [UInt32] = []
        for part in text.utf8.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false) {
            guard part.count == 8 else { return nil }
            var word: UInt32 = 0
            for byte in part {
                switch byte {
                case UInt8(ascii: "0")...UInt8(ascii: "9"): word = word << 4 | UInt32(byte - UInt8(ascii: "0"))
                case UInt8(ascii: "a")...UInt8(ascii: "f"): word = word << 4 | UInt32(byte - UInt8(ascii: "a") + 10)
                default: return nil
                }
            }
            words.append(word)
        }
        self.init(words: words)
    }

    /// The words, as `xl info` prints them.
    package var text: String {
        words.map { word in
            let digits = String(word, radix: 16)
            return String(repeating: "0", count: 8 - digits.count) + digits
        }.joined(separator: ":")
    }

    package func has(_ feature: ProcessorFeature) -> Bool { feature.word < words.count && words[feature.word] & feature.mask != 0 }

    /// Returns the names of the capabilities that this set has and `other` lacks, in Xen's order. Words that only one set has are ignored.
    package func lacking(in other: ProcessorFeatures) -> [String] {
        guard zip(words, other.words).contains(where: { $0.0 & ~$0.1 != 0 }) else { return [] }
        return ProcessorFeature.capabilities.filter { has($0) && $0.word < other.words.count && !other.has($0) }.map(\.name)
    }

    /// Returns the set for a guest that may run with either set: the capabilities that both have, and the warnings that one has.
    package func levelled(with other: ProcessorFeatures) -> ProcessorFeatures {
        guard self != other else { return self }
        var common = words
        for index in 0..<min(words.count, other.words.count) { common[index] &= other.words[index] }
        for warning in ProcessorFeature.warnings where warning.word < common.count && (has(warning) || other.has(warning)) {
            common[warning.word] |= warning.mask
        }
        return ProcessorFeatures(words: common) ?? self
    }
}
