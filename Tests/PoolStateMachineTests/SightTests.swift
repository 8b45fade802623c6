import PoolModel
import PoolStateMachine
import Testing

@Suite("The part of the pool that a principal sees")
struct SightTests {
    @Test("users and viewers of groups see the machines of their groups and their own; managers see everything")
    func seesByRole() throws {
        var pool = try TwoGroups()
        let (vera, seesGroup) = try pool.scene.createAccount("vera", .viewer, groups: [pool.lab])
        let (_, seesAll) = try pool.scene.createAccount("viktor", .viewer, seesWholePool: true)
        let (_, manager) = try pool.scene.createAccount("mona", .manager)
        let (_, monitor) = try pool.scene.createAccount("prometheus", .monitor, seesWholePool: true)
        let state = pool.scene.state
        let till = try #require(state.machines[pool.till])
        let probe = try #require(state.machines[pool.probe])
        func seen(_ principal: Principal) -> [Bool] { [till, probe].map(state.visibility(of: principal).sees) }

        #expect(seen(pool.sara) == [true, false])
        #expect(seen(seesGroup) == [false, true])
        #expect(state.visibility(of: seesGroup) == .some(account: vera, groups: [pool.lab]))
        for all in [seesAll, manager, PoolScene.root, .root(PoolScene.one)] { #expect(state.visibility(of: all) == .everything) }
        for none in [monitor, .joiner(TokenID(1)), .operator(name: "x", account: AccountID(999), token: nil)] {
            #expect(state.visibility(of: none) == .nothing)
        }
    }

    @Test("an account that is locked, or that has left its group, sees nothing of it at once")
    func losesSight() throws {
        var pool = try TwoGroups()
        let till = try #require(pool.scene.state.machines[pool.till])
        let (_, vera) = try pool.scene.createAccount("vera", .viewer, groups: [pool.shop])
        #expect(pool.scene.state.visibility(of: vera).sees(till))

        pool.scene.apply(.account(.named("vera"), .setGroups(add: [], remove: [.numbered(pool.shop)])))
        pool.scene.apply(.account(.named("sara"), .setLocked(true)))

        #expect(!pool.scene.state.visibility(of: vera).sees(till))
        #expect(pool.scene.state.visibility(of: pool.sara) == .nothing)
    }

    @Test("events and tasks follow their machine, and events outlive it for its last owner and group")
    func seesEvents() throws {
        var pool = try TwoGroups()
        let task = try pool.scene.start(pool.till)
        let sara = pool.scene.state.visibility(of: pool.sara)
        let leo = pool.scene.state.visibility(of: pool.leo)
        func visible(_ visibility: Visibility) -> [String] {
            (pool.scene.state.events.since(.zero, most: 1_000) ?? []).filter { pool.scene.state.sees($0, visibility) }.map(\.object)
        }
        let started = try #require(pool.scene.state.tasks[task])

        #expect(pool.scene.state.sees(started, sara) && !pool.scene.state.sees(started, leo))
        #expect(Set(visible(sara)) == ["till"] && Set(visible(leo)) == ["probe"])
        pool.scene.apply(.deleteMachine(pool.probe))
        let events = pool.scene.state.events.since(.zero, most: 1_000) ?? []
        let last = try #require(events.last { $0.kind == PoolEventKind.machineDeleted.rawValue })
        #expect(pool.scene.state.sees(last, leo) && !pool.scene.state.sees(last, sara))
    }
}
