import Foundation
import Testing

@testable import ServerEnvironment

@Suite("The run counter of a data directory")
struct RunCounterTests {
    private static func refusal(of directory: DataDirectory) -> EnvironmentError? {
        ServerEnvironmentTests.refusal { () throws(EnvironmentError) in try RunCounter(of: directory).beginRun(server: "alpha") }
    }

    private static func number(in folder: String) throws -> String { try String(contentsOfFile: "\(folder)/runs", encoding: .utf8) }

    @Test("each run has the next number, in the directory and beside it, and only the owner can access it")
    func counts() throws {
        try withDirectory { (directory) throws in
            try RunCounter(of: directory).beginDirectory()
            let refusals = (0..<2).map { _ in Self.refusal(of: directory) }

            #expect(refusals == [nil, nil])
            #expect(try [directory.path, directory.runsFolder].map { try Self.number(in: $0) } == ["3\n", "3\n"])
            let mode = try FileManager.default.attributesOfItem(atPath: directory.runsFolder)[.posixPermissions] as? Int
            #expect(mode == 0o700)
        }
    }

    @Test("a directory that was restored from a copy is refused")
    func refusesCopy() throws {
        try withDirectory { (directory) throws in
            #expect(Self.refusal(of: directory) == nil)
            let copy = try Self.number(in: directory.path)
            #expect(Self.refusal(of: directory) == nil)

            try copy.write(toFile: "\(directory.path)/runs", atomically: false, encoding: .utf8)
            let restored = Self.refusal(of: directory)
            try FileManager.default.removeItem(atPath: "\(directory.path)/runs")
            let older = Self.refusal(of: directory)

            #expect(restored == .outdated(path: directory.path, runs: "\(directory.path).runs", server: "alpha"))
            #expect(older == restored)
            #expect(restored?.message.contains("`ovm server delete alpha`") == true)
        }
    }

    @Test("a crash between the two writes is harmless, and also a lost folder beside the directory")
    func survivesCrash() throws {
        try withDirectory { (directory) throws in
            for _ in 0..<3 { #expect(Self.refusal(of: directory) == nil) }

            try "4\n".write(toFile: "\(directory.path)/runs", atomically: false, encoding: .utf8)
            let afterCrash = Self.refusal(of: directory)
            try FileManager.default.removeItem(atPath: directory.runsFolder)
            let afterLoss = Self.refusal(of: directory)

            #expect(afterCrash == nil && afterLoss == nil)
            #expect(try Self.number(in: directory.runsFolder) == "6\n")
        }
    }

    @Test("a retired directory never runs again, but a new one in its place does")
    func retires() throws {
        try withDirectory { (directory) throws in
            #expect(Self.refusal(of: directory) == nil)

            try RunCounter(of: directory).retireDirectory()
            let retired = Self.refusal(of: directory)
            try FileManager.default.removeItem(atPath: "\(directory.path)/runs")
            try RunCounter(of: directory).beginDirectory()
            let joined = Self.refusal(of: directory)

            #expect(retired != nil && joined == nil)
        }
    }

    @Test("a damaged counter is refused and not read as 0")
    func refusesDamage() throws {
        try withDirectory { (directory) throws in
            #expect(Self.refusal(of: directory) == nil)

            try "x".write(toFile: "\(directory.runsFolder)/runs", atomically: false, encoding: .utf8)

            #expect(Self.refusal(of: directory)?.message.hasPrefix("The file \(directory.runsFolder)/runs is damaged") == true)
        }
    }
}
