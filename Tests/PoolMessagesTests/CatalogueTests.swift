import Foundation
import PoolMessages
import PoolModel
import Testing

@Suite("The catalogue and the code agree")
struct CatalogueTests {
    private static let folder = URL(filePath: #filePath).deletingLastPathComponent()
    private static let root = folder.deletingLastPathComponent().deletingLastPathComponent()

    /// The texts of the Swift files below a folder, by their paths.
    private static func sources(in folder: String) throws -> [(path: String, text: String)] {
        let base = root.appending(path: folder).path
        return try FileManager.default.subpathsOfDirectory(atPath: base).filter { $0.hasSuffix(".swift") }.map {
            ($0, try String(contentsOfFile: "\(base)/\($0)", encoding: .utf8))
        }
    }

    /// The codes by the names of their constants.
    private static func declarations() throws -> [String: String] {
        let text = try sources(in: "Sources/Core/PoolModel/Messages").map(\.text).joined()
        let found = text.matches(of: /let (\w+)(?:: Message)? = Message\(\s*code: "([a-z0-9-]+)"\)/)
        return Dictionary(uniqueKeysWithValues: found.map { (String($0.1), String($0.2)) })
    }

    private static func argumentNames(in template: String) -> Set<String> { Set(template.matches(of: /\{(\w+)/).map { String($0.1) }) }

    /// Each use of a constant in the sources, as the labels of its arguments. A member of another type with the same name is among them.
    private static func uses(of names: Set<String>) throws -> [String: [Set<String>]] {
        var uses: [String: [Set<String>]] = [:]
        for (path, text) in try sources(in: "Sources") where !["/Messages/", "/Words/", "/Generated/"].contains(where: path.contains) {
            let bytes = Array(text.utf8)
            for dot in bytes.indices where bytes[dot] == UInt8(ascii: ".") {
                let word = bytes[(dot + 1)...].prefix(while: isInWord)
                let name = String(decoding: word, as: UTF8.self)
                if names.contains(name) { uses[name, default: []].append(labels(ofCall: bytes[word.endIndex...])) }
            }
        }
        return uses
    }

    private static func isInWord(_ byte: UInt8) -> Bool { (97...122).contains(byte | 32) || (48...57).contains(byte) }

    /// - Parameter call: the text from the opening parenthesis on. Without one, there are no labels.
    private static func labels(ofCall call: ArraySlice<UInt8>) -> Set<String> {
        guard call.first == UInt8(ascii: "(") else { return [] }
        var (depth, outer) = (0, [UInt8]())
        for byte in call {
            if "([{".utf8.contains(byte) { depth += 1 } else if ")]}".utf8.contains(byte) { depth -= 1 }
            if depth == 0 { break }
            if depth == 1 { outer.append(byte) }
        }
        return Set(String(decoding: outer, as: UTF8.self).matches(of: /[(,]\s*(\w+):/).map { String($0.1) })
    }

    @Test("each code has words, and no two constants have the same code")
    func isComplete() throws {
        #expect(try Self.declarations().values.sorted() == Catalogue.texts.keys.sorted())
    }

    @Test("each code is used, and its calls give the arguments that its words show")
    func matchesCalls() throws {
        let declarations = try Self.declarations()
        let uses = try Self.uses(of: Set(declarations.keys))
        try #require(!declarations.isEmpty)

        for (name, code) in declarations {
            let shown = Self.argumentNames(in: Catalogue.texts[code] ?? "")
            let given = (uses[name] ?? []).filter { !$0.isDisjoint(with: shown) }.reduce(into: Set<String>()) { $0.formUnion($1) }
            #expect(uses[name] != nil, "nothing uses \(name)")
            #expect(given == shown, "\(name)")
        }
    }

    @Test("each alert has a title of one line, which uses only arguments of its message")
    func hasTitles() throws {
        let declared: String = try Self.sources(in: "Sources/Core/PoolModel/Messages").map(\.text).joined()
        let commented: [String] = declared.matches(of: #//// Alert (?:after|at once)[^=]*= Message\(\s*code: "([a-z0-9-]+)"/#).map {
            String($0.1)
        }
        let declarations: [String: String] = try Self.declarations()
        // A new alert may lack its comment too.
        let finders: String = try Self.sources(in: "Sources/Core").map(\.text).filter {
            $0.contains("AlertFinding(") || $0.contains(".finding(")
        }.joined()
        let found: [String] = finders.matches(of: /\.(alert\w+)/).compactMap { declarations[String($0.1)] }
        let alerts: Set<String> = Set(commented + found + [Message.alertOfOwnMachines.code, Message.backupRunEnded.code])
        try #require(commented.count > 50 && found.count > 40)

        for code in alerts.subtracting([Message.alertNames.code]) {
            #expect(Catalogue.titles[code] != nil, "Give \(code) a line in AlertTitles.swift.")
        }
        for (code, title) in Catalogue.titles {
            let names: Set<String> = Self.argumentNames(in: title)
            let line: String = Message(code: code, arguments: names.map { Message.Argument($0, .text("name")) }).title
            let known: Set<String> = Self.argumentNames(in: Catalogue.texts[code] ?? "")
            #expect(names.isSubset(of: known), "\(code)")
            #expect(
                (10...90).contains(line.count) && !line.hasSuffix(".") && !title.contains("=>") && !title.contains("["), "\(code): \(line)")
        }
    }

    @Test("each template accepts each kind of value, because another agent may have made the message")
    func acceptsAllValues() {
        let values: [MessageValue] = [
            .text(""), .number(.min), .number(.max), .flag, .mebibytes(Mebibytes(1)), .rate(KilobitsPerSecond(1)), .list([]),
            .list([.list([.flag]), .message(.empty)]), .message(Message(code: "unknown")),
        ]
        for (code, template) in Catalogue.texts {
            let names = Self.argumentNames(in: template)
            for value in values {
                let words = Message(code: code, arguments: names.map { Message.Argument($0, value) }).words
                #expect(!words.contains("{") && !words.contains("=>"), "\(code): \(words)")
            }
        }
    }

    /// Only the journal of a server has these messages, and their repair needs a terminal there.
    private static let ofJournal: [Message] = [
        .agentTooOld, .dataDiffersFromMajority, .dataDiffersFromMaster, .dataOfPeerDiffers, .entryUnreadable, .fencingNeedsSlots,
        .logBehindSlot, .noMasterFound, .poolClockAhead, .poolDataLost, .poolHasSuccessor, .serverDismissed, .thisServerRemoved,
        .wrongDataDirectory,
    ]

    @Test("the words for a browser have no command, option, request, log index, code or large number of MiB")
    func suitsBrowsers() {
        let forbidden = ["`ovm ", " --", "`--", "(--", "/v1/", "<index>", "<code>", "<mebibytes>", "<memory> MiB", "<size> MiB"]
        for (code, template) in Catalogue.texts where !Self.ofJournal.contains(Message(code: code)) {
            let all = Self.argumentNames(in: template).map { Message.Argument($0, .text("<\($0)>")) }
            // A missing argument chooses another branch of the template.
            let fewer = all.map { left in all.filter { $0 != left } }
            for arguments in [all, []] + fewer {
                let wording = Message(code: code, arguments: arguments).wording
                let text = "\(wording.detail) \(wording.remedy?.text ?? "")"
                let codes = text.split { !$0.isLetter && $0 != "-" }.filter { $0.contains("-") && Catalogue.texts[String($0)] != nil }
                #expect(codes.isEmpty && !forbidden.contains { text.contains($0) }, "\(code): \(text)")
            }
        }
        #expect([921_600, 921_601, 922_623].map { Mebibytes($0).description } == ["900 GiB", "900.001 GiB", "900.999 GiB"])
    }

    @Test("the words are those of the golden file, which shows each message with all its arguments")
    func matchesGolden() throws {
        var lines: [String] = []
        for (code, template) in Catalogue.texts.sorted(by: { $0.key < $1.key }) {
            let arguments = Self.argumentNames(in: template).map { Message.Argument($0, .text("<\($0)>")) }
            let wording = Message(code: code, arguments: arguments).wording
            lines.append("\(code): \(wording.whole)")
            if Catalogue.titles[code] != nil { lines.append("    title: \(Message(code: code, arguments: arguments).title)") }
            guard let remedy = wording.remedy, remedy.text != remedy.commandLine || remedy.action != nil else { continue }
            lines.append("    [\([remedy.action, remedy.target].compactMap(\.self).joined(separator: " "))] \(remedy.text)")
        }
        let file = Self.folder.appending(path: "Golden/messages.txt")
        let text = lines.map { $0.trimmingSuffix + "\n" }.joined()
        if ProcessInfo.processInfo.environment["OVM_WRITE_GOLDEN"] == "1" { try Data(text.utf8).write(to: file) }

        let kept = try String(contentsOf: file, encoding: .utf8)
        #expect(Set(text.split(separator: "\n")).symmetricDifference(kept.split(separator: "\n")) == [])
    }

    @Test("the commands in the errors of storage and Xen are only for the command line")
    func separatesForeignCommands() throws {
        let text = "[a] is lost. Check it (`ovm storage check`), then stop it (`ovm vm stop`)."
        let wording = Message.foreign(text).wording

        #expect(wording.detail == "[a] is lost." && wording.remedy?.text == "Check it, then stop it." && wording.whole == text)
        for cut in ["Lost. Check it (`ovm sto", "Check it (`ovm vm ls`)."] { #expect(Message.foreign(cut).words == cut) }
        let adapters = ["DiskImages", "HostNetworks", "VolumeStorage", "XenAdapter"]
        for source in try adapters.flatMap({ try Self.sources(in: "Sources/Adapters/\($0)") }) {
            let bare = source.text.split(separator: "\n").filter { $0.contains(" `ovm ") && !$0.contains("//") }
            #expect(bare.isEmpty, "\(source.path)")
        }
    }
}

extension String {
    fileprivate var trimmingSuffix: String { hasSuffix(" ") ? String(dropLast()) : self }
}
