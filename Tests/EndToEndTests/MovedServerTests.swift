import Foundation
import ServerEnvironment
import Testing

@Suite("Servers that move, and servers that come back after their removal", .timeLimit(.minutes(5)))
struct MovedServerTests {
    private let pool: KilledPool
    private let names = ["alpha", "bravo", "charlie"]

    init() throws {
        pool = try KilledPool(servers: 3)
        try pool.scene.eventually("the pool to be whole") { try ovm("vm tag set web01 before yes").status == 0 }
        names.forEach { pool.kill($0) }
    }

    private func ovm(_ line: String) throws -> ProgramScene.Outcome {
        try pool.scene.run(line.split(separator: " ").map(String.init) + ["--pool", "\(pool.folder)/pool.json"])
    }

    @Test("all servers move at once, and an administrator then chooses the voters")
    func movesAll() throws {
        var addresses: [String] = []
        for name in names {
            let query = try AgentConfiguration(DataDirectory(pool.directory(name))).apiAddress
            let hint = addresses.first.map { ["--peer", "alpha=\($0)"] } ?? []
            addresses.append(try BootstrapTests.ports()[0])
            let moved = try pool.scene.run(
                ["agent", "set-address", addresses[addresses.count - 1], "--query", query, "--data", pool.directory(name)] + hint)
            try #require(moved.status == 0, "\(moved)")
            try pool.start(name)
        }

        try pool.scene.eventually("the new addresses") {
            let listed = try ovm("server ls -o json").output
            return addresses.allSatisfy { listed.contains($0) }
        }
        try pool.scene.eventually("the choice") { try ovm("pool set --voters charlie").status == 0 }
        try pool.scene.eventually("one voter") {
            try ovm("server ls -o json").output.matches(of: /"isVoter" ?: ?true/).count == 1
                && ovm("server show charlie -o json").output.contains(/"isMaster" ?: ?true/)
        }
    }

    @Test("two servers swap their names, one of them while it is off, and the pool and their own files follow")
    func renames() throws {
        for name in ["alpha", "charlie"] { try pool.start(name) }
        try pool.scene.eventually("the preference") { try ovm("vm set web01 --preferred alpha").status == 0 }
        let number = try AgentConfiguration(DataDirectory(pool.directory("bravo"))).server

        try #require(try ovm("server rename bravo spare").status == 0)
        #expect(try ovm("server rename alpha charlie").status == 1 && ovm("server rename alpha a/b").status != 0)
        try #require(try ovm("server rename alpha bravo").status == 0 && ovm("server rename spare alpha").status == 0)
        try pool.start("bravo")

        #expect(try ovm("server show alpha -o json").output.contains(try Regex("\"id\" ?: ?\(number),")))
        #expect(try ovm("vm show web01 -o json").output.contains(/"preferredServers" ?: ?\[\s*"bravo"/))
        try pool.scene.eventually("the new names in agent.json") {
            try names.map { try AgentConfiguration(DataDirectory(pool.directory($0))).name } == ["bravo", "alpha", "charlie"]
        }
        let doctor = try pool.scene.run("doctor", "--data", pool.directory("bravo"), "-o", "json")
        #expect(doctor.output.contains("\"ports\"") && !doctor.output.contains("agent-silent"), "\(doctor)")
    }

    @Test("two removed servers that come back learn that they are out, and their data directories are retired")
    func dismissesRemoved() throws {
        try #require(try pool.scene.run("pool", "recover", "--data", pool.directory("alpha"), "--no-start", "--yes", "demo").status == 0)
        try pool.start("alpha")
        try pool.scene.eventually("alpha to go on alone") { try ovm("vm tag set web01 after yes").status == 0 }
        for name in names.dropFirst() {
            try #require(try ovm("server declare-dead \(name) --yes \(name)").status == 0 && ovm("server delete \(name)").status == 0)
        }

        let returned = try names.dropFirst().map { try pool.scene.launch(["agent", "run", "--data", pool.directory($0)]) }

        for agent in returned { #expect(try pool.scene.end(of: agent).status == 1) }
        #expect(throws: EnvironmentError.self) { try RunCounter(of: DataDirectory(pool.directory("bravo"))).beginRun(server: "bravo") }
    }

    @Test("`pool recover` refuses while a server without a vote answers")
    func asksLearners() throws {
        for name in names { try pool.start(name) }
        try pool.scene.eventually("the choice") { try ovm("pool set --voters alpha").status == 0 }
        try pool.scene.eventually("one voter") { try ovm("server ls -o json").output.matches(of: /"isVoter" ?: ?true/).count == 1 }
        for name in ["alpha", "bravo"] { pool.kill(name) }
        let recover = ["pool", "recover", "--data", pool.directory("bravo"), "--no-start", "--yes", "demo"]

        let refused = try pool.scene.run(recover)
        pool.kill("charlie")

        #expect(refused.status == 1 && refused.errors.contains("charlie"), "\(refused)")
        #expect(try pool.scene.run(recover).status == 0)
    }

    @Test("after a move, root's commands find the server, and `pool recover` asks the new addresses")
    func followsMove() throws {
        let ports = try BootstrapTests.ports()
        func move(_ name: String, _ words: String...) throws -> Int32 {
            try pool.scene.run(["agent", "set-address", "--data", pool.directory(name)] + words).status
        }
        #expect(try move("bravo", "--peer", "alpha=127.0.0.300") != 0 && move("bravo", "224.0.0.1") != 0)
        try #require(try move("alpha", ports[0], "--query", ports[1]) == 0 && move("bravo", "--peer", "alpha=\(ports[0])") == 0)
        try pool.start("alpha")
        try pool.scene.eventually("alpha to answer") {
            try pool.scene.run("server", "ls", "--pool", "\(pool.directory("alpha"))/pool.json").output.contains("bravo")
        }

        let recovered = try pool.scene.run("pool", "recover", "--data", pool.directory("bravo"), "--no-start", "--yes", "demo")

        #expect(recovered.status == 1 && recovered.errors.contains(ports[0]), "\(recovered)")
    }
}
