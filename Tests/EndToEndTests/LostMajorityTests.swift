import APIClient
import APIDocuments
import Foundation
import Testing

@Suite("A pool that has lost its majority", .timeLimit(.minutes(5)))
struct LostMajorityTests {
    @Test("can still be read on the server that is left, with the age of its state, also after a restart of its agent")
    func isReadable() throws {
        let pool = try KilledPool(servers: 3)
        func ovm(_ line: String) throws -> ProgramScene.Outcome {
            try pool.scene.run(line.split(separator: " ").map(String.init) + ["--pool", "\(pool.folder)/pool.json"])
        }
        let note = "No Server Pool Master can be reached. This output comes from server \(pool.file.servers[0].name) and is "
        try pool.scene.eventually("the pool to be whole") { try ovm("vm tag set web01 before yes").status == 0 }
        let healthy = try ovm("vm ls -o json")
        let left = pool.file.servers[0].name
        func machine(on server: String) throws -> String {
            var name: String?
            try pool.scene.eventually("a machine on \(server)") {
                name = try ovm("vm ls --server \(server) --status Running -o name").output.split(separator: "\n").first.map(String.init)
                return name != nil
            }
            return try #require(name)
        }
        let (near, far) = (try machine(on: left), try machine(on: pool.file.servers[1].name))

        for server in pool.file.servers.dropFirst() { pool.kill(server.name) }
        let lines = [
            "vm ls", "vm show web01", "vm tag ls web01", "server ls", "rule ls", "task ls", "event ls", "pool show", "pool show --at 5",
            "pool diff 5..6", "vm explain \(near)", "vm console \(near) --log",
        ]
        let status = try ovm("pool status")
        let readings = try lines.map { ($0, try ovm($0)) }
        let json = try ovm("vm ls -o json")
        let check = try ovm("vm migrate \(near) --dry-run")
        let (lost, servers) = (try ovm("vm show \(far)"), try ovm("server ls --no-headers"))
        let fresh = try ovm("vm ls --fresh")
        let unknown = try ovm("vm show none")
        pool.kill(pool.file.servers[0].name)
        try pool.start(pool.file.servers[0].name)
        var restarted: ProgramScene.Outcome?
        try pool.scene.eventually("the restarted agent to answer") {
            restarted = try ovm("vm tag ls web01")
            return restarted?.status == 0
        }

        #expect(healthy.status == 0 && healthy.errors.isEmpty, "\(healthy)")
        #expect(status.status == 3 && status.errors.hasPrefix(note), "\(status)")
        #expect(status.output.contains("knows no Server Pool Master") && status.output.contains("recover"), "\(status)")
        for (line, reading) in readings {
            #expect(reading.status == 0 && !reading.output.isEmpty, "\(line): \(reading)")
            #expect(reading.errors.hasPrefix(note) && reading.errors.hasSuffix(" old.\n"), "\(line): \(reading.errors)")
            #expect(reading.errors.split(separator: "\n").count == 1, "\(line): \(reading.errors)")
        }
        #expect(
            check.status == 1 && check.output.contains("cannot migrate, for the reasons in the table") && check.errors.hasPrefix(note),
            "\(check)")
        #expect(lost.output.contains("Unknown") && !lost.output.contains("declare-dead"), "\(lost)")
        let statuses = servers.output.split(separator: "\n").map { $0.split(separator: " ").prefix(2).joined(separator: " ") }
        #expect(statuses == pool.file.servers.map { "\($0.name) \($0.name == left ? "active" : "unreachable")" }, "\(servers)")
        #expect(json.status == 0 && json.errors.hasPrefix(note))
        #expect(try APIJSON.decode(Page<MachineDocument>.self, from: Data(json.output.utf8)).elements.map(\.name).contains("web01"))
        #expect(fresh.status == 3 && fresh.output.isEmpty && !fresh.errors.contains("This output comes from"), "\(fresh)")
        #expect(unknown.status == 1 && unknown.errors.contains("This output comes from server"), "\(unknown)")
        let last = try #require(restarted)
        #expect(last.output.contains("before") && last.errors.hasPrefix(note.dropLast(" and is ".count) + ". It may be"), "\(last)")
    }

    @Test("still streams its events from the server that is left, and continues when the majority is back")
    func isWatchable() throws {
        let pool = try KilledPool(servers: 3)
        let file = "\(pool.folder)/pool.json"
        try pool.scene.eventually("the pool to be whole") {
            try pool.scene.run("vm", "tag", "set", "web01", "before", "yes", "--pool", file).status == 0
        }
        for server in pool.file.servers.dropFirst() { pool.kill(server.name) }

        let watch = try pool.scene.launch(["event", "watch", "--pool", file, "-o", "json"])
        try pool.scene.eventually("the stream to begin") {
            try String(contentsOfFile: watch.output + ".err", encoding: .utf8).contains("This output comes from server")
        }
        for server in pool.file.servers.dropFirst() { try pool.start(server.name) }

        try pool.scene.eventually("new events") { try !String(contentsOfFile: watch.output, encoding: .utf8).isEmpty }
        watch.process.terminate()
    }
}
