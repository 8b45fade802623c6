import APIClient
import APIDocuments
import Foundation
import PoolModel
import SimulatedHost
import Testing

@Suite("A virtual machine migrates between real agents")
struct MigrationTests {
    private static func machine(_ name: String, _ pool: KilledPool) throws -> MachineDocument {
        let shown = try pool.scene.run("vm", "show", name, "-o", "json", "--pool", "\(pool.folder)/pool.json")
        try #require(shown.status == 0, "\(shown.errors)")
        return try APIJSON.decode(MachineDocument.self, from: Data(shown.output.utf8))
    }

    @Test("it migrates as the check predicted, and back; a migration with a bandwidth limit can be cancelled")
    func movesAndComesBack() async throws {
        let pool = try KilledPool(servers: 2)
        let file = "\(pool.folder)/pool.json"
        try pool.scene.eventually("the pool to answer") { try pool.scene.run("pool", "master", "--pool", file).status == 0 }
        try pool.startMover("mover")
        let home = try #require(try Self.machine("mover", pool).server)
        let other = try #require(pool.file.servers.map(\.name).first { $0 != home })

        let check = try pool.scene.run("vm", "migrate", "mover", "--dry-run", "--pool", file)
        let slip = try pool.scene.run("vm", "migrate", "mover", other + "x", "--pool", file)
        #expect(try slip.status == 1 && Self.machine("mover", pool).server == home, "\(slip)")
        #expect(slip.errors.contains("or server") && slip.errors.contains("\"\(other)\""), "\(slip)")
        let there = try pool.scene.run("vm", "migrate", "mover", other, "--pool", file)
        let moved = try Self.machine("mover", pool)
        #expect(check.status == 0 && check.output.contains("mover can migrate from \(home) to \(other)"), "\(check.output)\(check.errors)")
        #expect(there.status == 0 && moved.server == other && moved.status == "Running", "\(there.output)\(there.errors)")

        let again = try pool.scene.run("vm", "migrate", "mover", "--to", other, "--pool", file)
        #expect(again.status == 1 && again.errors.contains("already hosts the machine"), "\(again.errors)")

        // A simulated host sends a guest in the same time with any bandwidth. This migration takes an hour, unless it is cancelled.
        let host = SimulatedHypervisor(socketPath: "\(pool.directory(other))/simulated.sock")
        #expect(try await host.control(.inject(.send, .takes(.seconds(3_600)))) == nil)
        host.close()
        let slow = try pool.scene.run("vm", "migrate", "mover", "--to", home, "--bandwidth", "1", "--no-wait", "--pool", file)
        try #require(slow.status == 0, "\(slow.errors)")
        let task = try #require(try Self.machine("mover", pool).task)
        let cancelled = try pool.scene.run("task", "cancel", "\(task)", "--pool", file)
        try pool.scene.eventually("the cancelled one to run on") { try Self.machine("mover", pool).status == "Running" }
        #expect(cancelled.status == 0, "\(cancelled.errors)")
        #expect(try Self.machine("mover", pool).server == other)

        let back = try pool.scene.run("vm", "migrate", "mover", "--to", home, "--pool", file)
        let returned = try Self.machine("mover", pool)
        #expect(back.status == 0 && returned.server == home && returned.status == "Running", "\(back.output)\(back.errors)")
        try pool.scene.eventually("nothing to be left") { try Self.machine("mover", pool).leftoversOn == nil }
        #expect(back.output.contains("The migration paused it for"), "\(back.output)")

        try await limitsPause(of: "mover", from: home, pool)
    }

    /// A guest that rewrites its memory stays with a limit for the pause, and migrates without one.
    private func limitsPause(of name: String, from home: String, _ pool: KilledPool) async throws {
        let file = "\(pool.folder)/pool.json"
        let host = SimulatedHypervisor(socketPath: "\(pool.directory(home))/simulated.sock")
        defer { host.close() }
        let domains = try await host.listDomains()
        let domain: UInt32 = try #require(domains.first { $0.name == name }).domain
        var load: SimulatedLoad = SimulatedLoad()
        load.rewrittenMebibytes = 256
        load.rewriteRate = 1_000_000
        #expect(try await host.control(.load(domain: domain, load)) == nil)
        for _ in 0..<2 { #expect(try await host.control(.inject(.send, .takes(.milliseconds(400)))) == nil) }

        let unitless = try pool.scene.run("vm", "migrate", name, "--max-pause", "200", "--pool", file)
        let limited = try pool.scene.run("vm", "migrate", name, "--max-pause", "200ms", "--pool", file)
        #expect(unitless.status == 2 && limited.status == 1 && limited.errors.contains("the limit is 200 ms"), "\(unitless)\(limited)")
        try pool.scene.eventually("the guest to run on at its source") {
            let machine: MachineDocument = try Self.machine(name, pool)
            return machine.status == "Running" && machine.server == home && machine.leftoversOn == nil
        }

        let free = try pool.scene.run("vm", "migrate", name, "--pool", file)
        #expect(free.status == 0 && free.output.contains("its CPUs were slowed down"), "\(free)")
    }
}

extension KilledPool {
    /// Creates and starts a virtual machine that can migrate, because it has no local disk.
    func startMover(_ name: String) throws {
        let configuration = "\(scene.folder)/\(name).cfg"
        try Data("name = \"\(name)\"\ntype = \"pvh\"\nkernel = \"/boot/vmlinuz\"\nmemory = 256\n".utf8).write(
            to: URL(filePath: configuration))
        let file = "\(folder)/pool.json"
        for arguments in [["vm", "create", "-f", configuration], ["vm", "start", name]] {
            let done = try scene.run(arguments + ["--pool", file])
            try #require(done.status == 0, "\(done.output)\(done.errors)")
        }
    }
}
