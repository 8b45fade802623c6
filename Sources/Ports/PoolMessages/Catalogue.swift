package import PoolModel

/// The words of all messages.
package enum Catalogue {
    /// The text of each template, by its code.
    package static let texts: [String: String] = Dictionary(
        uniqueKeysWithValues: [
            CapacityWords.all, CredentialWords.all, DiskMoveWords.all,
            BackupWords.all, LoadWords.all, LimitWords.all,
            ExportWords.all, PassthroughWords.all, OldCopyWords.all, SecretWords.all, StorageAccessWords.all,
            AccountWords.all, AgentWords.all, AlertWords.all, MachineWords.all, MaintenanceWords.all, MigrationWords.all,
            AuthorWords.all, PlacementWords.all, PoolWords.all,
            ProtectionWords.all, RestoreWords.all, NetworkWords.all, AddressWords.all, RuleWords.all,
            ServerWords.all, SnapshotWords.all, SourceWords.all, StorageWords.all, UpdateWords.all, WarningWords.all,
        ].joined().map { ($0.key.code, $0.value) })

    /// The text of the title of each alert, by the code of its message.
    package static let titles: [String: String] = Dictionary(uniqueKeysWithValues: AlertTitles.all.map { ($0.key.code, $0.value) })

    static let templates = texts.mapValues(Template.init)
    static let titleTemplates: [String: Template] = titles.mapValues(Template.init)
}

/// A message in words.
package struct Wording: Hashable, Sendable {
    /// The facts, without the advice. Empty if the message is only advice.
    package var detail = ""
    package var remedy: Remedy?

    /// The facts and the advice with its commands, for a terminal or a journal.
    package var whole: String {
        guard let advice = remedy?.commandLine else { return detail }
        return detail.isEmpty ? advice : "\(detail) \(advice)"
    }
}

/// The advice of a message.
package struct Remedy: Hashable, Sendable {
    /// For people who have buttons instead of commands. Empty if the advice is only a command.
    package var text = ""
    /// The advice with its commands.
    package var commandLine = ""
    /// The first command of the advice as a stable word, for example `vm-unlock`.
    package var action: String?
    /// The name or the number of the object to which the action applies.
    package var target: String?
}

extension Remedy {
    /// The advice of an adapter, which writes its commands in parentheses.
    package init(foreign text: String) { self = Writer.remedy(ofForeign: text) }
}

extension Message {
    package var wording: Wording { Writer.wording(of: withoutSecrets) }

    /// The whole message for a terminal or a journal.
    package var words: String { wording.whole }

    /// The message of an alert in one line of at most 123 Unicode scalars, without control characters.
    package var title: String { Title.line(of: withoutSecrets) }
}
