import Foundation
import Testing

@Suite("Completion and watching, with the built program")
struct CompletionTests {
    @Test("the program completes the pool's names; if the pool is gone, it offers nothing and prints no error")
    func completes() throws {
        let scene = try ProgramScene()
        let pool = try scene.beginPool()
        let configuration = "\(scene.folder)/out-vm.cfg"
        try "name = 'web01'\nmemory = 64\n".write(toFile: configuration, atomically: true, encoding: .utf8)
        try #require(try scene.run("vm", "create", "-f", configuration, "--pool", pool).status == 0)

        let machines = try scene.complete(["vm", "show"], "positional@0", line: ["ovm", "vm", "show", "--pool", pool, ""])
        let servers = try scene.complete(["server", "show"], "positional@0", line: ["ovm", "server", "show", "--pool=\(pool)", ""])
        let slip = try scene.run("vm", "show", "wbe01", "--pool", pool)
        let names = try scene.run("vm", "ls", "-o", "name", "--pool", pool)
        scene.endAgent()
        let gone = try scene.complete(["vm", "show"], "positional@0", line: ["ovm", "vm", "show", "--pool", pool, ""])
        let nowhere = try scene.complete(["vm", "show"], "positional@0", line: ["ovm", "vm", "show", "--pool", "/nowhere", ""])

        #expect(machines.output.split(separator: "\n") == ["web01"])
        #expect(servers.output.split(separator: "\n") == ["alpha"])
        #expect(names.output == "web01\n")
        #expect(slip.errors == "ovm: There is no virtual machine \"wbe01\". Did you mean \"web01\"? For a list, use `ovm vm ls`.\n")
        for outcome in [gone, nowhere] {
            #expect(outcome.output.allSatisfy(\.isNewline) && outcome.errors.isEmpty, "\(outcome)")
        }
    }

    @Test("the bash script completes a line, with any option before the key of a tag")
    func completesInBash() throws {
        let scene = try ProgramScene()
        let pool = try scene.beginPool()
        let configuration = "\(scene.folder)/out-vm.cfg"
        try "name = 'web01'\nmemory = 64\n".write(toFile: configuration, atomically: true, encoding: .utf8)
        try #require(try scene.run("vm", "create", "-f", configuration, "--pool", pool).status == 0)
        try #require(try scene.run("vm", "tag", "set", "web01", "owner/team", "x", "--pool", pool).status == 0)
        let script = "\(scene.folder)/ovm.bash"
        try HelpTests.output(of: ["--generate-completion-script", "bash"]).write(toFile: script, atomically: true, encoding: .utf8)

        let words = try scene.completeInBash(["ovm", "vm", "sta"])
        let names = try scene.completeInBash(["ovm", "vm", "show", "--pool", pool, "we"])

        #expect(words == ["start"])
        #expect(names == ["web01"])
        var checked = 0
        for command in try #require(try HelpTests.tree().all.first { $0.path == "ovm vm tag" }).all where command.isLeaf {
            // Only for commands with a key after the name.
            guard (command.arguments ?? []).contains(where: { $0.kind == "positional" && $0.valueName == "key" }) else { continue }
            for option in command.arguments ?? [] where option.kind == "option" {
                for name in (option.names ?? []).map(\.spelling) where name != "--pool" {
                    let line = ["ovm", "vm", "tag", command.commandName, "--pool", pool, "web01", name, "json", ""]
                    let keys = try scene.complete(["vm", "tag", command.commandName], "positional@1", line: line)
                    #expect(keys.output.split(separator: "\n") == ["owner/team"], "\(command.path) \(name)")
                    checked += 1
                }
            }
        }
        #expect(checked > 0)
    }

    @Test("zsh and fish complete the pool's names", arguments: ["zsh", "fish"])
    func completesInOthers(shell: String) throws {
        let scene = try ProgramScene()
        let terminal = try #require(scene.tool("script"), "Run Deploy/install-packages.sh shells")
        try #require(scene.tool(shell) != nil, "Run Deploy/install-packages.sh shells")
        let pool = try scene.beginPool()
        let configuration = "\(scene.folder)/out-vm.cfg"
        try "name = 'web01'\nmemory = 64\n".write(toFile: configuration, atomically: true, encoding: .utf8)
        try #require(try scene.run("vm", "create", "-f", configuration, "--pool", pool).status == 0)
        let script = "\(scene.folder)/ovm.\(shell)"
        try HelpTests.output(of: ["--generate-completion-script", shell]).write(toFile: script, atomically: true, encoding: .utf8)

        let session = try ShellSession(shell, script: script, terminal: terminal, in: scene)
        try session.complete("ovm vm show --pool \(pool) we", to: "web01")
        try session.complete("\u{15}ovm server show --pool \(pool) al", to: "alpha")
        session.end()
    }

    @Test("the scripts and the manual page have no errors for the tools that read them")
    func isReadByShells() throws {
        let scene = try ProgramScene()
        let readers = [
            (["mandoc", "-Tlint", "-Wwarning"], ["manual"]), (["groff", "-man", "-Tascii", "-ww", "-z"], ["manual"]),
            (["bash", "-n"], ["--generate-completion-script", "bash"]), (["zsh", "-n"], ["--generate-completion-script", "zsh"]),
            (["fish", "-n"], ["--generate-completion-script", "fish"]),
        ]

        for (reader, arguments) in readers {
            try #require(scene.tool(reader[0]) != nil, "Run Deploy/install-packages.sh shells")
            let file = "\(scene.folder)/text"
            try HelpTests.output(of: arguments).write(toFile: file, atomically: true, encoding: .utf8)
            let outcome = try #require(try scene.runTool(reader + [file]))
            #expect(outcome.status == 0 && outcome.errors.isEmpty && outcome.output.isEmpty, "\(reader[0]): \(outcome)")
        }
    }

    @Test("patterns and tags select virtual machines in all commands; the deletion or forced end of several needs --yes")
    func selectsMany() throws {
        let scene = try ProgramScene()
        let pool = try scene.beginPool()
        let configuration = "\(scene.folder)/out-vm.cfg"
        for name in ["web01", "web02", "db01"] {
            try "name = '\(name)'\nmemory = 64\n".write(toFile: configuration, atomically: true, encoding: .utf8)
            try #require(try scene.run("vm", "create", "-f", configuration, "--pool", pool).status == 0)
        }
        func run(_ words: String...) throws -> ProgramScene.Outcome { try scene.run(words + ["-o", "name", "--pool", pool]) }

        let tagged = try run("vm", "tag", "set", "web*", "role", "web")
        let sized = try scene.run("vm", "set", "--tag", "role=web", "--vcpus", "1", "--memory", "64M", "--pool", pool)
        let started = try run("vm", "start", "--tag", "role=web")
        let resumed = try run("vm", "resume", "--tag", "role=web")
        let running = try run("vm", "ls", "--status", "Running", "--server", "alpha")
        let changed = try run("vm", "set", "web*", "--memory", "32M")
        let unconfirmed = try ["stop", "reboot"].map { try run("vm", $0, "--all", "--force") }
        let unharmed = try run("vm", "ls", "--status", "Running")
        let stopped = try run("vm", "stop", "--all", "--force", "--yes")
        let untagged = try run("vm", "tag", "delete", "*", "role", "--tag", "role")
        let refused = try run("vm", "delete", "web*")
        let deleted = try run("vm", "delete", "web*", "--yes")
        let left = try run("vm", "ls")
        let allFailed = try scene.run("vm", "pause", "db01", "gone", "--pool", pool)
        let unmatched = try scene.run("event", "ls", "--by", "nobdy", "--pool", pool)
        // The time has the form of the column TIME.
        let events = try run("event", "ls", "--limit", "2", "--from", "2011-06-30 08:05:09Z")

        for outcome in [tagged, started, resumed, running, changed, unharmed, untagged, deleted] {
            #expect(outcome.status == 0 && outcome.output == "web01\nweb02\n", "\(outcome)")
        }
        // The virtual machine that is off already counts as a success.
        #expect(stopped.status == 0, "\(stopped)")
        #expect(refused.status == 1 && refused.errors.contains("2 virtual machines: web01, web02. Confirm with --yes"), "\(refused)")
        for (outcome, verb) in zip(unconfirmed, ["stop", "reboot"]) {
            let question = "ovm: This would \(verb) 3 virtual machines by force: db01, web01, web02. Confirm with --yes.\n"
            #expect(outcome.status == 1 && outcome.errors == question, "\(outcome)")
        }
        #expect(sized.output == "web01: memory 64 MiB, virtual CPUs 1\nweb02: memory 64 MiB, virtual CPUs 1\n", "\(sized)")
        #expect(left.output == "db01\n")
        #expect(allFailed.status == 1 && allFailed.output.isEmpty, "\(allFailed)")
        #expect(unmatched.status == 0 && unmatched.errors.hasPrefix("No event matches."), "\(unmatched)")
        #expect(events.status == 0, "\(events)")
        #expect(try run("task", "watch").status == 0)
    }

    @Test("a watched output is printed again after a change, and Ctrl-C ends it with status 0")
    func watches() throws {
        let scene = try ProgramScene()
        let pool = try scene.beginPool()
        let output = "\(scene.folder)/out-watch"
        _ = FileManager.default.createFile(atPath: output, contents: nil)
        let process = Process()
        process.executableURL = URL(filePath: try ProgramScene.executable)
        process.arguments = ["vm", "ls", "-o", "name", "--no-headers", "--watch", "--pool", pool]
        process.standardOutput = try FileHandle(forWritingTo: URL(filePath: output))
        process.standardError = FileHandle.nullDevice
        try process.run()
        defer { if process.isRunning { kill(process.processIdentifier, SIGKILL) } }

        let configuration = "\(scene.folder)/out-vm.cfg"
        for name in ["web01", "web02"] {
            try "name = '\(name)'\nmemory = 64\n".write(toFile: configuration, atomically: true, encoding: .utf8)
            try #require(try scene.run("vm", "create", "-f", configuration, "--pool", pool).status == 0)
            try scene.eventually("\(name) to be shown") { try String(contentsOfFile: output, encoding: .utf8).contains(name) }
        }
        process.interrupt()
        process.waitUntilExit()

        #expect(try String(contentsOfFile: output, encoding: .utf8) == "web01\n---\nweb01\nweb02\n")
        #expect(process.terminationReason == .exit)
        #expect(process.terminationStatus == 0)
    }
}

/// A shell on a terminal, with the program's completion script.
private struct ShellSession {
    private let process = Process()
    private let keys = Pipe()
    private let screen: String
    private let scene: ProgramScene

    /// - Parameter terminal: the path of script(1), which runs a command on its own terminal.
    init(_ shell: String, script: String, terminal: String, in scene: ProgramScene) throws {
        self.scene = scene
        screen = "\(scene.folder)/out-screen"
        _ = FileManager.default.createFile(atPath: screen, contents: nil)
        let programs = URL(filePath: try ProgramScene.executable).deletingLastPathComponent().path
        process.executableURL = URL(filePath: terminal)
        process.arguments = ["-qfec", shell == "zsh" ? "zsh -f -i" : "fish --no-config", "/dev/null"]
        process.environment = ["PATH": "\(programs):/usr/bin:/bin", "TERM": "xterm", "HOME": scene.folder, "LANG": "C.UTF-8"]
        process.environment?["OVM_COMPLETION_SECONDS"] = "3600"
        process.standardInput = keys
        process.standardOutput = try FileHandle(forWritingTo: URL(filePath: screen))
        process.standardError = FileHandle.nullDevice
        try process.run()
        let setup =
            shell == "zsh"
            ? "autoload -Uz compinit; compinit -u -D; source \(script) 2>/dev/null; compdef _ovm ovm" : "source \(script)"
        // The word is typed in two pieces, so that only the output has it as one word.
        try type("\(setup); echo rea''dy\n", until: "ready")
    }

    /// Types a text, and waits until the screen then shows another text.
    private func type(_ text: String, until expected: String) throws {
        let before = try shown().count
        try keys.fileHandleForWriting.write(contentsOf: Data(text.utf8))
        try scene.eventually("the shell to show \(expected)") { try shown().dropFirst(before).contains(expected) }
    }

    /// Types the beginning of a line and the Tab key.
    func complete(_ beginning: String, to expected: String) throws {
        let before = try shown().count
        try keys.fileHandleForWriting.write(contentsOf: Data((beginning + "\t").utf8))
        try scene.eventually("\(expected) after \(beginning)") { try shown().dropFirst(before).contains(expected) }
    }

    private func shown() throws -> String { String(decoding: try Data(contentsOf: URL(filePath: screen)), as: UTF8.self) }

    func end() {
        process.terminate()
        process.waitUntilExit()
    }
}

extension ProgramScene {
    /// Creates a pool with one server, and waits until it answers.
    ///
    /// - Returns: the path of the pool file.
    func beginPool() throws -> String {
        let directory = "\(folder)/a"
        try #require(try BootstrapTests.bootstrap(self, "a").status == 0)
        _ = try start("simulated-host", "--data", directory)
        try eventually("the simulated host") { FileManager.default.fileExists(atPath: "\(directory)/simulated.sock") }
        try begin(agentIn: directory)
        let pool = "\(directory)/pool.json"
        try eventually("the pool to answer") { try run("pool", "master", "--pool", pool).status == 0 }
        return pool
    }

    /// Returns bash's replacements for the last word, from the program's completion script.
    func completeInBash(_ line: [String]) throws -> [String] {
        let words = line.map { "'\($0)'" }.joined(separator: " ")
        let text = """
            set -u; PATH='\(URL(filePath: try Self.executable).deletingLastPathComponent().path)':$PATH
            export OVM_COMPLETION_SECONDS=3600
            source '\(folder)/ovm.bash'
            COMP_WORDS=(\(words)); COMP_CWORD=\(line.count - 1); COMP_LINE="${COMP_WORDS[*]}"; COMP_POINT=${#COMP_LINE}
            set +u; COMPREPLY=()
            _ovm ovm "${COMP_WORDS[COMP_CWORD]}" "${COMP_WORDS[COMP_CWORD-1]}"
            printf '%s\\n' "${COMPREPLY[@]}"
            """
        let outcome = try #require(try runTool(["bash", "--norc", "-c", text]))
        #expect(outcome.errors.isEmpty, "\(outcome.errors)")
        return outcome.output.split(separator: "\n").map { $0.trimmingCharacters(in: .whitespaces) }
    }

    /// Returns the path of another program; nil if it is not installed.
    func tool(_ name: String) -> String? {
        ["/usr/bin/\(name)", "/bin/\(name)"].first { FileManager.default.isExecutableFile(atPath: $0) }
    }

    /// Runs another program. Returns nil if it is not installed.
    func runTool(_ words: [String]) throws -> Outcome? {
        guard let place = tool(words[0]) else { return nil }
        let process = Process()
        process.executableURL = URL(filePath: place)
        process.arguments = Array(words.dropFirst())
        let output = "\(folder)/out-\(UUID().uuidString)"
        for path in [output, output + ".err"] { _ = FileManager.default.createFile(atPath: path, contents: nil) }
        process.standardOutput = try FileHandle(forWritingTo: URL(filePath: output))
        process.standardError = try FileHandle(forWritingTo: URL(filePath: output + ".err"))
        try process.run()
        process.waitUntilExit()
        return Outcome(
            status: process.terminationStatus, output: try String(contentsOfFile: output, encoding: .utf8),
            errors: try String(contentsOfFile: output + ".err", encoding: .utf8))
    }

    /// Requests a completion in the same way as the scripts of `--generate-completion-script`, with the cursor at the end of the line.
    func complete(_ command: [String], _ argument: String, line: [String]) throws -> Outcome {
        let position: [String] = ["--", argument, "\(line.count - 1)", "0"]
        let arguments: [String] = ["---completion"] + command + position + line
        return try end(of: launch(arguments, variables: ["OVM_COMPLETION_SECONDS": "3600"]))
    }
}
