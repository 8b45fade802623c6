import APIDocuments
import Foundation
import Testing

/// Real agents. One of them is down while the pool's members and authority change.
@Suite("A pool that replaces its certificate authority", .serialized, .timeLimit(.minutes(5)))
struct AuthorityTests {
    private let pool: KilledPool
    private var scene: ProgramScene { pool.scene }

    init() throws { pool = try KilledPool(servers: 3) }

    private func output(_ arguments: String...) throws -> String {
        let outcome = try scene.run(arguments + ["--pool", "\(pool.folder)/pool.json"])
        try #require(outcome.status == 0, "\(arguments): \(outcome.errors)")
        return outcome.output
    }

    private func server(_ name: String) throws -> ServerDocument {
        try APIJSON.decode(ServerDocument.self, from: Data(output("server", "show", name, "-o", "json").utf8))
    }

    private func join(_ token: String, _ more: String..., in folder: String = "delta") throws -> ProgramScene.Outcome {
        let ports = try BootstrapTests.ports()
        return try scene.run(
            [
                "pool", "join", token.trimmingCharacters(in: .whitespacesAndNewlines), "--server-name", "delta", "--address", ports[0],
                "--query", ports[1], "--data", "\(scene.folder)/\(folder)", "--hypervisor", "simulated",
            ] + more)
    }

    /// The authority's certificate in the files of a server.
    private func authority(of name: String) throws -> String {
        try String(contentsOfFile: "\(pool.directory(name))/certificates/authority.pem", encoding: .utf8)
    }

    @Test("a server that was down during a join and a replacement of the authority returns and uses the new authority")
    func absentServerReturns() throws {
        try scene.eventually("a master") { try scene.run("pool", "master", "--pool", "\(pool.folder)/pool.json").status == 0 }
        let former = try output("pool", "authority", "show")
        try scene.eventually("a session of charlie") { try server("charlie").session != nil }
        let session = try #require(try server("charlie").session?.number)
        pool.kill("charlie")
        let joined = try join(output("pool", "token", "create"), "--no-start")
        try #require(joined.status == 0, "\(joined.errors)")
        _ = try scene.start("simulated-host", "--data", "\(scene.folder)/delta")
        try scene.eventually("the host of delta") { FileManager.default.fileExists(atPath: "\(scene.folder)/delta/simulated.sock") }
        _ = try scene.start("agent", "run", "--data", "\(scene.folder)/delta", "--log-level", "error")
        try scene.eventually("delta to serve") { try server("delta").session != nil }
        let unused = try output("pool", "token", "create")

        _ = try output("pool", "authority", "rotate")
        let present = try output("pool", "authority", "show")
        try pool.start("charlie")

        #expect(present != former)
        try scene.eventually("charlie to serve again") { try server("charlie").session?.number ?? 0 > session }
        try scene.eventually("all servers to use the new authority") {
            try ["alpha", "bravo", "charlie"].allSatisfy { try authority(of: $0) == present }
        }
        let refused = try join(unused, "--dry-run", in: "echo")
        #expect(refused.status != 0 && refused.errors.contains("ovm pool token create"), "\(refused.errors)")

        // A removal also replaces the authority. A token that is made immediately afterwards is valid.
        _ = try output("server", "delete", "delta")
        let token = try output("pool", "token", "create")
        #expect(try output("pool", "authority", "show") != present)
        try FileManager.default.moveItem(atPath: "\(scene.folder)/delta", toPath: "\(scene.folder)/gone")
        let checked = try join(token, "--dry-run")
        #expect(checked.status == 0, "\(checked.errors)")
    }
}
