/// A warning about a setting that this adapter ignores or handles differently.
package struct XenWarning: Hashable, Sendable {
    /// The key of the configuration.
    package let key: String
    /// The line of the setting, counted from 1.
    package let line: Int
    /// The column of the setting, counted from 1 in Unicode scalars.
    package let column: Int
    /// The effect on the setting, in one or two sentences.
    package let sentence: String
    /// Whether the whole key is ignored.
    package let isKeyUnused: Bool

    package init(key: String, line: Int, column: Int, sentence: String, isKeyUnused: Bool = false) {
        self.key = key
        self.line = line
        self.column = column
        self.sentence = sentence
        self.isKeyUnused = isKeyUnused
    }
}

/// The reason why no domain can be built from a configuration.
package struct XenRefusal: Error, Hashable, Sendable {
    /// The cause as a sentence.
    package let cause: String
    /// The solution as a sentence.
    package let remedy: String

    package init(cause: String, remedy: String) {
        self.cause = cause
        self.remedy = remedy
    }

    /// The cause and the solution, one sentence each.
    package var message: String { "\(cause) \(remedy)" }
}
