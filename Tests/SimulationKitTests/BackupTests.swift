import PoolModel
import PoolStateMachine
import Testing

@testable import SimulationKit

@Suite("Backups while servers die") struct BackupTests {
    enum Death: CaseIterable { case agentIsKilled, serverBoots, serverIsDeclaredDead, masterIsKilled, agentStops }

    @Test("a run of a plan is completed, whatever happens between two steps", arguments: 0...2, Death.allCases)
    func survives(steps: Int, death: Death) throws {
        let scene = PoolSimulation.scene(servers: 3)
        scene.submit(.createMachine(scene.definition("web")), to: try scene.theMaster())
        for command in [SimulatedBackups.target, SimulatedBackups.plan(keeping: BackupRetention(last: 1), isNew: true)] {
            scene.submit(.backup(command), to: try scene.theMaster())
        }
        scene.submit(.backup(.runPlan(SimulatedBackups.name, minute: 1)), to: try scene.theMaster())
        scene.expect { $0.state.backups.allResults.count == 2 }
        scene.backups.proposeDue()
        var found: SimulatedServer?
        for _ in 0..<5_000 where found == nil {
            scene.advance(milliseconds: 1)
            found = scene.serversInOrder.first { $0.storageWork.values.contains { $0.steps >= steps } }
        }
        let worker = try #require(found)

        switch death {
        case .agentIsKilled:
            scene.crash(worker)
            scene.restart(worker.id)
        case .serverBoots:
            scene.cutPower(worker)
            scene.advance(milliseconds: 5_000)
            scene.restart(worker.id)
        case .serverIsDeclaredDead:
            scene.cutPower(worker)
            scene.advance(milliseconds: 5_000)
            scene.declareDead(worker.id)
        case .masterIsKilled:
            let master = try scene.theMaster()
            scene.crash(master)
            scene.advance(milliseconds: 2_000)
            scene.restart(master.id)
        case .agentStops: scene.stop(worker)
        }

        for _ in 0..<20 where scene.state.backups.allResults.contains(where: { !$0.due.isEmpty }) {
            scene.advance(milliseconds: 1_000)
            scene.backups.proposeDue()
        }
        scene.expect(within: 20_000) { $0.state.backups.jobs.isEmpty }
        #expect(scene.state.backups.allResults.allSatisfy { $0.good != nil && $0.due.isEmpty })
        #expect(scene.backups.unsettled == nil && scene.currentReport.violations.isEmpty)
    }

    @Test("random backups keep their promises among all faults", arguments: chosenSeeds(1...6))
    func keepsPromises(seed: UInt64) {
        var settings = SimulationSettings(seed: seed, servers: 3, seconds: 12)
        settings.workload.backupMillionths = 400_000
        settings.protection = .mixed
        let simulation = PoolSimulation(settings)

        let report = simulation.run()

        #expect(report.violations.isEmpty, "seed \(seed): \(report.violations)")
    }
}
