import PoolModel
import Testing

@testable import SimulationKit

@Suite("PCI devices while servers fail") struct PassthroughTests {
    @Test("no two guests get one device, although its addresses change and too many machines ask for it")
    func survivesFaults() {
        var starts = 0
        for seed in UInt64(1)...3 where runsAllSeeds || seed != 2 {
            var settings = SimulationSettings(seed: seed, servers: 3, seconds: 30)
            settings.workload.passthroughMillionths = 800_000
            if seed == 3 { settings.protection = .mixed }
            let simulation = PoolSimulation(settings)

            let report = simulation.run()

            #expect(report.violations.isEmpty, "seed \(seed): \(report.violations)")
            starts += simulation.passthrough.given.count
        }
        #expect(starts > 5)
    }

    @Test("the check sees a device that a running domain has")
    func seesSecondHolder() throws {
        let card = RandomPassthrough.cards[0]
        let uuid = UniqueIdentifier(high: 1, low: 1)
        var wanted = DomainSpecification(
            ownership: DomainOwnership(pool: uuid, machine: VirtualMachineID(1), epoch: PlacementEpoch(1)),
            name: try #require(VirtualMachineName("a")), uuid: uuid, configuration: "",
            requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(64), virtualCPUs: 1))
        wanted.requirements.devices = ["card"]
        wanted.devices = [AssignedDevice(name: "card", address: card.address, product: card.product, allowsRoot: false)]
        let running = DomainReport(domain: 1, name: "a", uuid: uuid, state: .running, memory: Mebibytes(64), ownership: wanted.ownership)
        var check = RandomPassthrough(seed: 1)

        let first = check.fault(of: .createPaused(wanted), beside: [])
        let second = check.fault(of: .createPaused(wanted), beside: [running])

        #expect(first == nil && second != nil)
    }
}
