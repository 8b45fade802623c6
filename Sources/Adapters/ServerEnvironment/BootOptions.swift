/// The command line of Xen or of Linux.
package struct BootOptions: Sendable {
    private let words: [Substring]

    package init(_ commandLine: String) { words = commandLine.split(whereSeparator: \.isWhitespace) }

    /// The value of `NAME=VALUE`. The last one counts. Nil if the option is absent or has no value.
    package subscript(name: String) -> String? {
        words.last { $0.hasPrefix("\(name)=") && $0 != "\(name)=" }.map { String($0.dropFirst(name.count + 1)) }
    }
}
