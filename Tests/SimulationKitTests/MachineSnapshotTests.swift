import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@testable import SimulationKit

@Suite("Snapshots of machines while servers die") struct MachineSnapshotTests {
    enum Death: CaseIterable { case agentIsKilled, serverBoots }
    enum Copy: CaseIterable { case snapshot, export, template }

    /// A pool in which the machine `web` runs with two disks.
    private static func scene() throws -> PoolSimulation {
        let scene = PoolSimulation.scene(servers: 3)
        let place = RepositoryPlace(kind: .folder, location: PoolSimulation.repositoryLocation, identity: UniqueIdentifier(high: 6, low: 6))
        scene.submit(
            .addRepository(RepositoryDefinition(name: try #require(RepositoryName("main")), place: place)), to: try scene.theMaster())
        scene.expect { $0.state.activeServers.allSatisfy { $0.sees(place.identity) } }
        var random = SplitMix64(seed: 1)
        let definition = RandomSnapshots.machine("web", in: try #require(scene.state.repositories.values.first), scene.state, &random)
        scene.checks.disks[definition.uuid] = definition.requirements.disks
        scene.submit(.createMachine(definition), to: try scene.theMaster())
        scene.expect(within: 20_000) { $0.state.machinesInOrder.first?.status == .running }
        return scene
    }

    private static func request(_ request: SnapshotRequest, in scene: PoolSimulation) throws {
        scene.submit(.machine(.numbered(try scene.machine("web").id), .snapshot(request)), to: try scene.theMaster())
    }

    /// Requests a snapshot, and returns its server when that has taken so many steps.
    private static func begin(in scene: PoolSimulation, withMemory: Bool = false, steps: Int) throws -> SimulatedServer {
        var definition = SnapshotDefinition(name: RandomSnapshots.name("first"))
        (definition.hasMemory, definition.freezes) = (withMemory, !withMemory)
        try request(.create(definition), in: scene)
        return try worker(in: scene, steps: steps)
    }

    private static func worker(in scene: PoolSimulation, steps: Int) throws -> SimulatedServer {
        for _ in 0..<60_000 {
            if let worker = scene.serversInOrder.first(where: { $0.storageWork.values.contains { $0.steps >= steps } }) { return worker }
            scene.advance(milliseconds: 1)
        }
        return try #require(nil as SimulatedServer?, "no server has worked on the snapshot")
    }

    private static func settle(_ scene: PoolSimulation) {
        scene.expect(within: 60_000) { scene in
            scene.snapshots.unsettled == nil && scene.state.storageJobs.isEmpty && scene.state.machinesInOrder.first?.status == .running
        }
        #expect(scene.checks.unsettledStorage(scene.storage) == nil && scene.state.inconsistency == nil)
    }

    @Test("the guest runs again, and the snapshot is whole or gone, after a death at each step", arguments: 1...5, Death.allCases)
    func survives(steps: Int, death: Death) throws {
        let scene = try Self.scene()
        let worker = try Self.begin(in: scene, steps: steps)

        if death == .agentIsKilled { scene.crash(worker) } else { scene.cutPower(worker) }
        scene.restart(worker.id)

        Self.settle(scene)
        #expect(scene.state.snapshots.of(try scene.machine("web").id).count == (death == .agentIsKilled ? 1 : 0))
    }

    @Test("the guest runs again after a power cut at each entry of a snapshot with memory", arguments: 1...9)
    func survivesWithMemory(entries: UInt64) throws {
        let scene = try Self.scene()
        let home = try scene.serverPlaced("web")
        var definition = SnapshotDefinition(name: RandomSnapshots.name("first"))
        definition.hasMemory = true
        let last = scene.state.appliedIndex.number + entries
        try Self.request(.create(definition), in: scene)
        scene.expect(within: 30_000) { $0.state.appliedIndex.number >= last }

        scene.cutPower(home)
        scene.advance(milliseconds: 4_000)
        scene.restart(home.id)

        Self.settle(scene)
    }

    @Test("a master with a wrong clock deletes an expired snapshot without useless entries", arguments: [-20, 20, 3_600] as [Int64])
    func expiresOnce(offset: Int64) throws {
        let scene = try Self.scene()
        var definition = SnapshotDefinition(name: RandomSnapshots.name("first"))
        definition.lifetimeSeconds = 60
        try Self.request(.create(definition), in: scene)
        scene.advance(milliseconds: 5_000)
        let id = try scene.machine("web").id
        try #require(scene.state.snapshots.of(id).count == 1)

        try scene.theMaster().clock.wallOffset += offset * 1_000_000_000
        scene.expect(within: 90_000) { $0.state.snapshots.of(id).isEmpty }

        let steps = scene.checks.committed.count { entry in
            if case .command(let proposed) = entry.content, case .machine(_, .snapshot(.advance)) = proposed.command { true } else { false }
        }
        #expect(steps == 1)
    }

    private static func command(for copy: Copy, in scene: PoolSimulation) throws -> PoolCommand {
        let machine = try scene.machine("web")
        let disks = scene.state.volumes(of: machine)
        switch copy {
        case .snapshot:
            return .machine(.numbered(machine.id), .snapshot(.create(SnapshotDefinition(name: RandomSnapshots.name("first")))))
        case .export:
            let exported = disks.enumerated().map { ExportedDisk(device: "xvd\($0)", volume: $1.id) }
            return .machine(.numbered(machine.id), .export(ExportRequest(.ova, disks: exported, to: .numbered(disks[0].repository))))
        case .template:
            let volumes = try disks.map { disk in
                VolumeDefinition(
                    name: try #require(VolumeName("copy\(disk.id)")), kind: .templateDisk, repository: .numbered(disk.repository),
                    origin: .copy(of: .numbered(disk.id), size: nil))
            }
            var random = SplitMix64(seed: 1)
            let plain = RandomCommands.definition("template", memory: Mebibytes(1_024), &random)
            return .createTemplate(
                TemplateDefinition(
                    name: plain.name, configuration: "", requirements: plain.requirements, volumes: volumes, hostSettings: []))
        }
    }

    @Test("a task fails if somebody removes its second clone before the pool has recorded it", arguments: Copy.allCases)
    func missesClone(copy: Copy) throws {
        let scene = try Self.scene()
        scene.submit(try Self.command(for: copy, in: scene), to: try scene.theMaster())
        let (attempt, work) = try #require(try Self.worker(in: scene, steps: 5).storageWork.first)
        guard case .snapshot(let clones, _) = work.operation else {
            Issue.record("\(work.operation) is no snapshot")
            return
        }
        #expect(scene.storage.files[clones[1].place.path] != nil)

        _ = scene.storage.delete(clones[1].place, trustsName: true)

        Self.settle(scene)
        #expect(scene.state.tasks[attempt.job]?.state == .failed)
        #expect(scene.state.snapshots.of(try scene.machine("web").id).isEmpty)
        #expect(scene.currentReport.violations == [])
    }

    @Test("a machine that was suspended for a snapshot resumes after a kill, and twice more from the snapshot's memory")
    func restoresMemory() throws {
        let scene = try Self.scene()
        let worker = try Self.begin(in: scene, withMemory: true, steps: 2)
        scene.crash(worker)
        scene.restart(worker.id)
        Self.settle(scene)
        let snapshot = try #require(scene.state.snapshots.of(try scene.machine("web").id).first)

        for _ in 0..<2 {
            scene.submit(.stopMachine(snapshot.machine, force: true), to: try scene.theMaster())
            scene.expect { $0.state.machines[snapshot.machine]?.status == .poweredOff }
            try Self.request(
                .rollBack(RandomSnapshots.rollback(of: try scene.machine("web"), to: snapshot, withMemory: true, scene.state)), in: scene)
            scene.expect(within: 20_000) { $0.state.machines[snapshot.machine]?.status == .suspended }
            scene.submit(.resumeMachine(snapshot.machine), to: try scene.theMaster())
            Self.settle(scene)
        }

        #expect(scene.currentReport.counts.resumes == 3 && scene.currentReport.counts.rollbacks == 2)
        #expect(scene.generations.firstDomains.count == 3)
        var stale = try #require(scene.generations.firstDomains.values.min { $0.ownership.epoch < $1.ownership.epoch })
        stale.requirements = try scene.machine("web").requirements
        let violation = scene.generations.began(stale)
        #expect(violation != nil)
    }

    @Test("the checks find a guest that stays held, and disks of different moments")
    func findsBugs() throws {
        let (held, torn) = (try Self.scene(), try Self.scene())
        (held.snapshots.bug, torn.snapshots.bug) = (.leavesGuestsHeld, .clonesOneByOne)

        let worker = try Self.begin(in: held, steps: 2)
        held.crash(worker)
        held.restart(worker.id)
        held.advance(milliseconds: 5_000)
        _ = try Self.begin(in: torn, steps: 2)
        torn.advance(milliseconds: 5_000)

        #expect(held.snapshots.unsettled != nil && held.state.storageJobs.isEmpty)
        #expect(torn.currentReport.violations.count == 1)
    }

    @Test("clients take snapshots and roll back under faults")
    func works() {
        var settings = SimulationSettings(seed: 1, servers: 3, seconds: 20)
        settings.workload.snapshotMillionths = 300_000

        let reports = (UInt64(1)...4).map { seed in
            settings.seed = seed
            settings.protection = seed % 2 == 0 ? .on : .off
            return PoolSimulation(settings).run()
        }

        for report in reports { #expect(report.violations.isEmpty, "seed \(report.seed)") }
        #expect(reports.contains { $0.counts.machineSnapshots > 0 } && reports.contains { $0.counts.rollbacks > 0 })
    }
}
