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
}
