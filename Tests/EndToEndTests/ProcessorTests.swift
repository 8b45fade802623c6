import Foundation
import Testing

@Suite("A server whose CPUs lack features joins with a warning")
struct ProcessorTests {
    @Test("the dry run and the join name the missing features; after a reboot, a machine migrates to the older server")
    func warns() throws {
        let scene = try ProgramScene()
        try #require(try BootstrapTests.bootstrap(scene, "a").status == 0)
        let (alpha, bravo) = ("\(scene.folder)/a", "\(scene.folder)/bravo")
        _ = try scene.start("simulated-host", "--data", alpha)
        try scene.eventually("the simulated host") { FileManager.default.fileExists(atPath: "\(alpha)/simulated.sock") }
        scene.agent = try scene.start("agent", "run", "--data", alpha, "--log-level", "error")
        let pool = "\(alpha)/pool.json"
        try scene.eventually("the pool") { try scene.run("pool", "master", "--pool", pool).status == 0 }
        func vm(_ words: String..., status: Int = 0) throws -> String {
            let done = try scene.run(["vm"] + words + ["--pool", pool])
            try #require(Int(done.status) == status, "\(words): \(done.output)\(done.errors)")
            return done.output + done.errors
        }
        let file = "\(scene.folder)/web.cfg"
        try "name = 'web'\ntype = 'pvh'\nkernel = '/boot/vmlinuz'\nmemory = 256\n".write(toFile: file, atomically: true, encoding: .utf8)
        try scene.eventually("alpha's CPUs") { try scene.run("server", "show", "alpha", "--pool", pool).output.contains("CPU features") }
        _ = try vm("create", "-f", file, "--cpu", "host")
        #expect(try vm("show", "web", "-o", "json").contains("cpu_features"))
        _ = try vm("set", "web", "--cpu", "baseline")
        _ = try vm("start", "web")
        let made = try scene.run("pool", "token", "create", "--pool", pool)
        let token = try #require(made.output.split(whereSeparator: \.isWhitespace).map(String.init).first { $0.hasPrefix("ovm1.") })
        try FileManager.default.createDirectory(
            atPath: bravo, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o700])
        let features = "bfebfbff:77fef3ff:2c100800:00000121:0000000f:000037ab:00000008:00000100"
        try Data(#"{"processor": {"features": "\#(features)", "model": "Older"}}"#.utf8).write(to: URL(filePath: "\(bravo)/simulated.json"))
        let ports = try BootstrapTests.ports()
        // The token is in no argument, because other users can read those.
        let secret = "\(scene.folder)/out-token"
        try "\(token)\n".write(toFile: secret, atomically: true, encoding: .utf8)
        let join = [
            "pool", "join", "--server-name", "bravo", "--address", ports[0], "--query", ports[1], "--data", bravo, "--hypervisor",
            "simulated", "--no-start",
        ]

        let checked = try scene.run(join + ["--dry-run", "--token-file", secret])
        let joined = try scene.run(join, input: "\(token)\n")

        let warning = "warning: Server bravo lowers the CPU baseline"
        for outcome in [checked, joined] {
            #expect(outcome.status == 0, "\(outcome.errors)")
            #expect(outcome.errors.hasPrefix(warning) && outcome.errors.hasSuffix(": web.\n"), "\(outcome.errors)")
            #expect(outcome.errors.split(separator: "\n").count == 2 && outcome.errors.contains("rtm, avx512f"), "\(outcome.errors)")
        }
        _ = try scene.start("simulated-host", "--data", bravo)
        try scene.eventually("the second host") { FileManager.default.fileExists(atPath: "\(bravo)/simulated.sock") }
        _ = try scene.start("agent", "run", "--data", bravo, "--log-level", "error")
        try scene.eventually("bravo's CPUs") { try scene.run("server", "show", "bravo", "--pool", pool).output.contains(features) }
        let shown = try scene.run("server", "show", "alpha", "--pool", pool).output
        #expect(shown.contains("to bravo: the CPUs of bravo lack rtm, avx512f"), "\(shown)")
        #expect(shown.contains("16, 1 socket of 8 cores of 2 threads, 1 NUMA node"), "\(shown)")
        let listed = try scene.run("server", "ls", "-o", "wide", "--pool", pool).output
        #expect(listed.contains("CPU") && listed.contains("Older"), "\(listed)")

        #expect(try vm("migrate", "web", "--to", "bravo", status: 1).contains("avx512f"))
        #expect(try vm("explain", "web").contains("avx512f"))
        _ = try vm("reboot", "web", "--force")
        // The simulated host of bravo would refuse a guest with a feature that it lacks.
        _ = try vm("migrate", "web", "--to", "bravo")
        _ = try vm("migrate", "web", "--to", "alpha")
        #expect(try vm("set", "web", "--cpu", "host", "--at-next-start").contains("After a start on alpha, web cannot migrate."))
        _ = try vm("reboot", "web", "--force")
        #expect(try vm("migrate", "web", "--to", "bravo", status: 1).contains("avx512f"))
    }
}
