import Glibc
import Testing

@testable import XenAdapter

@Suite("The start of a guest's memory", .timeLimit(.minutes(1)))
struct StreamStartTests {
    @Test("only a whole start reaches libxl, and its bytes stay in the socket", arguments: [0, 16, 23, 24])
    func needsWholeStart(count: Int) throws {
        var ends: [Int32] = [-1, -1]
        try #require(socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &ends) == 0)
        defer { close(ends[0]) }
        try #require(write(ends[1], StreamStart.bytes, count) == count)
        close(ends[1])

        #expect(StreamStart.isSound(ends[0]) == (count == 24))

        var rest = [UInt8](repeating: 0, count: 32)
        let left = read(ends[0], &rest, 32)
        #expect(left == count)
    }

    @Test("a saved state needs a whole start too", arguments: [0, 23, 24])
    func readsFile(count: Int) throws {
        var name = Array("/tmp/ovm-start-XXXXXX".utf8CString)
        let file = mkstemp(&name)
        defer { close(file) }
        unlink(name)
        try #require(write(file, StreamStart.bytes, count) == count)

        #expect(StreamStart.isSound(file) == (count == 24))
    }
}
