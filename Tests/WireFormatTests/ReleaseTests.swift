import AgentCore
import Foundation
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@testable import WireFormat

/// Tests/System/Releases/README.md describes the files. Each line has a kind, and bytes in Base64.
@Suite("The records of each release")
struct ReleaseTests {
    private typealias Record = (place: String, kind: String, bytes: [UInt8])

    private static let folder =
        ProcessInfo.processInfo.environment["OVM_RELEASES"]
        ?? URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent().appending(path: "Releases").path

    private static func records(in file: String) throws -> [Record] {
        var records: [Record] = []
        for release in try FileManager.default.contentsOfDirectory(atPath: folder).sorted() {
            let process = Process()
            let pipe = Pipe()
            process.executableURL = URL(filePath: "/usr/bin/env")
            process.arguments = ["xzcat", "\(folder)/\(release)/\(file)"]
            process.standardOutput = pipe
            try process.run()
            let text = String(decoding: try pipe.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
            process.waitUntilExit()
            try #require(process.terminationStatus == 0)
            for (number, line) in text.components(separatedBy: "\n").dropLast().enumerated() {
                let words = line.components(separatedBy: " ")
                let data = try #require(Data(base64Encoded: words[1]))
                records.append((place: "\(release)/\(file):\(number + 1)", kind: words[0], bytes: [UInt8](data)))
            }
        }
        try #require(!records.isEmpty)
        return records
    }

    private static func rewritten(_ record: Record) throws -> [UInt8]? {
        switch record.kind {
        case "Entry": return WireEntryCoding().encode(try WireEntry(checking: record.bytes).model())
        case "PoolStateSnapshot": return WirePoolCoding().bytes(of: try WirePoolStateSnapshot(checking: record.bytes).model())
        case "PeerFrame": return try PeerFrameCoding.encode(try PeerFrameCoding.decode(record.bytes))
        default: return nil
        }
    }

    @Test("each sample is read, and its values give the same bytes again")
    func keepsSamples() throws {
        for record in try Self.records(in: "samples.xz") {
            do {
                let bytes = try Self.rewritten(record)
                if bytes != record.bytes { Issue.record("\(record.place) has become \(Data(bytes ?? []).base64EncodedString())") }
            } catch {
                Issue.record("\(record.place) cannot be read: \(error)")
            }
        }
    }

    @Test(
        "each log gives the states that it gave in the release, so that both programs can be in one pool (hazard B20)",
        arguments: ["logs.xz", "long-logs.xz"])
    func replaysLogs(file: String) throws {
        var state = PoolState()
        for record in try Self.records(in: file) {
            switch record.kind {
            case "Entry":
                let entry = try WireEntryCoding().decode(record.bytes)
                if case .command(let command) = entry.content {
                    let isAllowed = command.command.minimumFormat <= state.formatVersion
                    #expect(isAllowed, "\(record.place)")
                    _ = state.apply(command, at: entry.index)
                } else {
                    state.pass(entry)
                }
            case "Digest":
                let digest = String(state.digest)
                try #require(digest == String(decoding: record.bytes, as: UTF8.self), "\(record.place)")
            default:
                let isSame = try WireStateSnapshotCoding().decode(record.bytes).parts == state.parts
                #expect(isSame, "\(record.place)")
                state = PoolState()
            }
        }
    }
}
