import MachineLifecycle
import PoolModel
import PoolStateMachine
import Testing

@Suite("Locked virtual machines")
struct LockTests {
    @Test("a lock refuses every request that could end or harm the guest, and names the command that removes it")
    func refuses() throws {
        var scene = try PoolScene()
        let id = try scene.runMachine(on: PoolScene.one)
        let change = MachineChange(memory: Mebibytes(900))
        let requests: [PoolCommand] = [
            .stopMachine(id, force: false), .stopMachine(id, force: true), .rebootMachine(id, force: true), .pauseMachine(id),
            .suspendMachine(id), .changeMachine(id, change), .resetMachineStatus(id), .deleteMachine(id),
        ]

        #expect(scene.apply(.lockMachine(id, isOn: true)) == .done(.none))
        let locked = scene.state.machines[id]

        for request in requests {
            guard case .refused(let refusal) = scene.apply(request) else {
                Issue.record("\(request) was accepted")
                continue
            }
            #expect(refusal.type == .machineLocked && refusal.message.includes(.machineLocked(vm: "web")), "\(refusal)")
        }
        #expect(scene.state.machines[id] == locked)
        let operations = try #require(locked.map { scene.state.allowedOperations(of: $0) })
        #expect(operations == [.migrate])

        scene.apply(.lockMachine(id, isOn: false))
        #expect(scene.apply(.changeMachine(id, change)) != .done(.none))
        #expect(scene.state.events.events.suffix(4).contains { $0.kind == PoolEventKind.machineUnlocked.rawValue })
    }

    @Test("a locked machine starts, and its start cannot be cancelled")
    func startsUnderLock() throws {
        var scene = try PoolScene()
        let id = try scene.createMachine()
        scene.apply(.lockMachine(id, isOn: true))

        let task = try scene.start(id)

        expectRefused(scene.apply(.cancelTask(task)), .machineLocked)
        #expect(scene.state.machines[id]?.task == task)
    }

    @Test("a lock that changes nothing leaves no event and no new version")
    func isIdempotent() throws {
        var scene = try PoolScene()
        let id = try scene.createMachine()
        scene.apply(.lockMachine(id, isOn: true))
        let before = scene.state.machines[id]
        let events = scene.state.events.events.count

        #expect(scene.apply(.lockMachine(id, isOn: true)) == .done(.none))
        #expect(scene.state.machines[id] == before && scene.state.events.events.count == events)
    }
}
