import Glibc
import SystemBasics
import Testing

@Suite("What ovm uses in place of Foundation")
struct SystemBasicsTests {
    @Test("a thread runs its job under its name")
    func startsThread() async throws {
        let name: [UInt8] = try await withCheckedThrowingContinuation { continuation in
            let isStarted = SystemThread.start(name: "ovm.test", stackBytes: 1 << 20) {
                continuation.resume(
                    with: Result {
                        let file = try FileStream(reading: "/proc/thread-self/comm")
                        defer { file.close() }
                        return try file.read(upTo: 100)
                    })
            }
            if !isStarted { continuation.resume(returning: []) }
        }

        #expect(name == Array("ovm.test\n".utf8))
    }

    @Test("a thread that the system refuses is reported")
    func reportsRefusedThread() {
        #expect(!SystemThread.start(name: "ovm.test", stackBytes: 1 << 60) {})
    }

    @Test("more bytes than a pipe holds arrive completely, and reading stops at the limit and at the end")
    func passesBytes() throws {
        var ends: [Int32] = [-1, -1]
        try #require(pipe(&ends) == 0)
        let (reader, writer) = (FileStream(ends[0]), FileStream(ends[1]))
        defer { reader.close() }
        let bytes = (0..<200_000).map { UInt8($0 % 251) }

        let isStarted = SystemThread.start(name: "ovm.test") {
            _ = Result { try writer.write(bytes) }
            writer.close()
        }

        try #require(isStarted)
        #expect(try reader.read(upTo: 150_000) == Array(bytes[..<150_000]))
        #expect(try reader.read(upTo: 150_000) == Array(bytes[150_000...]))
    }

    @Test("a failure has the system's code")
    func reportsCodes() {
        func code(_ call: () throws -> Void) -> Int32? {
            do { try call() } catch { return (error as? FileStream.Failure)?.code }
            return nil
        }

        #expect(code { _ = try FileStream(reading: "/proc/missing") } == ENOENT)
        #expect(code { _ = try FileStream(-1).read(upTo: 1) } == EBADF)
        #expect(code { try FileStream(-1).write([1]) } == EBADF)
    }

    @Test("only the outer spaces are removed", arguments: [(" \ta b\r\n", "a b"), ("\n ", ""), ("", ""), ("a", "a")])
    func removesOuterSpaces(text: String, expected: String) {
        #expect(text.withoutOuterSpaces == expected)
    }
}
