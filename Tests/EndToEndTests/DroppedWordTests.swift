import Foundation
import Testing

@Suite("No word of a command is dropped")
struct DroppedWordTests {
    private let scene: ProgramScene

    init() throws { scene = try ProgramScene() }

    private func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) }

    private func ovm(_ line: String, _ pool: String, editor: String = "false") throws -> ProgramScene.Outcome {
        try scene.run(words(line) + ["--pool", pool], variables: ["VISUAL": editor, "TMPDIR": scene.folder])
    }

    @discardableResult
    private func output(_ line: String, _ pool: String) throws -> String {
        let outcome = try ovm(line, pool)
        try #require(outcome.status == 0, "\(line): \(outcome.errors)")
        return outcome.output
    }

    private func create(_ name: String, _ options: String = "", lines: String = "", _ pool: String) throws {
        try "name = '\(name)'\nmemory = 64\n\(lines)".write(toFile: "\(scene.folder)/out-vm.cfg", atomically: true, encoding: .utf8)
        try output("vm create -f \(scene.folder)/out-vm.cfg \(options)", pool)
    }

    @Test("each option of each command takes a list, or its repetition is refused by its name")
    func walksOverOptions() throws {
        var checked = 0
        for command in try HelpTests.tree().all where command.isLeaf {
            let arguments = (command.arguments ?? []).filter { !$0.isRepeating }
            let flags = arguments.filter { $0.kind == "flag" }.flatMap { $0.names ?? [] }.map(\.spelling)
            var line = Array(words(command.path).dropFirst())
            var expected: [String] = []
            for option in arguments where option.kind == "option" {
                let spellings = (option.names ?? []).map(\.spelling)
                line += [spellings[0], "\(scene.folder)/one", "\(spellings[spellings.count - 1])=\(scene.folder)/two"]
                expected.append("\(spellings[0]) has different values")
            }
            for flag in flags where flags.contains("--no-\(flag.dropFirst(2))") {
                line += ["--no-\(flag.dropFirst(2))", flag]
                expected.append("\(flag) contradicts")
            }
            guard !expected.isEmpty else { continue }

            let outcome = try scene.run(line)

            #expect(outcome.status == 2 && expected.allSatisfy { outcome.errors.contains($0) }, "\(command.path): \(outcome.errors)")
            checked += expected.count
        }
        #expect(checked > 500)
    }

    @Test(
        "a line that the parser would accept or misjudge gets its true cause",
        arguments: [
            ("vm set m --memory 1G --memory 2G", "--memory has different values"), ("vm ls -o name --output wide", "-o has different"),
            ("vm nic set m 0 --trusted --no-trusted", "--trusted contradicts --no-trusted"),
            ("vm set m --memroy 1G", "no option --memroy. Did you mean --memory?"), ("vm stop -all", "Did you mean --all?"),
            ("vm set m --owner anna --at-next-start", "take effect at once"), ("vm set m --add-rule ,", "Nothing to change"),
            ("rule set r --hrad", "Did you mean --hard?"), ("vm set m --memory -1G", "Missing value for '--memory"),
        ])
    func namesCause(line: String, cause: String) throws {
        let outcome = try ovm(line, "\(scene.folder)/none.json")

        #expect(outcome.status == 2 && outcome.errors.contains(cause), "\(outcome.errors)")
    }

    @Test("the list and the dry run of each action select the same machines, and change nothing")
    func selectsEvenly() throws {
        let pool = try scene.beginPool()
        try create("a", "--tag env=test --tag wave=1", pool)
        try create("b", "--tag env=prod --tag wave=1", pool)
        try create("c", "--tag env=test", pool)
        try output("vm start c", pool)
        let server = try output("server ls -o name", pool).trimmingCharacters(in: .newlines)
        let actions = try HelpTests.tree().all.filter { command in
            let names = (command.arguments ?? []).flatMap { $0.names ?? [] }.map(\.name)
            return names.contains("status") && names.contains("reason")
        }
        let further = ["ovm vm set": "--memory 1.5G", "ovm vm tag set": "* k v", "ovm vm tag delete": "* env", "ovm vm delete": "--yes"]
        func changes() throws -> String { try output("event ls --by admin -o json", pool).components(separatedBy: "\"through\"")[0] }
        let before = try changes()

        #expect(try output("vm ls --tag env=test --tag wave=1 -o name -o name", pool) == "a\n")
        #expect(try output("vm ls --status running --status poweredoff b c -o name", pool) == "b\nc\n")
        #expect(try output("vm ls --server \(server) -o name", pool) == "c\n")
        #expect(try ovm("vm ls --server nowhere --server \(server)", pool).status == 1)
        #expect(try scene.run("vm", "lock", "--server", "", "--pool", pool).status == 1)
        #expect(actions.count >= 15)
        for action in actions where action.commandName != "migrate" {
            let line = "\(action.path.dropFirst(4)) \(further[action.path] ?? "") --tag env=test --tag wave=1 --dry-run -o name"
            #expect(try output(line, pool) == "a\n", "\(line)")
        }
        #expect(try output("vm delete a --dry-run -o name", pool) == "a\n")
        let moves = try ovm("vm migrate a c --dry-run", pool)
        #expect(moves.status == 1 && (moves.output + moves.errors).contains("c cannot migrate"), "\(moves)")
        #expect(try changes() == before && before.contains("vm-created"))
        #expect(try output("vm lock --status running --server \(server) -o name", pool) == "c\n")
    }

    @Test("an edit cannot add an unknown key, but a file keeps those that it came with")
    func refusesUnknownKey() throws {
        let pool = try scene.beginPool()
        try create("a", lines: "wibble = 1\n", pool)

        let misspelt = try ovm("vm edit a", pool, editor: "sed -i '1a cpu_wieght = 5'")
        let right = try ovm("vm edit a", pool, editor: "sed -i '1a cpu_weight = 5'")

        #expect(misspelt.status == 1 && misspelt.errors.contains("Did you mean `cpu_weight`?"), "\(misspelt)")
        #expect(misspelt.errors.contains("To continue editing"))
        #expect(right.status == 0 && right.errors.contains("`wibble` is unknown"), "\(right)")
        #expect(try output("vm show a", pool).contains("`wibble` is unknown"))
        #expect(try !output("vm show a --config", pool).contains("cpu_wieght"))
    }

    @Test("an edit cannot add an unknown parameter to an interface or a disk")
    func refusesUnknownParameter() throws {
        let pool = try scene.beginPool()
        try create("a", lines: "vif = ['bridge=xenbr0,wobble=1']\n", pool)

        let interface = try ovm("vm edit a", pool, editor: "sed -i s/bridge=/brigde=/")
        let disk = try ovm("vm edit a", pool, editor: #"sed -i '1a disk = ["vdev=xvda,acess=r,target=/dev/vg/a"]'"#)
        let other = try ovm("vm edit a", pool, editor: "sed -i '1a cpu_weight = 5'")

        #expect(interface.status == 1 && interface.errors.contains(#""brigde" is unknown, so your edits were not"#), "\(interface)")
        #expect(disk.status == 1 && disk.errors.contains(#""acess" is unknown, so your edits were not"#), "\(disk)")
        #expect(other.status == 0, "\(other)")
        #expect(try output("vm show a --config", pool).contains("bridge=xenbr0"))
    }

    @Test("--gateway none removes the gateway of a range, and only a change is called one")
    func changesWhatItSays() throws {
        let pool = try scene.beginPool()
        try output("network create inner --private --range 10.9.0.0/24 --gateway 10.9.0.1", pool)
        try create("a", lines: "vif = ['bridge=inner']\n", pool)
        try output("rule create apart --anti-affinity --tag env", pool)

        let none = try output("vm nic set a 0 --gateway none", pool)
        try output("vm clone a b", pool)
        let auto = try output("vm nic set a 0 --gateway auto", pool)

        #expect(none.contains("was changed") && none.contains("no gateway") && !none.contains("via"), "\(none)")
        #expect(try output("vm show b", pool).contains("no gateway"))
        #expect(auto.contains("was changed") && auto.contains("via 10.9.0.1"), "\(auto)")
        for line in ["vm nic set a 0 --gateway none", "network set inner --dns 10.0.0.2", "rule set apart --soft"] {
            #expect(try output(line, pool).contains("was changed"), "\(line)")
            #expect(try output(line, pool).contains("already has these settings"), "\(line)")
        }
    }
}
