package import APIDocuments

/// One object of a kind that the API only lists.
package struct ListedObject<Document: Encodable>: NamedDocument {
    package let document: Document
    package let names: [String]

    /// - Parameters:
    ///   - command: the command of these objects, such as `backup plan`.
    ///   - key: the name of an object.
    package init(_ name: String, of command: String, among all: [Document], key: (Document) -> String) throws(ClientError) {
        guard let found = all.first(where: { key($0) == name }) else { throw .notListed(name, by: command, among: all.map(key)) }
        document = found
        names = [name]
    }

    package func encode(to encoder: any Encoder) throws { try document.encode(to: encoder) }
}

extension ClientError {
    package static func notListed(_ name: String, by command: String, among names: [String] = []) -> ClientError {
        let hint = NearestName.find(name, among: names).map { " Did you mean \"\($0)\"?" } ?? ""
        let cause = TextTable.printable("There is no \(command) \"\(name)\".\(hint)")
        return .problem(ProblemDocument(.notFound, cause: cause, remedy: "For a list, use `ovm \(command) ls`."))
    }
}

extension BackupListDocument {
    /// Finds a backup as the API does: by at least 8 digits of its identifier.
    package func backup(_ id: String) throws(ClientError) -> BackupDocument {
        let found = backups.filter { $0.id.hasPrefix(id) }
        guard let backup = found.first else {
            if let fault = faults.first { throw .badAnswer(cause: TextTable.printable(fault.whole), remedy: nil) }
            throw .notListed(id, by: "backup")
        }
        guard found.count == 1, id.count >= 8 else {
            throw .badRequest(cause: "\"\(id)\" is too short to name one backup. `ovm backup ls -o name` shows the whole identifiers.")
        }
        return backup
    }
}
