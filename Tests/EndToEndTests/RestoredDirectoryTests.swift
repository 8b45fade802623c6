import APIClient
import Foundation
import Testing

@Suite("A data directory that was restored from a copy", .timeLimit(.minutes(5)))
struct RestoredDirectoryTests {
    /// The files of an agent, without those of its simulated host.
    private static func agentFiles(in directory: String) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: directory).filter { !$0.hasPrefix("simulated") && !$0.hasSuffix(".log") }
    }

    private static func copy(_ directory: String, to other: String) throws {
        let manager = FileManager.default
        try manager.createDirectory(atPath: other, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        for name in try agentFiles(in: other) { try manager.removeItem(atPath: "\(other)/\(name)") }
        for name in try agentFiles(in: directory) { try manager.copyItem(atPath: "\(directory)/\(name)", toPath: "\(other)/\(name)") }
    }

    private static func done(_ pool: KilledPool, _ arguments: String...) throws -> String {
        let outcome = try pool.scene.run(arguments + ["--pool", "\(pool.folder)/pool.json"])
        try #require(outcome.status == 0, "\(arguments): \(outcome.errors)")
        return outcome.output
    }

    private static func isActive(_ name: String, in pool: KilledPool) throws -> Bool {
        let shown = try pool.scene.run("server", "show", name, "-o", "json", "--pool", "\(pool.folder)/pool.json")
        return shown.status == 0 && shown.output.contains(/"status" ?: ?"active"/)
    }

    @Test("is refused, and the instructions in the error message work")
    func isRefused() throws {
        let pool = try KilledPool(servers: 3)
        let directory = pool.directory("charlie")
        try pool.scene.eventually("charlie to be active") { try Self.isActive("charlie", in: pool) }
        _ = try Self.done(pool, "vm", "stop", "--all", "--force", "--yes")
        pool.kill("charlie")
        try Self.copy(directory, to: "\(pool.scene.folder)/copy")
        try pool.start("charlie")
        try pool.scene.eventually("charlie to be active again") { try Self.isActive("charlie", in: pool) }
        _ = try Self.done(pool, "vm", "tag", "set", "web01", "written", "after-the-copy")
        pool.kill("charlie")

        try Self.copy("\(pool.scene.folder)/copy", to: directory)
        let arguments = ["agent", "run", "--data", directory, "--log-level", "critical"]
        let refused = try (0..<2).map { _ in try pool.scene.end(of: pool.scene.launch(arguments)) }

        for outcome in refused {
            #expect(outcome.status == 1 && outcome.saysCauseAndRemedy, "\(outcome.errors)")
            #expect(outcome.errors.contains("is an old copy"))
            #expect(outcome.errors.contains("run `ovm server delete charlie`"))
        }
        _ = try Self.done(pool, "server", "delete", "charlie")
        try FileManager.default.moveItem(atPath: directory, toPath: "\(directory).old")
        let token = try #require(
            Self.done(pool, "pool", "token", "create").split(whereSeparator: \.isWhitespace).map(String.init).first {
                $0.hasPrefix("ovm1.")
            })
        let ports = try BootstrapTests.ports()
        let joined = try pool.scene.run(
            "pool", "join", token, "--server-name", "charlie", "--address", ports[0], "--query", ports[1], "--data", directory,
            "--hypervisor", "simulated", "--no-start")
        try #require(joined.status == 0, "\(joined.errors)")
        _ = try pool.scene.start("simulated-host", "--data", directory)
        try pool.scene.eventually("the simulated host") { FileManager.default.fileExists(atPath: "\(directory)/simulated.sock") }
        try pool.start("charlie")
        try pool.scene.eventually("the new charlie to be active") { try Self.isActive("charlie", in: pool) }
    }
}
