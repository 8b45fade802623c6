import APIClient
import APIDocuments
import Foundation
import Testing

@Suite("All commands have the same forms")
struct CommandTreeTests {
    @Test("one word for each verb and option; each listed object has show and a completion")
    func isEven() throws {
        let verbs: Set = ["add", "new", "rm", "remove", "revoke", "list", "get", "info"]
        let spellings: Set = ["check", "pretend", "ttl", "lifetime", "assume-yes", "order"]
        // The lines of these lists are no objects.
        let logs = ["ovm event", "ovm pool secrets"]

        for command in try HelpTests.tree().all {
            let path: Comment = "\(command.path)"
            let name = command.commandName
            let children = (command.subcommands ?? []).map(\.commandName)
            let arguments = command.arguments ?? []
            let options = arguments.flatMap { $0.names ?? [] }.map(\.name)

            #expect(!verbs.contains(name) && (command.aliases ?? []).isEmpty, path)
            #expect(spellings.isDisjoint(with: options), path)
            if children.contains("ls"), !logs.contains(command.path) { #expect(children.contains("show"), path) }
            if children.contains("create") { #expect(children.contains("delete") && children.contains("ls"), path) }
            if ["create", "delete"].contains(name) { #expect(options.contains("reason") && options.contains("output"), path) }
            // The --all of a plan is a setting.
            if options.contains("all"), options.contains("reason"), !command.path.hasPrefix("ovm backup plan") {
                #expect(options.contains("yes"), path)
            }
            for argument in arguments {
                if argument.kind == "positional", ["show", "delete"].contains(name) { #expect(argument.completionKind != nil, path) }
                if argument.valueName == "size", ["set", "resize", "clone"].contains(name) {
                    #expect(argument.abstract?.contains("+") == true, path)
                }
            }
        }
    }

    @Test("the first help page omits the commands for services")
    func hidesServices() throws {
        let hidden = try HelpTests.tree().all.filter { !$0.shouldDisplay }.map(\.commandName)

        #expect(hidden == ["agent", "lease-holder", "simulated-host"])
    }

    @Test("an action checks all its names first, asks about --all, and prints one shape")
    func actsEvenly() throws {
        let scene = try ProgramScene()
        let pool = try scene.beginPool()
        func output(_ line: String) throws -> String {
            try scene.run(line.split(separator: " ").map(String.init) + ["--pool", pool]).output
        }
        func report(_ line: String) throws -> ActionReport {
            try JSONDecoder().decode(ActionReport.self, from: Data(output("\(line) -o json").utf8))
        }
        func counts(_ line: String) throws -> [Int] {
            let found = try report(line)
            return [Int(found.exitStatus), found.results.count, found.tasks.count, found.errors.count]
        }
        for name in ["a", "b"] {
            try "name = '\(name)'\nmemory = 64\n".write(toFile: "\(scene.folder)/out-vm.cfg", atomically: true, encoding: .utf8)
            try #require(try report("vm create -f \(scene.folder)/out-vm.cfg").exitStatus == 0)
        }
        let program = try ProgramScene.executable
        let asked = try scene.runTool(["bash", "-c", "echo no | script -qec '\(program) vm start --all --pool \(pool)' /dev/null"])

        #expect(asked?.status == 1 && asked?.output.contains("a, b") == true)
        #expect(try counts("vm start a gone") == [1, 0, 0, 1])
        #expect(try counts("vm start a gone*") == [1, 0, 0, 1])
        #expect(try output("vm set b --memory +32M").contains("96 MiB"))
        #expect(try output("vm ls --status poweredoff --sort memory -o name") == "b\na\n")
        #expect(try counts("vm start a") == [0, 1, 1, 0])
        #expect(try counts("vm pause a b") == [1, 1, 1, 1])
        #expect(try report("vm pause b").errors.map(\.object) == ["b"])
        #expect(try counts("vm stop a --force --no-wait") == [0, 1, 1, 0])
        #expect(try counts("vm rm b") == [0, 1, 0, 0])
        #expect(try counts("vm show b") == [1, 0, 0, 1])
        #expect(try report("pool set --allow-disk-path /nowhere").warnings.map(\.code) == ["disk-path-without-storage"])
        #expect(try report("vm stop").errors.map(\.code) == ["wrong-usage"])
    }
}
