import PoolModel
import PoolStateMachine
import Testing

@testable import SimulationKit

@Suite("Restores while servers fail") struct RestoreTests {
    @Test("random restores, attachments and tests harm no machine and leave nothing behind", arguments: chosenSeeds(1...3))
    func survivesFaults(seed: UInt64) {
        var settings = SimulationSettings(seed: seed, servers: 3, seconds: 30)
        settings.workload.restoreMillionths = 300_000
        let simulation = PoolSimulation(settings)

        let report = simulation.run()

        #expect(report.violations.isEmpty, "\(report.violations)")
        let kinds: [PoolTaskKind] = [.restoreBackup, .attachBackup, .testBackup]
        #expect(simulation.checks.reference.tasks.values.contains { kinds.contains($0.kind) })
    }
}
