import AgentCore
import Foundation
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@testable import SimulationKit

private let recordFolder = ProcessInfo.processInfo.environment["OVM_RECORDS"]

private func line(_ kind: String, _ bytes: [UInt8]) -> String { "\(kind) \(Data(bytes).base64EncodedString())\n" }

/// A pool with each kind of work.
private func settings(seed: UInt64, servers: Int, seconds: Int) -> SimulationSettings {
    var settings = SimulationSettings(seed: seed, servers: servers, seconds: seconds)
    settings.protection = seed % 2 == 0 ? .mixed : .off
    settings.workload.movesDisks = true
    settings.workload.variesStorage = seed > 2
    settings.workload.variesProcessors = seed % 4 == 3
    let shares: [WritableKeyPath<SimulationWorkload, Int>] = [
        \.snapshotMillionths, \.restoreMillionths, \.backupMillionths, \.exportMillionths, \.networkMillionths, \.passthroughMillionths,
    ]
    for share in shares { settings.workload[keyPath: share] = 60_000 }
    return settings
}

/// A log as `ReleaseTests` replays it: entries, a digest after each 50, and the last state.
private struct RecordedLog {
    private(set) var state = PoolState()
    private var lines = ""

    var text: String { lines + line("PoolStateSnapshot", WireStateSnapshotCoding().encode(state)) }

    mutating func append(_ entry: RaftEntry) {
        if case .command(let command) = entry.content { _ = state.apply(command, at: entry.index) } else { state.pass(entry) }
        lines += line("Entry", WireEntryCoding().encode(entry))
        if entry.index.number % 50 == 0 { lines += line("Digest", Array(String(WirePoolCoding().digest(of: ComparedState(state))).utf8)) }
    }
}

@Test("the logs for `make freeze` are written", .enabled(if: recordFolder != nil), arguments: [UInt64(1), 2, 3, 4])
func writeReleaseLogs(seed: UInt64) throws {
    let folder = try #require(recordFolder)
    let simulation = PoolSimulation(settings(seed: seed, servers: 3, seconds: 40))
    _ = simulation.run()

    var log = RecordedLog()
    var samples = ""
    for entry in simulation.checks.committed {
        log.append(entry)
        guard entry.index.number % 5 == 0 else { continue }
        _ = ComparedState(log.state).digest { parts in
            let bytes = WirePoolCoding().bytes(of: parts)
            samples += line("PoolStateSnapshot", bytes)
            return bytes
        }
    }
    try Data(log.text.utf8).write(to: URL(filePath: "\(folder)/\(seed).log"))
    try Data(samples.utf8).write(to: URL(filePath: "\(folder)/\(seed).samples"))
}

@Test("the long logs for `make freeze` are written", .enabled(if: recordFolder != nil), arguments: UInt64(5)...12)
func writeReleaseLogsWithTenants(seed: UInt64) throws {
    let folder = try #require(recordFolder)
    let settings = settings(seed: seed, servers: 3 + Int(seed % 3), seconds: 100)
    let simulation = PoolSimulation(settings)
    _ = simulation.run()

    var log = RecordedLog()
    for entry in simulation.checks.committed { log.append(entry) }
    let term = try #require(simulation.checks.committed.last).term
    var tenants = TenantCommands(settings)
    for _ in 0..<2_000 {
        let entry = tenants.next(in: log.state)
        let size = WirePoolCoding().bytes(of: entry).count
        log.append(RaftEntry(index: log.state.appliedIndex.next, term: term, content: .command(entry), size: size))
    }
    try Data(log.text.utf8).write(to: URL(filePath: "\(folder)/\(seed).long"))
}
