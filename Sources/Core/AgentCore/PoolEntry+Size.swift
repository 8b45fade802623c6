import PoolModel

extension PoolEntry {
    /// The reason why the entry is too large to propose. No frame could carry it to the other servers, and the log would stop there. Nil if
    /// the entry is small enough.
    func refusal(ofSize size: Int) -> PoolRefusal? {
        guard size > PoolLimits.entryBytes else { return nil }
        return PoolRefusal(
            .invalidValue, .requestTooLarge(cause: command.causeOfSize, excess: Self.excess(of: size), remedy: command.remedyOfSize))
    }

    /// The size and its limit.
    static func excess(of size: Int) -> Message { .sizeAndLimit(kibibytes: (size + 1_023) / 1_024, limit: PoolLimits.entryBytes / 1_024) }
}

extension PoolCommand {
    /// The first sentence for a command that is too large. It introduces what the advice names.
    fileprivate var causeOfSize: Message {
        switch self {
        case .machine(_, .putTag): .tagRequestTooLarge
        case .changeSettings: .tooManyPathsInRequest
        default: .requestIsTooLarge
        }
    }

    /// The advice for a command that is too large.
    fileprivate var remedyOfSize: Message {
        switch self {
        case .createMachine, .createTemplate, .machine(_, .changeDevice): .shortenConfiguration
        case .machine(_, .change(let change)) where change.configuration != nil: .shortenConfiguration
        case .machine(_, .putTag): .shortenTagValue
        case .createRule, .rule: .sendFewerMembers
        case .changeSettings: .sendFewerPaths
        default: .shortenLongestText
        }
    }
}
