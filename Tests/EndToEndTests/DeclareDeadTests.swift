import Foundation
import SimulatedHost
import Testing

@Suite("A server that is declared dead", .timeLimit(.minutes(5)))
struct DeclareDeadTests {
    /// The domains that run on a host, by its journal.
    private static func domains(on host: String, in pool: KilledPool) throws -> Set<UInt32> {
        var running: Set<UInt32> = []
        for line in try HostJournalLine.read(path: "\(pool.directory(host))/journal.jsonl") {
            guard let domain = line.domain else { continue }
            if line.kind == "started" { running.insert(domain) }
            if ["paused", "ended", "stopped"].contains(line.kind) { running.remove(domain) }
        }
        return running
    }

    @Test("frees its machines; if it was on after all, it destroys the domains that it lost, and waits for a reboot")
    func losesItsMachines() throws {
        let pool = try KilledPool(servers: 3)
        func ovm(_ words: String...) throws -> ProgramScene.Outcome { try pool.scene.run(words + ["--pool", "\(pool.folder)/pool.json"]) }
        let configuration = "\(pool.scene.folder)/out-vm.cfg"
        try "name = 'free'\nmemory = 64\n".write(toFile: configuration, atomically: true, encoding: .utf8)
        try pool.scene.eventually("the pool to answer") { try ovm("pool", "master").status == 0 }
        try #require(try ovm("vm", "create", "-f", configuration, "--preferred", "charlie").status == 0)
        try pool.scene.eventually("the machine to run on charlie") { try ovm("vm", "start", "free").status == 0 }

        let alive = try ovm("server", "declare-dead", "charlie", "--yes", "charlie")
        pool.kill("charlie")
        try pool.scene.eventually("charlie to be unreachable") { try ovm("server", "show", "charlie").output.contains("unreachable") }
        let unconfirmed = try ovm("server", "declare-dead", "charlie")
        let other = try ovm("server", "declare-dead", "charlie", "--yes", "bravo")
        let declared = try ovm("server", "declare-dead", "charlie", "--yes", "charlie")
        let waiting = try ovm("vm", "ls").output
        let moved = try ovm("vm", "set", "free", "--preferred", "")
        try pool.scene.eventually("the machine to start again by itself") { try ovm("vm", "ls").output.contains(#/free +Running/#) }
        let lost = try Self.domains(on: "charlie", in: pool)
        try pool.start("charlie")
        try pool.scene.eventually("charlie to destroy what it lost") { try Self.domains(on: "charlie", in: pool).isEmpty }
        try pool.scene.eventually("charlie to report why it waits") {
            try ovm("server", "show", "charlie").output.contains("Reboot charlie to")
        }

        #expect(alive.status == 1 && alive.errors.contains("shut the server down"), "\(alive)")
        #expect(unconfirmed.status == 1 && unconfirmed.errors.contains("Server charlie has been silent since"), "\(unconfirmed)")
        #expect(
            unconfirmed.errors.contains("free") && unconfirmed.errors.hasSuffix("repeat the command with `--yes charlie`.\n"),
            "\(unconfirmed)")
        #expect(other.status == 2, "\(other)")
        #expect(declared.status == 0 && declared.output.hasPrefix("charlie was declared dead."), "\(declared)")
        #expect(waiting.contains("PoweredOff, waiting to start") && waiting.contains("charlie was declared dead"), "\(waiting)")
        #expect(moved.status == 0, "\(moved)")
        #expect(!lost.isEmpty)
        #expect(try ovm("vm", "show", "free").output.contains("Running"))
    }
}
