import Testing

@testable import SimulationKit

@Suite("Servers that charge Xen's own memory")
struct OverheadTests {
    @Test("a pool with faults keeps its promises", arguments: [UInt64(1), 2])
    func keepsPromises(seed: UInt64) {
        var settings = SimulationSettings(seed: seed, servers: 3, seconds: 15)
        settings.workload.chargesOverhead = true

        let report = PoolSimulation(settings).run()

        #expect(report.violations == [] && report.counts.starts > 0)
    }
}
