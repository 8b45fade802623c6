package struct RemedyDocument: APIObject {
    package var text: String
    package var action: String?
    package var target: String?
    package var commandLine: String?

    package static let schema = SchemaNotes(
        "Remedy", "The advice that belongs to a sentence.",
        [
            Field("text", "The advice for clients that have buttons instead of commands. Empty if the advice is only a command."),
            Field("action", "The `ovm` command that follows the advice, as a stable word such as `vm-unlock`. Absent if there is none."),
            Field("target", "The name or the number of the object to which `action` applies. Absent if there is none."),
            Field("commandLine", "The advice with its commands. Absent if it equals `text`."),
        ])

    package init(text: String, action: String? = nil, target: String? = nil, commandLine: String? = nil) {
        self.text = text
        self.action = action
        self.target = target
        self.commandLine = commandLine == text ? nil : commandLine
    }

    /// An advice that a terminal follows with a command: "Advice: `ovm COMMAND`."
    ///
    /// - Parameter advice: a sentence without its full stop.
    package init(_ advice: String, command: String, action: String, target: String? = nil) {
        self.init(text: "\(advice).", action: action, target: target, commandLine: "\(advice): `ovm \(command)`.")
    }

    /// The advice for a terminal.
    package var whole: String { commandLine ?? text }
}

extension String {
    /// This sentence and its advice, for a terminal.
    package func followed(by remedy: RemedyDocument?) -> String {
        guard let advice = remedy?.whole, !advice.isEmpty else { return self }
        return isEmpty ? advice : "\(self) \(advice)"
    }
}
