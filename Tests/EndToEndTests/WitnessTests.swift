import APIClient
import APIDocuments
import Foundation
import ServerEnvironment
import Testing

@Suite("Two servers and a witness", .timeLimit(.minutes(5)))
struct WitnessTests {
    @Test("survive the power cut of either server, also if the witness is the master", arguments: ["alpha", "bravo"])
    func survive(victim: String) throws {
        let pool = try KilledPool(servers: 2, hasHolders: true)
        let survivor = victim == "alpha" ? "bravo" : "alpha"
        func ovm(_ words: String...) throws -> ProgramScene.Outcome { try pool.scene.run(words + ["--pool", "\(pool.folder)/pool.json"]) }
        func read<Document: Decodable>(_ outcome: ProgramScene.Outcome) throws -> Document? {
            outcome.status == 0 ? try APIJSON.decode(Document.self, from: Data(outcome.output.utf8)) : nil
        }
        func room() throws -> FailoverCapacityDocument? { try read(ovm("pool", "capacity", "-o", "json")) }
        func machine() throws -> MachineDocument? { try read(ovm("vm", "show", "ward", "-o", "json")) }
        try pool.scene.eventually("the pool to take changes") { try ovm("pool", "set", "--ha-lease", "fast").status == 0 }
        let alone = try room()

        let (ports, directory) = (try FreePorts.choose(2), "\(pool.scene.folder)/w")
        let joined = try pool.scene.run(
            [
                "pool", "join", "--witness", "--server-name", "tiny", "--data", directory, "--address", "127.0.0.1:\(ports[0])", "--query",
                "127.0.0.1:\(ports[1])",
            ], input: try ovm("pool", "token", "create").output)
        try #require(joined.status == 0, "\(joined)")
        _ = try pool.scene.start("agent", "run", "--data", directory)
        try pool.scene.eventually("the witness to vote") { try room()?.keepsMajority == true }
        if victim == "bravo" {
            try #require(try ovm("pool", "set", "--voters", "tiny").status == 0)
            try pool.scene.eventually("the witness to be the master") { try ovm("pool", "master", "-o", "name").output == "tiny\n" }
            try #require(try ovm("pool", "set", "--voters", "auto").status == 0)
        }
        try #require(try ovm("vm", "create", "ward", "--memory", "64M", "--disk", "1M", "--preferred", victim, "--start").status == 0)
        try #require(try ovm("vm", "set", "ward", "--preferred", "").status == 0)
        try pool.scene.eventually("the machine to be protected") { try machine()?.protection?.status == "protected" }
        try pool.scene.eventually("each server to be dispensable") { try room()?.mayFail == true }
        let (servers, explanation) = (try ovm("server", "ls").output, try ovm("vm", "explain", "ward"))

        try pool.cutPower(victim)

        try pool.scene.eventually("the machine to run on \(survivor)") {
            try machine().map { $0.server == survivor && $0.status == "Running" } ?? false
        }
        #expect(alone?.keepsMajority == false && alone?.findings.first?.code == "majority-has-too-few-voters")
        #expect(servers.contains(#/tiny +active +witness/#), "\(servers)")
        #expect(explanation.output.contains(survivor) && !explanation.output.contains("tiny"), "\(explanation)")
        #expect(try room().map { !$0.hasCapacity && !$0.keepsMajority } == true)
    }
}
