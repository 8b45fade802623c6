package import APIDocuments

extension RepositoryText {
    /// The message after an acceptance.
    package static func sentence(of accepted: AcceptedStorageDocument) -> String {
        let name: String = accepted.repository
        guard let copy = accepted.copy else {
            guard !accepted.machines.isEmpty else {
                return TextTable.printable(
                    "Repository \"\(name)\" continues with this storage. It has the last mark that the pool has recorded.")
            }
            let machines: String = accepted.machines.joined(separator: ", ")
            return TextTable.printable("Repository \"\(name)\" keeps its present storage. It may lack the last writes of: \(machines).")
        }
        let age: String? = accepted.ageSeconds.map { seconds in
            let unit: Int64 = [3_600, 60].first { seconds >= 2 * $0 } ?? 1
            return "The copy is \(QuantityText.duration(seconds: seconds / unit * unit)) old: \(lastWrite(to: copy))."
        }
        return TextTable.printable(
            """
            Repository "\(name)" continues with the copy that server \(copy.server) sees. \
            \(age ?? "The age of the copy is unknown.") Look for disks that it lacks: `ovm storage check \(name)`.
            """)
    }

    static func lastWrite(to copy: OldCopyDocument) -> String {
        copy.writtenAt.map { "its last mark is from \(QuantityText.time($0))" } ?? "its age is unknown"
    }
}

extension AcceptedStorageDocument: NamedDocument {
    package var names: [String] { [repository] }
}
