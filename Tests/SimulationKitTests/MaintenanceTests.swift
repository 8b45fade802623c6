import AgentCore
import PoolModel
import PoolStateMachine
import SimulatedHost
import Testing

@testable import SimulationKit

extension PoolSimulation {
    /// A pool of three servers whose machines all run on one of them, and may run on each.
    fileprivate static func loaded(_ names: [String], on server: UInt64 = 2) throws -> PoolSimulation {
        let scene = PoolSimulation.scene(servers: 3)
        for name in names {
            try scene.run(name, on: [server])
            try scene.answer(.changeMachine(try scene.machine(name).id, MachineChange(preferredServers: [])))
        }
        return scene
    }

    @discardableResult
    fileprivate func answer(_ command: PoolCommand) throws -> CommandOutcome? {
        let client = submit(command, to: try theMaster())
        expect { $0.clients.writeAnswers[client] != nil }
        return if case .outcome(let outcome, _)? = clients.writeAnswers[client] { outcome } else { nil }
    }

    fileprivate func begin(_ command: MaintenanceCommand) throws -> TaskID {
        let outcome = try answer(.maintain(command))
        let task: TaskID? = if case .done(.task(let task))? = outcome { task } else { nil }
        return try #require(task, "\(String(describing: outcome))")
    }

    fileprivate func ended(_ task: TaskID, within milliseconds: Int = 60_000) throws -> PoolTask {
        expect(within: milliseconds) { $0.state.tasks[task]?.state.hasEnded == true }
        return try #require(state.tasks[task])
    }

    fileprivate func checkForUpdates() throws -> TaskID { try ended(try begin(.checkUpdates([]))).id }
    fileprivate func host(_ number: UInt64) throws -> SimulatedServer { try #require(servers[ServerID(number)]) }
    fileprivate func count(on server: UInt64) -> Int { state.machines(on: ServerID(server)).count }
    fileprivate var isAllRunning: Bool { state.machinesInOrder.allSatisfy { $0.status == .running } }
}

@Suite("Evacuations, shutdowns and rolling reboots")
struct MaintenanceTests {
    private static let second = MemberReference.numbered(ServerID(2))

    @Test("an evacuation migrates two machines at a time, survives its master, and the return undoes it")
    func evacuatesAndReturns() throws {
        let scene = try PoolSimulation.loaded(["a", "b", "c", "d", "e"])
        let task = try scene.begin(.evacuate(Self.second))
        scene.expect { $0.state.maintenanceJobs.first?.running.count == 2 }
        let master = try scene.theMaster()
        scene.crash(master)
        scene.advance(milliseconds: 1_000)
        scene.restart(master.id)

        #expect(try scene.ended(task).state == .done && scene.count(on: 2) == 0)
        #expect(try scene.ended(try scene.begin(.bringBack(Self.second))).state == .done)
        #expect(scene.count(on: 2) == 5 && scene.isAllRunning)
        #expect(scene.state.servers[ServerID(2)]?.isInMaintenance == false && scene.state.servers[ServerID(2)]?.maintenance.evacuated == [])
    }

    @Test("a machine that cannot leave stays, the others leave, and the task names it")
    func namesWhatStays() throws {
        let scene = try PoolSimulation.loaded(["free"])
        try scene.run("bound", on: [2])
        let plan = PoolView(scene.state, seenBy: .everything).evacuationPlan(of: try #require(scene.state.servers[ServerID(2)]))

        let task = try scene.ended(try scene.begin(.evacuate(Self.second)))

        #expect(plan?.leaving.map(\.machine.text) == ["free"] && plan?.staying.map(\.machine.text) == ["bound"])
        #expect(task.state == .failed && task.cause.includes(.machinesCannotLeave(vms: ["bound"])) && scene.count(on: 2) == 1)
    }

    @Test("a cancellation, and the end of the maintenance, stop an evacuation", arguments: [true, false])
    func cancels(byTask: Bool) throws {
        let scene = try PoolSimulation.loaded(["a", "b", "c"])
        for _ in 0..<2 { scene.control(.inject(.send, .takes(.seconds(3))), try scene.host(2)) }
        let task = try scene.begin(.evacuate(Self.second))
        scene.expect { $0.state.maintenanceJobs.first?.running.count == 2 }

        try scene.answer(byTask ? .cancelTask(task) : .maintenance(server: ServerID(2), isOn: false))
        scene.expect { $0.unsettled == nil }

        #expect(scene.state.tasks[task]?.state == .cancelled && scene.state.maintenanceJobs.isEmpty)
        #expect(scene.count(on: 2) == (byTask ? 3 : 1))
    }

    @Test("a shutdown evacuates its server, and a stop of the agent moves nothing")
    func evacuatesAtShutdown() throws {
        let scene = try PoolSimulation.loaded(["a", "b", "c"])
        let server = try scene.host(2)
        scene.stop(server)
        scene.expect { _ in !server.isRunning }
        scene.expect { $0.unsettled == nil }
        #expect(scene.count(on: 2) == 3)

        scene.shutDown(server)
        scene.expect(within: 30_000) { _ in !server.isRunning }

        #expect(scene.count(on: 2) == 0 && scene.isAllRunning)
        scene.expect { $0.unsettled == nil && $0.state.servers[ServerID(2)]?.maintenance.isGoingDown == false }
    }

    @Test("a shutdown cancels the migrations that are not done in time")
    func keepsTimeLimit() throws {
        let scene = try PoolSimulation.loaded(["slow"])
        let server = try scene.host(2)
        scene.shutDown(server)
        scene.control(.inject(.send, .takes(.seconds(3_600))), server)
        scene.expect { $0.state.maintenanceJobs.first?.running.count == 1 }

        let session = scene.state.servers[server.id]?.session ?? .none
        scene.submit(.maintain(.report(server.id, session, .goingDown(mayMigrate: false))), to: server, as: .server(server.id))

        scene.expect { _ in !server.isRunning }
        #expect(scene.count(on: 2) == 1 && scene.state.maintenanceJobs.isEmpty)
    }

    @Test("a protected machine that cannot migrate before a shutdown is stopped, and starts elsewhere without fencing")
    func restartsProtected() throws {
        let scene = try ProtectedScene()
        let server = try scene.server(isMaster: false)
        let machine = try scene.machine(on: server)
        for _ in 0..<2 { scene.pool.control(.inject(.send, .fails(cause: "The link is down.")), server) }

        scene.pool.shutDown(server)
        server.hasHalted = true

        scene.pool.expect(within: 12_000) {
            $0.state.machines[machine]?.status == .running && $0.state.machines[machine]?.placement?.server != server.id
        }
        #expect(scene.pool.state.tasks.values.count { $0.kind == .stop } == 1 && scene.pool.state.servers[server.id]?.lease.fence == nil)
    }

    @Test("a rolling reboot of a protected pool ends with each machine protected on its server")
    func rebootsProtectedPool() throws {
        let scene = try ProtectedScene()
        let homes = scene.everybody.map(scene.pool.state.protectedMachines)

        #expect(try scene.pool.ended(try scene.pool.begin(.rebootPool(PoolReboot())), within: 120_000).state == .done)

        scene.expectAllRunning()
        #expect(scene.everybody.map(scene.pool.state.protectedMachines) == homes && !scene.events.contains { $0.kind == .reset })
    }

    @Test("servers that shut down together migrate nothing and wait only seconds, and the machines run again")
    func shutsDownTogether() throws {
        let scene = try PoolSimulation.loaded(["a", "b"])
        for server in scene.serversInOrder {
            scene.shutDown(server)
            // The server stays off. After a boot it would be a good target.
            server.hasHalted = true
        }

        scene.expect(within: 12_000) { !$0.serversInOrder.contains(where: \.isRunning) }
        for server in scene.serversInOrder {
            server.hasHalted = false
            scene.restart(server.id)
        }
        scene.expect(within: 30_000) { $0.unsettled == nil && $0.isAllRunning }
        #expect(!scene.state.tasks.values.contains { $0.kind == .migrate })
    }

    @Test("a server without a majority goes down within seconds")
    func shutsDownAlone() throws {
        let scene = try PoolSimulation.loaded(["a"])
        let server = try scene.host(2)
        _ = scene.isolate(server)

        scene.shutDown(server)

        scene.expect(within: 11_000) { _ in !server.isRunning }
    }

    @Test("a rolling reboot boots each server once, the master last, and no machine stops")
    func rebootsPool() throws {
        let scene = try PoolSimulation.loaded(["a", "b", "c"])
        let (master, starts) = (try scene.theMaster().id, scene.state.tasks.values.count { $0.kind == .start })

        let task = try scene.ended(try scene.begin(.rebootPool(PoolReboot())))

        #expect(task.state == .done && scene.report.counts.powerCuts == 3, "\(task.cause.description)")
        #expect(task.cause["servers"]?.description.hasSuffix("server\(master)]") == true)
        #expect(scene.count(on: 2) == 3 && scene.isAllRunning && scene.state.tasks.values.count { $0.kind == .start } == starts)
        #expect(!scene.state.activeServers.contains { $0.isInMaintenance || $0.maintenance != ServerMaintenance() })
    }

    @Test("a rolling reboot shuts a machine down only if it may, also a locked one, and starts it again", arguments: [true, false])
    func restartsWhatStays(mayShutDown: Bool) throws {
        let scene = try PoolSimulation.loaded(["free"])
        try scene.run("bound", on: [2])
        try scene.answer(.lockMachine(try scene.machine("bound").id, isOn: true))

        let task = try scene.ended(try scene.begin(.rebootPool(PoolReboot(servers: [Self.second], mayShutDown: mayShutDown))))

        #expect(task.state == (mayShutDown ? .done : .failed) && scene.report.counts.powerCuts == (mayShutDown ? 1 : 0))
        #expect(scene.count(on: 2) == 2 && scene.isAllRunning && scene.state.servers[ServerID(2)]?.isInMaintenance == false)
    }

    @Test("a rolling reboot stops at a server that does not come back")
    func stopsAtFailure() throws {
        let scene = try PoolSimulation.loaded(["a"])
        let task = try scene.begin(.rebootPool(PoolReboot(timeoutSeconds: 10)))
        scene.expect(within: 30_000) { $0.report.counts.powerCuts == 1 }
        let lost = try #require(scene.serversInOrder.first { !$0.isRunning })
        lost.hasHalted = true

        #expect(try scene.ended(task).cause.includes(.notBackFromReboot))
        #expect(scene.report.counts.powerCuts == 1 && scene.isAllRunning && scene.state.servers[lost.id]?.isInMaintenance == true)
    }

    @Test("no server reboots while the pool needs its vote")
    func keepsMajority() throws {
        let scene = PoolSimulation.scene(servers: 2)

        let task = try scene.ended(try scene.begin(.rebootPool(PoolReboot())), within: 70_000)

        #expect(task.cause.includes(.rebootLosesMajority) && scene.report.counts.powerCuts == 0)
    }

    @Test("a reboot that fails ends the task with its cause, and only servers that need a reboot are asked")
    func reportsFailedReboot() throws {
        let scene = PoolSimulation.scene(servers: 3)
        let server = try scene.host(2)
        scene.step(server, .power(.rebootReasonsRead([.xen])))
        scene.expect { $0.state.servers[server.id]?.maintenance.rebootReasons == [.xen] }
        let task = try scene.begin(.rebootPool(PoolReboot(isOnlyIfNeeded: true)))
        #expect(scene.state.maintenanceJobs.first?.reboot?.remaining == [server.id])
        scene.expect { _ in server.core?.state.servers[server.id]?.maintenance.isRebootOrdered == true }

        scene.step(server, .power(.rebootFailed(cause: "No.")))

        #expect(try scene.ended(task).cause.includes(.serverDidNotReboot))
    }

    @Test("an update restarts one agent after the other, and reboots only the server that needs it")
    func updatesPool() throws {
        let scene = try PoolSimulation.loaded(["a"])
        for server in scene.serversInOrder where server.id != ServerID(2) { server.packages.rebootReasons = [] }
        let master = try scene.theMaster()

        let id = try scene.begin(.updatePool(PoolUpdate(check: try scene.checkForUpdates())))
        scene.expect(within: 60_000) { _ in !master.packages.installations.isEmpty }
        let isMasterLast = scene.serversInOrder.allSatisfy { $0.packages.installations == [id] && ($0.isRunning || $0 === master) }
        let task = try scene.ended(id)

        #expect(isMasterLast)
        #expect(task.state == .done && scene.report.counts.powerCuts == 1, "\(task.cause.description)")
        #expect(scene.count(on: 2) == 1 && scene.isAllRunning)
        #expect(!scene.state.activeServers.contains { $0.maintenance != ServerMaintenance() })
    }

    @Test("a pool that needs each vote is updated without a reboot", arguments: [1, 2])
    func updatesSmallPool(servers: Int) throws {
        let scene = PoolSimulation.scene(servers: servers)

        let task = try scene.ended(try scene.begin(.updatePool(PoolUpdate(check: try scene.checkForUpdates(), mayReboot: false))))

        #expect(task.state == .done && task.cause["servers"] != nil && scene.report.counts.powerCuts == 0)
        #expect(scene.serversInOrder.allSatisfy { $0.packages.installations == [task.id] })
    }

    @Test("an update stops at a server that resets during its installation")
    func stopsUpdateAtReset() throws {
        let scene = PoolSimulation.scene(servers: 3)
        let master = try scene.theMaster()
        let first = try #require(scene.serversInOrder.first { $0 !== master })
        let id = try scene.begin(.updatePool(PoolUpdate(check: try scene.checkForUpdates())))
        scene.expect(within: 15_000) { _ in !first.isRunning }

        scene.cutPower(first)
        let task = try scene.ended(id)

        #expect(task.state == .failed && task.cause.includes(.agentConnected(wasBooted: true)))
        #expect(scene.serversInOrder.allSatisfy { $0 === first || $0.packages.installations.isEmpty })
    }

    @Test("an update stops if apt fails, or if the new agent does not start", arguments: [true, false])
    func stopsUpdate(isAptBroken: Bool) throws {
        let scene = PoolSimulation.scene(servers: 3)
        let master = try scene.theMaster()
        let first = try #require(scene.serversInOrder.first { $0 !== master })
        first.packages.isBroken = isAptBroken

        let id = try scene.begin(.updatePool(PoolUpdate(check: try scene.checkForUpdates(), timeoutSeconds: 20)))
        if !isAptBroken {
            scene.expect(within: 15_000) { _ in !first.isRunning }
            first.hasHalted = true
        }
        let task = try scene.ended(id)

        #expect(task.state == .failed && task.cause.includes(isAptBroken ? .packageManagerFailed : .waitedInVain))
        #expect(scene.serversInOrder.allSatisfy { $0 === first || $0.packages.installations.isEmpty })
    }
}
