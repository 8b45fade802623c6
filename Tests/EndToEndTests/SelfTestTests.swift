import APIClient
import APIDocuments
import Foundation
import Testing

@Suite("The self-test with real agents on simulated hosts", .serialized)
struct SelfTestTests {
    private struct Scene {
        let pool: KilledPool

        init(servers: Int, hasHolders: Bool = false) throws {
            pool = try KilledPool(servers: servers, hasHolders: hasHolders)
            try pool.scene.eventually("the restarted agents") {
                let list = try run("server ls -o json").output
                return list.matches(of: #/"status" ?: ?"active"/#).count >= servers
            }
        }

        func run(_ line: String, as account: String = "pool") throws -> ProgramScene.Outcome {
            try pool.scene.run(line.split(separator: " ").map(String.init) + ["--pool", "\(pool.folder)/\(account).json"])
        }

        @discardableResult
        func callAsFunction(_ line: String) throws -> String {
            let outcome = try run(line)
            try #require(outcome.status == 0, "\(line): \(outcome.output)\(outcome.errors)")
            return outcome.output
        }

        func test(_ options: String, status: Int32) throws -> SelfTestDocument {
            let outcome = try run("pool self-test \(options) -o json")
            try #require(outcome.status == status, "\(outcome.output)\(outcome.errors)")
            return try APIJSON.decode(SelfTestDocument.self, from: Data(outcome.output.utf8))
        }

        func names(_ list: String) throws -> [String] { try self("\(list) -o name").split(separator: "\n").map(String.init).sorted() }

        func objects() throws -> [String] { try names("vm ls") + names("disk ls") + names("snapshot ls") }

        /// The target is an empty repository with a cheap key.
        func addTarget() throws {
            let target = "\(pool.scene.folder)/target"
            let key = "\(pool.scene.folder)/key.txt"
            try FileManager.default.copyItem(atPath: "\(LayoutRoot.path)/Tests/BackupStoreTests/Repository", toPath: target)
            for folder in ["data", "index", "locks", "snapshots"] {
                try FileManager.default.createDirectory(atPath: "\(target)/\(folder)", withIntermediateDirectories: false)
            }
            try "test key 4711".write(toFile: key, atomically: true, encoding: .utf8)
            try self("backup target create vault \(target) --key-file \(key) --take-over")
        }

        /// Waits for work of the pool that has many steps, each of which can be slow on a busy computer.
        func wait(for subject: String, _ isSo: () throws -> Bool) throws {
            let deadline = Date.now.addingTimeInterval(240)
            while try !isSo() {
                try #require(Date.now < deadline, "waited too long for \(subject)")
                usleep(100_000)
            }
        }

        /// Begins a test, and returns when its guest with a disk exists.
        func beginWithDisk() throws -> SelfTestDocument {
            let test = try self.test("--network shop --no-wait", status: 0)
            try wait(for: "the disk of the test") { try names("disk ls").contains { $0.hasPrefix("self-test-\(test.id)-") } }
            return test
        }
    }

    private static func passed(_ kind: String, in test: SelfTestDocument) -> [SelfTestCheckDocument] {
        test.checks.filter { $0.kind == kind && $0.status == "passed" }
    }

    @Test("passes with its figures, leaves nothing behind, and touches no other machine")
    func passes() throws {
        let ovm = try Scene(servers: 3, hasHolders: true)
        try ovm.addTarget()
        let before = try ovm.objects()
        let running = try ovm.names("vm ls --status Running")

        let test = try ovm.test("", status: 0)

        let servers = Set(ovm.pool.file.servers.map(\.name))
        for kind in ["start", "migration", "reach", "disk"] {
            #expect(Set(Self.passed(kind, in: test).compactMap(\.server)) == servers, "\(kind)")
        }
        #expect(Set(Self.passed("reach", in: test).compactMap(\.network)).isSuperset(of: ["shop", "edge"]))
        #expect(Self.passed("start", in: test).allSatisfy { $0.milliseconds != nil })
        #expect(Self.passed("migration", in: test).count { $0.repository == "main" && $0.milliseconds != nil } == 2)
        #expect(Self.passed("snapshot", in: test).first?.mebibytesPerSecond != nil)
        #expect(
            Self.passed("backup", in: test).map { "\($0.server ?? "") \($0.target ?? "")" }.sorted()
                == servers.map { "\($0) vault" }.sorted())
        #expect(Self.passed("protection", in: test).count == 1)
        #expect(try ovm.objects() == before)
        #expect(try ovm.names("backup ls") == [])
        #expect(try ovm.names("vm ls --status Running").filter(running.contains) == running)
        #expect(try ovm("pool self-test --last").contains("has passed"))
    }

    @Test("the short form names missing lease holders and a dead third server, and `--last` trusts no older pass")
    func seesWholePool() throws {
        let ovm = try Scene(servers: 3)
        func codes(_ test: SelfTestDocument) -> Set<String> { Set(test.checks.filter { $0.status == "failed" }.compactMap(\.code)) }
        #expect(codes(try ovm.test("--short", status: 1)) == ["not-protected"])
        let passed = try ovm.test("--short --network shop", status: 0)
        let dead = try #require(ovm.pool.file.servers.last { $0.name != passed.server }).name

        ovm.pool.kill(dead)
        try ovm.wait(for: "the loss") { try ovm.run("server show \(dead) -o json").output.contains(#/"isReachable" ?: ?false/#) }

        let last = try ovm.run("pool self-test --last")
        #expect(last.status == 4 && last.output.contains("has passed") && last.errors.contains(dead), "\(last)")
        #expect(try ovm.test("--short --network shop", status: 1).checks.contains { $0.code == "server-down" && $0.server == dead })
    }

    @Test("a local folder is no fault of the other servers")
    func acceptsLocalFolder() throws {
        let ovm = try Scene(servers: 2)
        let folder = "\(ovm.pool.scene.folder)/own"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        try ovm("storage create \(folder) --name own --server \(ovm.pool.file.servers[1].name)")

        let test = try ovm.test("--short --network shop --repository own", status: 0)

        #expect(test.checks.filter { $0.kind == "repository" }.map(\.status) == ["passed"], "\(test.checks)")
    }

    @Test("names a network that loses all frames, and one that loses the large ones")
    func namesNetworkFaults() throws {
        let ovm = try Scene(servers: 2)
        let limit = "\(ovm.pool.directory(ovm.pool.file.servers[1].name))/wire-limit"

        for (bytes, code) in [(0, "frames-lost"), (1_400, "large-frames-lost")] {
            try "\(bytes)".write(toFile: limit, atomically: true, encoding: .utf8)

            let test = try ovm.test("--short --network shop", status: 1)

            let failed = test.checks.filter { $0.status == "failed" }
            #expect(failed.contains { $0.code == code && $0.network == "shop" && $0.remedy != nil }, "\(failed)")
            #expect(failed.allSatisfy { $0.network == "shop" }, "\(failed)")
            #expect(test.checks.contains { $0.code == "no-backup-target" && $0.status == "skipped" })
        }
    }

    @Test("the pool removes the objects after a cancellation, and after a crash of the agent")
    func removesObjects() throws {
        let ovm = try Scene(servers: 3)
        let before = try ovm.objects()

        _ = try ovm.beginWithDisk()
        #expect(try ovm.run("pool self-test").status == 1)
        #expect(try ovm.test("--cancel", status: 0).status == "cancelled")
        #expect(try ovm.objects() == before)

        let test = try ovm.beginWithDisk()
        ovm.pool.kill(test.server)
        try ovm.pool.start(test.server)
        try ovm.wait(for: "the removal") { try ovm.objects() == before }
        let last = try ovm.test("--last", status: 1)
        #expect(last.status == "interrupted" && !Self.passed("server", in: last).isEmpty)
    }

    @Test("--fence needs an administrator, a confirmation and an empty server; the watchdog then resets the server")
    func fences() throws {
        let ovm = try Scene(servers: 3, hasHolders: true)
        let server = ovm.pool.file.servers[0].name
        let journal = URL(filePath: "\(ovm.pool.directory(server))/journal.jsonl")
        try ovm("account create mark --role manager --pool-file \(ovm.pool.folder)/mark.json")
        try #require(try ovm.names("vm ls --server \(server)") != [])

        #expect(try ovm.run("pool self-test --fence \(server) --yes \(server)").errors.contains("runs virtual machines"))
        try ovm("vm stop --all --force --yes")
        #expect(try ovm.run("pool self-test --fence \(server)").errors.contains("Nothing was changed"))
        #expect(try ovm.run("pool self-test --fence \(server) --yes \(server)", as: "mark").status == 1)
        #expect(try !String(contentsOf: journal, encoding: .utf8).contains("\"reset\""))

        let test = try ovm.test("--fence \(server) --yes \(server)", status: 0)

        let fence = try #require(Self.passed("fence", in: test).first)
        #expect(test.server != server && fence.from == server && fence.server != server && fence.milliseconds != nil)
        #expect(try String(contentsOf: journal, encoding: .utf8).contains("\"reset\""))
        #expect(try ovm("server show \(server) -o json").contains(#/"inMaintenance" ?: ?false/#))
    }

    @Test("the stall ends before the maintenance, also if the agent of the test crashes and the server gets another name")
    func endsStall() throws {
        let ovm = try Scene(servers: 3, hasHolders: true)
        let server = ovm.pool.file.servers[2].name
        let stalled = "\(ovm.pool.directory(server))/holder/stalled"
        try ovm("vm stop --all --force --yes")
        try ovm("pool set --ha-lease 60s")
        let before = try ovm.objects()

        let test = try ovm.test("--fence \(server) --yes \(server) --no-wait", status: 0)
        try ovm.wait(for: "the stall") { FileManager.default.fileExists(atPath: stalled) }
        ovm.pool.kill(test.server)
        try ovm("server rename \(server) zulu")
        try ovm.pool.start(test.server)

        try ovm.wait(for: "the end of the maintenance") {
            try ovm.run("server show zulu -o json").output.contains(#/"inMaintenance" ?: ?false/#)
        }
        #expect(!FileManager.default.fileExists(atPath: stalled))
        try ovm.wait(for: "the removal") { try ovm.objects() == before }
    }

    @Test("refuses unknown names and contradicting options before it makes anything")
    func refuses() throws {
        let ovm = try Scene(servers: 1)

        for option in ["--server", "--repository", "--network", "--target"] {
            let outcome = try ovm.run("pool self-test \(option) nowhere")
            #expect(outcome.status == 1 && outcome.errors.contains("nowhere"), "\(option): \(outcome.errors)")
        }
        #expect(try ovm.run("pool self-test --short --last").status == 2)
        #expect(try ovm.run("pool self-test --cancel").status == 1)
        #expect(try ovm.run("pool self-test --last").errors.contains("has run a self-test"))
        #expect(Self.passed("reach", in: try ovm.test("--short", status: 0)).count == 1)
    }
}
