import Foundation
import Testing

@Suite("ovm doctor with a real agent")
struct DoctorTests {
    private struct Report: Decodable {
        struct Check: Decodable {
            let check: String
            let status: String
            let code: String?
        }

        let checks: [Check]
    }

    private let scene: ProgramScene
    private let data: String

    init() throws {
        scene = try ProgramScene()
        data = "\(scene.folder)/a"
        try #require(try BootstrapTests.bootstrap(scene, "a").errors.isEmpty)
    }

    private func ovm(_ words: String...) throws -> ProgramScene.Outcome { try scene.run(words + ["--pool", "\(data)/pool.json"]) }

    private func doctor(_ words: String...) throws -> (status: Int32, codes: [String], passed: [String]) {
        let outcome = try scene.run(["doctor", "--data", data, "-o", "json"] + words)
        let checks = try JSONDecoder().decode(Report.self, from: Data(outcome.output.utf8)).checks
        return (outcome.status, checks.compactMap(\.code), checks.filter { $0.status == "passed" }.map(\.check))
    }

    private func startAgent(variables: [String: String] = [:]) throws {
        _ = try scene.start("simulated-host", "--data", data)
        try scene.eventually("the host") { FileManager.default.fileExists(atPath: "\(data)/simulated.sock") }
        _ = try scene.launch(["agent", "run", "--data", data], variables: variables)
        try scene.eventually("the agent") { try ovm("server", "ls").output.contains("active") }
        try FileManager.default.createDirectory(atPath: "\(scene.folder)/main", withIntermediateDirectories: false)
        try #require(try ovm("storage", "create", "\(scene.folder)/main").status == 0)
    }

    private func content(of archive: String) throws -> String {
        let (tar, pipe) = (Process(), Pipe())
        tar.executableURL = URL(filePath: "/bin/tar")
        tar.arguments = ["-xzOf", archive]
        tar.standardOutput = pipe
        try tar.run()
        defer { tar.waitUntilExit() }
        return String(decoding: try pipe.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
    }

    @Test("without an agent the ports fail, and the archive is still written")
    func worksWithoutAgent() throws {
        let result = try doctor("--bundle", "\(scene.folder)/b.tar.gz")

        #expect(result.status == 1 && result.codes == ["agent-silent", "agent-silent"])
        #expect(try content(of: "\(scene.folder)/b.tar.gz").contains("peerAddress"))
    }

    @Test("a fault that only the agent has appears in the status of its server, and doctor reports it")
    func showsFaultOfAgent() throws {
        try startAgent(variables: ["TMPDIR": "\(scene.folder)/missing"])

        try scene.eventually("the report") { try ovm("server", "show", "alpha", "-o", "json").output.contains("import-fails") }
        let result = try doctor()

        #expect(result.status == 1 && result.codes == ["import-fails"] && result.passed.contains("import-sandbox"))
        #expect(try ovm("server", "show", "alpha").output.contains("bubblewrap"))
    }

    @Test("the migration network has one line, which shows the fault of the agent")
    func showsMigrationNetwork() throws {
        func lines() throws -> [String] {
            let output = try scene.run(["doctor", "--data", data, "-o", "json"]).output
            let checks = try JSONDecoder().decode(Report.self, from: Data(output.utf8)).checks
            return checks.filter { $0.check == "migration-network" }.map { $0.code ?? $0.status }
        }
        try startAgent()
        #expect(try lines() == ["skipped"])

        try scene.eventually("the setting") { try ovm("pool", "set", "--migration-network", "198.51.100.0/24").status == 0 }
        try scene.eventually("the report") { try ovm("server", "show", "alpha", "-o", "json").output.contains("migration-address-missing") }

        #expect(try lines() == ["migration-address-missing"])
    }

    @Test("a healthy server passes, and its archive has the pool's state but none of its secrets")
    func bundlesWithoutSecrets() throws {
        try startAgent()
        let configuration = "\(scene.folder)/web.cfg"
        try "name='web01'\ntype='hvm'\nmemory=64\nvnc=1\nvncpasswd='hush'\n".write(toFile: configuration, atomically: true, encoding: .utf8)
        try #"{"clientSecret": "hush"}"#.write(toFile: "\(data)/sso.json", atomically: true, encoding: .utf8)
        try #require(try ovm("vm", "create", "web01", "-f", configuration).status == 0)
        _ = try ovm("iso", "upload", "http://anna:hush@127.0.0.1:1/a.iso?key=hush", "--name", "a")
        let joinToken = try #require(try ovm("pool", "token", "create").output.firstMatch(of: #/ovm1\.\S+/#)?.output)
        let poolFile = try String(contentsOfFile: "\(data)/pool.json", encoding: .utf8)
        let token = try #require(poolFile.firstMatch(of: #/"token" *: *"([^"]+)"/#)?.1)
        let key = try String(contentsOfFile: "\(data)/certificates/authority.key", encoding: .utf8).split(separator: "\n")[1]

        let result = try doctor("--bundle", "\(scene.folder)/b.tar.gz")

        let text = try content(of: "\(scene.folder)/b.tar.gz")
        #expect(result.status == 0 && result.passed == ["ports", "ports", "import-sandbox", "storage", "storage"])
        #expect(text.contains("web01"))
        for secret in ["hush", joinToken, token, key] { #expect(!text.contains(secret)) }
    }
}
