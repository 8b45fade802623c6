import PoolModel

extension PoolEntry {
    /// The reason why the entry is too large to propose. No frame could carry it to the other servers, and the log would stop there. Nil if
    /// the entry is small enough.
    func refusal(ofSize size: Int) -> PoolRefusal? {
        guard size > PoolLimits.entryBytes else { return nil }
        return PoolRefusal(.invalidValue, "\(command.causeOfSize) \(Self.excess(of: size)) \(command.remedyOfSize)")
    }

    /// The size and its limit, as a sentence.
    static func excess(of size: Int) -> String {
        "It has \((size + 1_023) / 1_024) KiB, but the limit is \(PoolLimits.entryBytes / 1_024) KiB."
    }
}

extension PoolCommand {
    /// The first sentence for a command that is too large. It introduces what the advice names.
    fileprivate var causeOfSize: String {
        switch self {
        case .machine(_, .putTag): "The request to set a tag is too large."
        case .changeSettings: "The request is too large, because it lists too many paths."
        default: "The request is too large."
        }
    }

    /// The advice for a command that is too large.
    fileprivate var remedyOfSize: String {
        switch self {
        case .createMachine, .createTemplate, .machine(_, .changeDevice): "Shorten the configuration."
        case .machine(_, .change(let change)) where change.configuration != nil: "Shorten the configuration."
        case .machine(_, .putTag): "Shorten the value of the tag."
        case .createRule, .rule: "Include fewer virtual machines or tags in one request."
        case .changeSettings: "Send fewer paths in one request."
        default: "Shorten the longest text or list in the request."
        }
    }
}
