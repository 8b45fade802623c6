import APIClient
import APIDocuments
import Foundation
import NIOPosix
import PoolMessages
import PoolModel
import Testing

@Suite("An agent whose program has other words", .timeLimit(.minutes(5)))
struct RewordingTests {
    /// Writes a copy of the program in which each sentence of the catalogue is in capitals.
    private static func writeRewordedProgram(to path: String) throws {
        let original = try Data(contentsOf: URL(filePath: try ProgramScene.executable))
        var copy = original
        // The compiler puts a text of up to 15 bytes into the code. Those are only parts of sentences.
        let texts = Catalogue.texts.values.map { Array($0.utf8) }.filter { $0.count > 15 }.sorted { $0.count > $1.count }
        try original.withUnsafeBytes { program in
            // The texts of one module are close together, so only the first search reads the whole program.
            let first = try #require(places(of: texts[0], in: program, within: 0..<program.count).first)
            let near = max(0, first - 500_000)..<min(program.count, first + 500_000)
            for text in texts {
                let found = places(of: text, in: program, within: near)
                try #require(!found.isEmpty, "\(String(decoding: text, as: UTF8.self))")
                for place in found { copy.replaceSubrange(place..<place + text.count, with: capitals(text)) }
            }
        }
        try copy.write(to: URL(filePath: path))
        try FileManager.default.setAttributes([.posixPermissions: 0o700], ofItemAtPath: path)
    }

    /// The offsets of a whole C string.
    private static func places(of text: [UInt8], in program: UnsafeRawBufferPointer, within range: Range<Int>) -> [Int] {
        guard let base = program.baseAddress else { return [] }
        var (places, next) = ([Int](), range.lowerBound)
        while let found = memchr(base + next, Int32(text[0]), range.upperBound - next) {
            let place = base.distance(to: found)
            let fits = place + text.count < program.count
            if fits, program[place + text.count] == 0, memcmp(found, text, text.count) == 0 { places.append(place) }
            next = place + 1
        }
        return places
    }

    /// The template in capitals, except for the names and formats of its arguments.
    private static func capitals(_ template: [UInt8]) -> [UInt8] {
        var isName = false
        return template.map { byte in
            if byte == UInt8(ascii: "{") { isName = true } else if "?}".utf8.contains(byte) { isName = false }
            return !isName && (97...122).contains(byte) ? byte - 32 : byte
        }
    }

    private static func client(of name: String, in pool: KilledPool) throws -> PoolClient {
        var file = pool.file
        file.servers.removeAll { $0.name != name }
        // The test makes 40 handshakes at once, and is not about their speed.
        var limits = ClientLimits()
        limits.connect = .seconds(60)
        limits.attempt = .seconds(60)
        limits.timeout = .seconds(60)
        return try PoolClient(file: file, limits: limits, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
    }

    private static func metric(_ name: String, of client: PoolClient) async throws -> Int {
        let line = try await client.metrics().split(separator: "\n").first { $0.hasPrefix("\(name) ") }
        return try #require(line.flatMap { Int($0.dropFirst(name.count + 1)) })
    }

    /// Makes 200 log entries.
    private static func write(with client: PoolClient) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for writer in 0..<40 {
                group.addTask { for number in 0..<5 { _ = try await client.putTag("load/\(writer)", "\(number)", on: "web01") } }
            }
        }
    }

    @Test("restarts from the snapshot of the former program, and stays equal to the other agents")
    func runsOn() async throws {
        let pool = try KilledPool(servers: 3)
        let program = "\(pool.scene.folder)/ovm"
        try Self.writeRewordedProgram(to: program)
        let (usual, reworded) = (try Self.client(of: "alpha", in: pool), try Self.client(of: "charlie", in: pool))
        func done(_ arguments: String...) throws {
            let outcome = try pool.scene.run(arguments + ["--pool", "\(pool.folder)/pool.json"])
            try #require(outcome.status == 0, "\(arguments): \(outcome.errors)")
        }

        // Large entries bring the snapshot after some hundred writes.
        let comments = String(repeating: "#\(String(repeating: "x", count: 998))\n", count: 60)
        let large = CreateMachineRequest(configuration: "name = 'large'\nmemory = 64\nkernel = '/boot/vmlinuz'\n" + comments)
        while try await Self.metric("ovm_raft_snapshot_index", of: reworded) == 0 {
            _ = try await usual.createMachine(large)
            _ = try await usual.deleteMachine("large")
        }

        pool.kill("charlie")
        try pool.start("charlie", program: program)
        try done("vm", "stop", "--all", "--force", "--yes")
        try done("vm", "start", "web01")
        // The agents compare their digests after each 1,000 entries.
        for _ in 0..<11 { try await Self.write(with: usual) }

        let (expected, found) = (try await usual.events(last: 1).events, try await reworded.events(last: 1).events)
        #expect(pool.isRunning("alpha") && pool.isRunning("bravo") && pool.isRunning("charlie"))
        #expect(found.count == 1 && found.map(\.code) == expected.map(\.code) && found.map(\.arguments) == expected.map(\.arguments))
        #expect(found.first?.message != expected.first?.message)
        #expect(found.first?.message.uppercased() == expected.first?.message.uppercased())
        for client in [usual, reworded] { await client.shutdown() }
    }
}
