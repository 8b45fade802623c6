import PoolModel

/// The facts of a problem with the code `unknown-name`.
package struct UnknownName: Hashable, Sendable {
    package static let code = "unknown-name"

    /// The kind of the object, for example `virtual machine`.
    package var noun: String
    /// The name in quotation marks, shortened and without control characters.
    package let quotedName: String
    /// The most similar name that exists.
    package let nearest: String?

    package init(noun: String, quotedName: String, nearest: String?) {
        self.noun = noun
        self.quotedName = quotedName
        self.nearest = nearest
    }

    /// Nil for any other problem.
    package init?(_ problem: ProblemDocument) {
        guard problem.code == Self.code, case .text(let noun)? = problem.arguments?["noun"],
            case .text(let name)? = problem.arguments?["quotedName"]
        else { return nil }
        let nearest: String? = if case .text(let nearest)? = problem.arguments?["nearest"] { nearest } else { nil }
        self.init(noun: noun, quotedName: name, nearest: nearest)
    }
}

/// The command that lists the objects of one kind.
package struct ListHint: Hashable, Sendable {
    /// The words after `ovm`.
    let command: [String]
    var target: String?

    package static let machines = ListHint(command: ["vm", "ls"])
    package static let servers = ListHint(command: ["server", "ls"])
    package static let tasks = ListHint(command: ["task", "ls"])
    package static let rules = ListHint(command: ["rule", "ls"])
    package static let networks = ListHint(command: ["network", "ls"])
    package static let devices = ListHint(command: ["device", "ls"])
    package static let accounts = ListHint(command: ["account", "ls"])
    package static let groups = ListHint(command: ["group", "ls"])
    package static let repositories = ListHint(command: ["storage", "ls"])
    package static let deletedVolumes = ListHint(command: ["disk", "ls", "--deleted"])
    package static let volumes = ListHint(command: ["disk", "ls"])
    package static let packages = ListHint(command: ["disk", "ls", "--all"])
    package static let isoFiles = ListHint(command: ["iso", "ls"])
    package static let templates = ListHint(command: ["template", "ls"])
    package static let joinTokens = ListHint(command: ["pool", "token", "ls"])

    package static func tags(of machine: String) -> ListHint {
        ListHint(command: ["vm", "tag", "ls"], target: PercentText.encode(machine))
    }

    package static func tokens(of account: String) -> ListHint {
        let name = NameRule.acceptsAccount(account) ? account : PercentText.encode(account)
        return ListHint(command: ["account", "token", "ls"], target: name)
    }

    /// - Parameters:
    ///   - text: the advice for clients that have buttons.
    ///   - words: makes the advice from the command.
    package func remedy(_ text: String, _ words: (_ list: String) -> String) -> RemedyDocument {
        let line = (["ovm"] + command + [target].compactMap(\.self)).joined(separator: " ")
        let action = command.filter { !$0.hasPrefix("-") }.joined(separator: "-")
        return RemedyDocument(text: text, action: action, target: target, commandLine: words("`\(line)`"))
    }
}

extension ProblemDocument {
    /// Sets the code, the arguments and the sentences for an unknown name.
    ///
    /// - Parameter further: more advice, which follows the hint about the list.
    package mutating func describe(_ unknown: UnknownName, list: ListHint, remedy further: RemedyDocument? = nil) {
        code = UnknownName.code
        arguments = ["noun": .text(unknown.noun), "quotedName": .text(unknown.quotedName)]
        arguments?["nearest"] = unknown.nearest.map(JSONValue.text)
        detail = "There is no \(unknown.noun) \(unknown.quotedName)."
        let hint = unknown.nearest.map { "Did you mean \"\($0)\"?" } ?? ""
        let listing = list.remedy(hint) { hint.followed(by: RemedyDocument(text: "For a list, use \($0).")) }
        remedy = RemedyDocument(
            text: [listing.text, further?.text ?? ""].filter { !$0.isEmpty }.joined(separator: " "), action: listing.action,
            target: listing.target, commandLine: listing.whole.followed(by: further))
    }
}
