import PoolModel
import PoolStateMachine
import Testing

@Suite("A saved state that was discarded by a stop")
struct LeftSavedStateTests {
    @Test("does not turn a later reboot into a stop")
    func reboots() throws {
        var scene = try PoolScene(servers: 2)
        let machine = try scene.runMachine(on: PoolScene.two)
        let session = try #require(scene.state.servers[PoolScene.two]?.session)
        // The agent of its server is stopped. The machine keeps running.
        scene.apply(.released(server: PoolScene.two, session: session), by: .server(PoolScene.two))
        scene.apply(.suspendMachine(machine))
        try scene.stop(machine, force: true)
        // The operator requests something else before the agent is back.
        guard case .done(.task(let task)) = scene.apply(.rebootMachine(machine, force: false)) else { return #expect(Bool(false)) }
        scene.open(PoolScene.two)
        scene.observe(machine, .ended(.rebootedItself, isTooSoon: false))
        scene.observe(machine, .stopped(.requested, cause: .foreign("The virtual machine was stopped for a reboot.")))

        let state = scene.state.machines[machine]
        #expect(state?.placement != nil, "\(state?.status.rawValue ?? "") \(state?.cause.description ?? "")")
        #expect(state?.savedState == nil)
        #expect(scene.state.tasks[task]?.state == .running)
    }
}
