import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("The rules for copies")
struct CopyRuleTests {
    @Test("an operator sets and removes the limit of a repository, and a limit out of range changes nothing")
    func setsLimit() throws {
        var storage = try StorageScene()
        func limit(_ value: Int) -> CommandOutcome {
            storage.scene.apply(.repository(.numbered(storage.main), .limitCopies(mebibytesPerSecond: value)))
        }

        #expect(limit(200) == .done(.none))
        for value in [-1, 1_000_001] { expectRefused(limit(value), .invalidValue) }
        #expect(storage.scene.state.copyRules(on: PoolScene.one).map(\.limit) == [200])
        #expect(limit(0) == .done(.none))
        #expect(storage.scene.state.copyRules(on: PoolScene.one).map(\.limit) == [nil])
    }

    @Test("a machine's server learns its disks, and the other servers learn that there are guests")
    func namesGuests() throws {
        var storage = try StorageScene(servers: 2)
        let path = "/repo/\(try storage.makeVolume("data").file)"
        let outcome = storage.scene.apply(.createMachine(try StorageScene.machine("web", disks: [MachineDisk(path, .write)])))
        guard case .done(.machine(let machine)) = outcome else { throw SceneError(outcome: outcome) }
        let idle = CopyRule(repository: try #require(storage.scene.state.repositories[storage.main]).place)
        #expect(storage.scene.state.copyRules(on: PoolScene.one) == [idle])

        _ = try storage.scene.start(machine)

        let host = try #require(storage.scene.state.machines[machine]?.placement?.server)
        var here = idle
        here.guestDisks = [path]
        var elsewhere = idle
        elsewhere.hasGuestsElsewhere = true
        #expect(storage.scene.state.copyRules(on: host) == [here])
        #expect(storage.scene.state.copyRules(on: ServerID(3 - host.number)) == [elsewhere])
    }
}
