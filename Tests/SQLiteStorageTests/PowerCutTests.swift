import AgentPorts
import Foundation
import PoolModel
import RaftCore
import SQLiteStorage
import Testing

@Suite("A power failure at any step", .serialized)
struct PowerCutTests {
    /// These limits are small, so that the workload causes checkpoints.
    private var limits: StorageLimits {
        var limits = StorageLimits()
        limits.idleCheckpointBytes = 96 * 1_024
        limits.forcedCheckpointBytes = 160 * 1_024
        return limits
    }

    /// Fixed seeds make a failure repeatable. One random seed tries something new. With the third seed, a process dies just before the
    /// last write of its first transaction.
    private static let seeds: [UInt64] = [1, 2, 736_476_763_426_414_520, UInt64.random(in: 0 ... .max)]

    @Test(
        "every acknowledged write survives a power failure, without gaps, and every snapshot has its index (hazards B5, B13)",
        arguments: seeds)
    func survivesPowerCut(seed: UInt64) throws {
        let template = try TemporaryFolder()
        try template.create().close()
        var step = 1
        var isReached = true

        while isReached {
            let folder = try template.copyAsIfKilled()
            var random = SplitMix64(seed: seed)
            let workload = Workload(count: 20, random: &random)
            let disk = FaultDisk(folder)
            disk.follow(FaultDisk.Plan(stopsAtStep: step))
            let outcomes = run(workload, on: folder, &random)
            isReached = disk.isStopped
            try disk.cutPower(&random)

            let found = try folder.reopened()
            expect(found, holds: workload, outcomes, "seed \(seed), step \(step)")
            step += 1
        }

        #expect(step > 50, "the workload must have steps to be cut at")
    }

    @Test("data that was loaded after a crash of the process survives a power failure, because loading makes it durable", arguments: seeds)
    func makesDurableWhatIsRead(seed: UInt64) throws {
        let template = try TemporaryFolder()
        try template.create().close()
        var step = 2
        var isReached = true

        while isReached {
            let folder = try template.copyAsIfKilled()
            var random = SplitMix64(seed: seed)
            let workload = Workload(count: 20, random: &random)
            let disk = FaultDisk(folder)
            disk.follow(FaultDisk.Plan(stopsAtStep: step))
            let outcomes = run(workload, on: folder, &random)
            isReached = disk.isStopped
            disk.restartProcess()

            let storage = try folder.open(limits: limits)
            let loaded = StoredContent(try storage.load())
            disk.follow(FaultDisk.Plan(stopsAtStep: disk.steps + 1))
            _ = storage.perform([RaftWrite(sequence: 1, hardState: .initial)])
            storage.close()
            try disk.cutPower(&random)

            expect(loaded, holds: workload, outcomes, "seed \(seed), step \(step), after the process died")
            let found = try folder.reopened()
            var withLastWrite = loaded
            withLastWrite.hardState = .initial
            #expect(found == loaded || found == withLastWrite, "seed \(seed), step \(step)")
            step += 3
        }
    }

    /// Opens the database, loads it, performs writes and closes it. Errors may occur at any point.
    private func run(_ workload: Workload, on folder: TemporaryFolder, _ random: inout SplitMix64) -> Outcomes? {
        guard let storage = try? folder.open(limits: limits) else { return nil }
        defer { storage.close() }
        guard (try? storage.load()) != nil else { return nil }
        return workload.run(on: storage, random: &random)
    }

    private func expect(_ found: StoredContent, holds workload: Workload, _ outcomes: Outcomes?, _ comment: String) {
        let acknowledged = outcomes?.acknowledged ?? []
        #expect(acknowledged == Array(1..<UInt64(acknowledged.count + 1)), "\(comment): acknowledged out of order")
        let isPrefix = workload.contents[acknowledged.count...].contains(found)
        #expect(isPrefix, "\(comment): not a state at or after write \(acknowledged.count)")
    }
}
