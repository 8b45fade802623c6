import PoolModel
import PoolStateMachine
import Testing

@Suite("A server's identity is bound to its hardware (fencing: sessions)")
struct HardwareTests {
    @Test("the first HELLO with a hardware UUID binds the server; later another UUID or none is refused")
    func bindsOnce() throws {
        var scene = try PoolScene()
        scene.open(PoolScene.one)
        #expect(scene.state.servers[PoolScene.one]?.hardware == nil)

        let bound = scene.open(PoolScene.one, hardware: 5)
        let before = scene.state
        let others = [scene.open(PoolScene.one, hardware: 6), scene.open(PoolScene.one), scene.open(PoolScene.one, boot: 2, hardware: 6)]

        #expect(bound == .done(.none))
        #expect(before.servers[PoolScene.one]?.hardware == PoolScene.hardware(5))
        #expect(before.events.events.last?.kind == "server-hardware-bound")
        for other in others { expectRefused(other, .serverHardwareChanged) }
        #expect(scene.state.servers == before.servers)
        #expect(scene.open(PoolScene.one, boot: 2, hardware: 5) == .done(.none))
        #expect(scene.state.events.events.count { $0.kind == "server-hardware-bound" } == 1)
    }

    @Test("the refusal names both UUIDs, and the steps after a new mainboard")
    func saysWhatToDo() throws {
        var scene = try PoolScene()
        scene.open(PoolScene.one, hardware: 5)

        guard case .refused(let refusal) = scene.open(PoolScene.one) else { throw SceneError(outcome: .done(.none)) }

        #expect(refusal.message == .hardwareChanged(server: "alpha", hardware: PoolScene.hardware(5)))
    }

    @Test("a founder and a joining server that report their hardware are bound from the beginning")
    func bindsAtFoundingAndJoining() throws {
        var scene = PoolScene(unfounded: ())
        let foundation = PoolFoundation(
            pool: UniqueIdentifier(high: 7, low: 7), name: "test", authority: PoolScene.digest(1),
            founder: try PoolScene.newServer(1, hardware: 5),
            account: AccountDefinition(name: "root", role: .administrator, token: PoolScene.digest(2)))
        scene.apply(.createPool(foundation), by: .server(PoolScene.one))
        // The founding entry has index 1, and so the account `root` has number 1.
        let token = try scene.createToken()
        let join = JoinRequest(token: token, secret: PoolScene.digest(9), server: try PoolScene.newServer(2, hardware: 6))

        #expect(scene.apply(.join(join), by: .joiner(token)) == .done(.server(PoolScene.two)))
        expectRefused(scene.open(PoolScene.one, hardware: 6), .serverHardwareChanged)
        expectRefused(scene.open(PoolScene.two, hardware: 5), .serverHardwareChanged)
        #expect(scene.open(PoolScene.one, hardware: 5) == .done(.none))
        #expect(scene.open(PoolScene.two, hardware: 6) == .done(.none))
    }

    @Test("two servers may have the same hardware UUID, because some firmware gives every board the same one")
    func takesEqualOnes() throws {
        var scene = try PoolScene(servers: 2)

        #expect(scene.open(PoolScene.one, hardware: 5) == .done(.none))
        #expect(scene.open(PoolScene.two, hardware: 5) == .done(.none))
    }

    @Test("the hardware is part of the digest and of snapshots")
    func isPartOfTheState() throws {
        var bound: [PoolState] = []
        for number in [5, 6] as [UInt64] {
            var scene = try PoolScene()
            scene.open(PoolScene.one, hardware: number)
            // Pushes the event that names the hardware out of the list.
            for count in 0..<PoolLimits.events { scene.open(PoolScene.one, run: UInt64(count) + 100, hardware: number) }
            bound.append(scene.state)
        }

        let restored = try PoolState(restoring: bound[0].parts)

        #expect(bound[0].digest != bound[1].digest)
        #expect(restored.digest == bound[0].digest)
        #expect(restored.servers == bound[0].servers)
    }
}
