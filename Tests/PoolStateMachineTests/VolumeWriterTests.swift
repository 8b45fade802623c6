import PoolModel
import PoolStateMachine
import Testing

@Suite("The servers whose writes a volume must not take any more")
struct VolumeWriterTests {
    @Test("a silent server may still write, and a dead one may not")
    func namesLostServer() throws {
        var pool = try StorageScene(servers: 3)
        let volume = try pool.makeVolume("data")
        pool.scene.reach(PoolScene.two, false)
        #expect(pool.scene.state.writers(of: volume).lost == [])

        let session = try #require(pool.scene.state.servers[PoolScene.two]?.session)
        pool.scene.apply(.declareDead(server: PoolScene.two, session: session))

        let writers = pool.scene.state.writers(of: volume)
        #expect(writers.lost == [PoolScene.two] && !writers.isInUse && writers.asOf == pool.scene.state.appliedIndex)
    }

    @Test("a fenced server is lost for the disk of a protected machine, and not for that of a machine that stays there")
    func sparesBoundMachine() throws {
        var scene = try PoolScene.protected()
        func run(_ name: String) throws -> (machine: VirtualMachineID, disk: Volume) {
            let outcome = scene.apply(.createMachine(try StorageScene.machine(name, new: [try StorageScene.volume(name)])))
            guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }
            for job in scene.state.storageJobs.values { scene.report(job.id, .done(StorageFindings(size: Mebibytes(1_000)))) }
            scene.apply(.changeMachine(id, MachineChange(preferredServers: [.numbered(PoolScene.two)])))
            try scene.start(id)
            scene.observe(id, .running)
            return (id, try #require(scene.state.volume(try StorageScene.reference(name))))
        }
        let free = try run("free").disk
        let (id, bound) = try run("bound")
        scene.protect(id, .off)

        scene.fence(PoolScene.two)

        #expect(scene.state.writers(of: free).lost == [PoolScene.two])
        #expect(scene.state.writers(of: bound).lost == [] && scene.state.writers(of: bound).isInUse)
    }
}
