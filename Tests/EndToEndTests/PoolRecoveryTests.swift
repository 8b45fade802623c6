import APIClient
import APIDocuments
import Foundation
import NIOCore
import NIOPosix
import ServerEnvironment
import Testing

@Suite("A pool whose majority is gone for good", .timeLimit(.minutes(5)))
struct PoolRecoveryTests {
    @Test("starts again on one server, which keeps the machines; a former member cannot return, and a new one can join (hazard B21)")
    func startsAgain() throws {
        let pool = try KilledPool(servers: 3)
        func ovm(_ line: String) throws -> ProgramScene.Outcome {
            try pool.scene.run(line.split(separator: " ").map(String.init) + ["--pool", "\(pool.folder)/pool.json"])
        }
        func recover(_ words: String...) throws -> ProgramScene.Outcome {
            try pool.scene.run(["pool", "recover", "--data", pool.directory("alpha"), "--no-start"] + words)
        }
        try pool.scene.eventually("the pool to be whole") { try ovm("vm tag set web01 before yes").status == 0 }
        let machines = try ovm("vm ls -o name").output

        let running = try recover("--yes", "demo")
        pool.kill("alpha")
        pool.kill("charlie")
        let answered = try recover("--yes", "demo")
        pool.kill("bravo")
        let unconfirmed = try [recover(), recover("--yes", "other")]
        let recovered = try recover("--yes", "demo", "--reason", "fire")
        try #require(recovered.status == 0, "\(recovered)")
        try pool.start("alpha")
        try pool.scene.eventually("alpha to go on alone") { try ovm("vm tag set web01 after yes").status == 0 }
        let former = try pool.scene.end(
            of: pool.scene.launch(["agent", "run", "--data", pool.directory("bravo"), "--log-level", "critical"]))

        #expect(running.isOneSentenceOfEach && running.errors.contains("An agent already uses the data directory"), "\(running)")
        #expect(answered.isOneSentenceOfEach && answered.errors.contains("Server bravo still answers at"), "\(answered)")
        for outcome in unconfirmed {
            let loss = "Changes that are stored only on the other servers (bravo, charlie) will be lost"
            #expect(outcome.status == 1 && outcome.errors.contains(loss), "\(outcome)")
            #expect(outcome.errors.hasSuffix("repeat the command with `--yes demo`.\n"), "\(outcome)")
        }
        #expect(try ovm("vm ls -o name").output == machines)
        #expect(try ovm("event ls --kind pool-recovered").output.contains("no longer in the pool: bravo, charlie"))
        #expect(former.status == 1 && former.errors.contains("is locked out of the pool, because"), "\(former)")
        for name in ["bravo", "charlie"] {
            #expect(try ovm("server show \(name)").output.contains("unreachable"))
            let removed = [try ovm("server declare-dead \(name) --yes \(name)"), try ovm("server delete \(name)")]
            #expect(removed.allSatisfy { $0.status == 0 }, "\(removed)")
        }
        // The new authority makes unused join tokens void.
        try pool.scene.eventually("the new authority") {
            try ovm("pool authority show -o json").output.contains(/"isBeingReplaced" ?: ?false/)
        }
        try join("delta", to: pool)
        try pool.scene.eventually("delta to be active") { try ovm("server show delta -o json").output.contains(/"status" ?: ?"active"/) }
    }

    @Test("the holders of the others forbid the recovery until their servers are off, but a foreign listener at a lost address does not")
    func asksSlots() throws {
        let pool = try KilledPool(servers: 3, hasHolders: true)
        let recover = ["pool", "recover", "--data", pool.directory("alpha"), "--no-start", "--yes", "demo", "--accept-old-data"]
        try pool.scene.eventually("the beats of all servers") {
            let servers = try pool.scene.run("server", "ls", "-o", "json", "--pool", "\(pool.folder)/pool.json").output
            return servers.matches(of: /"renewal" ?: ?"both"/).count == 3
        }
        for name in ["alpha", "bravo", "charlie"] { pool.kill(name) }

        let refused = try pool.scene.run(recover)
        for name in ["bravo", "charlie"] { try pool.cutPower(name) }
        let address = try #require(NetworkAddress(try AgentConfiguration(DataDirectory(pool.directory("bravo"))).peerAddress))
        let listener = try ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1).bind(host: address.host, port: address.port).wait()
        defer { listener.close(promise: nil) }
        let recovered = try pool.scene.run(recover)

        #expect(refused.status == 1 && refused.errors.contains("`poweroff`"), "\(refused)")
        #expect(recovered.status == 0, "\(recovered)")
    }

    /// Joins a new server, and starts its agent.
    private func join(_ name: String, to pool: KilledPool) throws {
        let directory = pool.directory(name)
        let created = try pool.scene.run("pool", "token", "create", "--pool", "\(pool.folder)/pool.json")
        let token = try #require(created.output.split(whereSeparator: \.isWhitespace).map(String.init).first { $0.hasPrefix("ovm1.") })
        let ports = try BootstrapTests.ports()
        let joined = try pool.scene.run(
            "pool", "join", token, "--server-name", name, "--address", ports[0], "--query", ports[1], "--data", directory,
            "--hypervisor", "simulated", "--no-start")
        try #require(joined.status == 0, "\(joined.errors)")
        _ = try pool.scene.start("simulated-host", "--data", directory)
        try pool.scene.eventually("the simulated host") { FileManager.default.fileExists(atPath: "\(directory)/simulated.sock") }
        try pool.start(name)
    }
}
