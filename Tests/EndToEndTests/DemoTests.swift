import APIClient
import Foundation
import NIOPosix
import ServerEnvironment
import Testing

@Suite("A demonstration pool of real processes")
struct DemoTests {
    private let scene: ProgramScene
    private var folder: String { "\(scene.folder)/d" }

    init() throws { scene = try ProgramScene() }

    /// The processes that have a path below the folder among their arguments.
    private func processes() throws -> [String] {
        let numbers = try FileManager.default.contentsOfDirectory(atPath: "/proc").filter { Int($0) != nil }
        return numbers.compactMap { number in
            // A process that ends in the meantime is not counted.
            let words = FileManager.default.contents(atPath: "/proc/\(number)/cmdline")?.split(separator: 0)
            let isOfPool = words?.contains { String(decoding: $0, as: UTF8.self).hasPrefix("\(folder)/") } ?? false
            return isOfPool ? number : nil
        }
    }

    @Test("the demonstration succeeds: create, join, start, kill the master, return, cut the power")
    func tellsStory() throws {
        let outcome = try scene.run("pool", "demo", "--small", "--dir", folder, "--once", "--power-cut")

        #expect(outcome.status == 0, "\(outcome.output)\n\(outcome.errors)")
        #expect(outcome.output.contains("failover: "))
        #expect(outcome.output.contains(" s after the power cut"))
        let caughtUp = try #require(outcome.output.firstMatch(of: #/is back and has caught up with all (\d+) log entries/#))
        #expect(try #require(Int(caughtUp.output.1)) > 10)
        #expect(try processes().isEmpty)
    }

    @Test("the agents and the client need none of the capabilities of root")
    func needsNoCapability() throws {
        // Another user has none anyway, and may not change this set.
        let option = geteuid() == 0 ? "--bounding-set=-all" : "--no-new-privs"

        let demo = try scene.start(
            option, try ProgramScene.executable, "pool", "demo", "--small", "--dir", folder, "--once", "--servers", "1",
            program: "/usr/bin/setpriv")
        demo.waitUntilExit()

        #expect(demo.terminationStatus == 0)
    }

    @Test("a pool that is left running has a pool.json, answers, and is stopped with --stop")
    func detaches() throws {
        let outcome = try scene.run("pool", "demo", "--small", "--dir", folder, "--detach")
        try #require(outcome.status == 0, "\(outcome.output)\n\(outcome.errors)")
        let running = try processes()
        let file = try PoolFile(path: "\(folder)/pool.json")
        let range = try String(contentsOfFile: "/proc/sys/net/ipv4/ip_local_port_range", encoding: .utf8)
        let ephemeral = try #require(range.split(whereSeparator: \.isWhitespace).first.flatMap { Int($0) })

        let machines = try scene.run("vm", "ls", "-o", "name", "--pool", "\(folder)/pool.json")
        let again = try scene.run("pool", "demo", "--small", "--dir", folder, "--once")
        let stopped = try scene.run("pool", "demo", "--dir", folder, "--stop")
        let late = try scene.run("vm", "ls", "--pool", "\(folder)/pool.json")

        #expect(late.status == 3 && late.errors.contains("start a new demo with `ovm pool demo --dir \(folder)`"), "\(late.errors)")
        #expect(running.count == 9)
        #expect(file.servers.map(\.name) == ["alpha", "bravo", "charlie"])
        #expect(file.servers.map(\.data) == ["alpha", "bravo", "charlie"].map { "\(folder)/\($0)" })
        #expect(file.servers.allSatisfy { server in server.pid.map { running.contains("\($0)") } ?? false })
        let addresses = file.servers.flatMap { [$0.query, $0.peer ?? ""] }
        let ports = addresses.compactMap { $0.hasPrefix("127.0.0.1:") ? $0.split(separator: ":").last.flatMap { Int($0) } : nil }
        #expect(Set(ports).count == 6 && ports.allSatisfy { $0 < ephemeral }, "\(addresses)")
        #expect(machines.output.split(separator: "\n") == ["build-agent-3", "edge-router", "erp-db01", "web01", "win2003"])
        #expect(again.isOneSentenceOfEach && again.errors.contains("A demo already runs in"), "\(again.errors)")
        #expect(stopped.status == 0 && stopped.output == "Stopped 9 processes.\n", "\(stopped.output)\(stopped.errors)")
        #expect(try processes().isEmpty)
    }

    @Test("a pool that cannot lose its master says so, and the demonstration still succeeds", arguments: [1, 2])
    func small(_ servers: Int) throws {
        let outcome = try scene.run("pool", "demo", "--small", "--dir", folder, "--once", "--servers", "\(servers)")

        #expect(outcome.status == 0, "\(outcome.output)\n\(outcome.errors)")
        #expect(outcome.output.contains("a pool needs at least 3 servers"))
        #expect(!outcome.output.contains("failover: "))
        #expect(try processes().isEmpty)
    }

    @Test("a wrong number of servers is refused", arguments: ["0", "10", "-1", "three"])
    func outOfRange(_ servers: String) throws {
        let outcome = try scene.run("pool", "demo", "--small", "--dir", folder, "--once", "--servers=\(servers)")

        #expect(outcome.status == 1 && outcome.isOneSentenceOfEach || outcome.status == 2, "\(outcome.errors)")
        #expect(!outcome.errors.isEmpty && !FileManager.default.fileExists(atPath: folder))
    }

    @Test("a folder that is not from a demonstration is refused and not changed")
    func foreignFolder() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        try "dear".write(toFile: "\(folder)/letter", atomically: true, encoding: .utf8)
        let before = try BootstrapTests.stateSnapshot(folder)

        let made = try scene.run("pool", "demo", "--small", "--dir", folder, "--once")
        let stopped = try scene.run("pool", "demo", "--dir", folder, "--stop")

        #expect(made.isOneSentenceOfEach && made.errors.contains("does not belong to an earlier demo"), "\(made.errors)")
        #expect(stopped.isOneSentenceOfEach && stopped.errors.contains("There is no demo in"), "\(stopped.errors)")
        #expect(try BootstrapTests.stateSnapshot(folder) == before)
    }

    @Test("Ctrl-C stops a running pool with all its processes")
    func interrupts() throws {
        let launched = try scene.launch(["pool", "demo", "--small", "--dir", folder, "--servers", "1"])
        try scene.eventually("the pool to stay up") {
            try String(contentsOfFile: launched.output, encoding: .utf8).contains("Press Ctrl-C to stop.")
        }
        #expect(try processes().count >= 2)

        kill(launched.process.processIdentifier, SIGINT)
        let outcome = try launched.outcome()

        #expect(outcome.status == 0, "\(outcome.errors)")
        #expect(try processes().isEmpty)
    }

    @Test("Ctrl-C during the demonstration stops all processes, with exit status 1")
    func interruptsStory() throws {
        let launched = try scene.launch(["pool", "demo", "--small", "--dir", folder, "--once"])
        try scene.eventually("the story to begin") {
            try String(contentsOfFile: launched.output, encoding: .utf8).contains("joined as number 2")
        }

        kill(launched.process.processIdentifier, SIGINT)
        let outcome = try launched.outcome()

        #expect(outcome.status == 1)
        #expect(try processes().isEmpty)
    }

    @Test("each server of a pool shows its metrics to a client with a token")
    func metrics() async throws {
        let launched = try scene.launch(["pool", "demo", "--small", "--dir", folder, "--servers", "2"])
        try scene.eventually("the pool to stay up") {
            try String(contentsOfFile: launched.output, encoding: .utf8).contains("Press Ctrl-C to stop.")
        }
        let pool = try PoolFile(path: "\(folder)/pool.json")

        for server in pool.servers {
            var alone = pool
            alone.servers = [server]
            let client = try PoolClient(file: alone, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
            let text = try await client.metrics()
            #expect(text.contains("# TYPE ovm_storage_transaction_seconds histogram"), "\(server.name)")
            #expect(text.contains("ovm_raft_has_master 1\n"), "\(server.name)")
            #expect(text.contains(#"ovm_hypervisor_listing_seconds_bucket{le="+Inf"}"#), "\(server.name)")
            await client.shutdown()
        }

        kill(launched.process.processIdentifier, SIGINT)
        #expect(try launched.outcome().status == 0)
    }
}
