import AgentCore
import Foundation
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@testable import SimulationKit

private let recordFolder = ProcessInfo.processInfo.environment["OVM_RECORDS"]

@Test("the logs for `make freeze` are written", .enabled(if: recordFolder != nil), arguments: [UInt64(1), 2, 3, 4])
func writeReleaseLogs(seed: UInt64) throws {
    let folder = try #require(recordFolder)
    var settings = SimulationSettings(seed: seed, servers: 3, seconds: 40)
    settings.protection = seed % 2 == 0 ? .mixed : .off
    settings.workload.movesDisks = true
    settings.workload.variesStorage = seed > 2
    settings.workload.variesProcessors = seed == 3
    let shares: [WritableKeyPath<SimulationWorkload, Int>] = [
        \.snapshotMillionths, \.restoreMillionths, \.backupMillionths, \.exportMillionths, \.networkMillionths, \.passthroughMillionths,
    ]
    for share in shares { settings.workload[keyPath: share] = 60_000 }
    let simulation = PoolSimulation(settings)
    _ = simulation.run()

    func line(_ kind: String, _ bytes: [UInt8]) -> String { "\(kind) \(Data(bytes).base64EncodedString())\n" }
    var state = PoolState()
    var log = ""
    var samples = ""
    for entry in simulation.checks.committed {
        if case .command(let command) = entry.content { _ = state.apply(command, at: entry.index) } else { state.skip(to: entry.index) }
        log += line("Entry", WireEntryCoding().encode(entry))
        guard entry.index.number % 5 == 0 else { continue }
        let digest = ComparedState(state).digest { parts in
            let bytes = WirePoolCoding().bytes(of: parts)
            samples += line("PoolStateSnapshot", bytes)
            return bytes
        }
        if entry.index.number % 50 == 0 { log += line("Digest", Array(String(digest).utf8)) }
    }
    log += line("PoolStateSnapshot", WireStateSnapshotCoding().encode(state))
    try Data(log.utf8).write(to: URL(filePath: "\(folder)/\(seed).log"))
    try Data(samples.utf8).write(to: URL(filePath: "\(folder)/\(seed).samples"))
}
