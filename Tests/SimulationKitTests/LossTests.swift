import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@testable import SimulationKit

@Suite("Permanent loss of servers and disks") struct LossTests {
    private static func follower(in scene: PoolSimulation) throws -> SimulatedServer {
        let master = try scene.theMaster().id
        return try #require(scene.serversInOrder.last { $0.id != master })
    }

    /// Copies a follower's disk, lets the follower acknowledge more entries, and restores the copy after a power cut.
    private static func restoreDisk(in scene: PoolSimulation, startsAnew: Bool) throws -> SimulatedServer {
        let server = try follower(in: scene)
        let copy = server.disk.copy
        if startsAnew {
            scene.crash(server)
            scene.restart(server.id)
            scene.expect { $0.unsettled == nil }
        }
        try scene.create("vm0")
        let master = try scene.theMaster()
        // The master must have received the acknowledgement. Otherwise it would not notice the missing entries.
        scene.expect { scene in
            scene.unsettled == nil && master.core?.raft.progress(of: server.id)?.matchIndex == master.core?.raft.lastIndex
        }
        scene.cutPower(server)
        server.isLost = true
        server.promisedDisk = server.disk
        server.disk = copy
        return server
    }

    @Test("an agent does not start on an older copy of its disk, and a new server replaces it")
    func refusesOldDisk() throws {
        let scene = PoolSimulation.scene(servers: 3)
        let server = try Self.restoreDisk(in: scene, startsAnew: true)

        scene.restart(server.id)
        let hasStarted = server.core != nil
        scene.replace(server.id)

        #expect(!hasStarted)
        scene.expect(within: 20_000) { scene in
            scene.unsettled == nil && scene.state.servers[server.id]?.isRemoved == true && scene.state.activeServers.count == 3
        }
    }

    @Test("a lost server that holds a machine is declared dead and replaced, and the machine starts on another server")
    func replacesServerWithMachine() throws {
        let scene = PoolSimulation.scene(servers: 3)
        let server = try Self.follower(in: scene)
        try scene.run("vm0", on: [server.id.number])
        let id = try scene.machine("vm0").id

        scene.cutPower(server)
        server.isLost = true
        server.hasHalted = true
        scene.replace(server.id)

        scene.expect(within: 20_000) { scene in
            scene.unsettled == nil && scene.state.servers[server.id]?.isRemoved == true && scene.state.activeServers.count == 3
        }
        #expect(try scene.machine("vm0").cause.includes(.wasDeclaredDead))
        scene.submit(.changeMachine(id, MachineChange(preferredServers: [])), to: try scene.theMaster())
        scene.expect { $0.state.machines[id]?.status == .running && $0.unsettled == nil }
    }

    @Test("if the run counter is lost too, the master stops the agent before it acknowledges anything")
    func masterNoticesOldDisk() throws {
        let scene = PoolSimulation.scene(servers: 3)
        let server = try Self.restoreDisk(in: scene, startsAnew: false)
        server.runs = 0
        let before = server.disk.lastIndex

        scene.restart(server.id)

        scene.expect(within: 1_000) { _ in server.hasHalted && server.core == nil }
        #expect(server.disk.lastIndex == before)
        let write = scene.submit(.createMachine(scene.definition("vm1")), to: try scene.theMaster())
        scene.expect { $0.isDone(write) }
    }

    @Test("a stalled or slow disk delays writes but loses none", arguments: [true, false])
    func slowDisk(isStalled: Bool) throws {
        let scene = PoolSimulation.scene(servers: 3)
        let server = try scene.theMaster()
        let end = scene.now + 3_000_000_000
        if isStalled { server.diskStalledUntil = end } else { server.diskSlowUntil = end }

        let write = scene.submit(.createMachine(scene.definition("vm0")), to: try Self.follower(in: scene))

        scene.expect { $0.isDone(write) && $0.now > end && $0.unsettled == nil }
    }

    @Test("with one of three servers dead, an operator can remove a live one and then the dead one, and the pool keeps working")
    func removesAnotherThanTheDead() throws {
        let scene = PoolSimulation.scene(servers: 3)
        let master = try scene.theMaster()
        let others = scene.serversInOrder.filter { $0.id != master.id }
        scene.cutPower(others[0])
        scene.expect { $0.state.servers[others[0].id]?.isReachable == false }

        scene.submit(.removeServer(others[1].id), to: master)
        scene.advance(milliseconds: 5_000)
        let write = scene.submit(.createMachine(scene.definition("vm0")), to: master)
        scene.expect { $0.isDone(write) }
        scene.submit(.removeServer(others[0].id), to: master)

        scene.expect { $0.unsettled == nil && $0.checks.configuration == RaftConfiguration(voters: [master.id]) }
    }
}
