package import APIDocuments

extension AdoptionDocument: NamedDocument {
    package var names: [String] { objects.compactMap(\.name) }
}

extension AdoptionDocument {
    /// Adds the answer to a later request. It shows the objects of the earlier ones as present, or not at all.
    package mutating func update(with later: AdoptionDocument) {
        let adopted = objects.filter { $0.status == "adopted" }
        let known = Set(adopted.map { [$0.kind, $0.name] })
        objects = adopted + later.objects.filter { $0.status != "present" || !known.contains([$0.kind, $0.name]) }
        remaining = later.remaining
    }
}

/// The adoption of a repository as text for people.
package enum AdoptionText {
    /// - Parameter isTrial: whether nothing was changed.
    package static func text(of adoption: AdoptionDocument, in repository: String, isTrial: Bool) -> TextBlocks {
        guard !adoption.objects.isEmpty else {
            return TextBlocks([
                """
                Repository "\(repository)" has nothing that a pool or Oracle VM has made and that this pool lacks. \
                `ovm storage check \(repository)` lists other files, and `--file` adopts one of them.\n
                """
            ])
        }
        var table = TextTable([.init("SOURCE"), .init("KIND"), .init("NAME"), .init("RESULT", isStatus: true)])
        for object in adoption.objects { table.add([object.source, object.kind, object.name ?? "-", words(object.status)]) }
        var blocks: [any StyledText] = [table]
        let notes = adoption.objects.flatMap { object in object.notes.map { TextTable.printable($0) } }
        if !notes.isEmpty { blocks.append(notes.joined(separator: "\n") + "\n") }
        blocks.append(sentence(of: adoption, in: repository, isTrial: isTrial) + "\n")
        return TextBlocks(blocks)
    }

    private static func words(_ status: String) -> String {
        switch status {
        case "left-out": "left out"
        case "present": "in the pool already"
        default: status
        }
    }

    private static func sentence(of adoption: AdoptionDocument, in repository: String, isTrial: Bool) -> String {
        func count(_ status: String) -> Int { adoption.objects.count { $0.status == status } }
        let rest = "\(count("present")) in the pool already, \(count("left-out")) left out."
        guard isTrial else { return "\(count("adopted")) adopted, \(rest)" }
        let new = count("new")
        let command = new > 0 ? " Nothing was changed. To adopt the new ones, run `ovm storage adopt \(repository)`." : ""
        return "\(new) new, \(rest)\(command)"
    }
}
