import AgentCore
import PoolModel
import PoolStateMachine
import Testing

@Suite("The automatic slots move by themselves")
struct SlotMoveTests {
    private func hasSlots(in place: RepositoryPlace, _ scene: LeaseScene) throws -> Bool {
        try scene.state().leaseTerms?.slots == .repository(place)
    }

    @Test("they leave a repository without disks at once, and one with a machine that is off after a while", arguments: [false, true])
    func leaveShareWithoutDisks(hasDisk: Bool) throws {
        let scene = try LeaseScene()
        let second = try scene.addRepository(at: "/disks")
        let first = try scene.start(on: scene.servers[0], access: hasDisk ? .write : .read)
        try scene.submit(.stopMachine(first, force: true))

        try scene.start(on: scene.servers[0], in: second)
        scene.elapse(.seconds(10))

        #expect(try hasSlots(in: second, scene) == !hasDisk)
        try scene.elapse(atMost: .seconds(35)) { try hasSlots(in: second, $0) }
    }

    @Test("they leave storage that all servers have lost, if that protects a machine", arguments: [false, true])
    func leaveLostStorage(helps: Bool) throws {
        let scene = try LeaseScene(format: 2)
        let second = try scene.addRepository(at: "/disks")
        let server = scene.followers()[0]
        try scene.start(on: scene.master())
        if helps { try scene.start(on: server, .on, in: second) }

        scene.show([second])
        scene.elapse(.seconds(29))
        #expect(try hasSlots(in: LeaseScene.repository, scene))
        scene.elapse(.seconds(20))

        #expect(try hasSlots(in: second, scene) == helps)
        #expect(try scene.state().protectedMachines(on: server.id).count == (helps ? 1 : 0))
    }

    @Test("only a silent server with protected machines keeps them on lost storage", arguments: [ProtectionWish.auto, .off])
    func waitForSilentServer(wish: ProtectionWish) throws {
        let scene = try LeaseScene(format: 2)
        let second = try scene.addRepository(at: "/disks")
        let silent = scene.followers()[0]
        try scene.start(on: scene.master())
        try scene.start(on: scene.master(), in: second)
        try scene.start(on: silent, wish, in: second)

        scene.show([second])
        silent.powerOff()
        scene.elapse(.seconds(50))

        #expect(try hasSlots(in: second, scene) == (wish == .off))
        try scene.submit(.declareDead(server: silent.id, session: try scene.record(of: silent).session))
        try scene.elapse(atMost: .seconds(45)) { try hasSlots(in: second, $0) }
    }

    @Test("a pool of the first format leaves them where they are (hazard B20)")
    func keepFormerDecision() throws {
        let scene = try LeaseScene()
        let second = try scene.addRepository(at: "/disks")
        try scene.start(on: scene.master())
        try scene.start(on: scene.master(), in: second)

        scene.show([second])
        scene.elapse(.seconds(50))

        #expect(try hasSlots(in: LeaseScene.repository, scene))
    }
}
