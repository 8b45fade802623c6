import PoolModel
import PoolStateMachine
import Testing

@testable import SimulationKit

@Suite("Addresses while servers fail") struct NetworkTests {
    @Test("no address is given twice, although the range is too small and its addresses are reused")
    func survivesFaults() throws {
        var (released, last) = (0, PoolState())
        for seed in UInt64(1)...3 where runsAllSeeds || seed <= 2 || released <= 5 {
            var settings = SimulationSettings(seed: seed, servers: 3, seconds: 30)
            settings.workload.networkMillionths = 800_000
            let simulation = PoolSimulation(settings)

            let report = simulation.run()

            #expect(report.violations.isEmpty, "seed \(seed): \(report.violations)")
            last = simulation.checks.reference
            released += last.parts.releasedAddresses.count
        }
        #expect(released > 5)

        // The check itself must see a second holder.
        var parts = last.parts
        let holder = try #require(parts.machines.firstIndex { $0.requirements.interfaces.first?.settings.addresses.isEmpty == false })
        var twin = parts.machines[holder].requirements.interfaces[0]
        twin.address = 2
        parts.machines[holder == 0 ? 1 : 0].requirements.interfaces.append(twin)
        #expect(RandomNetworks.addressGivenTwice(in: try PoolState(restoring: parts)) != nil)
    }
}
