import PoolModel
import PoolStateMachine
import Testing

@Suite("Jobs that clone several disks of a running machine")
struct CloneJobTests {
    private static let far = UniqueIdentifier(high: 400, low: 2)

    /// The machine `web` runs with the disk `one` in the repository `main`, and `two` in `far`. The machine `twin` gets their clones.
    private struct Scene {
        var pool: StorageScene
        let web: VirtualMachineID
        let twin: VirtualMachineID
        let task: TaskID

        init() throws {
            var pool = try StorageScene()
            let added = try pool.scene.task(pool.scene.apply(.addRepository(try StorageScene.repository("far", at: "/far", identity: 2))))
            pool.scene.report(added, .done(StorageFindings(identity: far)))
            let sightings = [StorageScene.identity, far].map {
                RepositorySighting(identity: $0, capacity: Mebibytes(100_000), free: Mebibytes(100_000), canClone: true)
            }
            let facts = PoolScene.facts().seeing(sightings)
            let session = try #require(pool.scene.state.servers[PoolScene.one]?.session)
            pool.scene.apply(.serverFacts(server: PoolScene.one, session: session, facts), by: .server(PoolScene.one))

            web = try Self.create("web", [try StorageScene.volume("one"), try StorageScene.volume("two", in: "far")], in: &pool)
            while let task = pool.scene.state.storageJobs.keys.min(), pool.scene.report(task, .done(StorageFindings())) == .done(.none) {}
            try pool.scene.start(web)
            pool.scene.observe(web, .running)

            let clones = try [("one", "main"), ("two", "far")].map { name, repository in
                try StorageScene.volume("\(name)-clone", .copy(of: try StorageScene.reference(name), size: nil), in: repository)
            }
            twin = try Self.create("twin", clones, in: &pool)
            task = try #require(pool.scene.state.storageJobs.keys.first)
            self.pool = pool
        }

        private static func create(_ name: String, _ volumes: [VolumeDefinition], in pool: inout StorageScene) throws -> VirtualMachineID {
            let disks = zip(["/repo", "/far"], volumes).map { MachineDisk("\($0)/\($1.kind.file(named: $1.name, in: .folder))") }
            let plain = try PoolScene.definition(name, disks: disks)
            let definition = MachineDefinition(
                name: plain.name, uuid: plain.uuid, configuration: plain.configuration, requirements: plain.requirements,
                preferredServers: [], hostSettings: [], volumes: volumes, startsWhenReady: false)
            let outcome = pool.scene.apply(.createMachine(definition))
            guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }
            return id
        }
    }

    @Test("the job waits for a server that sees the repositories of all clones, also after the machine has stopped")
    func needsAllRepositories() throws {
        var scene = try Scene()
        scene.pool.scene.observe(scene.web, .stopped(.poweredOffItself, cause: .foreign("It ended.")))
        scene.pool.see(by: PoolScene.one)

        scene.pool.scene.report(scene.task, .cancelled)

        #expect(try scene.pool.task(scene.task).state == .waiting)
    }

    @Test("the pool does not forget a clone that has its file, also if it has no machine and the task is cancelled")
    func keepsLaterClone() throws {
        var scene = try Scene()
        #expect(scene.pool.scene.apply(.deleteMachine(scene.twin, withDisks: false)) == .done(.none))
        scene.pool.scene.apply(.cancelTask(scene.task))

        scene.pool.scene.report(scene.task, .done(StorageFindings()))

        #expect(try scene.pool.volume("two-clone").state == .failed(cause: .earlierStepFailed(task: scene.task)))
    }
}
