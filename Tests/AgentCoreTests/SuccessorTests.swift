import Leases
import PoolModel
import PoolStateMachine
import Testing

@testable import AgentCore

@Suite("A former majority finds the recovered pool in the slots")
struct SuccessorTests {
    @Test("the agents halt at a beat of a later generation of their own pool, and at no other", arguments: [true, false])
    func halts(isOwnPool: Bool) throws {
        let scene = try LeaseScene()
        let survivor = try #require(scene.followers().first)
        let slot = try #require(try scene.record(of: survivor).lease.slot)
        let pool = isOwnPool ? AgentScene.pool : UniqueIdentifier(high: 77, low: 77)
        let owner = SlotOwner(pool: pool, generation: PoolGeneration.first.following(1), server: survivor.id)
        survivor.powerOff()
        scene.expectsHalt = true

        scene.slots[slot] = .beat(Beat(owner: owner, session: SessionNumber(9), boot: survivor.boot, counter: 1, terms: 0, logIndex: .zero))
        scene.elapse(.seconds(1))

        let halted = scene.servers.filter { $0.notices.contains { $0.code == Message.poolHasSuccessor.code } }
        #expect(halted.count == (isOwnPool ? 2 : 0))
    }

    @Test("automatic starts wait for the first read, but not for slots that cannot be read")
    func awaitsRead() throws {
        let scene = try LeaseScene()
        let (state, now) = (try scene.state(), scene.now)
        var (reading, blind) = (SuccessorWatch(), SuccessorWatch())

        let before = [reading.awaitsFirstRead(state, at: now), blind.awaitsFirstRead(state, at: now)]
        _ = reading.take([], as: scene.servers[0].identity)
        let after = [reading.awaitsFirstRead(state, at: now), blind.awaitsFirstRead(state, at: now + .seconds(5))]

        #expect(before == [true, true] && after == [false, false])
    }
}
