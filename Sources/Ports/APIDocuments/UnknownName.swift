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

/// The request of the API and the command that list the objects of one kind.
package struct ListHint: Hashable, Sendable {
    let path: String
    /// The words after `ovm`.
    let command: [String]
    var target: String?

    package static let machines = ListHint(path: "vms", command: ["vm", "ls"])
    package static let servers = ListHint(path: "servers", command: ["server", "ls"])
    package static let tasks = ListHint(path: "tasks", command: ["task", "ls"])
    package static let rules = ListHint(path: "rules", command: ["rule", "ls"])
    package static let networks = ListHint(path: "networks", command: ["network", "ls"])
    package static let accounts = ListHint(path: "accounts", command: ["account", "ls"])
    package static let groups = ListHint(path: "groups", command: ["group", "ls"])
    package static let repositories = ListHint(path: "repositories", command: ["storage", "ls"])
    package static let deletedVolumes = ListHint(path: "repositories/{name}/bin", command: [])
    package static let volumes = ListHint(path: "volumes", command: ["disk", "ls"])
    package static let isoFiles = ListHint(path: "volumes?kind=iso", command: ["iso", "ls"])
    package static let templates = ListHint(path: "templates", command: ["template", "ls"])
    package static let joinTokens = ListHint(path: "tokens", command: ["pool", "token", "ls"])

    package static func tags(of machine: String) -> ListHint {
        ListHint(path: "vms/\(PercentText.encode(machine))/tags", command: ["vm", "tag", "ls"], target: PercentText.encode(machine))
    }

    package static func tokens(of account: String) -> ListHint {
        let name = NameRule.acceptsAccount(account) ? account : PercentText.encode(account)
        return ListHint(path: "accounts/\(name)/tokens", command: ["account", "token", "ls"], target: name)
    }

    /// - Parameter words: makes the advice from the request, and again from the command.
    package func remedy(_ words: (_ list: String) -> String) -> RemedyDocument {
        let text = words("GET /v1/\(path)")
        guard !command.isEmpty else { return RemedyDocument(text: text) }
        let line = (["ovm"] + command + [target].compactMap(\.self)).joined(separator: " ")
        return RemedyDocument(text: text, action: command.joined(separator: "-"), target: target, commandLine: words("`\(line)`"))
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
        let hint = unknown.nearest.map { "Did you mean \"\($0)\"? " } ?? ""
        let listing = list.remedy { "\(hint)For a list, use \($0)." }
        remedy = RemedyDocument(
            text: [listing.text, further?.text ?? ""].filter { !$0.isEmpty }.joined(separator: " "), action: listing.action,
            target: listing.target, commandLine: listing.whole.followed(by: further))
    }
}
