import Testing

@testable import SimulationKit

@Suite("Servers with different CPUs")
struct MixedProcessorTests {
    @Test("guests migrate and resume, and none loses a feature")
    func keepsFeatures() {
        var arrivals = 0
        for seed in UInt64(1)...12 where seed <= 2 || arrivals == 0 {
            var settings = SimulationSettings(seed: seed, servers: 3, seconds: 15)
            settings.workload.variesProcessors = true
            let simulation = PoolSimulation(settings)

            #expect(simulation.run().violations == [], "seed \(seed)")
            arrivals += simulation.processors.maskedArrivals
        }
        #expect(arrivals > 0)
    }
}
