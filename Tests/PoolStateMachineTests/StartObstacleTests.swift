import PoolMessages
import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("Why a machine finds no server after a failure")
struct StartObstacleTests {
    @Test(
        "the reason names the pin or the missing CPUs, and not the other dead servers",
        arguments: [(true, false), (false, true), (true, true)])
    func namesObstacle(isPinned: Bool, isFull: Bool) throws {
        var room: DarkRoom = try DarkRoom(isPinned: isPinned, isFull: isFull)
        room.cutPower()
        room.fence()

        let state: PoolState = room.pool.scene.state
        let machine: VirtualMachine = try #require(state.machines[room.database])
        let reason: Message = try #require(state.blockedReason(toStarting: machine))

        #expect(reason.includes(.machineIsPinned(servers: ["beta"])) == isPinned)
        #expect(reason.includes(.lacksProcessors(free: 4, needed: 8)) == isFull)
        #expect(!reason.words.contains("delta") && !reason.words.contains("epsilon"), "\(reason.words)")
        #expect(room.message.includes(reason))
    }

    @Test("the advice for a pinned machine lets it start")
    func advisesWhatHelps() throws {
        var room: DarkRoom = try DarkRoom(isPinned: true, isFull: false)
        room.cutPower()
        room.fence()
        #expect(room.message.wording.remedy?.commandLine.contains("`ovm vm set db --preferred \"\"`") == true)

        room.pool.scene.apply(.changeMachine(room.database, MachineChange(preferredServers: [])))

        try room.restart("db")
    }

    @Test("a refused start names the servers in service first, from format 2 on", arguments: [1, 2])
    func ordersRefusal(format: Int) throws {
        var scene: PoolScene = try PoolScene(servers: 10, format: format)
        let last: ServerID = ServerID(9)
        for server in scene.state.activeServers.map(\.id) where server != last { scene.reach(server, false) }
        _ = try scene.runMachine("load", memory: 7_500, on: last)
        let id: VirtualMachineID = try scene.createMachine("db")

        guard case .refused(let refusal) = scene.apply(.startMachine(id)) else { throw SceneError(outcome: .done(.none)) }

        #expect(refusal.message.includes(.lacksMemory) == (format == 2))
    }
}
