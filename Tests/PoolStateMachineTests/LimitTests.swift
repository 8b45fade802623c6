import PoolModel
import PoolStateMachine
import Testing

@Suite("Limits that are not in force")
struct LimitTests {
    private static let fault: Message = Message.diskBypassesLimit(disk: "xvda")

    @Test("a fault opens an alert after a minute, and the server's next report ends it")
    func alerts() throws {
        var pool = try WatchedPool()
        let web = try pool.scene.runMachine(on: PoolScene.one)

        #expect(pool.scene.observe(web, .limited(fault: Self.fault)) == .done(.none))
        pool.pass(40, step: 20)
        let early: [String] = pool.codes
        pool.pass(60, step: 20)
        let open: [Message] = pool.open
        pool.scene.observe(web, .limited(fault: .empty))
        pool.pass(900, step: 20)

        #expect(early.isEmpty && pool.codes.isEmpty)
        #expect(open.map(\.code) == [Message.alertLimitsNotApplied.code] && open.allSatisfy { $0.includes(Self.fault) })
    }

    @Test("a report about another placement is refused")
    func needsPlacement() throws {
        var scene = try PoolScene()
        let web = try scene.runMachine(on: PoolScene.one)

        expectRefused(scene.observe(web, .limited(fault: Self.fault), epoch: PlacementEpoch(9)), .staleObservation)
        #expect(scene.state.machines[web]?.placement?.limitFault == Message.empty)
    }
}
