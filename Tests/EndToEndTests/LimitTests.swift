import AgentPorts
import APIClient
import SimulatedHost
import Testing

@Suite("The limits of a machine on real agents")
struct LimitTests {
    @Test("a cap reaches a running guest, follows its migration, and is removed although its agent was down")
    func capsGuest() async throws {
        let pool = try KilledPool(servers: 3)
        func ovm(_ words: String...) throws -> String {
            let done = try pool.scene.run(words + ["--pool", "\(pool.folder)/pool.json"])
            try #require(done.status == 0, "\(done)")
            return done.output
        }
        try pool.scene.eventually("the pool to answer") {
            try pool.scene.run("pool", "master", "--pool", "\(pool.folder)/pool.json").status == 0
        }
        try pool.startMover("capped")

        let set = try ovm("vm", "set", "capped", "--cpu-cap", "37", "--disk-iops", "500")
        let home = try await awaitCap(onOneServerBut: nil, of: pool)
        _ = try ovm("vm", "migrate", "capped")
        let target = try await awaitCap(onOneServerBut: home, of: pool)
        pool.kill(target)
        _ = try ovm("vm", "set", "capped", "--cpu-cap", "0")
        try pool.start(target)

        try await until { try await servers(withCapIn: pool).isEmpty }
        #expect(set == "capped: limits: CPU cap 37 %, each disk 500 requests/s\n")
    }

    /// The servers whose hosts have a domain with the cap.
    private func servers(withCapIn pool: KilledPool) async throws -> [String] {
        var found: [String] = []
        for server in pool.file.servers {
            let host = SimulatedHypervisor(socketPath: "\(pool.directory(server.name))/simulated.sock")
            defer { host.close() }
            if try await host.usage().contains(where: { $0.cap == 37 }) { found.append(server.name) }
        }
        return found
    }

    private func awaitCap(onOneServerBut excluded: String?, of pool: KilledPool) async throws -> String {
        var found: [String] = []
        try await until {
            found = try await servers(withCapIn: pool)
            return found.count == 1 && found.first != excluded
        }
        return found[0]
    }

    private func until(_ isDone: () async throws -> Bool) async throws {
        let deadline = ContinuousClock.now + .seconds(120)
        while try await !isDone() {
            try #require(ContinuousClock.now < deadline)
            try await Task.sleep(for: .milliseconds(100))
        }
    }
}
