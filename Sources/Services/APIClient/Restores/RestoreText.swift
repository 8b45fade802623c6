package import APIDocuments

extension RestoreDocument: NamedDocument {
    /// The machine or the disk.
    package var subject: String { vm ?? disk ?? "" }
    package var names: [String] { [subject] }
}

extension RestoreTestDocument: NamedDocument {
    package var names: [String] { [vm] }
}

extension PoolRestoreDocument: NamedDocument {
    package var names: [String] { objects.map(\.name) }
}

extension PoolClient {
    package func restoreTests() async throws(ClientError) -> Page<RestoreTestDocument> { try await readAll(RestoreAPI.listRestoreTests) }
}

/// Restores and restore tests as text for people.
package enum RestoreText {
    package static func table(of tests: [RestoreTestDocument]) -> TextBlocks {
        guard !tests.isEmpty else { return TextBlocks(["No backup was tested yet. To test one, run `ovm backup test VM`.\n"]) }
        var table = TextTable([.init("VM"), .init("RESULT", isStatus: true), .init("TIME"), .init("BACKUP")])
        for test in tests {
            table.add([test.vm, test.passed ? "passed" : "failed", QuantityText.time(test.testedAt), String(test.backup?.prefix(8) ?? "-")])
        }
        return TextBlocks([table] + lines(tests.compactMap { test in test.cause.map { "\(test.vm): \($0)" } }))
    }

    /// - Parameter isTrial: whether nothing was changed.
    package static func text(of restore: PoolRestoreDocument, asOf time: APITime?, isTrial: Bool) -> TextBlocks {
        var table = TextTable([.init("KIND"), .init("NAME"), .init("RESULT", isStatus: true), .init("BACKUP OF")])
        let words = ["left-out": "left out", "present": "in the pool already", "unfinished": "will be deleted"]
        for object in restore.objects {
            table.add([object.kind, object.name, words[object.status] ?? object.status, object.savedAt.map(QuantityText.time) ?? "-"])
        }
        let notes = restore.objects.flatMap { object in object.notes.map { "\(object.kind) \(object.name): \($0)" } }
        func count(_ status: String) -> Int { restore.objects.count { $0.status == status } }
        let limit: String = time.map { " up to \(QuantityText.time($0))" } ?? ""
        let source =
            restore.savedAt.map { "The description of the pool \"\(restore.pool ?? "")\" is from \(QuantityText.time($0))." }
            ?? "The target has no description of a pool\(limit), but only backups of machines."
        let scope = [
            "Each machine comes from its newest undamaged backup\(limit).",
            "Snapshots, tokens and the other backup targets do not come back. Settings that this pool has chosen stay.",
        ]
        let deleted: Int = count("deleted") + count("unfinished")
        let sums = """
            \(isTrial ? "\(count("new")) new" : "\(count("restored")) restored"), \(count("present")) in the pool already, \
            \(count("left-out")) left out, \(deleted > 0 ? "\(deleted) deleted first, " : "")\(count("failed")) failed.
            """
        let advice =
            isTrial
            ? "Nothing was changed."
            : """
            Restored machines and plans are off. Make sure that the former pool no longer runs. Then start the machines (`ovm vm start \
            --all`), take the target over (`ovm backup target set NAME --take-over`), and \
            switch the plans on (`ovm backup plan set NAME --on`).
            """
        return TextBlocks([table] + lines(notes) + lines([source] + scope) + lines([sums, advice]))
    }

    private static func lines(_ lines: [String]) -> [any StyledText] {
        lines.isEmpty ? [] : [lines.map { TextTable.printable($0) + "\n" }.joined()]
    }
}
