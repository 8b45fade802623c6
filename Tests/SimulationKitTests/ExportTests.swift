import PoolModel
import PoolStateMachine
import Testing

@testable import SimulationKit

@Suite("Exports while servers fail") struct ExportTests {
    @Test("random exports read only complete copies, and leave nothing behind")
    func survivesFaults() {
        var finished = 0
        // Few runs end with a finished export. So more than three seeds run, if that is needed to reach one.
        for seed in UInt64(1)...12 where seed <= 3 || finished == 0 {
            var settings = SimulationSettings(seed: seed, servers: 3, seconds: 30)
            (settings.workload.exportMillionths, settings.workload.storageMillionths) = (300_000, 300_000)
            let simulation = PoolSimulation(settings)

            let report = simulation.run()

            #expect(report.violations.isEmpty, "seed \(seed): \(report.violations)")
            finished += simulation.checks.reference.tasks.values.count { $0.kind == .export && $0.state == .done }
        }
        #expect(finished > 0)
    }
}
