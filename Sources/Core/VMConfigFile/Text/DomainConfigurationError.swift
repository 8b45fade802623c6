/// The reason why a configuration was refused: the position, the mistake, and how to fix it.
package struct DomainConfigurationError: Error, Hashable, Sendable {
    /// The file's name as the caller gave it.
    package let file: String
    /// The line of the mistake, counted from 1.
    package let line: Int
    /// The column of the mistake, counted from 1 in Unicode scalars.
    package let column: Int
    /// The mistake, as a whole sentence.
    package let cause: String
    /// How to fix the mistake, in whole sentences.
    package let remedy: String

    package init(file: String, at position: SourcePosition, cause: String, remedy: String) {
        self.file = file
        self.line = position.line
        self.column = position.column
        self.cause = cause
        self.remedy = remedy
    }

    /// `FILE:LINE:COLUMN: `, then the cause and the remedy.
    package var message: String {
        "\(DisplayText.printable(file)):\(line):\(column): \(cause) \(remedy)"
    }
}
