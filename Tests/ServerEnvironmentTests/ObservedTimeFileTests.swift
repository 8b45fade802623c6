import AgentCore
import Testing

@testable import ServerEnvironment

@Suite("The observed time of a data directory")
struct ObservedTimeFileTests {
    @Test("the next run reads the longest record")
    func keepsRecord() throws {
        try withDirectory { (directory) throws in
            let limit: Int64 = 1 << 56
            let stretches: [ObservedTime.Stretch] = (0..<ObservedTime.mostStretches).map {
                ObservedTime.Stretch(origin: Int64($0) - limit, end: limit)
            }
            let record: ObservedTime = try #require(ObservedTime(stretches))
            #expect(ObservedTimeFile(of: directory).read() == ObservedTime())

            try ObservedTimeFile(of: directory).write(record)

            #expect(ObservedTimeFile(of: directory).read() == record)
        }
    }

    @Test("a damaged record proves nothing", arguments: ["5", "5 x", "5 -1", "5 9\n4 9", "5 9\n6 8", "5 9223372036854775807"])
    func ignoresDamage(text: String) throws {
        try withDirectory { (directory) throws in
            try directory.write(Array(text.utf8), to: "\(directory.path)/observed-time")

            #expect(ObservedTimeFile(of: directory).read() == ObservedTime())
        }
    }
}
