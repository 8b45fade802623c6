import PoolModel
import PoolStateMachine
import Testing

@Suite("Opening a console adds an event and changes nothing else")
struct ConsoleTests {
    @Test("the event names the user, the machine, the server and the reason; the machine's version stays")
    func notes() throws {
        var scene = try PoolScene()
        let id = try scene.runMachine("web", on: PoolScene.one)
        let before = try #require(scene.state.machines[id])

        for kind in ConsoleKind.allCases {
            #expect(scene.apply(.openConsole(id, epoch: before.epoch, kind)) == .done(.none))
        }

        let events = scene.state.events.events.filter { $0.kind == PoolEventKind.machineConsoleOpened.rawValue }
        let name = try #require(scene.state.servers[PoolScene.one]?.name)
        let expected: [Message] = [ConsoleKind.text, .display, .thumbnail, .log].map { .consoleOpened(kind: $0, vm: "web", server: name) }
        #expect(events.map(\.message) == expected)
        #expect(events.allSatisfy { $0.principal.kind == .operator && $0.object == "web" })
        #expect(scene.state.machines[id] == before)
    }

    @Test("an ended placement has no console, nor has a machine that is off or unknown")
    func refuses() throws {
        var scene = try PoolScene()
        let running = try scene.runMachine("web", on: PoolScene.one)
        let stopped = try scene.createMachine("db")
        let epoch = try #require(scene.state.machines[running]?.epoch)

        expectRefused(scene.apply(.openConsole(running, epoch: epoch.next, .text)), .machineStateForbids)
        expectRefused(scene.apply(.openConsole(stopped, epoch: .none, .text)), .machineStateForbids)
        expectRefused(scene.apply(.openConsole(VirtualMachineID(99), epoch: epoch, .text)), .machineNotFound)
    }

    @Test("after a crash the log can still be opened, but no other console")
    func opensLogAfterCrash() throws {
        var scene = try PoolScene()
        let id = try scene.runMachine("web", on: PoolScene.one)
        let epoch = try #require(scene.state.machines[id]?.epoch)
        scene.observe(id, .stopped(.crashed, cause: .foreign("It crashed.")))

        #expect(scene.state.machines[id]?.placement == nil)
        #expect(scene.apply(.openConsole(id, epoch: epoch, .log)) == .done(.none))
        expectRefused(scene.apply(.openConsole(id, epoch: epoch, .text)), .machineStateForbids)
        #expect(scene.state.events.events.last?.message.includes(.consoleOpened) == true)
    }

    @Test("a deleted machine is listed with the time of its deletion")
    func listsDeletions() throws {
        var scene = try PoolScene()
        let id = try scene.createMachine("web")
        scene.apply(.deleteMachine(id))

        #expect(scene.state.machineDeletions == [id: scene.state.poolTime])
    }

    @Test("viewers and servers may not open a console")
    func authorises() throws {
        var scene = try PoolScene()
        let id = try scene.runMachine("web", on: PoolScene.one)
        let epoch = try #require(scene.state.machines[id]?.epoch)
        let definition = AccountDefinition(name: "vera", role: .viewer, token: PoolScene.digest(77))
        guard case .done(.account(let vera)) = scene.apply(.createAccount(definition)) else { return #expect(Bool(false)) }
        let open = PoolCommand.openConsole(id, epoch: epoch, .log)

        expectRefused(scene.apply(open, by: .operator(name: "vera", account: vera, token: nil)), .notAllowed)
        expectRefused(scene.apply(open, by: .server(PoolScene.one)), .notAllowed)
        expectRefused(scene.apply(open, by: .master(PoolScene.one)), .notAllowed)
    }
}
