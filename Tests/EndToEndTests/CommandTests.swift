import APIClient
import Foundation
import Testing

/// A demonstration pool, which is started once for all tests of a suite.
struct SharedPool: SuiteTrait, TestScoping {
    @TaskLocal static var file = ""
    var servers = 1

    func provideScope(for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void) async throws {
        let scene = try ProgramScene()
        let folder = "\(scene.folder)/d"
        let made = try scene.run("pool", "demo", "--small", "--dir", folder, "--servers", "\(servers)", "--detach")
        try #require(made.status == 0, "\(made.output)\(made.errors)")
        do {
            try await Self.$file.withValue("\(folder)/pool.json") { try await function() }
        } catch {
            _ = try scene.run("pool", "demo", "--dir", folder, "--stop")
            throw error
        }
        _ = try scene.run("pool", "demo", "--dir", folder, "--stop")
    }
}

@Suite("The commands with a real pool", SharedPool())
struct CommandTests {
    private let scene: ProgramScene

    init() throws { scene = try ProgramScene() }

    /// Runs a command line against the suite's pool.
    private func ovm(_ line: String) throws -> ProgramScene.Outcome {
        try scene.run(line.split(separator: " ").map(String.init) + ["--pool", SharedPool.file])
    }

    /// Runs a command that must succeed. On a busy machine, a waiting command may also print its progress.
    private func output(_ line: String) throws -> String {
        let outcome = try ovm(line)
        #expect(outcome.status == 0 && outcome.complaints.isEmpty, "\(line): \(outcome.status) \(outcome.errors)")
        return outcome.output
    }

    private func create(_ name: String) throws {
        let file = "\(scene.folder)/out-\(name).cfg"
        try "name = '\(name)'\nmemory = 64\nmaxmem = 128\n".write(toFile: file, atomically: true, encoding: .utf8)
        _ = try output("vm create -f \(file)")
    }

    @Test("no escape sequence of a vm.cfg or of an error reaches the output, and the printed vm.cfg makes the same machine")
    func printsNoEscapes() throws {
        let file = "\(scene.folder)/out-titled.cfg"
        let text = "name = 'titled'\nmemory = 64\nextra = '\u{1B}]0;x\u{7}\u{9B}2J' # \u{1B}[2J\n"
        try text.write(toFile: file, atomically: true, encoding: .utf8)
        _ = try output("vm create -f \(file)")
        let settings = try scene.run("vm", "config", "check", file, "-o", "json").output

        let printed = try output("vm show titled --config")
        try printed.write(toFile: file, atomically: true, encoding: .utf8)
        let refused = try ovm("vm \u{1B}[2J").errors
        _ = try output("vm delete titled --yes")

        #expect((printed + refused).utf8.allSatisfy { (0x20..<0x7F).contains($0) || $0 == 10 }, "\(printed) \(refused)")
        #expect(refused.contains("?[2J"))
        for json in [settings, try scene.run("vm", "config", "check", file, "-o", "json").output] {
            #expect(json.contains(#"\u001b]0;x\u0007\u009b2J"#))
        }
    }

    @Test("an account is created with its own pool file, used, given a new token and revoked")
    func managesAccounts() throws {
        let file = "\(scene.folder)/out-anna.json"
        func anna(_ words: String...) throws -> ProgramScene.Outcome { try scene.run(words + ["--pool", file]) }

        let created = try output("account create anna --role viewer --expires 90d --pool-file \(file)")
        let again = try ovm("account create anna --role viewer --pool-file \(file)")
        #expect(created.contains("now has a token of account anna (role: viewer)."))
        #expect(again.status == 1 && again.errors.contains("already exists"))
        #expect(try FileManager.default.attributesOfItem(atPath: file)[.posixPermissions] as? Int == 0o600)
        #expect(try anna("vm", "ls").status == 0)
        #expect(try anna("account", "create", "bert", "--role", "viewer").errors.contains("administrator"))

        let old = "\(scene.folder)/out-old.json"
        try FileManager.default.copyItem(atPath: file, toPath: old)
        let rotated = try anna("account", "rotate-token")
        #expect(rotated.status == 0 && rotated.output.contains("has a new token"), "\(rotated.errors)")
        #expect(try anna("account", "show").output.contains("anna (yours)"))
        #expect(try scene.run("vm", "ls", "--pool", old).errors.contains("has expired or is unknown"))

        #expect(try output("account ls --no-headers").contains(#/anna +viewer +active/#))
        #expect(try output("account delete anna") == "Account anna was revoked.\n")
        #expect(try anna("vm", "ls").status == 1)
        // The demonstration has a second administrator, for the web UI.
        #expect(try output("account delete demo") == "Account demo was revoked.\n")
        let last = try ovm("account delete admin")
        #expect(last.status == 1 && last.errors.contains("ovm account create NAME --role administrator"), "\(last.errors)")
    }

    @Test("the token of a monitor is printed once, and gives access to the metrics only")
    func monitors() throws {
        let token = try output("account create prometheus --role monitor")
        var file = try PoolFile(path: SharedPool.file)
        file.token = token.trimmingCharacters(in: .newlines)
        let path = "\(scene.folder)/out-prometheus.json"
        try file.write(to: path)

        #expect(try scene.run("pool", "metrics", "--pool", path).output.contains("ovm_raft_has_master 1"))
        #expect(try scene.run("vm", "ls", "--pool", path).status == 1)
        _ = try output("account delete prometheus")
    }

    @Test("a virtual machine is explained, started, changed, paused, rebooted, stopped and deleted")
    func lives() throws {
        try create("life")

        #expect(try output("vm explain life").contains("life would start on alpha."))
        #expect(try output("vm start life").contains(#/  alpha: score [0-9.]+ ?% \(still free: memory/#))
        #expect(try output("vm ls --no-headers").contains(#/life +Running +alpha/#))
        #expect(try output("vm set life --memory 96M -o json").contains(#/"memoryMiB" ?: ?96/#))
        #expect(try output("vm pause life") == "life is Paused on alpha.\n")
        #expect(try output("vm unpause life") == "life is Running on alpha.\n")
        #expect(try output("vm reboot life") == "life is Running on alpha.\n")
        let early = try ovm("vm delete life")
        #expect(try output("vm stop life") == "life is PoweredOff.\n")
        _ = try output("vm delete life")
        let late = try ovm("vm show life")

        #expect(early.isOneSentenceOfEach, "\(early.errors)")
        #expect(late.status == 1)
        #expect(late.errors == "ovm: There is no virtual machine \"life\". For a list, use `ovm vm ls`.\n")
    }

    @Test("memory needs a unit, and a running virtual machine can lose more than half of its memory only with --force")
    func shrinks() throws {
        try create("small")
        _ = try output("vm set small --memory 128M")
        _ = try output("vm start small")

        let bare = try ovm("vm set small --memory 8")
        let refused = try ovm("vm set small --memory 40M")
        let forced = try output("vm set small --memory 40M --force")
        _ = try output("vm stop small")

        #expect(bare.status == 2 && bare.errors.contains("with its unit, such as 512M, 8G or 1.5G"), "\(bare.errors)")
        #expect(refused.isOneSentenceOfEach && refused.errors.contains("ovm vm set small --memory 40M --force"), "\(refused.errors)")
        #expect(forced.contains("40 MiB"), "\(forced)")
    }

    @Test("a wrong order of words is answered with the right line, and short forms work")
    func helpsWithOrder() throws {
        try create("worded")

        let early = try scene.run("--pool", SharedPool.file, "vm", "ls")
        let tagged = try output("vm tag set worded team=night")
        let bare = try ovm("vm tag set worded team")

        #expect(early.status == 2 && early.errors.contains("Write `ovm vm ls --pool \(SharedPool.file)`."), "\(early.errors)")
        #expect(tagged == "worded now has the tag \"team=night\".\n")
        #expect(bare.status == 2 && bare.errors.contains("ovm vm tag set worded team VALUE"), "\(bare.errors)")
        // Both end at the present, and the pool itself may write an entry between them, for example an alert.
        let isSame = try (1...3).contains { _ in try output("pool diff 3") == output("pool diff 3..") }
        #expect(isSame)
    }

    @Test("the automatic start is set at the creation or later; a wrong value is refused with the right ones")
    func startsAgain() throws {
        let file = "\(scene.folder)/out-again.cfg"
        try "name = 'again'\nmemory = 64\n".write(toFile: file, atomically: true, encoding: .utf8)
        _ = try output("vm create -f \(file) --autostart off --start-order 2")

        let created = try output("vm show again")
        let changed = try output("vm set again --autostart on --start-order 0 --start-delay 30s")
        let order = try ovm("vm set again --start-order 10")
        let word = try ovm("vm set again --autostart perhaps")
        let nothing = try ovm("vm set again")

        #expect(created.contains(#/automatic start +off/#), "\(created)")
        #expect(changed == "again: automatic start on, order 0, delays the next start order by 30s\n")
        #expect(order.status == 1 && order.errors.contains("must be from 0 to 9,"), "\(order.errors)")
        #expect(word.status == 2 && nothing.status == 2 && nothing.errors.contains("ovm vm set --help"), "\(nothing.errors)")
    }

    @Test("a refusal because of a virtual machine's state names a command that works")
    func helps() throws {
        try create("busy")
        _ = try output("vm start busy")

        let refused = try ovm("vm delete busy")
        let command = try #require(refused.errors.firstMatch(of: #/`ovm ([^`]+)`/#)?.1, "\(refused.errors)")
        let helped = try ovm(String(command))
        let deleted = try ovm("vm delete busy")

        #expect(refused.isOneSentenceOfEach && command == "vm stop busy", "\(refused.errors)")
        #expect(helped.status == 0 && deleted.status == 0, "\(helped.errors)\(deleted.errors)")
    }

    @Test("a vm.cfg is edited in the editor; a refused text is kept, and the printed command continues with it")
    func edits() throws {
        try create("edited")
        func edit(_ line: String, _ editor: String) throws -> ProgramScene.Outcome {
            let words = line.split(separator: " ").map(String.init) + ["--pool", SharedPool.file]
            return try scene.run(words, variables: ["VISUAL": "", "EDITOR": editor, "TMPDIR": scene.folder])
        }

        let unchanged = try edit("vm edit edited", "true")
        let refused = try edit("vm edit edited", "sed -i 's/^memory.*/memory = much/'")
        let command = try #require(refused.errors.firstMatch(of: #/ovm (vm edit edited --file .+)/#)?.1, "\(refused.errors)")
        let continued = try edit(String(command), "sed -i 's/^memory.*/memory = 96/'")
        let text = try output("vm show edited --config")

        #expect(unchanged.status == 0 && unchanged.output.contains("is unchanged"), "\(unchanged.errors)")
        #expect(refused.status == 1)
        #expect(continued.status == 0 && continued.output == "edited has the new configuration.\n", "\(continued.errors)")
        #expect(text.contains("memory = 96\n") && text.contains("uuid = "))
        #expect(try FileManager.default.contentsOfDirectory(atPath: scene.folder).allSatisfy { !$0.hasPrefix("ovm-edit-") })
    }

    @Test("an edit that is continued does not overwrite what somebody else has changed meanwhile")
    func editsKeepOtherChanges() throws {
        try create("contested")
        func edit(_ line: String, memory: String) throws -> ProgramScene.Outcome {
            let words = line.split(separator: " ").map(String.init) + ["--pool", SharedPool.file]
            return try scene.run(words, variables: ["VISUAL": "sed -i 's/^memory.*/memory = \(memory)/'", "TMPDIR": scene.folder])
        }
        let refused = try edit("vm edit contested", memory: "much")
        let command = try #require(refused.errors.firstMatch(of: #/ovm (vm edit contested --file .+)/#)?.1, "\(refused.errors)")
        _ = try edit("vm edit contested", memory: "80")

        let continued = try edit(String(command), memory: "96")

        #expect(continued.status == 1 && continued.errors.contains("Somebody else changed"), "\(continued.errors)")
        #expect(try output("vm show contested --config").contains("memory = 80\n"))
    }

    @Test("disks and interfaces are changed while the virtual machine runs, CDs while it is off")
    func devices() throws {
        try create("devices")
        let base = ["--pool", SharedPool.file]
        func vm(_ words: String...) throws -> ProgramScene.Outcome { try scene.run(["vm"] + words + base) }
        _ = try output("vm start devices")

        let disk = try vm("disk", "attach", "devices", "phy:/dev/vg/data,xvdb,w")
        let interface = try vm("nic", "attach", "devices", "bridge=xenbr0")
        let address = try #require(interface.output.firstMatch(of: #/(02:[0-9a-f:]{14}) on xenbr0/#)?.1, "\(interface.output)")
        let twice = try vm("disk", "attach", "devices", "/dev/vg/data,raw,xvdb,w")
        let unseen = try vm("nic", "attach", "devices", "bridge=nowhere")
        let gone = try vm("nic", "detach", "devices", String(address))
        let drive = try vm("disk", "attach", "devices", "vdev=xvdc, devtype=cdrom, target=")
        let running = try vm("cd", "insert", "devices", "/OVS/debian.iso")
        _ = try output("vm stop devices")
        let inserted = try vm("cd", "insert", "devices", "/OVS/debian.iso")
        let ejected = try vm("cd", "eject", "devices")
        let detached = try vm("disk", "detach", "devices", "xvdb", "--force")
        let tasks = try output("task ls --no-headers")

        for outcome in [disk, interface, gone, drive, inserted, ejected, detached] {
            #expect(outcome.status == 0 && outcome.complaints.isEmpty, "\(outcome.errors)")
        }
        #expect(disk.output.contains("xvdb /dev/vg/data") && inserted.output.contains("xvdc /OVS/debian.iso, a CD drive"))
        #expect(!gone.output.contains(address) && !detached.output.contains("xvdb"))
        for outcome in [twice, unseen, running] { #expect(outcome.status == 1 && outcome.isOneSentenceOfEach, "\(outcome.errors)") }
        #expect(tasks.matches(of: #/change-device +devices? *.*done/#).count == 4, "\(tasks)")
    }

    @Test("the creation of a virtual machine warns if it fits on no server")
    func warnsOfLargeMachine() throws {
        let large = try ovm("vm create giant --memory 900G --network none")
        let small = try ovm("vm create dwarf --memory 64M --network none")
        _ = try output("vm delete giant")
        _ = try output("vm delete dwarf")

        #expect(large.status == 0 && large.output.hasPrefix("giant was created.\n"), "\(large.errors)")
        #expect(large.errors == "Warning: giant cannot start now. `ovm vm explain giant` shows why.\n")
        #expect(small.status == 0 && small.errors.isEmpty, "\(small.errors)")
    }

    @Test("tags are set, read, listed and removed")
    func tags() throws {
        try create("tagged")

        #expect(try output("vm tag set tagged team/owner erp") == "tagged now has the tag \"team/owner=erp\".\n")
        #expect(try output("vm tag show tagged team/owner") == "erp\n")
        #expect(try output("vm tag ls tagged -o name") == "team/owner\n")
        _ = try output("vm tag delete tagged team/owner")

        #expect(try output("vm tag ls tagged -o name").isEmpty)
        #expect(try ovm("vm tag show tagged team/owner").status == 1)
    }

    @Test("a rule is added, shown, changed and removed; a rule without a kind is wrong usage")
    func rules() throws {
        try create("one")
        try create("two")

        _ = try output("rule create apart --anti-affinity --vm one,two")
        let shown = try output("rule show apart")
        let kindless = try ovm("rule create other --vm one,two")
        try create("three")
        let changed = try output("rule set apart --soft --add three --add-tag role=web")
        let left = try output("vm set three --remove-rule apart")
        let machine = try output("vm set one --memory 96M --remove-rule apart")
        let unknown = try ovm("vm set one --add-rule aprat,other")
        let unchanged = try ovm("rule set apart")
        let stranger = try ovm("vm set one --remove-rule apart")
        let whole = try output("pool show --color never")
        _ = try output("rule delete apart")

        #expect(shown.contains("one") && shown.contains("two"), "\(shown)")
        #expect(kindless.status == 2, "\(kindless.errors)")
        #expect(changed == "Rule \"apart\" was changed. It applies within each group separately.\n")
        #expect(left == "three: removed from apart\n" && machine == "one: memory 96 MiB, removed from apart\n", "\(left)\(machine)")
        #expect(unknown.isOneSentenceOfEach && unknown.errors.contains("Did you mean \"apart\"?"), "\(unknown.errors)")
        #expect(unknown.errors.contains("`ovm rule create aprat --anti-affinity --vm one,OTHER`"), "\(unknown.errors)")
        #expect(unchanged.status == 2, "\(unchanged.errors)")
        #expect(whole.contains("RULE") && whole.contains("apart") && whole.contains("tag role=web"), "\(whole)")
        #expect(stranger.isOneSentenceOfEach, "\(stranger.errors)")
        #expect(try output("rule ls -o name").isEmpty)
        #expect(try ovm("rule show apart").isOneSentenceOfEach)
    }

    @Test("the pool's settings are shown and changed; --if-match refuses an old index; a diff shows both values")
    func settings() throws {
        let former = try output("pool settings -o json")
        let changed = try output("pool set --cpu-overcommit 6 --voter-limit 3 --voter-replacement 10m --reason rack7 -o yaml")
        let index = try #require(changed.firstMatch(of: #/changedAt: ([0-9]+)/#)?.1)

        let late = try ovm("pool set --voter-limit 5 --if-match 1")
        let again = try output("pool set --voter-replacement 90s --if-match \(index)")
        let impossible = try ovm("pool set --voter-limit 4")
        let nothing = try ovm("pool set")
        let corrected = try ovm("pool set --correct-time")
        let released = try output("pool set --allow-disk-path /OVS//users/")

        #expect(released.contains("user disk paths    /OVS/users\n"), "\(released)")
        #expect(try output("pool show").contains("/OVS/users"))
        #expect(try output("pool set --release /OVS/old --unrelease /OVS/users").contains("user disk paths    /OVS/old\n"))
        #expect(try !output("pool set --disallow-disk-path /OVS/old").contains("/OVS/"))
        #expect(try ovm("pool set --allow-disk-path /mnt/typo").errors.hasPrefix("Warning: No server has storage at /mnt/typo."))
        #expect(try ovm("pool set --disallow-disk-path /mnt/typo --allow-disk-path /OVS/a/b").errors.isEmpty)
        #expect(try ovm("pool set --disallow-disk-path /OVS/a/b --allow-disk-path /OVS/a").errors.contains("can still use /OVS/a/b"))
        #expect(former.contains(#/"overcommitRatio" ?: ?4/#) && former.contains(#/"changedAt" ?: ?[0-9]+/#), "\(former)")
        #expect(changed.contains("overcommitRatio: 6\n") && changed.contains("voterReplacementSeconds: 600\n"), "\(changed)")
        #expect(late.isOneSentenceOfEach && late.errors.contains("Check the current state"), "\(late.errors)")
        #expect(again.contains("voter replacement  after 90s without contact"), "\(again)")
        #expect(impossible.isOneSentenceOfEach && impossible.errors.contains("1, 3, 5 or 7"), "\(impossible.errors)")
        #expect(nothing.status == 2 && nothing.errors.contains("--cpu-overcommit"), "\(nothing.errors)")
        #expect(corrected.status == 0 && corrected.errors.hasPrefix("The pool's time is now 20"), "\(corrected.errors)")
        #expect(try output("event ls --kind setting-changed").contains("rack7"))
        let diff = try output("pool diff \(Int(index).map { $0 - 1 } ?? 0)..")
        #expect(diff.contains(#/overcommitRatio.*4.*6/#) && diff.contains(#/voterReplacementSeconds.*600.*90/#), "\(diff)")
    }

    @Test("the task of a start is listed and shown, and cannot be cancelled after its end")
    func tasks() throws {
        let number = try #require(try output("task ls --no-headers").split(separator: "\n").first?.split(separator: " ").first)

        let shown = try output("task show \(number) -o json")
        let cancelled = try ovm("task cancel \(number)")

        #expect(shown.contains("\"done\""), "\(shown)")
        #expect(cancelled.isOneSentenceOfEach, "\(cancelled.errors)")
        #expect(try ovm("task show 999999").isOneSentenceOfEach)
    }

    @Test("maintenance lists the remaining virtual machines, and a start without a suitable server names the reason")
    func maintenance() throws {
        try create("homeless")

        let on = try output("server maintenance on alpha")
        let started = try ovm("vm start homeless")
        let off = try output("server maintenance off alpha")

        #expect(on.hasPrefix("Server alpha is in maintenance, but still has ") && on.contains("erp-db01"), "\(on)")
        #expect(started.status == 1 && started.errors.contains("maintenance"), "\(started.errors)")
        #expect(off == "alpha is no longer in maintenance.\n")
    }

    @Test("the pool's history is shown and compared, and events begin after an index")
    func past() throws {
        let then = try output("pool show --at 3")
        try create("late")
        let diff = try output("pool diff 3..")
        let events = try output("event ls --since 3 --no-headers")

        #expect(then.contains(#/index +3, /#) && !then.contains("late"), "\(then)")
        #expect(diff.contains("added vm late") || diff.contains("added virtual machine late"), "\(diff.suffix(400))")
        let indexes = events.split(separator: "\n").compactMap { $0.split(separator: " ").first.flatMap { Int($0) } }
        #expect(!indexes.isEmpty && indexes == indexes.sorted() && indexes.allSatisfy { $0 > 3 })
        #expect(try output("pool show --at 0s").contains("late"))
        #expect(try ovm("pool show --at 2011-06-30T08:00:00Z").errors.contains("history does not go back to the time that you entered"))
        #expect(try ovm("pool diff 9..3").status != 0)
        #expect(try ovm("pool show --at 99999999").status == 1)
    }

    @Test(
        "wrong usage has exit status 2, an unreachable pool 3",
        arguments: [("vm set", 2), ("event ls --since 1h", 2), ("vm ls", 3)])
    func statuses(_ line: String, _ status: Int32) throws {
        let pool = "\(scene.folder)/out-pool.json"
        let text = try String(contentsOfFile: SharedPool.file, encoding: .utf8)
        let silent = try text.replacing(#/127\.0\.0\.1:\d+/#, with: BootstrapTests.ports()[0])
        _ = FileManager.default.createFile(atPath: pool, contents: Data(silent.utf8), attributes: [.posixPermissions: 0o600])

        let outcome = try scene.run(line.split(separator: " ").map(String.init) + ["--pool", pool])

        #expect(outcome.status == status && outcome.output.isEmpty && !outcome.errors.isEmpty, "\(outcome.errors)")
    }
}

@Suite("ovm simulate")
struct SimulateTests {
    @Test("a run without violations prints its amount of work and ends with 0; a wrong range is wrong usage")
    func simulates() throws {
        let scene = try ProgramScene()

        let clean = try scene.run("simulate", "--seeds", "1..2", "--servers", "3", "--seconds", "2")
        let wrong = try scene.run("simulate", "--seeds", "9..1")
        let both = try scene.run("simulate", "--seeds", "1..2", "--seed", "1")

        #expect(clean.status == 0 && clean.output.hasPrefix("2 seeds, ") && clean.output.hasSuffix("no violation\n"), "\(clean.output)")
        #expect(wrong.status == 2 && wrong.errors.contains("is not a range of seeds"))
        #expect(both.status == 2 && both.errors.contains("Use either --seed N or --seeds A..B."))
    }
}
