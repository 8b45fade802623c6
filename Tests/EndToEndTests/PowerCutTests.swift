import APIClient
import APIDocuments
import Foundation
import SimulatedHost
import Testing

@Suite("High availability with real agents and holders")
struct PowerCutTests {
    @Test("the machine of a server without power starts elsewhere, and the machine of a killed agent runs on")
    func powerCutAndKilledAgent() throws {
        let pool = try KilledPool(servers: 5, hasHolders: true)
        try pool.scene.eventually("the restarted agents to answer") { try Self.machine("web01", of: pool) != nil }
        for (machine, server) in [("cut", "delta"), ("kept", "echo")] {
            try Self.run(pool, "vm", "create", machine, "--memory", "64M", "--disk", "1M", "--preferred", server, "--start")
            try Self.run(pool, "vm", "set", machine, "--preferred", "alpha,\(server)")
        }
        try pool.scene.eventually("both machines to be protected") {
            try ["cut", "kept"].allSatisfy { try Self.machine($0, of: pool)?.protection?.status == "protected" }
        }
        let before = try Self.journal(of: "echo", pool, about: "kept")

        // The agent ends first. So a wrong decision about its server would come no later than the decision about the power cut.
        pool.kill("echo")
        try pool.cutPower("delta")
        try pool.scene.eventually("the machine to run on alpha") {
            try Self.journal(of: "alpha", pool, about: "cut").contains { $0.kind == "started" }
        }
        try pool.scene.eventually("the pool to report it") { try Self.machine("cut", of: pool)?.status == "Running" }

        #expect(try Self.machine("kept", of: pool)?.server == "echo")
        #expect(try Self.journal(of: "echo", pool, about: "kept") == before)
        #expect(try Self.journal(of: "alpha", pool, about: "kept") == [])
    }

    private static func run(_ pool: KilledPool, _ arguments: String...) throws {
        let outcome = try pool.scene.run(arguments + ["--pool", "\(pool.folder)/pool.json"])
        try #require(outcome.status == 0, "\(outcome.errors)")
    }

    private static func machine(_ name: String, of pool: KilledPool) throws -> MachineDocument? {
        let listed = try pool.scene.run("vm", "ls", "-o", "json", "--pool", "\(pool.folder)/pool.json")
        guard listed.status == 0 else { return nil }
        return try APIJSON.decode(Page<MachineDocument>.self, from: Data(listed.output.utf8)).elements.first { $0.name == name }
    }

    private static func journal(of server: String, _ pool: KilledPool, about machine: String) throws -> [HostJournalLine] {
        try HostJournalLine.read(path: SimulatedHostFolder(pool.directory(server)).journal).filter { $0.name == machine }
    }
}
