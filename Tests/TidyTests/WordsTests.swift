import Foundation
import Testing

/// Rules about comments and documents.
@Suite("Comments and documents")
struct WordsTests {
    private static let root = LayeringTests.root

    /// The words with which a clause begins, as in "What waits is sent later."
    private static let clauseWords: Set<Substring> = ["What", "Who", "Whoever", "Whatever", "Whichever", "Whom", "Whose"]

    /// The text of a line that is a comment.
    private static func comment(in line: String) -> Substring? {
        let text = line.drop { $0 == " " }
        guard text.hasPrefix("//"), !text.hasPrefix("// MARK") else { return nil }
        return text.drop { $0 == "/" }.drop { $0 == " " }
    }

    @Test("the subject of a sentence is a noun: no sentence begins with What, Who, Whoever, ...")
    func beginsWithNoun() throws {
        var count = 0
        for source in try LayeringTests.sources("Sources") + LayeringTests.sources("Tests") {
            // A comment begins a sentence, and so does the text after the end of another one.
            var isBeginning = true
            for (number, line) in source.lines.enumerated() {
                guard let comment = Self.comment(in: line) else {
                    isBeginning = true
                    continue
                }
                for word in comment.split(separator: " ") {
                    let isClause = isBeginning && Self.clauseWords.contains(word)
                    #expect(!isClause, "\(source.path):\(number + 1): \(comment)")
                    if isBeginning { count += 1 }
                    isBeginning = word.hasSuffix(".") || word.hasSuffix(":") || word == "-"
                }
                if comment.isEmpty { isBeginning = true }
            }
        }
        #expect(count > 5_000)
    }

    @Test("HAZARDS.md explains every hazard and fencing rule that the code cites")
    func explainsHazards() throws {
        let headings = try String(contentsOf: Self.root.appending(path: "HAZARDS.md"), encoding: .utf8)
            .split(separator: "\n").filter { $0.hasPrefix("### ") }.map { $0.dropFirst(4) }
        var cited = 0

        for source in try LayeringTests.sources("Sources") + LayeringTests.sources("Tests") {
            let text = source.lines.joined(separator: "\n")
            let hazards = text.matches(of: #/hazards? ((?:[BL]\d+(?:, | and )?)+)/#).flatMap { match in
                match.output.1.matches(of: #/[BL]\d+/#).map { "\($0.output):" }
            }
            let rules = text.matches(of: #/\(fencing: ([a-zA-Z ]+)/#).map { "fencing: \($0.output.1)" }
            for name in hazards + rules {
                #expect(headings.contains { $0.hasPrefix(name) }, "\(source.path) cites \(name)")
                cited += 1
            }
        }
        #expect(cited > 80)
    }

    /// The names by which links reach the headings of a document.
    private static func anchors(_ file: URL) throws -> [String] {
        try String(contentsOf: file, encoding: .utf8).split(separator: "\n").filter { $0.hasPrefix("#") }.map { heading in
            heading.drop { $0 == "#" || $0 == " " }.lowercased().filter { $0.isLetter || $0.isNumber || " -_".contains($0) }.replacing(
                " ", with: "-")
        }
    }

    @Test("documents and comments name only files that exist")
    func namesFiles() throws {
        let manager = FileManager.default
        let pages =
            manager.enumerator(atPath: Self.root.appending(path: "docs").path)?.compactMap { ($0 as? String).map { "docs/\($0)" } } ?? []
        let documents = try (manager.contentsOfDirectory(atPath: Self.root.path) + pages + ["Deploy/README.md"]).filter {
            $0.hasSuffix(".md")
        }
        let index = try String(contentsOf: Self.root.appending(path: "docs/README.md"), encoding: .utf8)
        try #require(!pages.isEmpty)
        for page in pages where page.hasSuffix(".md") && page != "docs/README.md" {
            #expect(index.contains("(\(page.dropFirst(5)))"), "\(page)")
        }
        for document in documents {
            let file = Self.root.appending(path: document)
            for link in try String(contentsOf: file, encoding: .utf8).matches(of: #/\]\(([^)#:]*)(?:#([^)]*))?\)/#) {
                let target = link.output.1.isEmpty ? file : file.deletingLastPathComponent().appending(path: String(link.output.1))
                #expect(manager.fileExists(atPath: target.path), "\(document) links to \(link.output.1)")
                if let anchor = link.output.2 {
                    #expect(try Self.anchors(target).contains(String(anchor)), "\(document): \(link.output.0)")
                }
            }
        }
        for source in try LayeringTests.sources("Sources") {
            for name in source.lines.flatMap({ $0.contains("docs/") ? $0.matches(of: #/docs/[a-z-]+/[a-z-]+\.md/#) : [] }) {
                #expect(documents.contains(String(name.output)), "\(source.path) names \(name.output)")
            }
            for line in source.lines where line.trimmingCharacters(in: .whitespaces).hasPrefix("//") {
                for name in line.matches(of: #/[A-Z]{3,}\.md/#) where name.output != "DESIGN.md" && name.output != "README.md" {
                    #expect(manager.fileExists(atPath: Self.root.appending(path: String(name.output)).path), "\(source.path): \(line)")
                }
            }
        }
    }
}
