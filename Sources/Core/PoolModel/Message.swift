/// A fact for people, without words: a stable code with named, typed arguments. PoolMessages has the words for each code.
///
/// The folder `Messages` declares the codes. A call gives a code its arguments: `.agentRestarted(server: server.name)`.
///
/// Messages are part of the log and of the pool's state, so the codes and the names of their arguments are part of the format. A message
/// with a code that this program does not know is kept as it is.
@dynamicCallable
package struct Message: Hashable, Sendable {
    package struct Argument: Hashable, Sendable {
        package let name: String
        package let value: MessageValue

        package init(_ name: String, _ value: MessageValue) {
            self.name = name
            self.value = value
        }
    }

    /// For example `agent-restarted`.
    package let code: String
    /// Sorted by name, so their order in a call does not reach the state.
    package let arguments: [Argument]

    package init(code: String, arguments: [Argument] = []) {
        self.code = code
        self.arguments = arguments.count > 1 ? arguments.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) } : arguments
    }

    /// This code with these arguments. An argument that is nil, false or empty is left out.
    package func dynamicallyCall(withKeywordArguments given: KeyValuePairs<String, (any MessageArgument)?>) -> Message {
        var arguments: [Argument] = []
        arguments.reserveCapacity(given.count)
        for (name, argument) in given {
            if let value = argument?.messageValue { arguments.append(Argument(name, value)) }
        }
        return Message(code: code, arguments: arguments)
    }

    package subscript(name: String) -> MessageValue? { arguments.first { $0.name == name }?.value }

    /// Nothing to report.
    package static let empty = Message(code: "")

    package var isEmpty: Bool { code.isEmpty }

    /// A text that Core did not make, for example an error of Xen or Linux. It travels in the log, so it is equal on all servers.
    package static func foreign(_ text: String) -> Message { text.isEmpty ? .empty : .foreignText(text: text) }

    /// Several messages, one after the other.
    package static func sequence(_ messages: [Message]) -> Message {
        let messages = messages.filter { !$0.isEmpty }
        return messages.count > 1 ? .sentences(parts: messages) : messages.first ?? .empty
    }

    /// Whether this message, or one inside it, has the code of `part` and all its arguments.
    package func includes(_ part: Message) -> Bool {
        if code == part.code, part.arguments.allSatisfy(arguments.contains) { return true }
        return arguments.contains { $0.value.includes(part) }
    }
}

// Limits.
extension Message {
    /// The approximate size in bytes.
    package var size: Int { arguments.reduce(code.utf8.count + 4) { $0 + $1.name.utf8.count + $1.value.size } }

    /// The levels of messages and lists. A message without any inside it has depth 1.
    package var depth: Int { arguments.reduce(0) { max($0, $1.value.depth) } + 1 }

    /// The message within `PoolLimits.messageBytes` and `PoolLimits.messageDepth`. A larger one loses the ends of its texts and lists.
    package var bounded: Message {
        guard depth <= PoolLimits.messageDepth else { return .messageTooLarge }
        guard size > PoolLimits.messageBytes else { return self }
        let short = shortened(toTextBytes: PoolLimits.shortTextBytes)
        return short.size <= PoolLimits.messageBytes ? short : .messageTooLarge
    }

    /// The message with texts of at most `limit` bytes, and lists of at most `PoolLimits.shortListLength` values.
    package func shortened(toTextBytes limit: Int) -> Message {
        Message(code: code, arguments: arguments.map { Argument($0.name, $0.value.shortened(toTextBytes: limit)) })
    }
}

extension Message: CustomStringConvertible {
    /// The code and the arguments, for traces and tests: `agent-restarted(server: xen1)`.
    package var description: String {
        arguments.isEmpty ? code : "\(code)(\(arguments.map { "\($0.name): \($0.value)" }.joined(separator: ", ")))"
    }
}

extension DefaultStringInterpolation {
    /// Makes the build fail, because a sentence with a message in it would show the code instead of the words.
    @available(*, deprecated, message: "Use `words` for people, or `description` for the code.")
    package mutating func appendInterpolation(_ message: Message) { appendLiteral(message.description) }
}
