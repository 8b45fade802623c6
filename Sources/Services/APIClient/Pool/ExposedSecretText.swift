package import APIDocuments

extension ExposedSecretsDocument: NamedDocument {
    package var names: [String] { secrets.map(\.code) }
}

/// The secrets that a removed server knows, as text for people.
package enum ExposedSecretText {
    package static func text(of list: ExposedSecretsDocument) -> String {
        guard !list.secrets.isEmpty else { return "No removed server knows a secret that the pool still uses." }
        let lines = list.secrets.map { "- " + TextTable.printable($0.message.followed(by: $0.remedy)) + "\n" }
        return """
            A removed server has these secrets on its disk:
            \(lines.joined())\
            An alert stays until you have replaced them. If you have erased that disk, run `ovm pool secrets dismiss` instead.
            """
    }
}
