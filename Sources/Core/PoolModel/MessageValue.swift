/// The value of an argument of a `Message`.
package enum MessageValue: Hashable, Sendable, CustomStringConvertible {
    /// A name, a path, the stable word of an enum, or a foreign text. It has at most `PoolLimits.causeBytes` bytes.
    case text(String)
    case number(Int64)
    /// The value `true`. A false argument is left out.
    case flag
    case mebibytes(Mebibytes)
    case rate(KilobitsPerSecond)
    case message(Message)
    case list([MessageValue])

    package var description: String {
        switch self {
        case .text(let text): text
        case .number(let number): number.description
        case .flag: "true"
        case .mebibytes(let size): size.description
        case .rate(let rate): rate.description
        case .message(let message): message.description
        case .list(let values): "[\(values.map(\.description).joined(separator: ", "))]"
        }
    }

    var size: Int {
        switch self {
        case .text(let text): text.utf8.count + 4
        case .number, .flag, .mebibytes, .rate: 12
        case .message(let message): message.size
        case .list(let values): values.reduce(4) { $0 + $1.size }
        }
    }

    var depth: Int {
        switch self {
        case .text, .number, .flag, .mebibytes, .rate: 0
        case .message(let message): message.depth
        case .list(let values): values.reduce(0) { max($0, $1.depth) } + 1
        }
    }

    func includes(_ part: Message) -> Bool {
        switch self {
        case .text, .number, .flag, .mebibytes, .rate: false
        case .message(let message): message.includes(part)
        case .list(let values): values.contains { $0.includes(part) }
        }
    }

    func shortened(toTextBytes limit: Int) -> MessageValue {
        switch self {
        case .text(let text): .text(text.cut(toBytes: limit))
        case .number, .flag, .mebibytes, .rate: self
        case .message(let message): .message(message.shortened(toTextBytes: limit))
        case .list(let values): .list(values.prefix(PoolLimits.shortListLength).map { $0.shortened(toTextBytes: limit) })
        }
    }
}

/// A type whose values can be arguments of a `Message`.
package protocol MessageArgument {
    /// Nil leaves the argument out.
    var messageValue: MessageValue? { get }
}

extension String: MessageArgument {
    package var messageValue: MessageValue? { isEmpty ? nil : .text(cut(toBytes: PoolLimits.causeBytes)) }

    /// The beginning of the text, cut between two Unicode scalars.
    func cut(toBytes limit: Int) -> String {
        guard utf8.count > limit else { return self }
        var end = utf8.index(startIndex, offsetBy: limit)
        while end > startIndex, UTF8.isContinuation(utf8[end]) { end = utf8.index(before: end) }
        return String(decoding: utf8[..<end], as: UTF8.self)
    }
}

extension Bool: MessageArgument {
    package var messageValue: MessageValue? { self ? .flag : nil }
}

extension Mebibytes: MessageArgument {
    package var messageValue: MessageValue? { .mebibytes(self) }
}

extension KilobitsPerSecond: MessageArgument {
    package var messageValue: MessageValue? { .rate(self) }
}

extension Message: MessageArgument {
    package var messageValue: MessageValue? { isEmpty ? nil : .message(self) }
}

extension Array: MessageArgument where Element: MessageArgument {
    // A key path of a generic type would be built again for each call.
    package var messageValue: MessageValue? { isEmpty ? nil : .list(compactMap { $0.messageValue }) }
}

extension OperatorRole: MessageArgument {
    package var messageValue: MessageValue? { .text(word) }
}

extension MessageArgument where Self: BinaryInteger {
    package var messageValue: MessageValue? { .number(Int64(clamping: self)) }
}

extension MessageArgument where Self: Numbered {
    package var messageValue: MessageValue? { number.messageValue }
}

extension MessageArgument where Self: RawRepresentable<String> {
    package var messageValue: MessageValue? { .text(rawValue) }
}

/// An argument that is its own description, such as a name.
package protocol TextArgument: MessageArgument, CustomStringConvertible {}

extension TextArgument {
    package var messageValue: MessageValue? { description.messageValue }
}

extension Int: MessageArgument {}
extension Int64: MessageArgument {}
extension UInt32: MessageArgument {}
extension UInt64: MessageArgument {}
extension LogIndex: MessageArgument {}
extension ServerID: MessageArgument {}
extension SessionNumber: MessageArgument {}
extension TaskID: MessageArgument {}
extension TokenID: MessageArgument {}
extension ConsoleKind: MessageArgument {}
extension DeviceChangeKind: MessageArgument {}
extension DomainOperationKind: MessageArgument {}
extension DomainType: MessageArgument {}
extension FenceCause: MessageArgument {}
extension HolderState: MessageArgument {}
extension LeaseRenewal: MessageArgument {}
extension MachineStatus: MessageArgument {}
extension PoolObjectKind: MessageArgument {}
extension PoolTaskKind: MessageArgument {}
extension PoolTaskState: MessageArgument {}
extension ProtectionWish: MessageArgument {}
extension RepositoryKind: MessageArgument {}
extension RuleKind: MessageArgument {}
extension RuleStrength: MessageArgument {}
extension VolumeKind: MessageArgument {}
extension GroupName: TextArgument {}
extension RepositoryName: TextArgument {}
extension RuleName: TextArgument {}
extension ServerName: TextArgument {}
extension Substring: TextArgument {}
extension TagKey: TextArgument {}
extension UniqueIdentifier: TextArgument {}
extension VirtualMachineName: TextArgument {}
extension VolumeName: TextArgument {}
