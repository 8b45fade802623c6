/// Puts the parts of a message together, so that each of our statements is a sentence of its own.
package enum SentenceText {
    /// Adds a capital letter and a full stop. A path, an address or a name in backticks at the beginning stays as it is.
    package static func of(_ clause: String) -> String {
        let ended = clause.hasSuffix(".") ? clause : clause + "."
        guard clause.prefix(while: { $0 != " " }).allSatisfy(\.isLetter) else { return ended }
        return ended.prefix(1).uppercased() + ended.dropFirst()
    }

    /// Joins a failure and its cause. A message of the system, such as "Connection refused", follows a colon.
    ///
    /// - Parameter cause: our own causes begin in lower case, or consist of whole sentences.
    package static func of(_ failure: String, cause: String) -> String {
        let isOfSystem = cause.first?.isUppercase == true && !cause.contains(". ") && !cause.hasSuffix(".")
        return isOfSystem ? "\(failure): \(cause)." : "\(failure). \(of(cause))"
    }

    /// A time span as people say it: "30 s", or "200 ms" below one second.
    package static func span(_ time: Duration) -> String {
        time < .seconds(1) ? "\(Int(time / .milliseconds(1))) ms" : "\(time.components.seconds) s"
    }
}
