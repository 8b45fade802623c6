import AgentCore
import PoolModel
import PoolStateMachine
import Testing

@testable import SimulationKit

@Suite("Shared block storage under faults") struct SharedStorageTests {
    private func add(_ kind: StorageProtocol, to pool: PoolSimulation) throws -> RepositoryDefinition {
        let shared = MovingClients.repository(of: nil)
        let place = RepositoryPlace(kind: kind.repositoryKind, location: kind == .san ? "36a" : "f/36a", identity: shared.place.identity)
        var definition = RepositoryDefinition(name: shared.name, place: place)
        definition.source = StorageSource(kind: kind, hosts: ["array"], path: "36a", user: "ovm", secret: "AQ==")
        pool.submit(.addRepository(definition), to: try pool.theMaster())
        pool.expect { $0.state.storageJobs.isEmpty && $0.state.activeServers.allSatisfy { $0.sees(place.identity) } }
        return definition
    }

    @Test("a machine starts elsewhere when the slots are on block storage", arguments: [StorageProtocol.san, .ceph])
    func slots(kind: StorageProtocol) throws {
        let scene = try ProtectedScene(.fast)
        let definition = try add(kind, to: scene.pool)
        let change = AvailabilityChange(slots: .repository(.named(definition.name)))
        scene.pool.submit(.changeSettings(PoolSettingsChange(availability: change)), to: try scene.pool.theMaster())
        scene.pool.expect { $0.state.leaseTerms?.slots == .repository(definition.place) }
        scene.pool.advance(milliseconds: 5_000)
        let server = try scene.server(isMaster: false)
        let machine = try scene.machine(on: server)
        scene.mark()

        scene.leases.powerOff(server.id)

        scene.pool.expect(within: 20_000) { _ in scene.events.contains { $0.kind == .started(machine) } }
    }

    @Test("random pools keep their guarantees on each kind of storage", arguments: [UInt64(0), 1, 2, 5, 7])
    func randomPools(seed: UInt64) {
        var settings = SimulationSettings(seed: seed, servers: 3, seconds: 8)
        settings.protection = .mixed
        settings.workload.variesStorage = true
        settings.workload.movesDisks = seed == 5
        settings.workload.storageMillionths = 400_000
        let pool = PoolSimulation(settings)

        #expect(pool.run().violations == [])
        #expect(pool.state.storageConnections.first?.source.kind == settings.storageProtocol)
    }

    @Test(
        "the lock passes on, whichever step its server has reached",
        arguments: [LockContest.Phase.asking, .waiting, .writing, .releasing], [false, true])
    func interruptedLock(phase: LockContest.Phase, isCutOff: Bool) throws {
        let scene = try ProtectedScene(.fast)
        let pool = scene.pool
        _ = try add(.san, to: pool)
        let victim = try scene.server(isMaster: false)
        pool.locks.play()
        pool.expect(within: 90_000) { $0.locks.contenders[victim.id]?.phase == phase }
        if phase == .writing { pool.locks.programs[victim.id] = pool.now + 15_000_000_000 }
        let writes = pool.locks.writes

        if isCutOff {
            scene.leases.cut(.all, of: [victim.id], milliseconds: nil)
        } else {
            pool.crash(victim)
            pool.restart(victim.id)
        }

        pool.expect(within: 60_000) { $0.locks.writes > writes && $0.locks.programs.keys.contains { $0 != victim.id } }
    }

    @Test("the check finds a writer without the lock")
    func findsSecondWriter() throws {
        let pool = try ProtectedScene(.fast).pool
        _ = try add(.san, to: pool)
        pool.locks.programs[ServerID(2)] = Int64.max

        pool.locks.play()

        #expect(pool.currentReport.violations.count == 1)
    }

    @Test("an owner without machines loses its lock only after its agent was ended", arguments: [false, true], [false, true])
    func lock(isMaster: Bool, losesPower: Bool) throws {
        let scene = try ProtectedScene(.fast)
        let pool = scene.pool
        let reference = RepositoryReference.named(try add(.san, to: pool).name)
        let owner = try scene.server(isMaster: isMaster)
        pool.submit(.stopMachine(try scene.machine(on: owner), force: true), to: owner)
        pool.expect { $0.state.machines(on: owner.id).isEmpty }
        let session = try #require(pool.state.servers[owner.id]).session
        pool.submit(.repository(reference, .lock(owner.id, session)), to: owner, as: .server(owner.id))
        pool.expect { $0.state.repository(reference)?.lock.map($0.state.isUsable) == true }
        let run = owner.run

        if losesPower { scene.leases.powerOff(owner.id) } else { scene.leases.cut(.all, of: [owner.id], milliseconds: nil) }

        pool.expect(within: 20_000) { $0.state.repository(reference)?.lock == nil }
        #expect(!owner.isRunning || owner.run != run)
    }
}
